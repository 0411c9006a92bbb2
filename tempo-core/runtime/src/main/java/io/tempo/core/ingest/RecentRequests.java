package io.tempo.core.ingest;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.Fingerprint;
import io.tempo.core.otlp.SpanBatch;

import java.time.Duration;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;

/**
 * Stores a request only once if a client repeats it, as after a timeout or a retryable error. A
 * repetition has the same tenant and bytes, and gets the answer of the first attempt. Requests are
 * remembered for five minutes; when the memory is full, the oldest are forgotten earlier.
 *
 * <p>After a restart, a live-store {@linkplain #restore restores} the requests that it has. If a
 * crash has left only a part of one, a retry stores the rest.
 *
 * <p>Cost: one hash of each request. Thread-safe.
 */
public final class RecentRequests {
    /** How long after a request its retry is recognized. */
    public static final Duration REMEMBERED = Duration.ofMinutes(5);

    /** Heap bytes of an entry, about. */
    private static final int ENTRY_BYTES = 240;

    private final long maxEntries;
    private final LongSupplier nanoTime;
    private final Counter repeated;

    /** The remembered requests, oldest first. Guarded by this. */
    private final SequencedMap<Key, Attempt> attempts = new LinkedHashMap<>();

    /** The memories that forget together with this one; see {@link #inFront}. */
    private final List<RecentRequests> fronts = new CopyOnWriteArrayList<>();

    private record Key(TenantId tenant, Fingerprint request) {}

    /**
     * The first attempt to store a request.
     *
     * @param result empty if nothing was stored
     * @param part the spans that the result is about
     * @param isRestored whether another process stored it, so that its age is from a wall clock
     */
    private record Attempt(
            long beganNanos,
            CompletableFuture<Optional<PushResult>> result,
            RequestPart part,
            boolean isRestored) {}

    /**
     * Creates an instance that remembers no request yet.
     *
     * @param nanoTime a monotonic clock, such as {@link System#nanoTime}
     * @param repeated counts the requests that are not stored again
     */
    public RecentRequests(long memoryBytes, LongSupplier nanoTime, Counter repeated) {
        this.maxEntries = Math.max(1, memoryBytes / ENTRY_BYTES);
        this.nanoTime = nanoTime;
        this.repeated = repeated;
    }

    /**
     * Creates an empty instance of the same size for an earlier stage of ingest. It forgets
     * whatever this one is told to forget, since it would otherwise acknowledge requests that must
     * be stored again.
     */
    public RecentRequests inFront(Counter repeatedThere) {
        RecentRequests front =
                new RecentRequests(maxEntries * ENTRY_BYTES, nanoTime, repeatedThere);
        fronts.add(front);
        return front;
    }

    /**
     * The counter of repeated requests.
     *
     * @param component {@code live_store} or {@code distributor}
     */
    public static Counter counter(String component, MeterRegistry metrics) {
        return metrics.counter("tempo_" + component + "_repeated_requests_total");
    }

    /**
     * Remembers spans that another process has stored. Pass older requests first.
     *
     * @param age the request's age; negative if the clock was set back
     */
    public synchronized void restore(TenantId tenant, RequestPart part, Duration age) {
        if (age.compareTo(REMEMBERED) > 0 || part.spans().filter(BitSet::isEmpty).isPresent()) {
            return;
        }
        Key key = new Key(tenant, part.request());
        long began = nanoTime.getAsLong() - (age.isNegative() ? 0 : age.toNanos());
        var stored = CompletableFuture.completedFuture(Optional.of(PushResult.ALL_STORED));
        Attempt other = add(key, new Attempt(began, stored, part, true));
        if (other != null && other.isRestored) {
            attempts.put(key, new Attempt(other.beganNanos, stored, part.union(other.part), true));
        }
    }

    /** Pushes a request to a sink, unless an earlier attempt has stored it or is about to. */
    public PushResult pushOnce(TenantId tenant, SpanBatch batch, SpanSink sink)
            throws IngestBackpressureException {
        if (batch.spanCount() == 0) {
            return sink.push(tenant, batch);
        }
        Key key = new Key(tenant, batch.fingerprint());
        Attempt own =
                new Attempt(
                        nanoTime.getAsLong(),
                        new CompletableFuture<>(),
                        RequestPart.whole(key.request),
                        false);
        for (Attempt first = add(key, own); first != null; first = add(key, own)) {
            Optional<PushResult> result = first.result.join();
            if (result.isPresent()) {
                int[] missing = first.part.missing(batch.spanCount());
                if (missing.length > 0) {
                    // The missing spans form a separate request, so they are stored only once even
                    // after another crash.
                    return pushOnce(tenant, batch.select(missing), sink).withoutIndexes();
                }
                repeated.increment();
                return result.get();
            }
        }
        Optional<PushResult> stored = Optional.empty();
        try {
            PushResult result = sink.push(tenant, batch);
            stored = Optional.of(result).filter(r -> r.refusedSpans() < batch.spanCount());
            return result;
        } finally {
            if (stored.isEmpty()) {
                remove(key, own);
            }
            own.result.complete(stored);
        }
    }

    /** Returns the earlier attempt, or null if this one is the first. */
    private synchronized Attempt add(Key key, Attempt attempt) {
        long oldest = attempt.beganNanos - REMEMBERED.toNanos();
        while (!attempts.isEmpty()
                && (attempts.size() > maxEntries
                        || attempts.firstEntry().getValue().beganNanos - oldest < 0)) {
            attempts.pollFirstEntry();
        }
        // Requests that were restored late are behind newer ones.
        attempts.computeIfPresent(key, (_, first) -> first.beganNanos - oldest < 0 ? null : first);
        return attempts.putIfAbsent(key, attempt);
    }

    private synchronized void remove(Key key, Attempt attempt) {
        attempts.remove(key, attempt);
    }

    /** Forgets all requests, because the store has dropped their spans. */
    public synchronized void forgetAll() {
        attempts.clear();
        fronts.forEach(RecentRequests::forgetAll);
    }

    /**
     * Returns an action that forgets the requests which a tenant has sent until now, and all of its
     * restored ones, so that the same bytes are stored again.
     */
    public Runnable forgetting(TenantId tenant) {
        long now = nanoTime.getAsLong();
        return () -> forget(tenant, now);
    }

    private synchronized void forget(TenantId tenant, long untilNanos) {
        attempts.entrySet()
                .removeIf(entry ->
                        entry.getKey().tenant.equals(tenant)
                                && (entry.getValue().isRestored
                                        || entry.getValue().beganNanos - untilNanos <= 0));
        fronts.forEach(front -> front.forget(tenant, untilNanos));
    }
}
