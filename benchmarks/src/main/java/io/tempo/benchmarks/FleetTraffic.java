package io.tempo.benchmarks;

import static io.tempo.core.load.FleetSpans.PODS;

import io.tempo.core.load.FleetSpans;
import io.tempo.core.otlp.ProtoWriter;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * The {@link FleetSpans} on a timeline, at any rate. A trace has about 27 spans. Each pod exports
 * on its own, so the parts of a trace arrive apart. Not thread-safe.
 */
final class FleetTraffic {

    private static final int MAX_DEPTH = 3;

    private final SplittableRandom random;
    private final FleetSpans texts;
    private final List<Pod> pods = new ArrayList<>();
    private final long startNanos;
    private final long nanosPerSpan;
    private final long exportNanos;
    private final long totalSpans;
    private long madeSpans;
    private long exportedSpans;
    private long exports;

    /**
     * An export request.
     *
     * @param dueNanos when its pod sends it; unix time
     */
    record Request(byte[] body, int spans, long dueNanos) {}

    private static final class Pod {
        final byte[] resource;
        final ProtoWriter pending = new ProtoWriter(1 << 16);
        int spans;

        Pod(byte[] resource) {
            this.resource = resource;
        }
    }

    /** About so many spans, evenly over a time, which each pod exports at an interval. */
    FleetTraffic(long seed, long spans, Instant start, Duration length, Duration exportInterval) {
        this.random = new SplittableRandom(seed);
        this.texts = new FleetSpans(random);
        this.totalSpans = spans;
        this.startNanos = TimeUnit.MILLISECONDS.toNanos(start.toEpochMilli());
        this.nanosPerSpan = Math.max(1, length.toNanos() / spans);
        this.exportNanos = exportInterval.toNanos();
        for (int pod = 0; pod < PODS; pod++) {
            pods.add(new Pod(texts.resource(pod)));
        }
    }

    /** The next request; null after the last. */
    Request next() {
        while (madeSpans < totalSpans || exportedSpans < madeSpans) {
            long sinceStart = ++exports * (exportNanos / PODS);
            while (madeSpans < totalSpans && madeSpans * nanosPerSpan <= sinceStart) {
                long length = (long) ((20 + 200 * random.nextExponential()) * 1e6);
                texts.beginTrace();
                serve(0, startNanos + madeSpans * nanosPerSpan - length, length, 0);
            }
            Pod pod = pods.get((int) (exports % PODS));
            if (pod.spans > 0) {
                return export(pod, startNanos + sinceStart);
            }
        }
        return null;
    }

    /** Adds what one pod does for a call, and the calls that it makes. */
    private void serve(long parent, long start, long length, int depth) {
        Pod pod = pods.get(random.nextInt(PODS));
        long handler = add(pod, FleetSpans.Role.HANDLER, parent, start, length);
        int own = 1 + random.nextInt(3);
        int calls = depth == MAX_DEPTH ? 0 : random.nextInt(3) + (depth == 0 ? 1 : 0);
        for (int i = 0; i < own + calls; i++) {
            long from = start + random.nextLong(length / 2 + 1);
            long duration = random.nextLong(length / 2 + 1) + 1_000;
            if (i < own) {
                add(
                        pod,
                        random.nextInt(3) == 0 ? FleetSpans.Role.WORK : FleetSpans.Role.QUERY,
                        handler,
                        from,
                        duration);
            } else {
                serve(
                        add(pod, FleetSpans.Role.CALL, handler, from, duration),
                        from,
                        duration,
                        depth + 1);
            }
        }
    }

    private long add(Pod pod, FleetSpans.Role role, long parent, long start, long duration) {
        pod.spans++;
        madeSpans++;
        long id = random.nextLong() | 1;
        texts.write(pod.pending, role, id, parent, start, start + duration);
        return id;
    }

    private Request export(Pod pod, long dueNanos) {
        ProtoWriter out = new ProtoWriter(pod.pending.size() + 2 * pod.resource.length);
        int resourceSpans = out.begin(1);
        out.bytes(1, pod.resource);
        int scopeSpans = out.begin(2);
        out.raw(pod.pending.array(), 0, pod.pending.size());
        out.end(scopeSpans);
        out.end(resourceSpans);
        Request request = new Request(out.toByteArray(), pod.spans, dueNanos);
        exportedSpans += pod.spans;
        pod.pending.clear();
        pod.spans = 0;
        return request;
    }
}
