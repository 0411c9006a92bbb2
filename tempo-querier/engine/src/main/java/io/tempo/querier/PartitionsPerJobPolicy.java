package io.tempo.querier;

/**
 * Decides how many partitions one scan job of a live-store may cover. Each job costs messages and a
 * merge in three processes, so there should be just enough jobs to keep the live-store's processors
 * busy.
 */
final class PartitionsPerJobPolicy {

    /** A scan of this size takes milliseconds, so dividing it would gain nothing. */
    private static final long SMALL_BYTES = 8_000_000;

    /** About a row group of a block. Other queries wait for a job, so none is much larger. */
    private static final long MAX_BYTES = 64_000_000;

    private PartitionsPerJobPolicy() {}

    /**
     * The most partitions in one job; at least 1.
     *
     * @param asked partitions of a job
     * @param bytes bytes to scan in all of them
     * @param owned partitions that the live-store has
     * @param processors jobs that it does at a time
     */
    static int partitions(int asked, long bytes, int owned, int processors) {
        if (bytes <= SMALL_BYTES) {
            return asked;
        }
        long fitting = asked * MAX_BYTES / bytes;
        return Math.clamp(Math.min(fitting, Math.ceilDiv(owned, processors)), 1, asked);
    }
}
