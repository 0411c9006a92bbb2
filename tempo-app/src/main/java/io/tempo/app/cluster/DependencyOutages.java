package io.tempo.app.cluster;

import static io.tempo.app.cluster.InstanceDescriptions.label;
import static io.tempo.app.cluster.InstanceDescriptions.longest;
import static io.tempo.app.cluster.InstanceDescriptions.names;

import io.tempo.app.clusterpb.Symptom.Kind;
import io.tempo.core.config.Target;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Detects that instances cannot reach Kafka or the bucket, and describes these outages. Immutable.
 */
final class DependencyOutages {

    /**
     * The time that a new process has to connect. A bucket failure also counts as recent for this
     * long.
     */
    private static final long SETTLING_SECONDS = 30;

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("HH:mm:ss 'UTC'", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final ClusterView view;
    private final List<InstanceStatus> withoutKafka;
    private final List<InstanceStatus> withoutBucket;

    DependencyOutages(ClusterView view) {
        this.view = view;
        this.withoutBucket = view.where(this::lacksBucket);
        this.withoutKafka = view.where(DependencyOutages::lacksKafka);
    }

    boolean ofKafka() {
        return !withoutKafka.isEmpty();
    }

    boolean ofBucket() {
        return !withoutBucket.isEmpty();
    }

    private static boolean lacksKafka(InstanceStatus one) {
        // The gauge is also 0 until a new process has connected, and while a block-builder's
        // reading thread fails on the bucket.
        return one.seconds(Kind.KAFKA)
                        >= (one.report().getUptimeSeconds() < 60 ? SETTLING_SECONDS : 5)
                && !(one.target() == Target.BLOCK_BUILDER && one.has(Kind.BUCKET));
    }

    /**
     * Returns whether an instance cannot reach the bucket. An idle querier does not notice that an
     * outage has ended, so other instances decide for it.
     */
    private boolean lacksBucket(InstanceStatus one) {
        long failed = one.report().getSecondsSinceBucketFailure();
        return one.has(Kind.BUCKET)
                && (failed < SETTLING_SECONDS
                        || one.has(Kind.UNREADY)
                        || view.instances().stream()
                                .noneMatch(other ->
                                        other.report().hasSecondsSinceBucketResponse()
                                                && other.report().getSecondsSinceBucketResponse()
                                                                + other.silentSeconds()
                                                        < failed));
    }

    /**
     * Returns the problem of a Kafka outage, if there is one. {@code now} is used only in its text.
     */
    Optional<ClusterProblem> kafkaProblem(Instant now) {
        if (!ofKafka()) {
            return Optional.empty();
        }
        boolean refuses = withoutKafka.stream().anyMatch(one -> one.target() == Target.DISTRIBUTOR);
        long lag = resultLagSeconds();
        boolean isStale = lag > StatusReportBuilder.INTERVAL.toSeconds();
        String end = TIME.format(now.minusSeconds(lag));
        String effect;
        if (isStale) {
            effect =
                    (refuses ? "Spans are refused, and results end at " : "Results end at ")
                            + end
                            + ".";
        } else {
            effect =
                    refuses
                            ? "Spans that are sent there are refused."
                            : "Work there waits. If the brokers are down, spans are refused too.";
        }
        return Optional.of(
                new ClusterProblem(
                        "kafka",
                        List.of("kafka"),
                        "Kafka has not responded%s for %s."
                                .formatted(
                                        refuses && isStale ? "" : " to " + names(withoutKafka),
                                        longest(withoutKafka, Kind.KAFKA)),
                        effect,
                        "Check the brokers, the network and the login. The log of "
                                + label(withoutKafka.getFirst())
                                + " has the error."));
    }

    /** Returns how stale query results are. Queriers use the zone that is least behind. */
    private long resultLagSeconds() {
        Map<String, Long> byZone = new HashMap<>();
        for (InstanceStatus one : view.running(Target.LIVE_STORE)) {
            long lag = (long) one.report().getLagSeconds();
            byZone.merge(
                    one.report().getZone(), lag == 0 ? 0 : lag + one.silentSeconds(), Math::max);
        }
        return byZone.values().stream().min(Long::compare).orElse(0L);
    }

    Optional<ClusterProblem> bucketProblem() {
        if (!ofBucket()) {
            return Optional.empty();
        }
        return Optional.of(
                new ClusterProblem(
                        "bucket",
                        List.of("storage"),
                        "Requests to the bucket fail on " + names(withoutBucket) + ".",
                        "Results can lack older traces, and new blocks and compaction wait.",
                        "Check the bucket, the network and the credentials. The log of "
                                + label(withoutBucket.getFirst())
                                + " has the error."));
    }
}
