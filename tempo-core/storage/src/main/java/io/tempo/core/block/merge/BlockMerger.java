package io.tempo.core.block.merge;

import static java.util.Objects.requireNonNull;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSchema;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.RowGroupNameCounter;
import io.tempo.core.parquet.RowMerger;
import io.tempo.core.parquet.RowOrder;
import io.tempo.core.parquet.RowSource;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.LongUnaryOperator;

/**
 * Merges blocks into one: fragments of a trace that are in several of them become one trace, with
 * the root, the times and the tree of the whole; duplicate spans are kept once.
 *
 * <p>Rows are assembled only where necessary: columns are merged one after the other, strings stay
 * dictionary ids, and for a trace in several blocks only the trace-level columns and the tree are
 * recomputed.
 *
 * <p>All objects of the merged block but its {@code meta.json} are written; the block becomes
 * visible when the caller {@linkplain io.tempo.core.storage.blocks.BlockStore#publish publishes}
 * it. Not thread-safe.
 */
public final class BlockMerger {

    /** Creates the writer of the merged block. */
    @FunctionalInterface
    public interface Output {
        BlockWriter create(BlockSpec spec) throws IOException;
    }

    /**
     * The result of a merge.
     *
     * @param meta of the merged block; null if no trace stays, and then there is no block
     * @param joinedTraces traces of which several inputs had a fragment
     * @param droppedTraces traces that the filter dropped
     * @param duplicateSpans duplicates that were removed
     */
    public record Merged(
            BlockMeta meta, long joinedTraces, long droppedTraces, long duplicateSpans) {}

    /** The default memory of a merge, enough for row groups of the usual size. */
    public static final long DEFAULT_MEMORY_BYTES = 192 << 20;

    /** The read-ahead limit for all inputs together. */
    private static final int MAX_READ_AHEAD_BYTES = 8 << 20;

    private final BlockSpec spec;
    private final DropFilter filter;
    private final Output output;
    private final LongUnaryOperator memory;
    private final BlockSchema schema;
    private final RowMerger rows;
    private BlockWriter block;
    private long joinedTraces;
    private long droppedTraces;
    private long duplicateSpans;

    /**
     * @param spec of the merged block, with its {@linkplain BlockSpec#withLineage lineage}
     * @param filter selects the traces to drop; null keeps all
     * @param output where the block goes
     * @param memory is asked for heap bytes before each row group, and returns those that it
     *     grants; with less, the row group gets smaller. A single trace that needs more exceeds the
     *     limit: see {@link OversizedTrace#find}
     */
    public BlockMerger(BlockSpec spec, DropFilter filter, Output output, LongUnaryOperator memory) {
        this.spec = requireNonNull(spec, "spec");
        requireNonNull(spec.lineage(), "lineage");
        this.filter = filter;
        this.output = requireNonNull(output, "output");
        this.memory = memory;
        this.schema = BlockSchema.of(spec.version(), spec.dedicatedColumns());
        this.rows =
                new RowMerger(
                        schema.parquet(), schema.options(), JoinedTraceColumns.joining(schema));
    }

    /**
     * Creates a merger that gets all the memory that it asks for, which is {@link
     * #DEFAULT_MEMORY_BYTES}.
     */
    public BlockMerger(BlockSpec spec, DropFilter filter, Output output) {
        this(spec, filter, output, LongUnaryOperator.identity());
    }

    /**
     * Merges.
     *
     * @param inputs at least one; one alone is rewritten. The root of a trace with several is that
     *     of the last input that has one
     * @throws DamagedInputException if an input cannot be read
     * @throws InterruptedIOException if the thread is interrupted
     * @throws IOException if an input has unknown columns, or the merged block cannot be written
     */
    public Merged merge(List<BlockReader> inputs) throws IOException {
        for (BlockReader input : inputs) {
            if (input.rewriteObstacle().isPresent()) {
                throw new IOException(input.rewriteObstacle().get());
            }
        }
        return mergeKnownColumns(inputs);
    }

