package io.tempo.core.metrics;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;

import java.util.Map;

/**
 * The text of {@code /metrics}. Prometheus' Java client removes {@code _created} from the name of a
 * counter and appends {@code _total}. Tempo's dashboards need the original names, and released
 * versions had the changed ones, so the page has both.
 */
public final class MetricsPage {

    /** Tempo's names by those that the client writes. */
    private static final Map<String, String> ALIASES =
            Map.of(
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

    private MetricsPage() {}

    /** All meters in the text format of Prometheus, version 0.0.4. */
    public static String of(PrometheusMeterRegistry registry) {
        String scraped = registry.scrape();
        StringBuilder aliases = new StringBuilder();
        ALIASES.forEach(
                (name, alias) -> {
                    int from = scraped.indexOf("# HELP " + name + " ");
                    if (from >= 0) {
                        int next = scraped.indexOf("\n# HELP ", from);
                        String family =
                                scraped.substring(from, next < 0 ? scraped.length() : next + 1);
                        aliases.append(
                                family.replaceAll("(?md)^(# HELP |# TYPE )?" + name, "$1" + alias));
                    }
                });
        return scraped + aliases;
    }
}
