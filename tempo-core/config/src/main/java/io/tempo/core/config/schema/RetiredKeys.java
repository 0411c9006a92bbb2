package io.tempo.core.config.schema;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The keys of Tempo 2.x that Tempo 3 has renamed or removed, as Tempo's upgrade guides list them.
 * Paths are keys joined by dots; those of limits begin with {@code overrides.defaults}.
 */
public final class RetiredKeys {

    /**
     * Ends each error about a setting of Tempo 2, since removing the setting would lose its value.
     */
    public static final String MIGRATE =
            "To convert a file of Tempo 2, run: tempo config migrate FILE";

    private static final String SEPARATE =
            "microservices mode needs ingest.kafka and a backend-scheduler";

    /**
     * The Tempo 3 target that replaces a target of Tempo 2.
     *
     * @param advice what else has to change
     */
    public record Successor(String target, String advice) {}

    private static final Map<String, Successor> TARGETS =
            Map.of(
                    "scalable-single-binary",
                            new Successor(
                                    "all",
                                    "for several instances, set peers.enabled, or run microservices"
                                            + " mode with Kafka"),
                    "ingester", new Successor("live-store", "add a block-builder; " + SEPARATE),
                    "compactor", new Successor("backend-worker", SEPARATE),
                    "metrics-generator-no-local-blocks",
                            new Successor("metrics-generator", SEPARATE));

    private static final String WORKER = "backend_worker.compaction.";
    private static final String SCHEDULER = "backend_scheduler.provider.compaction.compaction.";

    private record Rule(Pattern path, String text) {

        Rule(String path, String text) {
            this(Pattern.compile(path.replace(".", "\\.")), text);
        }
    }

    /** Maps the old path of each renamed key to its new path. */
    private static final Map<String, String> RENAMED =
            Map.of(
                    "distributor.max_span_attr_byte",
                    "distributor.max_attribute_bytes",
                    "distributor.log_received_traces",
                    "distributor.log_received_spans.enabled",
                    "querier.query_timeout",
                    "querier.trace_by_id.query_timeout",
                    "query_frontend.query_shards",
                    "query_frontend.trace_by_id.query_shards",
                    "storage.trace.block.row_group_size_bytes",
                    "storage.trace.block.parquet_row_group_size_bytes",
                    "compactor.disabled",
                    "overrides.defaults.compaction.compaction_disabled");

    /** Patterns of old paths, and their replacements. */
    private static final List<Rule> MOVED =
            List.of(
                    new Rule(
                            "compactor.compaction.((?:compacted_)?block_retention"
                                    + "|retention_concurrency)",
                            WORKER + "$1"),
                    new Rule(
                            "compactor.compaction.(compaction_window|max_block_bytes"
                                    + "|max_compaction_objects)",
                            SCHEDULER + "$1"),
                    new Rule(
                            "(storage.trace.s3.)insecure_skip_verify",
                            "$1tls_insecure_skip_verify"));

    private static final Pattern AZURE_WITH_HYPHENS =
            Pattern.compile("storage\\.trace\\.azure\\.[a-z]+(-[a-z]+){1,3}");

