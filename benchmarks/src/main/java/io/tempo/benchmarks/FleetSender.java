package io.tempo.benchmarks;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/** Sends the {@link BusyFleet}'s spans of now, each request when it is due. */
final class FleetSender {

    /** Enough that a server's pause delays requests, and not their sending. */
    private static final int CONNECTIONS = 100;

    private FleetSender() {}

    /**
     * What was sent.
     *
     * @param refusals answers that made a request repeat
     * @param p99Millis of the time from sending a request to its acknowledgement
     */
    record Sent(long spans, long refusals, long p99Millis) {}

    /** Returns when all spans are acknowledged. Pods export at an interval. */
    static Sent send(ServerApi api, long spansPerSecond, Duration length, Duration interval)
            throws InterruptedException, ExecutionException {
        BusyFleet fleet =
                new BusyFleet(
                        System.nanoTime(),
                        spansPerSecond * length.toSeconds(),
                        Instant.now(),
                        length,
                        interval);
        return send(api, Stream.generate(fleet::next).takeWhile(Objects::nonNull).iterator());
    }

    /** Likewise, for any requests. */
    static Sent send(ServerApi api, Iterator<BusyFleet.Request> requests)
            throws InterruptedException, ExecutionException {
        Semaphore connections = new Semaphore(CONNECTIONS);
        LongAdder refusals = new LongAdder();
        List<Future<Long>> pushes = new ArrayList<>();
        long spans = 0;
        // Virtual threads could queue behind the bucket's, which is not the server's latency.
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            while (requests.hasNext()) {
                BusyFleet.Request next = requests.next();
                byte[] body = next.body();
                spans += next.spans();
                TimeUnit.MILLISECONDS.sleep(
                        next.dueNanos() / 1_000_000 - System.currentTimeMillis());
                connections.acquire();
                pushes.add(
                        threads.submit(
                                () -> {
                                    long began = System.nanoTime();
                                    try {
                                        refusals.add(api.push(DaysOfTraces.TENANT, body, false));
                                    } finally {
                                        connections.release();
                                    }
                                    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
                                }));
            }
        }
        List<Long> millis = new ArrayList<>();
        for (Future<Long> push : pushes) {
            millis.add(push.get());
        }
        Collections.sort(millis);
        return new Sent(spans, refusals.sum(), millis.get(millis.size() * 99 / 100));
    }
}
