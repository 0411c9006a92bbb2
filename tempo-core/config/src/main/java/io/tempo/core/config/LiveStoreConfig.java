package io.tempo.core.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Block {@code live_store}: recent data, until it is in blocks and a while longer.
 *
 * @param ring who this live-store is, and where it answers
 * @param commitInterval between commits of Kafka offsets; zero for one after each batch
 * @param completeBlockTimeout how long a finished block is kept here
 * @param completeBlockConcurrency blocks being finished at a time; empty to follow processors and memory
 * @param blockReclaimGrace between hiding a block and deleting its files
 * @param shutdownMarkerDir records that a downscale is prepared
 * @param flushCheckPeriod between sweeps for traces and blocks to cut
 * @param maxTraceLive after which a trace is cut though spans still arrive
 * @param maxTraceIdle after which a trace without new spans is cut
 * @param maxLiveTracesBytes of live traces that are held before writers must wait; 0 for no limit
 * @param maxBlockDuration after which the head block is cut
 * @param maxBlockBytes from which the head block is cut
 * @param readinessTargetLag not ready before the lag is below; zero to be ready at once
 * @param readinessMaxWait ready after that whatever the lag
 * @param failOnHighLag whether a query for data not yet read fails rather than misses it
 * @param removeOwnerOnShutdown whether others take over its partitions as soon as it stops
 * @param sessionTimeout after which others take over the partitions of an instance that is gone
 */
public record LiveStoreConfig(
        Ring ring,
        Duration commitInterval,
        Wal wal,
        Duration completeBlockTimeout,
        Optional<Long> completeBlockConcurrency,
        Duration blockReclaimGrace,
        Path shutdownMarkerDir,
        Duration flushCheckPeriod,
        Duration maxTraceLive,
        Duration maxTraceIdle,
        long maxLiveTracesBytes,
        Duration maxBlockDuration,
        long maxBlockBytes,
        Duration readinessTargetLag,
        Duration readinessMaxWait,
        boolean failOnHighLag,
        boolean removeOwnerOnShutdown,
        Duration sessionTimeout) {

    /** The blocks that may be written at a time whatever their sizes: as configured, or two. */
    public int assuredWriters() {
        return Math.clamp(completeBlockConcurrency.orElse(2L), 1, Integer.MAX_VALUE);
    }

    /**
     * Who a live-store is.
     *
     * @param instanceId unique among all live-stores
     * @param instanceInterfaceNames network interfaces of which the first with an address gives its
     *     own, where none is set
     * @param instancePort at which it answers by gRPC; 0 for that of the server
     * @param instanceAddr at which it answers; "" to find out
     * @param enableInet6 whether an IPv6 address may be found out
     * @param instanceZone "" if there are no zones
     */
    public record Ring(
            String instanceId,
            List<String> instanceInterfaceNames,
            int instancePort,
            String instanceAddr,
            boolean enableInet6,
            String instanceZone) {

    }

    /**
     * The write-ahead log.
     *
     * @param ingestionTimeRangeSlack how far a span's time may lie from its arrival to count for
     *     the time range of its block
     * @param fsyncInterval the longest that acknowledged data waits to be forced to the disk, which
     *     is what a power cut may cost; zero forces it before each acknowledgement. A killed
     *     process loses nothing either way.
     */
    public record Wal(Path path, Duration ingestionTimeRangeSlack, Duration fsyncInterval) {

    }
}
