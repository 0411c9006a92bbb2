package io.tempo.core.ingest;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/**
 * Stores a request only once if a client repeats it, as after a timeout or a retryable error. A
 * repetition has the same tenant and bytes, and gets the answer of the first attempt. Requests are
 * remembered for five minutes; when the memory is full, the oldest are forgotten earlier.
 *
 * <p>Cost: two passes of hardware checksums over each request. Thread-safe.
 */
public final class RecentRequests {
    private static final Duration REMEMBERED = Duration.ofMinutes(5);

    /** Heap bytes of an entry, about. */
    private static final int ENTRY_BYTES = 200;

    private final long maxEntries;
    private final LongSupplier nanoTime;
    private final Counter repeated;

    /** Oldest first. Guarded by this. */
    private final SequencedMap<Fingerprint, Attempt> attempts = new LinkedHashMap<>();

    /** Different requests collide only if 64 bits of checksums, size and first trace all agree. */
    private record Fingerprint(TenantId tenant, int bytes, long firstTrace, long checksums) {
        static Fingerprint of(TenantId tenant, SpanBatch batch) {
            long checksums = checksum(new CRC32C(), batch) << 32 | checksum(new CRC32(), batch);
            return new Fingerprint(tenant, batch.wireBytes(), batch.traceIdLow(0), checksums);
        }

        private static long checksum(Checksum checksum, SpanBatch batch) {
            checksum.update(batch.body(), batch.requestOffset(), batch.wireBytes());
            return checksum.getValue();
        }
    }

    /** The result is empty if nothing was stored. */
    private record Attempt(long beganNanos, CompletableFuture<Optional<PushResult>> result) {}

    /**
     * An empty memory of requests.
     *
     * @param nanoTime as {@link System#nanoTime}
     */
    public RecentRequests(long memoryBytes, LongSupplier nanoTime, MeterRegistry metrics) {
        this.maxEntries = Math.max(1, memoryBytes / ENTRY_BYTES);
        this.nanoTime = nanoTime;
        this.repeated =
                Counter.builder("tempo_live_store_repeated_requests_total")
                        .description(
                                "Repeated requests that were acknowledged but not stored again")
                        .register(metrics);
    }

    /** Pushes a request to a sink, unless an earlier attempt has stored it or is about to. */
    public PushResult pushOnce(TenantId tenant, SpanBatch batch, SpanSink sink)
            throws IngestBackpressureException {
        if (batch.spanCount() == 0) {
            return sink.push(tenant, batch);
        }
        Fingerprint fingerprint = Fingerprint.of(tenant, batch);
        Attempt own = new Attempt(nanoTime.getAsLong(), new CompletableFuture<>());
        for (Attempt first = add(fingerprint, own); first != null; first = add(fingerprint, own)) {
            Optional<PushResult> result = first.result.join();
            if (result.isPresent()) {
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
                remove(fingerprint, own);
            }
            own.result.complete(stored);
        }
    }

    /** Returns the earlier attempt, or null if this one is the first. */
    private synchronized Attempt add(Fingerprint fingerprint, Attempt attempt) {
        long oldest = attempt.beganNanos - REMEMBERED.toNanos();
        while (!attempts.isEmpty()
                && (attempts.size() > maxEntries
                        || attempts.firstEntry().getValue().beganNanos - oldest < 0)) {
            attempts.pollFirstEntry();
        }
        return attempts.putIfAbsent(fingerprint, attempt);
    }

    private synchronized void remove(Fingerprint fingerprint, Attempt attempt) {
        attempts.remove(fingerprint, attempt);
    }

    /** Forgets a tenant's requests, because their spans may be deleted. */
    public synchronized void forget(TenantId tenant) {
        attempts.keySet().removeIf(fingerprint -> fingerprint.tenant.equals(tenant));
    }

    /** Forgets all requests, because the store has dropped their spans. */
    public synchronized void forgetAll() {
        attempts.clear();
    }
}
