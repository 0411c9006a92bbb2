package io.tempo.livestore;

import io.tempo.core.ingest.RequestPart;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * The durable copy of a segment's spans until they are in a block: the segment's own write-ahead
 * log, its records in the log in the bucket, or a section of the span log. Appends are guarded by
 * the tenant's lock; all else is thread-safe. Only a {@link LocalSegmentLog} has a file to sync,
 * close and delete.
 */
sealed interface SegmentLog
        permits LocalSegmentLog, KafkaSegmentLog, BucketSegmentLog, SegmentLog.Sealed {

    /** Creates the logs for one tenant's head segments. Thread-safe. */
    sealed interface Source permits LocalSegmentLog.Files, KafkaSegmentLog, BucketSegmentLog.Heads {

        /**
         * The log of a new head.
         *
         * @throws IOException if it cannot be written; nothing is left of it then
         */
        SegmentLog begin(UUID blockId, Instant now) throws IOException;

        /**
         * The size in bytes from which an idle trace is remembered.
         *
         * @param mostBytes the size limit of a trace; 0 for no limit
         */
        default long largeTraceBytes(long mostBytes) {
            return Long.MAX_VALUE;
        }

        /** The section being read; empty without Kafka. */
        default Optional<Section> section() {
            return Optional.empty();
        }
    }

    /**
     * Appends spans of a request.
     *
     * @param spans their ordinals, ascending
     * @param part the same spans in the request as it was received; only some logs need it
     * @return the log position after these spans, for {@link #sync(long)}
     * @throws IOException if they cannot be written; nothing was appended then
     */
    long append(
            SpanBatch batch,
            int[] spans,
            Supplier<RequestPart> part,
            int maxAttributeBytes,
            long nowMillis)
            throws IOException;

    /** Notes that appended spans are in the segment's columns too, and so will be in its block. */
    default void inColumns(Supplier<RequestPart> part, long arrivalMillis) {}

    /** Heap bytes that grow with the segment. */
    default long memoryBytes() {
        return 0;
    }

    /** Called before the segment is written as a block. */
    default void completing(TenantId tenant) {}

    /** Returns when everything before a position is safe from a power cut. */
    default void sync(long position) throws IOException {}

    /** Returns when everything that was appended is safe from a power cut. */
    default void sync() throws IOException {}

    /** Closes the file without deleting it. */
    default void close() throws IOException {}

    /**
     * The segment is a block: the log is no longer needed.
     *
     * @param carriedFrom segments that traces were carried over from, which may still need it
     */
    default void finished(LiveTenant tenant, Set<UUID> carriedFrom) throws IOException {}

    /** The block in object storage that the spans will be in. */
    UUID storedBlock();

    /** The sealed log of another incarnation, from which a takeover rebuilds a segment. */
    record Sealed(UUID storedBlock) implements SegmentLog {
        @Override
        public long append(
                SpanBatch batch,
                int[] spans,
                Supplier<RequestPart> part,
                int maxAttributeBytes,
                long nowMillis) {
            throw new IllegalStateException("the log is sealed");
        }
    }

    /** The section that the spans belong to; empty without Kafka. */
    default Optional<Section> section() {
        return Optional.empty();
    }
}
