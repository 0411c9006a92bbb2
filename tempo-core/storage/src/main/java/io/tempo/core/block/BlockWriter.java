package io.tempo.core.block;

import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.model.TraceId;
import io.tempo.core.parquet.ParquetWriter;
import io.tempo.core.parquet.WrittenFile;
import io.tempo.core.tasks.RateLimitedLogger;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Writes a Parquet block of any size. Sorted traces are {@linkplain #add added} in batches, {@link
 * #finish} writes all objects except {@code meta.json}, and {@link #publish} writes that, which
 * makes the block exist. The result does not depend on how the traces were divided into batches.
 *
 * <p>It holds the traces of the current row group in memory, and 16 bytes for each earlier trace.
 * Not thread-safe. After an exception the writer can only be closed.
 */
public final class BlockWriter implements AutoCloseable {

    /** With this key in the footer, queries need not look for log records among the span names. */
    static final String NO_LOG_RECORDS = "tempo.no_log_records";

    static final String CREATED_BY = "tempo-java";
    private static final int REPLICATION_FACTOR = 1;
    private static final RateLimitedLogger CLOCK_WARNINGS =
            new RateLimitedLogger(BlockWriter.class);

    private static final long NANOS = 1_000_000_000;

    private final BlockSpec spec;
    private final BlockSink sink;
    private final OutputStream data;
    private final ParquetWriter parquet;
    private final WrittenTraces written = new WrittenTraces();
    private RowGroupSplitter rowGroups;
    private TraceId last;
    private BlockMeta meta;
    private boolean published;
    private boolean mayHaveLogRecords;
    private boolean hasPossibleDuplicates;

    /**
     * Begins a block.
     *
     * @throws IOException if the sink fails
     */
    public BlockWriter(BlockSpec spec, BlockSink sink) throws IOException {
        this(spec, sink, RowGroupSplitter.MAX_COPIED_BYTES);
    }

    BlockWriter(BlockSpec spec, BlockSink sink, long mostCopiedBytes) throws IOException {
        this.spec = spec;
        this.sink = sink;
        BlockSchema schema = BlockSchema.of(spec.version(), spec.dedicatedColumns());
        data = sink.open(BlockSource.DATA_OBJECT_NAME);
        try {
            parquet = new ParquetWriter(data, schema.parquet(), schema.options(), CREATED_BY);
        } catch (IOException | RuntimeException | Error e) {
            sink.giveUp();
            throw e;
        }
        rowGroups =
                new RowGroupSplitter(
                        parquet, schema, spec.rowGroupBytes(), mostCopiedBytes, written);
    }

    /**
     * Writes a whole block of the traces of some columns.
     *
     * @return the block's metadata
     * @throws IOException if the sink fails; the block then does not exist
     */
    public static BlockMeta write(SpanColumns columns, BlockSpec spec, BlockSink sink)
            throws IOException {
        return write(columns, TraceLayout.of(columns), spec, sink);
    }

    /** Writes a whole block of the traces in a layout of the columns. */
    public static BlockMeta write(
            SpanColumns columns, TraceLayout layout, BlockSpec spec, BlockSink sink)
            throws IOException {
        try (BlockWriter block = new BlockWriter(spec, sink)) {
            block.add(new SortedTraces(columns, layout));
            BlockMeta meta = block.finish();
            block.publish();
            return meta;
        }
    }

    /** Adds traces, whose ids are all greater than those that were added before. */
    public void add(SortedTraces traces) throws IOException {
        add(traces, 0, traces.count());
    }

    /**
     * Adds some of the traces.
     *
     * @param from the position of the first trace in the layout
     * @param to the position after the last trace
     * @throws IllegalArgumentException if they do not follow those that were added before
     * @throws IOException if the sink fails
     */
    public void add(SortedTraces traces, int from, int to) throws IOException {
        if (meta != null) {
            throw new IllegalStateException("block " + spec.blockId() + " is finished");
        }
        if (from < 0 || from > to || to > traces.count()) {
            throw new IllegalArgumentException(
                    "traces " + from + " to " + to + " of " + traces.count());
        }
        if (from == to) {
            return;
        }
        TraceId first = traces.id(from);
        if (last != null && first.compareTo(last) <= 0) {
            throw new IllegalArgumentException(
                    "block %s: trace %s cannot follow trace %s: traces must be sorted by id"
                            .formatted(spec.blockId(), first, last));
        }
        rowGroups.add(traces, from, to);
        int[] firstSpan = traces.layout.traceSpanStart;
        for (int i = firstSpan[from]; i < firstSpan[to] && !mayHaveLogRecords; i++) {
            mayHaveLogRecords = LogRecordSpans.isSpan(traces.columns, traces.layout.spans[i]);
        }
        last = traces.id(to - 1);
    }

    /** Writes the traces that were added, so that their columns are no longer referenced. */
    public void endRowGroup() throws IOException {
        rowGroups.finish();
    }

    /** A row group that is merged column by column. */
    @FunctionalInterface
    public interface MergedRows {
        void write(ParquetWriter out) throws IOException;
    }

    /**
     * Adds a whole row group, whose ids are all greater than those that were added before. The
     * caller must also call {@link #noteLogRecords} if it may have any.
     *
     * @param ids two numbers for each trace: high, low
     */
    public void addRowGroup(MergedRows rows, long[] ids, int count) throws IOException {
        rows.write(parquet);
        written.addRowGroup(ids, count);
    }

    /** Records that the merged row groups may have log records. */
    public void noteLogRecords() {
        mayHaveLogRecords = true;
    }

    /** Sets {@link BlockMeta#hasPossibleDuplicates} for a block of received spans. */
    public void notePossibleDuplicates() {
        hasPossibleDuplicates = true;
    }

    /**
     * Completes the block's data and makes it durable; nothing can be added afterwards.
     *
     * @return the metadata that {@link #publish} will write. Its times are those of the data,
     *     within the bounds of the spec, or those of the blocks that it is merged from
     * @throws IOException if the sink fails
     */
    public BlockMeta finish() throws IOException {
        if (meta != null) {
            throw new IllegalStateException("block " + spec.blockId() + " is already finished");
        }
        rowGroups.finish();
        rowGroups = null;
        if (!mayHaveLogRecords) {
            parquet.addToFooter(NO_LOG_RECORDS, "true");
        }
        WrittenFile file = parquet.finish();
        data.close();
        ShardedBloomBuilder bloom = written.bloom(spec);
        List<Integer> checksums = new ArrayList<>();
        for (int shard = 0; shard < bloom.shards(); shard++) {
            byte[] bytes = bloom.shard(shard);
            checksums.add(BloomShard.checksum(bytes));
            writeObject(BloomFilter.objectName(shard), bytes);
        }
        writeObject(BlockIndex.OBJECT_NAME, written.index().toJson());
        meta = meta(file, checksums);
        return meta;
    }

    /**
     * Publishes the finished block by writing its {@code meta.json}.
     *
     * @throws IOException if the sink fails; it is then unknown whether the block exists
     */
    public void publish() throws IOException {
        if (meta == null || published) {
            throw new IllegalStateException(
                    "block "
                            + spec.blockId()
                            + (published ? " is already published" : " is not finished"));
        }
        sink.publish(meta);
        published = true;
    }

    /**
     * Aborts the block unless it is published. An incomplete object is discarded. Complete objects
     * stay, invisible without {@code meta.json}, since other processes may be writing the same
     * block. A caller that knows otherwise deletes them.
     */
    @Override
    public void close() {
        parquet.close();
        if (!published) {
            sink.giveUp();
        }
    }

    private void writeObject(String name, byte[] content) throws IOException {
        // Closing the stream creates the object, so it must not be closed after a failure.
        OutputStream out = sink.open(name);
        out.write(content);
        out.close();
    }

    private BlockMeta meta(WrittenFile file, List<Integer> bloomChecksums) {
        boolean empty = written.count() == 0;
        Instant end = empty ? BlockMeta.ZERO_TIME : within(written.endNanos());
        Instant earliestEnd = spec.earliestEnd();
        BlockLineage lineage = spec.lineage();
        Instant start = empty ? BlockMeta.ZERO_TIME : within(written.startNanos());
        if (earliestEnd != null && end.isBefore(earliestEnd)) {
            end = earliestEnd;
        }
        long latestStart = written.latestStartNanos();
        boolean startsAfterEnd = !empty && Instant.EPOCH.plusNanos(latestStart).isAfter(end);
        if (startsAfterEnd && lineage == null && end.equals(spec.latest())) {
            CLOCK_WARNINGS.warn(
                    spec.tenantId(),
                    "spans of tenant {} start as late as {}, but their block ends at {}, shortly"
                        + " after their arrival: this machine's clock is behind, or a sender's is"
                        + " ahead. Queries find them only if the range includes their arrival, and"
                        + " retention counts from it",
                    spec.tenantId(),
                    Instant.EPOCH.plusNanos(latestStart),
                    end);
        }
        return new BlockMeta(
                spec.version().format(),
                spec.blockId(),
                spec.tenantId(),
                lineage == null ? start : lineage.start(),
                lineage == null ? end : lineage.end(),
                written.count(),
                file.size(),
                spec.compactionLevel(),
                file.rowGroups(),
                bloomChecksums.size(),
                file.footerSize(),
                spec.dedicatedColumns(),
                lineage == null ? REPLICATION_FACTOR : lineage.replicationFactor(),
                lineage == null ? List.of() : lineage.replaces(),
                bloomChecksums,
                lineage != null ? lineage.latestStartNanos() : startsAfterEnd ? latestStart : 0,
                written.hashRange(spec.tenantId()),
                lineage == null ? "" : lineage.retentionApplied(),
                lineage == null ? BlockOrigin.UNKNOWN : lineage.origin(),
                lineage == null ? hasPossibleDuplicates : lineage.hasPossibleDuplicates(),
                Map.of());
    }

    private Instant within(long unixNanos) {
        Instant time =
                Instant.ofEpochSecond(
                        Long.divideUnsigned(unixNanos, NANOS),
                        Long.remainderUnsigned(unixNanos, NANOS));
        if (spec.earliest() != null && time.isBefore(spec.earliest())) {
            return spec.earliest();
        }
        return spec.latest() != null && time.isAfter(spec.latest()) ? spec.latest() : time;
    }
}
