package io.tempo.app.cluster;

import io.tempo.core.config.Target;

import java.util.List;

/**
 * Describes one component, such as the distributor, for the cluster status page.
 *
 * @param counter the metric whose rate is its throughput
 * @param unit what that metric counts
 * @param loss what users lose if the component has no instance
 */
record ComponentDescription(Target target, String counter, String unit, String loss) {

    static final ComponentDescription MONOLITH =
            new ComponentDescription(
                    Target.ALL,
                    "tempo_receiver_accepted_spans",
                    "spans",
                    "Spans are refused, and queries fail.");

    /** The components of microservices mode, ordered by how soon users notice their absence. */
    static final List<ComponentDescription> MICROSERVICES =
            List.of(
                    new ComponentDescription(
                            Target.DISTRIBUTOR,
                            MONOLITH.counter,
                            "spans",
                            "No spans are accepted."),
                    new ComponentDescription(
                            Target.QUERY_FRONTEND,
                            "tempo_query_frontend_queries_total",
                            "queries",
                            "Queries fail."),
                    new ComponentDescription(
                            Target.QUERIER,
                            "tempo_querier_worker_request_executed_total",
                            "jobs",
                            "Queries wait, and then time out."),
                    new ComponentDescription(
                            Target.LIVE_STORE,
                            "tempo_live_store_bytes_received_total",
                            "bytes",
                            "Results lack recent spans."),
                    new ComponentDescription(
                            Target.BLOCK_BUILDER,
                            "tempo_block_builder_fetch_bytes_total",
                            "bytes",
                            "Spans do not reach the bucket, and are lost when Kafka deletes them."),
                    new ComponentDescription(
                            Target.BACKEND_SCHEDULER,
                            "tempo_backend_scheduler_jobs_completed_total",
                            "jobs",
                            "Retention, compaction and redactions stop, so storage grows and"
                                    + " queries get slower."),
                    new ComponentDescription(
                            Target.BACKEND_WORKER,
                            "tempodb_compaction_bytes_written_total",
                            "bytes",
                            "Compaction, indexing and redactions stop, so queries get slower."),
                    new ComponentDescription(
                            Target.METRICS_GENERATOR,
                            "tempo_metrics_generator_spans_received_total",
                            "spans",
                            "Span metrics and service graphs have gaps."));

    /** The components of the deployment that a target is part of. */
    static List<ComponentDescription> deployedWith(Target target) {
        return target == Target.ALL ? List.of(MONOLITH) : MICROSERVICES;
    }

    static ComponentDescription of(Target target) {
        return deployedWith(target).stream()
                .filter(one -> one.target == target)
                .findAny()
                .orElseThrow();
    }

    boolean isRequired() {
        return target != Target.METRICS_GENERATOR;
    }

    /** Returns the noun for one instance of this component, for use in sentences. */
    String noun() {
        return target == Target.ALL ? "server" : target.text();
    }
}
