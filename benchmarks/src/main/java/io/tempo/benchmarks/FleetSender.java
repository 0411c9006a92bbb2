package io.tempo.benchmarks;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Sends the {@link FleetTraffic}'s spans of now, each request when it is due. */
final class FleetSender {

    /** Enough that a server's pause delays requests, and not their sending. */
    private static final int CONNECTIONS = 100;

    private final BenchmarkApiClient api;
    private final String tenant;
    private final List<Long> millis = new ArrayList<>();
    private long spans;
    private long bytes;
    private long refusals;
    private final List<IOException> failures = new ArrayList<>();

    /** When each request was due that has not been acknowledged; unix nanoseconds. */
    private final Queue<Long> pending = new PriorityBlockingQueue<>();

    FleetSender(BenchmarkApiClient api) {
        this(api, MultiDayBlocks.TENANT);
    }

    FleetSender(BenchmarkApiClient api, String tenant) {
        this.api = api;
        this.tenant = tenant;
    }

    /**
     * The totals of the requests that were sent.
     *
     * @param bytes of the acknowledged requests
     * @param refusals answers that made a request repeat
     * @param failures of the requests that were given up; their spans are not counted
     * @param p99Millis of the time from sending a request to its acknowledgement
     */
    record Sent(
            long spans, long bytes, long refusals, List<IOException> failures, long p99Millis) {}

    /** Returns when all spans are acknowledged. Pods export at an interval. */
    static Sent send(
            BenchmarkApiClient api, long spansPerSecond, Duration length, Duration interval)
            throws InterruptedException, ExecutionException {
        FleetSender sender = new FleetSender(api);
        sender.send(fleet(spansPerSecond, length, interval));
        Sent sent = sender.takeSent();
        if (!sent.failures.isEmpty()) {
            throw new ExecutionException(sent.failures.getFirst());
        }
        return sent;
    }

    /** Returns the fleet's requests from now on. Pods export at an interval. */
    static Iterator<FleetTraffic.Request> fleet(
            long spansPerSecond, Duration length, Duration interval) {
        FleetTraffic fleet =
                new FleetTraffic(
                        System.nanoTime(),
                        spansPerSecond * length.toSeconds(),
                        Instant.now(),
                        length,
                        interval);
        return Stream.generate(fleet::next).takeWhile(Objects::nonNull).iterator();
    }

    /** Runs {@link #send(Iterator)} in a new thread. */
    Future<?> start(Iterator<FleetTraffic.Request> requests) {
        FutureTask<Void> sent =
                new FutureTask<>(() -> {
                    send(requests);
                    return null;
                });
        Thread.ofPlatform().daemon().start(sent);
        return sent;
    }

    /** Sends any requests, and goes on after one has failed. */
    void send(Iterator<FleetTraffic.Request> requests)
            throws InterruptedException, ExecutionException {
        Semaphore connections = new Semaphore(CONNECTIONS);
        List<Future<?>> pushes = new ArrayList<>();
        // Virtual threads could queue behind the bucket's, which is not the server's latency.
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            while (requests.hasNext()) {
                FleetTraffic.Request next = requests.next();
                pending.add(next.dueNanos());
                TimeUnit.MILLISECONDS.sleep(
                        next.dueNanos() / 1_000_000 - System.currentTimeMillis());
                connections.acquire();
                pushes.add(
                        threads.submit(() -> {
                            try {
                                push(next);
                            } finally {
                                pending.remove(next.dueNanos());
                                connections.release();
                            }
                            return null;
                        }));
            }
        }
        for (Future<?> push : pushes) {
            push.get();
        }
    }

    private void push(FleetTraffic.Request request) throws InterruptedException {
        long began = System.nanoTime();
        try {
            int refused = api.push(tenant, request.body(), false);
            synchronized (this) {
                millis.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began));
                spans += request.spans();
                bytes += request.body().length;
                refusals += refused;
            }
        } catch (IOException e) {
            synchronized (this) {
                failures.add(e);
            }
        }
    }

    /** Waits until a time has come, and all requests that were due before it are acknowledged. */
    void awaitSent(long unixSeconds) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(unixSeconds * 1000 - System.currentTimeMillis());
        while (Objects.requireNonNullElse(pending.peek(), Long.MAX_VALUE)
                < TimeUnit.SECONDS.toNanos(unixSeconds)) {
            Thread.sleep(50);
        }
    }

    /**
     * Returns the totals that were acknowledged since the last call. May be called from any thread.
     */
    synchronized Sent takeSent() {
        Collections.sort(millis);
        Sent sent =
                new Sent(
                        spans,
                        bytes,
                        refusals,
                        List.copyOf(failures),
                        millis.isEmpty() ? 0 : millis.get(millis.size() * 99 / 100));
        millis.clear();
        failures.clear();
        spans = 0;
        bytes = 0;
        refusals = 0;
        return sent;
    }
}
