package io.tempo.app.process;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.backend.remote.SchedulerClient;
import io.tempo.blockbuilder.BlockBuilder;
import io.tempo.core.config.AuthConfig;
import io.tempo.core.config.Config;
import io.tempo.core.config.GrpcClientConfig;
import io.tempo.core.config.Target;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.config.loader.TenantLimits;
import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.config.schema.ConfigProblem;
import io.tempo.core.ingest.kafka.ConsumerGroups;
import io.tempo.core.ingest.kafka.client.KafkaClientSettings;
import io.tempo.core.server.GrpcChannels;
import io.tempo.core.storage.azure.MissingWorkloadIdentityException;
import io.tempo.distributor.Receivers;
import io.tempo.distributor.forward.Forwarders;
import io.tempo.metricsgen.MetricsGenerator;
import io.tempo.metricsgen.kafka.GeneratorKafkaConsumer;
import io.tempo.metricsgen.processor.ProcessorSettings;
import io.tempo.metricsgen.remotewrite.RemoteWrite;
import io.tempo.querier.remote.DnsResolver;

import java.io.IOException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the errors in a configuration and its files that would prevent a start. It uses the
 * components' own checks, and opens no connection or port and creates no folder.
 */
final class ConfigurationCheck {

    private final LoadedConfig loaded;
    private final Config config;
    private final List<ConfigProblem> problems = new ArrayList<>();
    private final List<ConfigProblem> warnings = new ArrayList<>();

    /** A check that fails if the configuration is wrong, with a message that names the key. */
    private interface Attempt {
        void run() throws IOException;
    }

    private ConfigurationCheck(LoadedConfig loaded) {
        this.loaded = loaded;
        this.config = loaded.config();
    }

    /**
     * Checks the configuration for its target.
     *
     * @return warnings about the files that it names
     * @throws ConfigException with every problem and its place
     */
    static List<ConfigProblem> run(LoadedConfig loaded) {
        ConfigurationCheck check = new ConfigurationCheck(loaded);
        check.limitsOfTenants();
        check.attempt(() -> OverridesModule.check(check.config));
        check.listeners();
        check.target();
        if (!check.problems.isEmpty()) {
            throw new ConfigException(check.problems);
        }
        return check.warnings;
    }

    private void attempt(Attempt attempt) {
        try {
            attempt.run();
        } catch (MissingWorkloadIdentityException e) {
            ConfigProblem warning = loaded.problem(e.getMessage() + ". A start would fail here");
            if (!warnings.contains(warning)) {
                warnings.add(warning);
            }
        } catch (IOException | RuntimeException e) {
            ConfigProblem problem = loaded.problem(StartException.explain(e));
            if (!problems.contains(problem)) {
                problems.add(problem);
            }
        }
    }

    private void limitsOfTenants() {
        String file = config.overrides().perTenantOverrideConfig();
        if (file.isEmpty()) {
            return;
        }
        String text;
        try {
            text = TenantLimits.read(file);
        } catch (ConfigException e) {
            String key = "overrides.per_tenant_override_config: ";
            e.problems().forEach(p -> problems.add(loaded.problem(key + p)));
            return;
        }
        try {
            warnings.addAll(TenantLimits.parse(file, text, loaded).warnings());
        } catch (ConfigException e) {
            problems.addAll(e.problems());
        }
    }

    private void listeners() {
        attempt(() -> new AuthModule(config, Clock.systemUTC(), new SimpleMeterRegistry()).close());
        attempt(() -> Listeners.tls("http", config.server(), config.server().httpTlsConfig()));
        attempt(() -> Listeners.tls("grpc", config.server(), config.server().grpcTlsConfig()));
        if (config.internalServer().enable()) {
            attempt(() -> Listeners.tls(config.internalServer()));
        }
    }

    private void target() {
        Target target = config.target();
        switch (target) {
            case ALL -> {
                receivers();
                storage();
                metrics();
                TempoTwoWalCheck.warning(loaded).map(loaded::problem).ifPresent(warnings::add);
                attempt(() -> AlertingModule.check(config));
            }
            case DISTRIBUTOR -> {
                receivers();
                spanLog();
            }
            case BLOCK_BUILDER -> {
                storage();
                spanLog();
                attempt(() -> BlockBuilder.check(config));
            }
            case LIVE_STORE -> spanLog();
            case QUERY_FRONTEND -> {
                storage();
                spanLog();
                attempt(() -> AlertingModule.check(config));
            }
            case QUERIER -> {
                storage();
                spanLog();
                attempt(() -> DnsResolver.configured(config.querier().frontendWorker()));
                client(
                        "querier.frontend_worker.grpc_client_config",
                        config.querier().frontendWorker().grpcClientConfig());
                client(
                        "live_store_client.grpc_client_config",
                        config.liveStoreClient().grpcClientConfig());
            }
            case BACKEND_SCHEDULER -> storage();
            case BACKEND_WORKER -> {
                storage();
                attempt(() -> SchedulerClient.check(config.backendWorker().backendSchedulerAddr()));
                client(
                        "backend_scheduler_client.grpc_client_config",
                        config.backendSchedulerClient().grpcClientConfig());
            }
            case METRICS_GENERATOR -> {
                spanLog();
                attempt(() -> GeneratorKafkaConsumer.check(config));
                metrics();
            }
        }
    }

    private void receivers() {
        Receivers.check(
                config.distributor().receivers(),
                config.auth().filter(AuthConfig::requiresTokens).isPresent(),
                problem -> problems.add(loaded.problem(problem)));
        attempt(() -> Forwarders.check(config.distributor().forwarders()));
    }

    private void storage() {
        attempt(() -> ObjectStores.check(config.storage().trace()));
    }

    private void metrics() {
        attempt(() -> MetricsGenerator.check(config));
        attempt(() -> RemoteWrite.check(config.metricsGenerator().storage()));
        List<String> processors = config.overrides().defaults().metricsGenerator().processors();
        for (String processor : processors) {
            if (!ProcessorSettings.NAMES.contains(processor)) {
                warnings.add(
                        loaded.problem(
                                "overrides.defaults.metrics_generator.processors: unknown processor %s; expected one of %s"
                                        .formatted(
                                                processor,
                                                String.join(", ", ProcessorSettings.NAMES))));
            }
        }
    }

    private void spanLog() {
        attempt(() -> KafkaClientSettings.of(config.ingest().kafka()));
        attempt(() -> ConsumerGroups.blockBuilders(config.ingest().kafka()));
    }

    private void client(String key, GrpcClientConfig client) {
        if (client.tlsEnabled()) { // other checks do not apply
            attempt(() -> {
                GrpcChannels channels = GrpcChannels.of(key, client);
                Thread.startVirtualThread(channels::close); // loading it takes seconds
            });
        }
    }
}
