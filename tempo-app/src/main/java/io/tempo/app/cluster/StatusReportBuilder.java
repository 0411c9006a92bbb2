package io.tempo.app.cluster;

import com.google.common.base.Ascii;
import com.google.common.collect.Iterables;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.tempo.app.clusterpb.InstanceReport;
import io.tempo.app.clusterpb.Symptom;
import io.tempo.app.clusterpb.Symptom.Kind;
import io.tempo.app.clusterpb.TenantRefusal;
import io.tempo.app.terminal.Quantity;
import io.tempo.core.config.Target;
import io.tempo.core.server.Readiness;
import io.tempo.distributor.ReceivedSpanTotals;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Builds the reports of a process from its readiness and metrics, without I/O. The thresholds are
 * those of {@code docker/helm/monitoring/alerts.yaml}. Thread-safe.
 */
public final class StatusReportBuilder {

    /** The time between two reports. */
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    private static final Duration RATE_WINDOW = Duration.ofMinutes(1);
    private static final Duration LOSS_REPORT_DURATION = Duration.ofMinutes(15);

    /**
     * The window for counting refusals. It is short, so that the receiver sees when they have
     * ended.
     */
    private static final Duration REFUSAL_WINDOW = INTERVAL.multipliedBy(2);

    /** Room in a report for the instance's name and settings, which are added later. */
    private static final int IDENTITY_BYTES = 4096;

    private static final int TOP_SERVICES = 20;
    private static final int MAX_DETAIL_LENGTH = 400;
    private static final double NEARLY_FULL_SHARE = 0.85;
    private static final Duration LONG_OUTAGE = Duration.ofSeconds(30);

    /**
     * A kind of data loss: its counter, a description that takes the count, and the labels to sum.
     */
    private record Loss(Kind kind, String counter, String text, Tags labels) {
        Loss(Kind kind, String counter, String text) {
            this(kind, counter, text, Tags.empty());
        }
    }

    private static final List<Loss> LOSSES =
            List.of(
                    new Loss(
                            Kind.LOST_SPANS,
                            "tempo_block_builder_records_dropped_total",
                            "%d Kafka records were deleted, lost or unreadable before they reached"
                                    + " a block"),
                    new Loss(
                            Kind.LOST_SPANS,
                            "tempo_block_builder_recreated_partitions_total",
                            "the topic was recreated, with %d partitions that had been read"
                                    + " before"),
                    // The block-builder misses this loss if it is down. Records that a live-store
                    // finds deleted may be in blocks.
                    new Loss(
                            Kind.LOST_SPANS,
                            "tempo_live_store_records_dropped_total",
                            "the brokers have lost %d records that they had acknowledged",
                            Tags.of("reason", "truncated")),
                    new Loss(
                            Kind.LOST_SPANS,
                            "tempo_distributor_records_dropped_total",
                            "%d Kafka records were deleted or lost before the Kafka receiver stored"
                                    + " them"),
                    new Loss(
                            Kind.LOST_SPANS,
                            "tempo_live_store_wal_damages_total",
                            "the write-ahead log is damaged in %d places"),
                    new Loss(
                            Kind.LOST_SPANS,
                            "tempo_peers_log_lost_objects_total",
                            "%d objects of a failed replica could not be recovered"),
                    new Loss(
                            Kind.INCOMPLETE_METRICS,
                            "tempo_metrics_generator_processor_service_graphs_dropped_spans",
                            "the service graph had no room for %d spans"),
                    new Loss(
                            Kind.INCOMPLETE_METRICS,
                            "tempo_metrics_generator_spans_without_memory_total",
                            "there was no memory for %d spans"),
                    new Loss(
                            Kind.INCOMPLETE_METRICS,
                            "tempo_distributor_metrics_generator_pushes_failures_total",
                            "the metrics-generator could not keep up with %d requests"));

    /**
     * The inputs of a report other than metrics.
     *
     * @param cpuNanos the CPU time of the process so far
     * @param cycle {@code block_builder.consume_cycle_duration}
     */
    public record Sources(
            Readiness readiness,
            Supplier<ReceivedSpanTotals> services,
            LongSupplier cpuNanos,
            Duration cycle) {}

    /**
     * A snapshot of the counters and the consumer lag at one uptime.
     *
     * @param refusals all refusals in the preceding {@link #REFUSAL_WINDOW}, however few
     */
    private record Sample(
            Duration uptime,
            long cpuNanos,
            double work,
            double refused,
            double lagSeconds,
            IngestTotals spans,
            List<TenantRefusal> refusals,
            FailureRateCheck.Requests requests) {

        double secondsUntil(Duration later) {
            return Math.max(1, later.minus(uptime).toMillis() / 1e3);
        }
    }

