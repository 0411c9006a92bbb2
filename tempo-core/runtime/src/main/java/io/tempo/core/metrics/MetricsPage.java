package io.tempo.core.metrics;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;

import java.util.Map;
import java.util.regex.Pattern;

/**
 * Renders {@code /metrics} with Tempo's metric names. Prometheus' Java client would otherwise
 * change them: it removes {@code _created} from a counter's name and appends {@code _total}, and
 * removes {@code _total} from a gauge's.
 */
public final class MetricsPage {

    /** Maps the names that Prometheus' client writes to Tempo's names. */
    private static final Map<String, String> NAMES =
            Map.of(
                    "tempodb_backend_objects",
                    "tempodb_backend_objects_total",
                    "tempodb_backend_bytes",
                    "tempodb_backend_bytes_total",
                    "tempo_live_store_traces_total",
                    "tempo_live_store_traces_created_total",
                    "tempo_backend_scheduler_jobs_total",
                    "tempo_backend_scheduler_jobs_created_total",
                    "tempo_backend_scheduler_compaction_jobs_total",
                    "tempo_backend_scheduler_compaction_jobs_created_total",
                    "tempo_receiver_accepted_spans_total",
                    "tempo_receiver_accepted_spans",
                    "tempo_receiver_refused_spans_total",
                    "tempo_receiver_refused_spans",
                    "tempo_block_builder_flushed_blocks_total",
                    "tempo_block_builder_flushed_blocks",
                    "tempo_metrics_generator_processor_service_graphs_expired_edges_total",
                    "tempo_metrics_generator_processor_service_graphs_expired_edges");

    private static final Pattern NAME =
            Pattern.compile(
                    "(?md)^(# HELP |# TYPE |)(" + String.join("|", NAMES.keySet()) + ")\\b");

    private MetricsPage() {}

    /** All meters in the text format of Prometheus, version 0.0.4. */
    public static String of(PrometheusMeterRegistry registry) {
        return NAME.matcher(registry.scrape())
                .replaceAll(line -> line.group(1) + NAMES.get(line.group(2)));
    }
}
