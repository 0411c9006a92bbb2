package io.tempo.blockbuilder;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.tempo.core.ingest.kafka.DuplicateRecordDetector;
import io.tempo.core.ingest.kafka.SpanLogTopic;
import io.tempo.core.metrics.Histograms;
import io.tempo.core.model.TenantId;

import org.apache.kafka.common.Uuid;

import java.time.Duration;

/** What is measured, under the reference's names where it has them. Thread-safe. */
final class BlockBuilderMetrics {

    private static final String PREFIX = "tempo_block_builder_";

    private final MeterRegistry registry;
    final Timer cycleDuration;
    final Counter dedupedSpans;
    final Counter repeatedRecords;
    final Counter damagedRecords;
    final Counter recordsWithoutTenant;
    final Counter unreadableRecords;
    final Counter deletedRecords;
    final Counter truncatedRecords;
    final Counter recreatedPartitions;
    final Counter sectionFailures;
    final Counter ticks;
    final DistributionSummary flushSize;

    /** Bytes of the records of a section that was held in memory. */
    final DistributionSummary sectionBytes;

    private Uuid backlogTopic;
    private long backlog;

    /** What is measured for one partition. */
    static final class OfPartition {
        final Timer fetchDuration;
        final Counter fetchedBytes;
        final Counter fetchedRecords;
        final Counter fetchErrors;
        final Timer sectionDuration;
        private final Meter owned;

        private OfPartition(MeterRegistry registry, int partition) {
            String p = Integer.toString(partition);
            fetchDuration = timer("fetch_duration_seconds").tag("partition", p).register(registry);
            fetchedBytes = registry.counter(PREFIX + "fetch_bytes_total", "partition", p);
            fetchedRecords = registry.counter(PREFIX + "fetch_records_total", "partition", p);
            fetchErrors = registry.counter(PREFIX + "fetch_errors_total", "partition", p);
            sectionDuration =
                    timer("process_partition_section_duration_seconds")
                            .tag("partition", p)
                            .register(registry);
            owned =
                    Gauge.builder(PREFIX + "owned_partitions", () -> 1)
                            .strongReference(true)
                            .tag("partition", p)
                            .tag("state", "Active")
                            .register(registry);
        }
    }

    BlockBuilderMetrics(MeterRegistry registry) {
        this.registry = registry;
        cycleDuration = timer("consume_cycle_duration_seconds").register(registry);
        repeatedRecords = DuplicateRecordDetector.counter(registry);
        dedupedSpans = registry.counter(PREFIX + "spans_deduped_total");
        damagedRecords = dropped("decoding_failed");
        recordsWithoutTenant = dropped("invalid_tenant");
        unreadableRecords = dropped("unreadable_batch");
        deletedRecords = dropped("deleted");
        truncatedRecords = dropped("truncated");
        recreatedPartitions = registry.counter(PREFIX + "recreated_partitions_total");
        sectionFailures = registry.counter(PREFIX + "section_failures_total");
        ticks = registry.counter(PREFIX + "ticks_total");
        flushSize = Histograms.blockSizes(PREFIX + "flush_size_bytes").register(registry);
        sectionBytes = Histograms.blockSizes(PREFIX + "section_bytes").register(registry);
    }

    /** Notes how many records are in no block. Those of a former topic count as dropped. */
    synchronized void backlog(Uuid topic, long records) {
        dropped("topic_recreated").increment(SpanLogTopic.differ(topic, backlogTopic) ? backlog : 0);
        backlogTopic = topic;
        backlog = records;
    }

    private Counter dropped(String reason) {
        return registry.counter(PREFIX + "records_dropped_total", "reason", reason);
    }

    private static Timer.Builder timer(String name) {
        Duration[] bounds = Histograms.doubling(Duration.ofMillis(125), 12);
        return Timer.builder(PREFIX + name).serviceLevelObjectives(bounds);
    }

    OfPartition of(int partition) {
        return new OfPartition(registry, partition);
    }

    /** A partition is somebody else's now; its counters stay. */
    void forget(OfPartition partition) {
        registry.remove(partition.owned);
    }

    void flushed(TenantId tenant, long bytes) {
        registry.counter(PREFIX + "flushed_blocks", "tenant", tenant.value()).increment();
        flushSize.record(bytes);
    }

    void discarded(TenantId tenant, String reason, long spans) {
        registry.counter("tempo_discarded_spans_total", "reason", reason, "tenant", tenant.value())
                .increment(spans);
    }
}
