package io.tempo.livestore;

import io.tempo.core.ingest.RequestPart;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;

import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * The log of a tenant's segments in Kafka mode: a section of the span log, which all segments that
 * begin while it is read share. Distributors write it and Kafka keeps it, so there is nothing to
 * append, sync or delete.
 *
 * @param storedBlock the block in object storage that its spans will be in
 */
record KafkaSegmentLog(Section of, UUID storedBlock) implements SegmentLog, SegmentLog.Source {

    /**
     * Traces larger than this fraction (1/n) of the size limit are remembered until the section
     * ends, because the block-builder applies the limit to a whole section. Remembering all traces
     * would take as much memory as their spans.
     */
    private static final int LARGE_TRACE = 64;

    static KafkaSegmentLog of(Section section, TenantId tenant) {
        return new KafkaSegmentLog(section, section.blockId(tenant));
    }

    @Override
    public Optional<Section> section() {
        return Optional.of(of);
    }

    // ---- as the source of logs ----

    @Override
    public SegmentLog begin(UUID blockId, Instant now) {
        return this;
    }

    @Override
    public long largeTraceBytes(long mostBytes) {
        return mostBytes <= 0 ? Long.MAX_VALUE : mostBytes / LARGE_TRACE + 1;
    }

    // ---- as the log of a segment ----

    @Override
    public long append(
            SpanBatch batch,
            int[] spans,
            Supplier<RequestPart> part,
            int maxAttributeBytes,
            long nowMillis) {
        return 0;
    }
}
