package io.tempo.distributor;

import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** Keeps what it is given, or refuses as it is told. */
final class RecordingSink implements SpanSink {

    record Push(TenantId tenant, SpanBatch batch) {}

    final List<Push> pushes = new CopyOnWriteArrayList<>();
    volatile PushResult answer = PushResult.ALL_STORED;
    volatile boolean full;

    /** The tenants that are at their limit of live traces. */
    volatile Set<TenantId> throttled = Set.of();

    final AtomicInteger refusals = new AtomicInteger();

    @Override
    public PushResult push(TenantId tenant, SpanBatch batch) throws IngestBackpressureException {
        if (throttled.contains(tenant)) {
            refusals.incrementAndGet();
            throw IngestBackpressureException.ofTenantLimit("live_traces_exceeded", "too many", Duration.ofSeconds(4));
        }
        if (full) {
            refusals.incrementAndGet();
            throw new IngestBackpressureException("nothing fits", Duration.ofSeconds(2));
        }
        pushes.add(new Push(tenant, batch));
        return answer;
    }

    void reset() {
        pushes.clear();
        answer = PushResult.ALL_STORED;
        full = false;
    }

    int spans() {
        return pushes.stream().mapToInt(p -> p.batch().spanCount()).sum();
    }
}
