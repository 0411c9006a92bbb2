package io.tempo.core.block.merge;

import io.tempo.core.block.BlockSchema;
import io.tempo.core.block.SpanAssembler;
import io.tempo.core.columns.NestedSets;
import io.tempo.core.columns.TraceSummaries;
import io.tempo.core.model.SeededHash;
import io.tempo.core.model.TraceId;
import io.tempo.core.parquet.LeafData;
import io.tempo.core.parquet.RowMerger;
import io.tempo.core.parquet.RowSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.TreeMap;

/**
 * Joins the traces that have fragments in several inputs of a merge. It recomputes their
 * trace-level columns and their span tree from a few columns of the fragments. The fragments' spans
 * are concatenated in order. Not thread-safe.
 */
final class JoinedTraces {

    private static final int SPAN_LEVEL = 3;

    private final BlockSchema schema;
    private final MergePlan plan;

    /** Positions in the plan. */
    private final int[] traces;

    /** The parts, indexed by the plan's fragments; null where a trace has only one fragment. */
    private final Part[] parts;

    /** One fragment of a trace that is being joined. */
    private static final class Part {
        long startNanos;
        long endNanos;
        byte[] rootService;
        byte[] rootName;
        byte[][] service;
        int[] serviceSpans;
        int[] serviceErrors;
        long[] id;
        boolean[] hasId;
        long[] parentId;
        int[] kind;
    }

    private JoinedTraces(BlockSchema schema, MergePlan plan) {
        this.schema = schema;
        this.plan = plan;
        this.traces = new int[plan.joined];
        this.parts = new Part[plan.partStart[plan.traces]];
        int next = 0;
        for (int t = 0; t < plan.traces; t++) {
            if (plan.parts(t) > 1) {
                traces[next++] = t;
            }
        }
    }

    /**
     * Reads the necessary columns of the fragments.
     *
     * @param sources one for each range of the plan
     * @throws RowMerger.SourceException if one of them cannot be read
     */
    static JoinedTraces read(BlockSchema schema, MergePlan plan, List<RowSource> sources)
            throws IOException {
        JoinedTraces joined = new JoinedTraces(schema, plan);
        int[][] bySource = joined.partsBySource(sources.size());
        for (int s = 0; s < bySource.length; s++) {
            if (bySource[s].length > 0) {
                try {
                    joined.read(sources.get(s), bySource[s]);
                } catch (IOException e) {
                    throw new RowMerger.SourceException(s, e);
                }
            }
        }
        return joined;
    }

    private int[][] partsBySource(int sources) {
        int[][] found = new int[sources][0];
        int[] count = new int[sources];
        for (int t : traces) {
            for (int part = plan.partStart[t]; part < plan.partStart[t + 1]; part++) {
                int s = plan.partRange[part];
                if (count[s] == found[s].length) {
                    found[s] = Arrays.copyOf(found[s], Math.max(16, 2 * count[s]));
                }
                found[s][count[s]++] = part;
                parts[part] = new Part();
            }
        }
        for (int s = 0; s < sources; s++) {
            found[s] = Arrays.copyOf(found[s], count[s]);
        }
        return found;
    }

    private void read(RowSource source, int[] wanted) throws IOException {
        RowSource rows =
                source.only(
                        schema.traceStart,
                        schema.traceEnd,
                        schema.rootServiceName,
                        schema.rootSpanName,
                        schema.serviceStatsName,
                        schema.serviceStatsSpanCount,
                        schema.serviceStatsErrorCount,
                        schema.spanId,
                        schema.spanParentId,
                        schema.spanKind);
        int[] row = new int[wanted.length];
        for (int i = 0; i < row.length; i++) {
            row[i] = plan.partRow[wanted[i]];
        }
        LeafData data = rows.read(schema.traceStart);
        for (int i = 0; i < row.length; i++) {
            parts[wanted[i]].startNanos = data.numbers()[row[i]];
        }
        data = rows.read(schema.traceEnd);
        for (int i = 0; i < row.length; i++) {
            parts[wanted[i]].endNanos = data.numbers()[row[i]];
        }
        data = rows.read(schema.rootServiceName);
        for (int i = 0; i < row.length; i++) {
            parts[wanted[i]].rootService = data.strings().get(data.ids()[row[i]]);
        }
        data = rows.read(schema.rootSpanName);
        for (int i = 0; i < row.length; i++) {
            parts[wanted[i]].rootName = data.strings().get(data.ids()[row[i]]);
        }
        readServices(rows, wanted, row);
        readSpans(rows, wanted, row);
    }

