package io.tempo.app.cluster;

import static io.tempo.app.cluster.InstanceDescriptions.detail;
import static io.tempo.app.cluster.InstanceDescriptions.names;
import static io.tempo.app.cluster.InstanceDescriptions.targets;

import io.tempo.app.clusterpb.Symptom.Kind;

import java.util.List;
import java.util.Locale;

/**
 * A rule that turns an instance's symptom into a cluster problem once it has lasted for some
 * seconds.
 *
 * @param cause a format that takes the names of the instances
 */
record SymptomRule(Kind kind, long seconds, String cause, String effect, String nextStep) {

    /** All rules, in the order in which their problems are listed. */
    static final List<SymptomRule> ALL =
            List.of(
                    new SymptomRule(
                            Kind.LOST_SPANS,
                            0,
                            "Lost spans were found by %s",
                            "Some acknowledged spans will never be in results.",
                            "See that instance's log. If Kafka deleted them, raise the topic's"
                                    + " retention; if brokers lost them, use 3 replicas."),
                    new SymptomRule(
                            Kind.PENDING_DELETION,
                            0,
                            "Retention on %s is about to delete many traces",
                            "These traces will be gone for good. Those of expired blocks are hidden"
                                    + " already.",
                            "If the change of the retention or the clock is a mistake, undo it now"
                                    + " (docs/retention.md)."),
                    new SymptomRule(
                            Kind.FAILING_TASK,
                            0,
                            "Background work keeps failing on %s",
                            "That work is not done until the cause is fixed.",
                            "See that instance's log and /status/services."),
                    new SymptomRule(
                            Kind.REFUSED_SPANS,
                            15,
                            "Spans were refused or discarded in the last minute by %s",
                            "Traces are incomplete, unless their senders can retry.",
                            "Raise the limit, or correct the sender."),
                    new SymptomRule(
                            Kind.INCOMPLETE_METRICS,
                            0,
                            "Spans were left out of the metrics from traces by %s",
                            "Generated metrics and the service graph count too few calls.",
                            "See /status/generator of that instance, and add memory or CPU."),
                    new SymptomRule(
                            Kind.LAG,
                            60,
                            "Reading from Kafka lags on %s",
                            "New spans reach results or blocks late.",
                            "Check that the partitions have leaders, then add instances or CPU."),
                    new SymptomRule(
                            Kind.FAILING_QUERIES,
                            0,
                            "Queries failed or were partial in the last minute on %s",
                            "Users get errors, or results that lack spans.",
                            "Check what the reason names. That instance's log has the details."),
                    new SymptomRule(
                            Kind.UNSTORED_SPANS,
                            300,
                            "Spans wait for a block-builder on %s",
                            "They are lost when Kafka deletes them.",
                            "Check on /partition-ring that each partition has a block-builder."),
                    new SymptomRule(
                            Kind.MEMORY,
                            600,
                            "Recent spans fill the memory of %s",
                            "Ingest slows down when it is full.",
                            "Add memory or instances."),
                    new SymptomRule(
                            Kind.DISK,
                            900,
                            "The disk of %s is nearly full",
                            "When it is full, spans are refused or the oldest are deleted.",
                            "Enlarge it, or lower backend_worker.compaction.max_bytes."));

    boolean matches(InstanceStatus one) {
        return one.seconds(kind) >= seconds;
    }

    /** Creates the problem for one or more instances that match this rule. */
    ClusterProblem problemOf(List<InstanceStatus> some) {
        return new ClusterProblem(
                kind.name().toLowerCase(Locale.ROOT),
                targets(some),
                cause.formatted(names(some)) + ": " + detail(some.getFirst(), kind) + ".",
                effect,
                nextStep);
    }
}
