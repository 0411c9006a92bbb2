package io.tempo.livestore.bucketlog;

import java.time.Duration;
import java.util.concurrent.Executor;

/**
 * Decides when a {@link BucketLog} writes, and on which threads.
 *
 * @param interval between the starts of two writes
 * @param stall the log is stalled when a write has not succeeded for this long, or for three times
 *     as long as recent writes took. After half of that time the write is hedged
 * @param writers runs the requests; a caller's own thread only in simulations
 * @param parallelDeletes how many obsolete objects are deleted concurrently
 */
public record LogWriteScheduling(
        Duration interval, Duration stall, Executor writers, int parallelDeletes) {

    /**
     * After this time a write counts as stalled. That leaves time to store a request elsewhere
     * within 5 s; SDKs give up after 10.
     */
    private static final Duration STALL = Duration.ofSeconds(2);

    private static final int PARALLEL_DELETES = 8;

    /** The pacing of a server. */
    public static LogWriteScheduling every(Duration interval) {
        return new LogWriteScheduling(
                interval,
                STALL,
                write -> Thread.ofVirtual().name("bucket-log").start(write),
                PARALLEL_DELETES);
    }
}