    private void readServices(RowSource rows, int[] wanted, int[] row) throws IOException {
        LeafData data = rows.read(schema.serviceStatsName);
        int[] start = starts(data, 1, rows.rows());
        for (int i = 0; i < row.length; i++) {
            Part part = parts[wanted[i]];
            int from = start[row[i]];
            part.service = new byte[start[row[i] + 1] - from][];
            for (int j = 0; j < part.service.length; j++) {
                part.service[j] = data.strings().get(data.ids()[from + j]);
            }
        }
        data = rows.read(schema.serviceStatsSpanCount);
        for (int i = 0; i < row.length; i++) {
            parts[wanted[i]].serviceSpans = ints(data, start[row[i]], start[row[i] + 1]);
        }
        data = rows.read(schema.serviceStatsErrorCount);
        for (int i = 0; i < row.length; i++) {
            parts[wanted[i]].serviceErrors = ints(data, start[row[i]], start[row[i] + 1]);
        }
    }

    private void readSpans(RowSource rows, int[] wanted, int[] row) throws IOException {
        LeafData data = rows.read(schema.spanId);
        int[] start = starts(data, SPAN_LEVEL, rows.rows());
        for (int i = 0; i < row.length; i++) {
            Part part = parts[wanted[i]];
            int from = start[row[i]];
            part.id = ids(data, from, start[row[i] + 1]);
            part.hasId = new boolean[part.id.length];
            for (int j = 0; j < part.id.length; j++) {
                part.hasId[j] = data.strings().length(data.ids()[from + j]) > 0;
            }
        }
        data = rows.read(schema.spanParentId);
        for (int i = 0; i < row.length; i++) {
            parts[wanted[i]].parentId = ids(data, start[row[i]], start[row[i] + 1]);
        }
        data = rows.read(schema.spanKind);
        for (int i = 0; i < row.length; i++) {
            parts[wanted[i]].kind = ints(data, start[row[i]], start[row[i] + 1]);
        }
    }

    /** The first value of each row, and one more. */
    private static int[] starts(LeafData data, int present, int rows) throws IOException {
        int[] start = new int[rows + 1];
        int row = 0;
        int value = 0;
        for (int i = 0; i < data.entries(); i++) {
            if (data.repetition()[i] == 0 && row < rows) {
                start[row++] = value;
            }
            value += data.definition()[i] == present ? 1 : 0;
        }
        if (row != rows || value != data.valueCount()) {
            throw new IOException(
                    "%d values in %d rows, expected %d in %d"
                            .formatted(value, row, data.valueCount(), rows));
        }
        start[rows] = value;
        return start;
    }

    private static int[] ints(LeafData data, int from, int to) {
        int[] ints = new int[to - from];
        for (int i = 0; i < ints.length; i++) {
            ints[i] = (int) data.numbers()[from + i];
        }
        return ints;
    }

    private static long[] ids(LeafData data, int from, int to) {
        long[] ids = new long[to - from];
        for (int i = 0; i < ids.length; i++) {
            ids[i] = SpanAssembler.spanId(data, from + i);
        }
        return ids;
    }

    /** Traces, by their positions in the plan, of which several fragments have the same span. */
    BitSet withRepeatedSpans() {
        BitSet found = new BitSet();
        int[] table = new int[64];
        for (int t : traces) {
            int spans = spans(t);
            int size = Integer.highestOneBit(Math.max(1, spans)) * 4;
            if (table.length < size) {
                table = new int[size];
            } else {
                Arrays.fill(table, 0, size, 0);
            }
            if (hasRepeatedSpans(t, new long[spans], new int[spans], table, size - 1)) {
                found.set(t);
            }
        }
        return found;
    }

    private boolean hasRepeatedSpans(int trace, long[] id, int[] kind, int[] table, int mask) {
        int count = 0;
        for (int p = plan.partStart[trace]; p < plan.partStart[trace + 1]; p++) {
            Part part = parts[p];
            for (int i = 0; i < part.id.length; i++) {
                if (!part.hasId[i]) {
                    continue;
                }
                id[count] = part.id[i];
                kind[count] = part.kind[i];
                int slot = SeededHash.of(id[count]) & mask;
                while (table[slot] != 0) {
                    int other = table[slot] - 1;
                    if (id[other] == id[count] && kind[other] == kind[count]) {
                        return true;
                    }
                    slot = slot + 1 & mask;
                }
                table[slot] = ++count;
            }
        }
        return false;
    }

    private int spans(int trace) {
        int spans = 0;
        for (int p = plan.partStart[trace]; p < plan.partStart[trace + 1]; p++) {
            spans = Math.addExact(spans, parts[p].id.length);
        }
        return spans;
    }

