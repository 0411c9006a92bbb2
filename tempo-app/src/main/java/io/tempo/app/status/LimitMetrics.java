package io.tempo.app.status;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.tempo.core.config.OverrideLimits;
import io.tempo.core.overrides.Overrides;

import java.util.Map;
import java.util.function.ToDoubleFunction;

/** Exports the default and per-tenant limits as gauges, with Tempo's names. */
public final class LimitMetrics {

    private static final Map<String, ToDoubleFunction<OverrideLimits>> LIMITS =
            Map.of(
                    "ingestion_rate_limit_bytes", l -> (double) l.ingestion().rateLimitBytes(),
                    "ingestion_burst_size_bytes", l -> (double) l.ingestion().burstSizeBytes(),
                    "max_local_traces_per_user", l -> l.ingestion().maxTracesPerUser(),
                    "max_global_traces_per_user", l -> l.ingestion().maxGlobalTracesPerUser(),
                    "max_bytes_per_trace", l -> l.global().maxBytesPerTrace(),
                    "max_bytes_per_tag_values_query", l -> l.read().maxBytesPerTagValuesQuery(),
                    "metrics_generator_max_active_series",
                            l -> l.metricsGenerator().maxActiveSeries(),
                    // Tempo's dashboards expect nanoseconds.
                    "block_retention", l -> l.compaction().blockRetention().toMillis() * 1e6);

    private LimitMetrics() {}

    /**
     * Registers the gauges.
     *
     * @param maxTenants the most tenants of the runtime file that are exported
     */
    public static void bind(Overrides overrides, PrometheusMeterRegistry metrics, int maxTenants) {
        LIMITS.forEach((name, limit) ->
                Gauge.builder(
                                "tempo_limits_defaults",
                                () -> limit.applyAsDouble(overrides.defaults()))
                        .tag("limit_name", name)
                        .register(metrics));
        Gauge.builder(
                        "tempo_runtime_config_last_reload_successful",
                        () -> overrides.lastReloadSuccessful() ? 1 : 0)
                .tag("config", "overrides")
                .register(metrics);
        // Not a meter: entries come and go, and must not use up the labels of active tenants.
        GaugeWithCallback.builder()
                .name("tempo_limits_overrides")
                .help("Limits of the entries of the runtime file")
                .labelNames("limit_name", "user")
                .callback(gauge ->
                        overrides.tenantsWithLimits().stream()
                                .limit(maxTenants)
                                .forEach(key -> show(gauge, key, overrides.ofRuntimeFile(key))))
                .register(metrics.getPrometheusRegistry());
    }

    private static void show(
            GaugeWithCallback.Callback gauge, String tenant, OverrideLimits limits) {
        if (limits != null) { // unless a reload has just removed the entry
            LIMITS.forEach((name, limit) -> gauge.call(limit.applyAsDouble(limits), name, tenant));
        }
    }
}
