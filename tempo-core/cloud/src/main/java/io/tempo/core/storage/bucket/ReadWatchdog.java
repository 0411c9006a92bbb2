package io.tempo.core.storage.bucket;

import io.micrometer.core.instrument.Counter;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Prevents a dead connection or an unresponsive bucket from blocking a read for {@link
 * Bucket#SILENCE}, which is as long as a query may take.
 *
 * <p>A read that stalls is sent again on a new connection. The first keeps running, since the
 * bucket may only be slow. With {@code hedge_requests_at}, a slow read is also repeated at that
 * interval. All are abandoned once the {@link BucketOutageDetector} finds the bucket silent.
 * Thread-safe.
 */
final class ReadWatchdog {

    /**
     * Runs the reads of callers on platform threads. Virtual threads are not preempted, so a
     * lease's read would otherwise wait for the computations of queries.
     */
    private static final ExecutorService PLATFORM_THREADS =
            Executors.newCachedThreadPool(
                    Thread.ofPlatform().name("bucket-read-", 0).daemon().factory());

    /** One request, which may be sent several times at once. */
    @FunctionalInterface
    interface Read<T> {
        T send() throws BucketException;
    }

    private record Outcome<T>(T value, Throwable failure) {

        boolean isTransient() {
            return failure instanceof BucketException e && e.kind().isRetried();
        }

        T get() throws BucketException {
            return switch (failure) {
                case null -> value;
                case BucketException e -> throw e;
                case Error e -> throw e;
                default -> throw (RuntimeException) failure;
            };
        }
    }

    private final BucketOutageDetector outage;
    private final BucketProbe probe;
    private final long stallNanos;

    /** {@link Long#MAX_VALUE} if reads are not hedged. */
    private final long hedgeNanos;

    private final int hedgeUpTo;
    private final Counter repeated;

    ReadWatchdog(
            BucketOutageDetector outage,
            BucketProbe probe,
            Duration stall,
            BucketSettings settings,
            Counter repeated) {
        this.outage = outage;
        this.probe = probe;
        this.stallNanos = stall.toNanos();
        this.hedgeNanos =
                settings.hedgeAt().isZero() ? Long.MAX_VALUE : settings.hedgeAt().toNanos();
        this.hedgeUpTo = settings.hedgeUpTo();
        this.repeated = repeated;
    }

    /**
     * Makes one attempt.
     *
     * @param began {@link System#nanoTime} before the read's first attempt
     * @throws BucketException also if this thread is interrupted, whose flag then stays set
     */
    <T> T send(long began, boolean isHedged, Read<T> read) throws BucketException {
        ReadProgressListener progress = new ReadProgressListener(outage, System.nanoTime());
        BlockingQueue<Outcome<T>> outcomes = new LinkedBlockingQueue<>();
        List<Future<?>> requests = new ArrayList<>(2);
        try {
            requests.add(start(read, progress, outcomes));
            long sent = System.nanoTime();
            boolean hasStalled = false;
            for (int failed = 0; ; ) {
                long polled = System.nanoTime();
                long untilHedge =
                        isHedged && requests.size() < hedgeUpTo
                                ? hedgeNanos - (polled - sent)
                                : Long.MAX_VALUE;
                Outcome<T> outcome =
                        outcomes.poll(Math.min(untilHedge, stallNanos / 10), TimeUnit.NANOSECONDS);
                if (outcome != null) {
                    if (!outcome.isTransient() || ++failed == requests.size()) {
                        return outcome.get();
                    }
                } else if (System.nanoTime() - polled > stallNanos) {
                    outage.resumed(System.nanoTime());
                } else {
                    // Hedges do not replace this repeat, since they may have used dead connections.
                    boolean isFirstStall = isStalled(began, progress) && !hasStalled;
                    hasStalled |= isFirstStall;
                    if (isFirstStall || untilHedge <= stallNanos / 10) {
                        sent = System.nanoTime();
                        repeated.increment();
                        requests.add(start(read, progress, outcomes));
                    }
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new BucketException(BucketException.Kind.OTHER, "interrupted", e);
        } finally {
            requests.forEach(request -> request.cancel(true));
        }
    }

    /**
     * Checks on a read that is still waiting.
     *
     * @throws BucketException if the bucket is silent
     */
    private boolean isStalled(long began, ReadProgressListener progress) throws BucketException {
        long now = System.nanoTime();
        long stalled = progress.stalledNanos(now);
        // Connect timeouts can end each attempt before it has stalled.
        boolean isQuiet = stalled > 0 && outage.silenceNanos(began, now) >= stallNanos;
        if (isQuiet || stalled >= stallNanos) {
            probe.sendIfDue();
            outage.waiting(began, now);
        }
        Optional<BucketException> refusal = outage.refusal();
        if (refusal.isPresent()) {
            throw refusal.get();
        }
        return stalled >= stallNanos;
    }

    private static <T> Future<?> start(
            Read<T> read, ReadProgressListener progress, BlockingQueue<Outcome<T>> outcomes) {
        Runnable request =
                () -> {
                    try {
                        outcomes.add(new Outcome<>(read.send(), null));
                    } catch (BucketException | RuntimeException | Error e) {
                        outcomes.add(new Outcome<>(null, e));
                    }
                };
        FutureTask<?> task = new FutureTask<>(() -> progress.track(request), null);
        if (Thread.currentThread().isVirtual()) {
            Thread.startVirtualThread(task);
        } else {
            PLATFORM_THREADS.execute(task);
        }
        return task;
    }
}