    private final ComponentDescription component;
    private final MeterValues meters;
    private final Sources sources;
    private final FailureRateCheck outcomes;
    private final Deque<Sample> window = new ArrayDeque<>();
    private final Map<Kind, Duration> onsets = new EnumMap<>(Kind.class);
    private final Map<Loss, LastIncrease> losses = new HashMap<>();
    private final LastIncrease bucketResponses = new LastIncrease();
    private final LastIncrease bucketFailures = new LastIncrease();
    private Sample lastInOutage;
    private Duration outageEnds = Duration.ZERO;
    private Duration lastWithoutLag = Duration.ZERO;
    private boolean wasStarting;
    private int refusalTurn;

    /** Tracks when a counter last increased. */
    private static final class LastIncrease {
        private double value;
        private Duration at;

        /** Returns the time since the counter last increased; empty if it is still 0. */
        Optional<Duration> age(double current, Duration now) {
            if (current > value) {
                at = now;
            }
            value = current;
            return at == null ? Optional.empty() : Optional.of(now.minus(at));
        }
    }

    /** Creates the builder for a process that has just started. */
    public StatusReportBuilder(Target target, MeterRegistry metrics, Sources sources) {
        this.component = ComponentDescription.of(target);
        this.meters = new MeterValues(metrics);
        this.sources = sources;
        this.outcomes = new FailureRateCheck(metrics);
        window.add(
                new Sample(
                        Duration.ZERO,
                        sources.cpuNanos.getAsLong(),
                        0,
                        0,
                        0,
                        IngestTotals.NONE,
                        List.of(),
                        outcomes.requests()));
        lastInOutage = window.getFirst();
    }

    /**
     * Returns a report without the instance's identity. Call it at least once per {@link
     * #INTERVAL}.
     */
    public synchronized InstanceReport.Builder report(Duration uptime) {
        Sample previous = window.getLast();
        Sample now = sample(uptime);
        Sample old = window.getFirst();
        double seconds = old.secondsUntil(uptime);
        Runtime jvm = Runtime.getRuntime();
        InstanceReport.Builder report =
                InstanceReport.newBuilder()
                        .setTarget(component.target().text())
                        .setUptimeSeconds(uptime.toSeconds())
                        .setCpuCores((now.cpuNanos - old.cpuNanos) / 1e9 / seconds)
                        .setCpuLimitCores(jvm.availableProcessors())
                        .setHeapBytes(jvm.totalMemory() - jvm.freeMemory())
                        .setHeapLimitBytes(jvm.maxMemory())
                        .setThroughput(Math.max(0, now.work - old.work) / seconds)
                        .addAllServices(
                                Iterables.limit(
                                        now.spans.ratesSince(old.spans, seconds), TOP_SERVICES));
        if (!Double.isNaN(now.lagSeconds)) {
            report.setLagSeconds(now.lagSeconds);
        }

        Map<Kind, String> found = new EnumMap<>(Kind.class);
        checkReadiness(report, found);
        checkBucket(uptime, report, found);
        Sample since = afterOutage(old, now, found);
        checkSpans(since, now, found);
        outcomes.check(since.requests, uptime, found);
        checkLosses(uptime, found);
        checkLag(previous, now, found);
        checkSpace(found);
        checkCapacity(report, found);
        onsets.keySet().retainAll(found.keySet());
        found.forEach((kind, detail) ->
                report.addSymptoms(
                        Symptom.newBuilder()
                                .setKind(kind)
                                .setSeconds(
                                        uptime.minus(onsets.computeIfAbsent(kind, _ -> uptime))
                                                .toSeconds())
                                .setDetail(
                                        Ascii.truncate(
                                                detail.strip().replaceAll("\\s+", " "),
                                                MAX_DETAIL_LENGTH,
                                                "…"))));
        addRefusals(now, report);
        return report;
    }

    private Sample sample(Duration uptime) {
        IngestTotals spans = IngestTotals.of(sources.services.get(), meters);
        Sample now =
                new Sample(
                        uptime,
                        sources.cpuNanos.getAsLong(),
                        meters.sum(component.counter()),
                        meters.sum("tempo_receiver_refused_spans"),
                        meters.max("tempo_ingest_group_partition_lag_seconds"),
                        spans,
                        recentRefusals(spans, uptime, 0),
                        outcomes.requests());
        // Requests for the page cause further reports, which must not make the window grow.
        if (uptime.minus(window.getLast().uptime).compareTo(INTERVAL) >= 0) {
            window.add(now);
        }
        while (uptime.minus(window.getFirst().uptime).toSeconds() > RATE_WINDOW.toSeconds()) {
            window.removeFirst();
        }
        return now;
    }

