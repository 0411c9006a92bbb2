package io.tempo.livestore;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.ingest.RequestPart;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.livestore.bucketlog.BucketLog;
import io.tempo.livestore.bucketlog.LogRecord;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * A segment's part of the write-ahead log in the bucket. It has the same {@link SegmentRecord}s as
 * a local log, followed by a {@link #COMMIT}.
 *
 * <p>The live store's syncs do nothing here: the instance waits for the log before it acknowledges.
 */
record BucketSegmentLog(
        BucketLog log,
        TenantId tenant,
        UUID storedBlock,
        RequestFingerprintFiles requestFiles,
        RequestFingerprintFiles.Entries requests)
        implements SegmentLog {

    /**
     * The record type that says: all files of the segment's block are in the store, except its
     * {@code meta.json}, which is the record's body. A block is published only after this record is
     * durable. A fenced instance therefore cannot publish a segment that a takeover rebuilds.
     */
    static final byte COMMIT = 64;

    /** Creates the logs for a tenant's head segments. */
    record Heads(BucketLog log, TenantId tenant, RequestFingerprintFiles requestFiles)
            implements Source {
        @Override
        public SegmentLog begin(UUID blockId, Instant now) {
            return new BucketSegmentLog(
                    log, tenant, blockId, requestFiles, new RequestFingerprintFiles.Entries());
        }
    }

    @Override
    public long append(
            SpanBatch batch,
            int[] spans,
            Supplier<RequestPart> part,
            int maxAttributeBytes,
            long nowMillis) {
        log.append(
                new LogRecord(
                        tenant,
                        storedBlock,
                        SegmentRecord.PUSHED,
                        ByteBuffer.wrap(SegmentRecord.pushedDetails(nowMillis, maxAttributeBytes)),
                        SegmentRecord.pushedBody(batch, spans, part.get())));
        return 0;
    }

    @Override
    public void inColumns(Supplier<RequestPart> part, long arrivalMillis) {
        requests.add(part.get(), arrivalMillis);
    }

    @Override
    public long memoryBytes() {
        return requests.memoryBytes();
    }

    @Override
    public void completing(TenantId owner) {
        requestFiles.write(owner, storedBlock, requests);
    }

    /** Writes the {@link #COMMIT}, and waits until it is durable. */
    static void commit(BucketLog log, TenantId tenant, BlockMeta meta) throws IOException {
        ByteBuffer body = ByteBuffer.wrap(BlockMetaJson.write(meta));
        log.append(new LogRecord(tenant, meta.blockId(), COMMIT, ByteBuffer.allocate(0), body));
        log.syncNow();
    }
}
