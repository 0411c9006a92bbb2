package io.tempo.core.config;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Block {@code block_builder}: from Kafka to blocks.
 *
 * @param assignedPartitions by instance id; empty where {@code partitionsPerInstance} is used
 * @param partitionsPerInstance 0 where {@code assignedPartitions} is used
 * @param maxConsumingBytes of a cycle; 0 for no limit
 */
public record BlockBuilderConfig(
        String instanceId,
        Map<String, List<Long>> assignedPartitions,
        int partitionsPerInstance,
        Duration consumeCycleDuration,
        long maxConsumingBytes,
        Wal wal) {

    /**
     * Block {@code block_builder.wal}.
     *
     * @param ingestionTimeRangeSlack how far after its arrival the end of a span may lie to count
     *     for the time range of its block
     */
    public record Wal(Duration ingestionTimeRangeSlack) {

    }
}