    private List<TenantRefusal> recentRefusals(IngestTotals spans, Duration uptime, double share) {
        Sample old = window.getFirst();
        for (Sample sample : window) {
            old = uptime.minus(sample.uptime).compareTo(REFUSAL_WINDOW) >= 0 ? sample : old;
        }
        return spans.refusalsSince(old.spans, old.secondsUntil(uptime), share);
    }

    /** Adds as many refusals as fit into the report. The others come first in the next one. */
    private void addRefusals(Sample now, InstanceReport.Builder report) {
        List<TenantRefusal> all = recentRefusals(now.spans, now.uptime, IngestTotals.REFUSED_SHARE);
        int room =
                StatusReportService.MAX_REPORT_BYTES
                        - IDENTITY_BYTES
                        - report.build().getSerializedSize();
        for (int i = 0; i < all.size(); i++) {
            TenantRefusal refusal = all.get((refusalTurn + i) % all.size());
            room -= refusal.getSerializedSize() + 4; // with its tag and length
            if (room < 0) {
                refusalTurn = (refusalTurn + i) % all.size();
                return;
            }
            report.addRefusals(refusal);
        }
    }

    private void checkReadiness(InstanceReport.Builder report, Map<Kind, String> found) {
        Readiness readiness = sources.readiness;
        String unready = readiness.notReady().orElse("");
        if (!unready.isEmpty()) {
            found.put(Kind.UNREADY, unready);
            // A process that is waiting out its shutdown_delay counts as stopped, not as unready.
            report.setStopped(readiness.isStopping());
            report.setStarting(readiness.isStarting());
        }
        if (wasStarting && !report.getStarting()) {
            // Other components can connect only from now on, so startup time does not count as
            // unready.
            onsets.remove(Kind.UNREADY);
        }
        wasStarting = report.getStarting();
        readiness.note().ifPresent(report::setNote);
        if (meters.max("tempo_ingest_kafka_up") == 0) {
            found.put(Kind.KAFKA, "");
        }
        if (meters.max("tempo_backend_scheduler_active") == 0) {
            found.put(Kind.STANDBY, "");
        }
    }

    private void checkBucket(
            Duration uptime, InstanceReport.Builder report, Map<Kind, String> found) {
        double responses = 0;
        double failures = meters.sum("tempodb_backend_request_failures");
        for (Meter requests : meters.series("tempodb_backend_request_duration_seconds")) {
            int status = Integer.parseInt(requests.getId().getTag("status_code"));
            if (status == 401 || status == 403) {
                failures += MeterValues.value(requests);
            } else if (status < 429) {
                responses += MeterValues.value(requests);
            }
        }
        Optional<Duration> responded = bucketResponses.age(responses, uptime);
        Optional<Duration> failed = bucketFailures.age(failures, uptime);
        responded.ifPresent(age -> report.setSecondsSinceBucketResponse(age.toSeconds()));
        if (failed.isPresent()
                && (responded.isEmpty() || failed.get().compareTo(responded.get()) < 0)) {
            found.put(Kind.BUCKET, "");
            report.setSecondsSinceBucketFailure(failed.get().toSeconds());
        }
    }

    /**
     * Returns the sample from which failures count. Failures during an outage must not become a
     * second problem when it ends.
     */
    private Sample afterOutage(Sample oldest, Sample now, Map<Kind, String> found) {
        // A bucket that denies only one kind of request also looks unreachable for a short time.
        Duration withoutBucket = now.uptime.minus(onsets.getOrDefault(Kind.BUCKET, now.uptime));
        if (found.containsKey(Kind.KAFKA) || withoutBucket.compareTo(LONG_OUTAGE) >= 0) {
            // Requests that are in flight still fail after the outage has ended.
            outageEnds = now.uptime.plus(INTERVAL.multipliedBy(3));
        }
        if (now.uptime.compareTo(outageEnds) < 0) {
            lastInOutage = now;
            outcomes.reset();
        }
        return lastInOutage.uptime.compareTo(oldest.uptime) > 0 ? lastInOutage : oldest;
    }

    private void checkSpans(Sample old, Sample now, Map<Kind, String> found) {
        double refused = now.refused - old.refused;
        if (now.spans.hasDiscardedSince(old.spans)
                || refused > IngestTotals.REFUSED_SHARE * (refused + now.work - old.work)) {
            found.put(
                    Kind.REFUSED_SPANS,
                    // Use the peak, since a one-minute average would show a burst as below its
                    // limit.
                    Stream.concat(Stream.of(now), window.reversed().stream())
                            .filter(sample -> sample.uptime.compareTo(old.uptime) > 0)
                            .flatMap(sample -> sample.refusals.stream())
                            .max(Comparator.comparingDouble(TenantRefusal::getBytesPerSecond))
                            .map(StatusReportBuilder::describe)
                            .orElse("/status/ingest has the reason"));
        }
    }