    /**
     * Merges like {@link #merge}, but drops unknown columns, so the result must not replace its
     * inputs.
     */
    public Merged mergeKnownColumns(List<BlockReader> inputs) throws IOException {
        List<MergeInput> open = new ArrayList<>();
        RowGroupNameCounter.OfMerge names = new RowGroupNameCounter.OfMerge();
        for (BlockReader input : inputs) {
            open.add(new MergeInput(input, spec, schema, filter, names));
        }
        try {
            while (true) {
                long memoryBytes = memory.applyAsLong(DEFAULT_MEMORY_BYTES);
                MergeInput apart = apart(open);
                if (apart != null) {
                    apart.copyRowGroup(block());
                    continue;
                }
                MergePlan plan =
                        MergePlan.next(open, spec.rowGroupBytes(), memoryBytes, filter != null);
                if (plan.ranges.isEmpty()) {
                    break;
                }
                droppedTraces += plan.dropped;
                joinedTraces += plan.joined;
                if (plan.traces > 0) {
                    write(plan, memoryBytes);
                }
            }
            if (block != null && inputs.stream().anyMatch(BlockReader::mayHaveLogRecords)) {
                block.noteLogRecords();
            }
            BlockMeta meta = block == null ? null : block.finish();
            return new Merged(meta, joinedTraces, droppedTraces, duplicateSpans);
        } finally {
            if (block != null) {
                block.close();
            }
        }
    }

    /**
     * An input whose next row group can be copied unchanged: no other input has traces in its id
     * range, and it is large enough not to be merged with the next.
     */
    private MergeInput apart(List<MergeInput> inputs) throws IOException {
        MergeInput first = null;
        for (MergeInput input : inputs) {
            if (input.load() && (first == null || input.isBefore(first))) {
                first = input;
            }
        }
        if (first == null
                || !first.hasWholeRowGroup()
                || (inputs.size() > 1 && first.rowGroupSize() < spec.rowGroupBytes() / 2.0)) {
            return null;
        }
        for (MergeInput input : inputs) {
            if (input != first && input.load() && !first.endsBefore(input)) {
                return null;
            }
        }
        return first;
    }

    private BlockWriter block() throws IOException {
        if (block == null) {
            block = output.create(spec);
        }
        return block;
    }

    private void write(MergePlan plan, long memoryBytes) throws IOException {
        List<RowSource> sources = new ArrayList<>();
        long readAhead = Math.min(MAX_READ_AHEAD_BYTES, memoryBytes / 4) / plan.ranges.size();
        // The rest of the grant is left to others.
        long needed = plan.memoryBytes + readAhead * plan.ranges.size();
        var _ = memory.applyAsLong(Math.min(memoryBytes, needed));
        for (MergePlan.Range range : plan.ranges) {
            sources.add(range.input.rows(range.rowGroup, range.fromRow, range.toRow, readAhead));
        }
        try {
            write(plan, sources);
        } catch (RowMerger.SourceException e) {
            throw plan.ranges.get(e.source()).input.damaged(e.getCause());
        }
    }

    private void write(MergePlan plan, List<RowSource> sources) throws IOException {
        JoinedTraces joined = null;
        BitSet together = new BitSet();
        if (filter != null) {
            for (int t = 0; t < plan.traces; t++) {
                together.set(t, plan.parts(t) > 1);
            }
            together.or(plan.trimmed);
        } else if (plan.joined > 0) {
            joined = JoinedTraces.read(schema, plan, sources);
            together = joined.withRepeatedSpans();
        }
        BitSet dropped = new BitSet();
        int assembledSource = sources.size();
        if (!together.isEmpty()) {
            AssembledTraces assembled = AssembledTraces.read(plan, together);
            duplicateSpans += assembled.duplicateSpans();
            dropped = filter == null ? dropped : assembled.apply(filter);
            droppedTraces += dropped.cardinality();
            sources.add(assembled.rows(schema));
        }
        RowOrder order = new RowOrder();
        long[] ids = new long[2 * plan.traces];
        int assembledRow = 0;
        for (int t = 0; t < plan.traces; t++) {
            int part = plan.partStart[t];
            if (together.get(t)) {
                if (dropped.get(assembledRow++)) {
                    continue;
                }
                order.add(assembledSource, assembledRow - 1);
            } else if (plan.parts(t) == 1) {
                order.add(plan.partRange[part], plan.partRow[part]);
            } else {
                order.join(plan.partRange[part], plan.partRow[part]);
                while (++part < plan.partStart[t + 1]) {
                    order.joinFurther(plan.partRange[part], plan.partRow[part]);
                }
            }
            ids[2 * order.rows() - 2] = plan.ids[2 * t];
            ids[2 * order.rows() - 1] = plan.ids[2 * t + 1];
        }
        if (order.rows() == 0) {
            return;
        }
        RowSource joinedRows = order.joinedRows() == 0 ? null : joined.rows(together);
        block().addRowGroup(out -> rows.write(out, sources, order, joinedRows), ids, order.rows());
    }
}
