package io.tempo.blockbuilder;

import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.DedicatedColumn;
import io.tempo.core.block.DedicatedColumnChooser;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.config.BlockBuilderConfig;
import io.tempo.core.config.BlockConfig;
import io.tempo.core.config.Config;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.ingest.kafka.BlocksKnown;
import io.tempo.core.ingest.kafka.ConsumerGroups;
import io.tempo.core.ingest.kafka.SectionSize;
import io.tempo.core.model.TenantId;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * What a block-builder is told.
 *
 * @param kafka how the span log is reached
 * @param group whose offsets are committed
 * @param partitions those that are its own, ascending; none if Kafka is to assign them
 * @param size of sections
 * @param slack how far after its arrival the end of a span may lie to count for the time range of
 *     its block
 * @param untilKnown how long after it was made a block is known to every query
 */
record BlockBuilderSettings(
        IngestConfig.Kafka kafka,
        String instanceId,
        String group,
        Optional<List<Integer>> partitions,
        SectionSize size,
        Duration slack,
        Duration untilKnown,
        BlockVersion blockVersion,
        double bloomFalsePositive,
        int bloomShardBytes,
        long rowGroupBytes) {

    private static final Duration LONGEST_GRACE = Duration.ofSeconds(5);

    /**
     * From the configuration.
     *
     * @throws IllegalArgumentException naming the key that is wrong
     */
    static BlockBuilderSettings of(Config config) {
        BlockBuilderConfig builder = config.blockBuilder();
        IngestConfig.Kafka kafka = config.ingest().kafka();
        BlockConfig block = config.storage().trace().block();
        if (kafka.topic().isEmpty()) {
            throw new IllegalArgumentException("ingest.kafka.topic is empty");
        }
        return new BlockBuilderSettings(
                kafka,
                builder.instanceId(),
                ConsumerGroups.blockBuilders(kafka),
                partitions(builder),
                SectionSize.of(builder),
                builder.wal().ingestionTimeRangeSlack(),
                BlocksKnown.untilKnown(config),
                BlockVersion.ofFormat(block.version()),
                block.bloomFilterFalsePositive(),
                block.bloomFilterShardSizeBytes(),
                block.parquetRowGroupSizeBytes());
    }

    private static Optional<List<Integer>> partitions(BlockBuilderConfig config) {
        List<Long> listed = config.assignedPartitions().get(config.instanceId());
        if (listed != null) {
            return Optional.of(
                    listed.stream()
                            .map(p -> partition(p, config.instanceId()))
                            .sorted()
                            .distinct()
                            .toList());
        }
        if (config.partitionsPerInstance() > 0) {
            return Optional.of(range(config.instanceId(), config.partitionsPerInstance()));
        }
        if (!config.assignedPartitions().isEmpty()) {
            throw new IllegalArgumentException(
                    "block_builder.assigned_partitions has no entry for this instance, '%s' (block_builder.instance_id), but for %s"
                            .formatted(
                                    config.instanceId(),
                                    String.join(", ", config.assignedPartitions().keySet())));
        }
        return Optional.empty();
    }

    private static int partition(long partition, String instance) {
        if (partition < 0 || partition > Integer.MAX_VALUE) {
            throw new IllegalArgumentException(
                    "block_builder.assigned_partitions of '%s' has %d, expected partitions from 0"
                            .formatted(instance, partition));
        }
        return (int) partition;
    }

    private static List<Integer> range(String instance, int perInstance) {
        // The number of a host name comes before its domain.
        String name = instance.matches(".*[0-9]") ? instance : instance.replaceFirst("\\..*", "");
        int digits = name.length();
        while (digits > 0 && Character.isDigit(name.charAt(digits - 1))) {
            digits--;
        }
        long ordinal;
        try {
            ordinal = Integer.parseInt(name.substring(digits));
            Math.toIntExact((ordinal + 1) * perInstance);
        } catch (NumberFormatException | ArithmeticException e) {
            throw new IllegalArgumentException(
                    "block_builder.instance_id '%s' does not end with the instance's number, which block_builder.partitions_per_instance needs"
                            .formatted(instance),
                    e);
        }
        List<Integer> partitions = new ArrayList<>(perInstance);
        for (int i = 0; i < perInstance; i++) {
            partitions.add((int) (ordinal * perInstance) + i);
        }
        return List.copyOf(partitions);
    }

    /**
     * How long after the end of a cycle its last records are waited for, before a section of it is
     * made to end.
     */
    long graceMillis() {
        return Math.min(LONGEST_GRACE.toMillis(), size.cycle().toMillis() / 10);
    }

    /** The block of a section. It follows from the section's spans, whoever writes it. */
    BlockSpec spec(UUID block, TenantId tenant, BlockPolicy policy, SpanColumns spans) {
        List<DedicatedColumn> configured = policy.dedicatedColumns();
        return new BlockSpec(
                block,
                tenant.value(),
                blockVersion,
                configured.isEmpty()
                        ? new DedicatedColumnChooser().of(blockVersion, spans)
                        : configured,
                bloomFalsePositive,
                bloomShardBytes,
                rowGroupBytes,
                0,
                null,
                null);
    }
}