    private static String describe(TenantRefusal refusal) {
        String text = "for tenant " + refusal.getTenant() + ", " + refusal.getReason();
        return refusal.getBytesPerSecond() == 0
                ? text
                : String.format(
                        Locale.ROOT,
                        "%s; %s sends most, up to %,.0f bytes per second",
                        text,
                        refusal.getService().isEmpty()
                                ? "a service without a name"
                                : refusal.getService(),
                        refusal.getBytesPerSecond());
    }

    private void checkLosses(Duration uptime, Map<Kind, String> found) {
        for (Loss loss : LOSSES) {
            double count = meters.sum(loss.counter, loss.labels);
            Optional<Duration> age =
                    losses.computeIfAbsent(loss, _ -> new LastIncrease()).age(count, uptime);
            if (age.isPresent() && age.get().compareTo(LOSS_REPORT_DURATION) < 0) {
                found.putIfAbsent(loss.kind, loss.text.formatted(Math.round(count)));
            }
        }
    }

    private void checkLag(Sample previous, Sample now, Map<Kind, String> found) {
        boolean lags =
                (component.target() == Target.LIVE_STORE && now.lagSeconds > 60)
                        || (component.target() == Target.BLOCK_BUILDER && now.lagSeconds > 900);
        if (!lags) {
            lastWithoutLag = now.uptime;
        } else if (now.lagSeconds >= previous.lagSeconds
                || now.uptime.minus(lastWithoutLag).toMinutes() >= 10) {
            // A reader that catches up, after its start or with new partitions, gets ten minutes.
            found.put(Kind.LAG, ClusterProblem.time((long) now.lagSeconds) + " behind");
        }
        double unstored = meters.max("tempo_live_store_unstored_age_seconds");
        if (unstored > 1800) {
            found.put(
                    Kind.UNSTORED_SPANS, "the oldest for " + ClusterProblem.time((long) unstored));
        }
    }

    private void checkSpace(Map<Kind, String> found) {
        double memory =
                meters.max("tempo_live_store_memory_bytes")
                        / meters.max("tempo_live_store_memory_limit_bytes");
        if (memory > NEARLY_FULL_SHARE) {
            found.put(Kind.MEMORY, Math.round(100 * memory) + "% used");
        }
        double disk = meters.max("tempo_disk_used_ratio");
        if (disk > NEARLY_FULL_SHARE) {
            found.put(Kind.DISK, Math.round(100 * disk) + "% used");
        }
        long held = Math.round(meters.sum("tempodb_retention_held_blocks"));
        if (held > 0) {
            found.put(
                    Kind.PENDING_DELETION,
                    "within %s, from %s of tenant %s"
                            .formatted(
                                    ClusterProblem.time(
                                            (long)
                                                    meters.max(
                                                            "tempodb_retention_held_remaining_seconds")),
                                    Quantity.count(held, "block"),
                                    meters.labelsOfPositive(
                                            "tempodb_retention_held_blocks", "tenant")));
        }
    }

    /** Checks the scaling conditions in the column "Scale it when" of {@code docs/kafka.md}. */
    private void checkCapacity(InstanceReport.Builder report, Map<Kind, String> found) {
        String busy =
                report.getCpuCores() > NEARLY_FULL_SHARE * report.getCpuLimitCores()
                        ? "its CPU is saturated"
                        : "";
        String reason =
                switch (component.target()) {
                    case ALL, DISTRIBUTOR, QUERIER -> busy;
                    case LIVE_STORE -> found.containsKey(Kind.MEMORY) ? "its memory is full" : busy;
                    case BLOCK_BUILDER ->
                            report.getLagSeconds() > 2.0 * sources.cycle.toSeconds()
                                    ? "its lag stays above two cycles"
                                    : "";
                    case METRICS_GENERATOR ->
                            report.getLagSeconds() > 20 ? "its lag exceeds 20 s" : "";
                    case QUERY_FRONTEND, BACKEND_SCHEDULER, BACKEND_WORKER -> "";
                };
        if (!reason.isEmpty()) {
            found.put(Kind.AT_CAPACITY, reason);
        }
        if (meters.max("tempo_query_frontend_waiting_jobs") > 0) {
            found.put(Kind.QUEUED_JOBS, "jobs keep waiting for a querier");
        }
        if (meters.max("tempodb_compaction_outstanding_blocks") > 250) {
            found.put(Kind.COMPACTION_BACKLOG, "over 250 blocks of a tenant wait for compaction");
        }
    }
}
