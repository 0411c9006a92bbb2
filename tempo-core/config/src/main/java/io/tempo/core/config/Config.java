package io.tempo.core.config;

import io.tempo.core.config.schema.Section;

import java.time.Duration;
import java.util.Optional;

/**
 * The complete, validated configuration of a process.
 *
 * <p>{@code ConfigLoader} builds it from a command line or a YAML document.
 *
 * @param target which components run
 * @param multitenancyEnabled whether requests must name a tenant
 * @param shutdownDelay between reporting not ready and stopping
 * @param streamOverHttpEnabled whether gRPC is served on the HTTP port, too
 * @param httpApiPrefix "" or a path with a leading slash and no final one, put before the routes of
 *     the API
 * @param redactionEnabled whether new redactions are accepted; if empty, they need a token or a
 *     local client
 * @param auth empty if requests need no credentials
 * @param alertmanager empty if incidents are sent nowhere
 */
public record Config(
        Target target,
        boolean multitenancyEnabled,
        Duration shutdownDelay,
        boolean streamOverHttpEnabled,
        String httpApiPrefix,
        Optional<Boolean> redactionEnabled,
        Optional<AuthConfig> auth,
        ServerConfig server,
        InternalServerConfig internalServer,
        DistributorConfig distributor,
        IngestConfig ingest,
        LiveStoreConfig liveStore,
        LiveStoreClientConfig liveStoreClient,
        BlockBuilderConfig blockBuilder,
        QuerierConfig querier,
        QueryFrontendConfig queryFrontend,
        Optional<AlertmanagerConfig> alertmanager,
        UiConfig ui,
        PeersConfig peers,
        MetricsGeneratorConfig metricsGenerator,
        StorageConfig storage,
        OverridesConfig overrides,
        BackendSchedulerConfig backendScheduler,
        BackendSchedulerClientConfig backendSchedulerClient,
        BackendWorkerConfig backendWorker) {

    public Config {
        httpApiPrefix = httpApiPrefix.replaceFirst("/+$", "");
    }

    public static Config of(Section s) {
        return ConfigBinder.bind(Config.class, s);
    }
}
