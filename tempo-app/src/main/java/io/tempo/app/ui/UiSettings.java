package io.tempo.app.ui;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.config.AuthConfig;
import io.tempo.core.config.Config;
import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.config.StorageBackend;
import io.tempo.core.config.Target;
import io.tempo.core.config.UiConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.LocalRequests;
import io.tempo.querier.api.request.QueryLimits;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Server settings that the page needs, as JSON: links, shared queries, limits, disk space. */
public final class UiSettings {

    private final Config config;
    private final boolean isLocal;
    private final Function<TenantId, QueryLimits> limits;
    private final BiFunction<TenantId, Boolean, Stored> stored;

    /**
     * The size and age of a tenant's stored blocks.
     *
     * @param maxBytes 0 for no limit
     * @param ofAllTenants whether the size and the limit are those of all tenants together
     * @param oldest the start of its oldest block
     */
    public record Stored(
            long bytes, long maxBytes, boolean ofAllTenants, Optional<Instant> oldest) {}

    /**
     * Creates the settings of a server.
     *
     * @param isUnconfigured whether it has no configuration file
     * @param limits a tenant's current query limits
     * @param stored a tenant's blocks, given whether the caller may read all tenants
     */
    public UiSettings(
            Config config,
            boolean isUnconfigured,
            Function<TenantId, QueryLimits> limits,
            BiFunction<TenantId, Boolean, Stored> stored) {
        this.stored = stored;
        this.config = config;
        this.isLocal =
                LocalRequests.isLocalServer(isUnconfigured, config.server().httpListenAddress());
        this.limits = limits;
    }

    UiConfig ui() {
        return config.ui();
    }

    /** The settings for a tenant's request. */
    ObjectNode json(TenantId tenant, ServiceRequestContext request) {
        QueryLimits own = limits.apply(tenant);
        QueryFrontendConfig common = config.queryFrontend();
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        if (isLocal && LocalRequests.isLocalRequest(request)) {
            json.put("clear", true);
        }
        if (config.target() != Target.ALL || config.peers().enabled()) {
            json.put("mode", config.target() == Target.ALL ? "replicas" : "microservices");
        }
        for (var link : ui().links()) {
            json.withArray("links").addObject().put("title", link.title()).put("url", link.url());
        }
        for (var shared : ui().queries()) {
            json.withArray("queries")
                    .addObject()
                    .put("name", shared.name())
                    .put("query", shared.query().strip());
        }
        if (own.extrapolates()) {
            json.put("extrapolates", true);
        }
        json.putObject("limits")
                .put("searchSeconds", first(own.maxSearchDuration(), common.search().maxDuration()))
                .put(
                        "metricsSeconds",
                        first(own.maxMetricsDuration(), common.metrics().maxDuration()));
        config.distributor()
                .receivers()
                .otlpHttp()
                .map(http -> http.server().endpoint().replaceFirst(".*:", ""))
                .filter(port -> port.matches("[1-9]\\d{0,4}"))
                .ifPresent(port -> json.put("otlpHttpPort", Integer.parseInt(port)));
        config.distributor()
                .receivers()
                .otlpHttp()
                .filter(http ->
                        http.server().endpoint().matches("(localhost|127\\.[\\d.]+|\\[::1]):\\d+"))
                .ifPresent(_ -> json.put("otlpHttpIsLocal", true));
        if (config.auth().filter(AuthConfig::requiresTokens).isPresent()) {
            json.put("needsToken", true);
        }
        if (config.target() == Target.ALL) {
            addDisk(json, "Recent spans", config.liveStore().wal().path());
        }
        if (config.storage().trace().backend() == StorageBackend.LOCAL) {
            addDisk(json, "Blocks", config.storage().trace().local().path());
        }
        return json;
    }

    /** Adds the stored blocks; those of other tenants count only if the caller may read all. */
    void addStored(ObjectNode json, TenantId tenant, boolean readsAll) {
        Stored blocks = stored.apply(tenant, readsAll);
        ObjectNode node = json.putObject("stored");
        node.put("bytes", blocks.bytes)
                .put("maxBytes", blocks.maxBytes)
                .put("ofAllTenants", blocks.ofAllTenants);
        blocks.oldest.ifPresent(oldest -> node.put("oldest", oldest.toString()));
    }

    /** Adds the size of a folder's file system, unless the folder does not exist. */
    private static void addDisk(ObjectNode json, String use, Path folder) {
        long totalBytes = folder.toFile().getTotalSpace();
        if (totalBytes > 0) {
            json.withArray("disks")
                    .addObject()
                    .put("use", use)
                    .put("totalBytes", totalBytes)
                    .put("usableBytes", folder.toFile().getUsableSpace());
        }
    }

    private static long first(Duration own, Duration common) {
        return (own.isZero() ? common : own).toSeconds();
    }
}
