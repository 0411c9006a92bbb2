package io.tempo.core.ingest.kafka;

import io.tempo.core.model.TenantId;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;

/**
 * Decodes the records of the span log in order. An undecodable record is counted, logged and
 * skipped, because a retry would not help. Not thread-safe.
 */
public final class SpanLogDecoder {

    private final UnreadableRecords unreadable;
    private final boolean otlp;
    private byte[] lastKey;
    private TenantId lastTenant;

    /**
     * Decodes records as distributors write them.
     *
     * @param unreadable reports skipped records; may be shared
     */
    public SpanLogDecoder(UnreadableRecords unreadable) {
        this(unreadable, false);
    }

    /**
     * @param unreadable reports skipped records; may be shared
     * @param otlp whether values are OTLP's TracesData, as OpenTelemetry's collector writes them,
     *     with or without a tenant as key
     */
    public SpanLogDecoder(UnreadableRecords unreadable, boolean otlp) {
        this.unreadable = unreadable;
        this.otlp = otlp;
    }

    /**
     * A decoded record, with the tenant of its spans.
     *
     * @param content refers to the value of the record, which must not change afterwards
     */
    public record Decoded(TenantId tenant, SpanLogRecord content) {}

    /** Decodes a record; empty if it is a {@link SpanLogTick} or cannot be read. */
    public Optional<Decoded> decode(ConsumerRecord<byte[], byte[]> record) {
        if (SpanLogTick.isTick(record.value())) {
            return Optional.empty();
        }
        TenantId tenant;
        try {
            tenant = tenant(record.key());
        } catch (IllegalArgumentException e) {
            unreadable.noTenant(record, e.getMessage());
            return Optional.empty();
        }
        try {
            return Optional.of(
                    new Decoded(
                            tenant,
                            otlp
                                    ? SpanLogRecord.ofOtlp(record.value())
                                    : SpanLogRecord.decode(record.value())));
        } catch (DamagedRecordException e) {
            unreadable.damaged(record, e.getMessage());
            return Optional.empty();
        }
    }

    private TenantId tenant(byte[] key) {
        if (otlp && key == null) {
            return TenantId.SINGLE_TENANT;
        }
        if (key == null || !Arrays.equals(key, lastKey)) {
            lastTenant = new TenantId(key == null ? "" : new String(key, StandardCharsets.UTF_8));
            lastKey = key;
        }
        return lastTenant;
    }
}