    /** Patterns of paths, and why they are gone. */
    private static final List<Rule> REMOVED =
            List.of(
                    new Rule("ingester", "Tempo 3 has no ingester: see live_store"),
                    new Rule("ingester_client", "Tempo 3 has no ingester: see live_store_client"),
                    new Rule(
                            "compactor(.ring|.override_ring_key|.compaction(.max_time_per_tenant"
                                    + "|.compaction_cycle)?)?",
                            "Tempo 3 has no compactor: see backend_scheduler and backend_worker"),
                    new Rule(
                            "ingest.enabled|partition_ring_live_store"
                                    + "|distributor.(ingester|kafka)_write_path_enabled",
                            "the target decides whether Kafka is used"),
                    new Rule("distributor.extend_writes", "Tempo 3 does not replicate writes"),
                    new Rule(
                            "query_frontend.search.query_ingesters_until",
                            "use query_backend_after"),
                    new Rule("querier.query_live_store", "live-stores are always queried"),
                    new Rule(
                            "(overrides.defaults.)?metrics_generator.processor.local_blocks"
                                + "|overrides.defaults.metrics_generator_processor_local_blocks_\\w+"
                                + "|metrics_generator.(traces(_query)?_storage|query_timeout"
                                + "|disable_local_blocks)",
                            "Tempo 3 answers metrics queries without it"),
                    new Rule(
                            "block_builder.(block|wal).version|live_store.wal.version",
                            "use storage.trace.block.version"),
                    new Rule(
                            "live_store.block_config|storage.trace.wal.version",
                            "use storage.trace.block"),
                    new Rule(
                            "distributor.receivers.opencensus(/\\S+)?",
                            "Tempo 3 has no such receiver; its clients have to send OTLP"),
                    new Rule(
                            "search_enabled|autocomplete_filtering_enabled"
                                + "|(storage.trace|overrides.user_configurable_overrides.client)"
                                + ".azure.use_v2_sdk",
                            "it is always on"),
                    new Rule(
                            "metrics_generator_enabled",
                            "the generator runs for tenants whose limits name processors"),
                    new Rule("use_otel_tracer", "Tempo 3 has no other tracer"),
                    new Rule("query_frontend.metrics.exemplars", "use max_exemplars; 0 for none"),
                    new Rule(
                            "querier.search.(external_\\w+|prefer_self|google_cloud_run)",
                            "Tempo 3 has no serverless search"),
                    new Rule(
                            "query_frontend.(tolerate_failed_blocks|querier_forget_delay"
                                    + "|(trace_by_id.)?hedge_requests_(at|up_to))"
                                    + "|metrics_generator.disable_grpc"
                                    + "|backend_scheduler.(tenant_measurement_interval"
                                    + "|provider.compaction.backoff)",
                            "Tempo 3 has no such setting"),
                    new Rule(
                            "(compactor.compaction|backend_worker.compaction"
                                    + "|backend_scheduler.provider.compaction.compaction"
                                    + "|block_builder.(block|wal)|live_store.wal"
                                    + "|storage.trace.(block|wal)).(v2_\\w+|(search_)?encoding"
                                    + "|(index_downsample|index_page_size|search_page_size"
                                    + "|chunk_size|flush_size)_bytes|iterator_buffer_size"
                                    + "|(completed|blocks)filepath)"
                                    + "|distributor.search_tags_deny_list"
                                    + "|overrides.defaults.(max_search_bytes_per_trace"
                                    + "|search_tags_(allow|deny)_list)",
                            "it was for the block format v2, which Tempo 3 does not have"));

    private RetiredKeys() {}

    /** The path that now has the value of an old key. */
    public static Optional<String> renamedTo(String path) {
        if (AZURE_WITH_HYPHENS.matcher(path).matches()) {
            return Optional.of(path.replace('-', '_'));
        }
        return find(MOVED, path)
                .map(rule -> rule.path.matcher(path).replaceFirst(rule.text))
                .or(() -> Optional.ofNullable(RENAMED.get(path)));
    }

    /** The successor of a target that only Tempo 2 has. */
    public static Optional<Successor> successorOfTarget(String target) {
        return Optional.ofNullable(TARGETS.get(target));
    }

    /** Returns advice for a value that only Tempo 2 accepts. */
    static Optional<String> adviceOnValue(String path, Object value) {
        if (path.equals("target")) {
            return successorOfTarget((String) value)
                    .map(next ->
                            "That target of Tempo 2 is now %s; %s"
                                    .formatted(next.target(), next.advice()));
        }
        return path.equals("storage.trace.block.version")
                        && ((String) value).matches("v2|vParquet2?")
                ? Optional.of(MIGRATE)
                : Optional.empty();
    }

    /** Whether Tempo 2 wrote a block format that this server does not. */
    public static boolean isOldBlockVersion(String version) {
        return version.matches("v2|vParquet[23]?");
    }

    /** Why a key has no successor, or what to use in its place. */
    public static Optional<String> whyRemoved(String path) {
        return find(REMOVED, path).map(Rule::text);
    }

    private static Optional<Rule> find(List<Rule> rules, String path) {
        return rules.stream().filter(rule -> rule.path.matcher(path).matches()).findFirst();
    }
}
