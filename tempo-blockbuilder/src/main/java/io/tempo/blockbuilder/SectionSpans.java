package io.tempo.blockbuilder;

import io.tempo.core.ingest.kafka.DuplicateRecordDetector;
import io.tempo.core.ingest.kafka.SpanLogDecoder;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.otlp.SpanRejection;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The spans of a section so far, by tenant, as columns or in a spool. Not thread-safe. */
final class SectionSpans {

    private final Function<TenantId, BlockPolicy> policies;
    private final BlockBuilderMetrics metrics;
    private final SpanLogDecoder decoder;
    private final Optional<SpoolFile> spool;
    private final Map<TenantId, TenantSpans> byTenant = new HashMap<>();
    private TenantSpans last;
    private int spans;
    private long textBytes;
    private DuplicateRecordDetector repeats = new DuplicateRecordDetector();
    private boolean anyRepeat;

    SectionSpans(
            Function<TenantId, BlockPolicy> policies,
            BlockBuilderMetrics metrics,
            SpanLogDecoder decoder,
            Optional<SpoolFile> spool) {
        this.spool = spool;
        this.policies = policies;
        this.metrics = metrics;
        this.decoder = decoder;
    }

    /** Sets the records before the section; {@link #add} extends them. */
    void follow(DuplicateRecordDetector earlier) {
        repeats = earlier;
    }

    /** The records up to the last one that was added. */
    DuplicateRecordDetector repeats() {
        return repeats;
    }

    void add(ConsumerRecord<byte[], byte[]> record) throws IOException {
        boolean isRepeat = !repeats.add(record);
        Optional<SpanLogDecoder.Decoded> decoded = decoder.decode(record);
        if (decoded.isEmpty()) {
            return;
        }
        TenantSpans tenant = tenant(decoded.get().tenant());
        if (isRepeat) {
            anyRepeat = true;
            tenant.repeated();
            metrics.repeatedRecords.increment();
            return;
        }
        SpanBatch batch = decoded.get().content().spans();
        for (SpanRejection rejection : batch.rejections()) {
            metrics.discarded(tenant.tenant(), rejection.reason().label(), rejection.spans());
        }
        int before = tenant.spanCount();
        long textBefore = tenant.textBytes();
        tenant.add(batch, record.timestamp());
        spans += tenant.spanCount() - before;
        textBytes += tenant.textBytes() - textBefore;
    }

    /** By how many heap bytes the distinct texts have grown; 0 with a spool. */
    long textBytes() {
        return textBytes;
    }

    private TenantSpans tenant(TenantId tenant) {
        if (last == null || !last.tenant().equals(tenant)) {
            last = byTenant.computeIfAbsent(tenant, id -> new TenantSpans(id, policies.apply(id), spool));
        }
        return last;
    }

    /** Repeats count, so that a section ends when it would for a reader that keeps them. */
    boolean isEmpty() {
        return spans == 0 && !anyRepeat;
    }

    /** Gives all tenants that have spans, by id; nothing is held here any more then. */
    List<TenantSpans> take() {
        List<TenantSpans> taken = new ArrayList<>(byTenant.values());
        taken.removeIf(tenant -> tenant.spanCount() == 0 && tenant.tooLarge() == 0 && !tenant.hasRepeats());
        taken.sort((a, b) -> a.tenant().compareTo(b.tenant()));
        byTenant.clear();
        last = null;
        spans = 0;
        return taken;
    }
}
