package io.tempo.distributor;

import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads that validate and store ingest requests. They are platform threads, because virtual
 * threads are not preempted: a request would wait until queries release one of the few carrier
 * threads. Only the requests beyond a limit, which mostly wait for a slow log, get virtual threads.
 * Thread priorities would not help: they have no effect under a CPU quota, and new threads inherit
 * them, including those that ingest shares. Thread-safe.
 */
final class IngestThreads implements Executor, AutoCloseable {

    private static final long IDLE_SECONDS = 10;

    private final ExecutorService overflow =
            Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("ingest-", 0).factory());
    private final ExecutorService threads;

    IngestThreads(int maxPlatformThreads) {
        threads =
                new ThreadPoolExecutor(
                        0,
                        maxPlatformThreads,
                        IDLE_SECONDS,
                        TimeUnit.SECONDS,
                        new SynchronousQueue<>(),
                        Thread.ofPlatform().daemon().name("ingest-", 0).factory(),
                        (request, _) -> overflow.execute(request));
    }

    @Override
    public void execute(Runnable request) {
        threads.execute(request);
    }

    /** Waits for the running requests, and rejects further ones. */
    @Override
    public void close() {
        threads.close();
        overflow.close();
    }
}
