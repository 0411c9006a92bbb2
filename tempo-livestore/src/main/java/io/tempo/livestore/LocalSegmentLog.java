package io.tempo.livestore;

import io.tempo.core.files.FileFailure;
import io.tempo.core.ingest.RequestPart;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.livestore.wal.WalFile;
import io.tempo.livestore.wal.WalWriter;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;

/** A segment's own write-ahead log: one file, which is deleted when the segment is a block. */
final class LocalSegmentLog implements SegmentLog {

    private static final Logger LOG = LoggerFactory.getLogger(LocalSegmentLog.class);

    private final UUID blockId;
    private final Path path;

    /** Appends to the log; null for the log of an earlier process, which is complete. */
    private final WalWriter writer;

    private final FinishedLogCleaner finished;
    private final RequestFingerprintFiles requestFiles;
    private final RequestFingerprintFiles.Entries requests = new RequestFingerprintFiles.Entries();

    private LocalSegmentLog(
            UUID blockId,
            Path path,
            WalWriter writer,
            FinishedLogCleaner finished,
            RequestFingerprintFiles requestFiles) {
        this.requestFiles = requestFiles;
        this.blockId = blockId;
        this.path = path;
        this.writer = writer;
        this.finished = finished;
    }

    /** The log of an earlier process, from which a segment is made again. */
    static LocalSegmentLog replayed(
            UUID blockId,
            Path path,
            FinishedLogCleaner finished,
            RequestFingerprintFiles requestFiles) {
        return new LocalSegmentLog(blockId, path, null, finished, requestFiles);
    }

    /**
     * The files of a tenant's logs.
     *
     * @param directory the directory of the log files
     * @param finished deletes them
     */
    record Files(
            WalFile.Factory files,
            Path directory,
            TenantId tenant,
            FinishedLogCleaner finished,
            RequestFingerprintFiles requestFiles)
            implements Source {

        @Override
        public SegmentLog begin(UUID blockId, Instant now) throws IOException {
            WalWriter writer = WalWriter.create(files, directory, blockId, tenant, now);
            return new LocalSegmentLog(blockId, writer.path(), writer, finished, requestFiles);
        }
    }

    @Override
    public long append(
            SpanBatch batch,
            int[] spans,
            Supplier<RequestPart> part,
            int maxAttributeBytes,
            long nowMillis)
            throws IOException {
        ByteBuffer body = SegmentRecord.pushedBody(batch, spans, part.get());
        int offset = body.arrayOffset() + body.position();
        return writer.append(
                SegmentRecord.PUSHED,
                SegmentRecord.pushedDetails(nowMillis, maxAttributeBytes),
                body.array(),
                offset,
                body.remaining(),
                WalWriter.checksum(body.array(), offset, body.remaining()));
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
    public void completing(TenantId tenant) {
        try {
            // The list must not outlast the spans in a power cut.
            sync();
            requestFiles.write(tenant, blockId, requests);
        } catch (IOException e) {
            LOG.warn(
                    "Cannot record the requests of block {}; a retry after a restart may count"
                            + " twice: {}",
                    blockId,
                    FileFailure.describe(e));
        }
    }

    @Override
    public void sync(long position) throws IOException {
        if (writer != null) {
            writer.sync(position);
        }
    }

    @Override
    public void sync() throws IOException {
        if (writer != null) {
            writer.sync(writer.length());
        }
    }

    @Override
    public void close() throws IOException {
        if (writer != null) {
            writer.close();
        }
    }

    @Override
    public void finished(LiveTenant tenant, Set<UUID> carriedFrom) throws IOException {
        close();
        finished.delete(tenant, path, carriedFrom);
    }

    @Override
    public UUID storedBlock() {
        return blockId;
    }

    @Override
    public String toString() {
        return path.toString();
    }
}
