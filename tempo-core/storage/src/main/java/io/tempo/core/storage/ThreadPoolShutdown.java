package io.tempo.core.storage;

import org.slf4j.Logger;

import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;

/** Waits for the termination of thread pools that use files or object storage. */
public final class ThreadPoolShutdown {

    private static final Duration MOST = Duration.ofSeconds(5);

    private ThreadPoolShutdown() {}

    /**
     * Waits for the tasks of a pool that was shut down, for a few seconds at most, or until this
     * thread is interrupted.
     *
     * @param log is warned if a task still runs then
     * @param task the task's name in the warning: "a poll of the block list"
     */
    public static void awaitEnd(ExecutorService pool, Logger log, String task) {
        try {
            if (!pool.awaitTermination(MOST.toSeconds(), TimeUnit.SECONDS)) {
                log.warn("{} is still running after {} s", task, MOST.toSeconds());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