    /**
     * The recomputed columns, as rows for {@link RowMerger}.
     *
     * @param without positions in the plan of traces to leave out
     */
    RowSource rows(BitSet without) {
        int[] wanted = Arrays.stream(traces).filter(t -> !without.get(t)).toArray();
        JoinedTraceColumns rows = new JoinedTraceColumns(schema, wanted.length);
        summaries(wanted, rows);
        services(wanted, rows);
        tree(wanted, rows);
        return rows;
    }

    private void summaries(int[] wanted, JoinedTraceColumns rows) {
        long[] start = new long[wanted.length];
        long[] end = new long[wanted.length];
        long[] duration = new long[wanted.length];
        byte[][] rootService = new byte[wanted.length][];
        byte[][] rootName = new byte[wanted.length][];
        byte[][] id = new byte[wanted.length][];
        byte[][] idText = new byte[wanted.length][];
        for (int i = 0; i < wanted.length; i++) {
            int t = wanted[i];
            for (int p = plan.partStart[t]; p < plan.partStart[t + 1]; p++) {
                Part part = parts[p];
                start[i] = TraceSummaries.earlierStart(start[i], part.startNanos);
                if (Long.compareUnsigned(part.endNanos, end[i]) > 0) {
                    end[i] = part.endNanos;
                }
                // As in a block of received data, the root that came last counts.
                if (rootName[i] == null || part.rootName.length + part.rootService.length > 0) {
                    rootName[i] = part.rootName;
                    rootService[i] = part.rootService;
                }
            }
            duration[i] = Math.max(0, end[i] - start[i]);
            TraceId traceId = new TraceId(plan.ids[2 * t], plan.ids[2 * t + 1]);
            id[i] = traceId.toBytes();
            idText[i] = traceId.toTrimmedHex().getBytes(StandardCharsets.US_ASCII);
        }
        rows.once(schema.traceId, id);
        rows.once(schema.traceIdText, idText);
        rows.once(schema.traceStart, start);
        rows.once(schema.traceEnd, end);
        rows.once(schema.traceDuration, duration);
        rows.once(schema.rootServiceName, rootService);
        rows.once(schema.rootSpanName, rootName);
    }

    private void services(int[] wanted, JoinedTraceColumns rows) {
        List<byte[]> names = new ArrayList<>();
        List<int[]> counts = new ArrayList<>();
        int[] count = new int[wanted.length];
        for (int i = 0; i < wanted.length; i++) {
            TreeMap<byte[], int[]> services = new TreeMap<>(Arrays::compareUnsigned);
            int t = wanted[i];
            for (int p = plan.partStart[t]; p < plan.partStart[t + 1]; p++) {
                Part part = parts[p];
                for (int s = 0; s < part.service.length; s++) {
                    int[] sum = services.computeIfAbsent(part.service[s], name -> new int[2]);
                    sum[0] += part.serviceSpans[s];
                    sum[1] += part.serviceErrors[s];
                }
            }
            names.addAll(services.keySet());
            counts.addAll(services.values());
            count[i] = services.size();
        }
        rows.list(
                count,
                names.toArray(byte[][]::new),
                counts.stream().mapToLong(c -> c[0]).toArray(),
                counts.stream().mapToLong(c -> c[1]).toArray());
    }

    private void tree(int[] wanted, JoinedTraceColumns rows) {
        int[] start = new int[wanted.length + 1];
        for (int i = 0; i < wanted.length; i++) {
            start[i + 1] = Math.addExact(start[i], spans(wanted[i]));
        }
        int spans = start[wanted.length];
        long[] ids = new long[spans];
        long[] parentIds = new long[spans];
        int[] kinds = new int[spans];
        int at = 0;
        for (int t : wanted) {
            for (int p = plan.partStart[t]; p < plan.partStart[t + 1]; p++) {
                Part part = parts[p];
                System.arraycopy(part.id, 0, ids, at, part.id.length);
                System.arraycopy(part.parentId, 0, parentIds, at, part.id.length);
                System.arraycopy(part.kind, 0, kinds, at, part.id.length);
                at += part.id.length;
            }
        }
        NestedSets sets = NestedSets.of(start, ids, parentIds, kinds);
        rows.values(schema.spanNestedSetParent, sets.parent);
        rows.values(schema.spanNestedSetLeft, sets.left);
        rows.values(schema.spanNestedSetRight, sets.right);
        rows.values(schema.spanChildCount, sets.childCount);
    }
}
