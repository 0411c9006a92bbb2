package io.tempo.core.ingest.kafka;

import io.tempo.core.model.BigEndian;
import io.tempo.core.model.Varint;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.otlp.TraceGroups;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Makes the values of records out of traces, as {@link SpanLogRecord} reads them. Traces that do
 * not all fit into one record are packed in their order, each record as full as the next trace
 * allows. A trace too large for a record of its own is cut between spans into several entries with
 * its id; a span too large for a record of its own is left to the caller. Records may be packed
 * smaller than the largest that is allowed: then only single spans make larger ones.
 *
 * <p>Cost: one copy of the spans' bytes, one array a record. Used by one thread.
 */
final class SpanLogEncoder {

    /** Tag, length and content of an id. */
    private static final int ID_FIELD_BYTES = 2 + SpanLogRecord.ID_BYTES;

    /** Tag and value of the flag. */
    private static final int SKIP_METRICS_BYTES = 2;

    /** Takes the values of records. */
    interface Records {

        /**
         * Takes the next.
         *
         * @param parts what it has
         */
        void add(byte[] value, Parts parts);
    }

    /** The spans of a record: three numbers for each entry, as in {@link #entries}. */
    static final class Parts {

        private final TraceGroups traces;
        private final int[] entries;

        private Parts(TraceGroups traces, int[] entries) {
            this.traces = traces;
            this.entries = entries;
        }

        /** The first span, as a batch of its own. */
        SpanBatch first() {
            return traces.alone(entries[0], entries[1]);
        }

        /** How many spans they are. */
        int spans() {
            int spans = 0;
            for (int e = 0; e < entries.length; e += 3) {
                spans += entries[e + 2] - entries[e + 1];
            }
            return spans;
        }
    }

    private final TraceGroups traces;
    private final boolean skipMetricsGeneration;
    private final int maxRecordBytes;

    /** What entries may take in the largest record that is allowed, and in one that is packed. */
    private final int maxBudget;

    private int budget;
    private final Records records;

    /** Entries of the record that is being filled: trace, first span, end of spans. */
    private int[] entries = new int[3 * 16];

    private int entryCount;
    private long entryCost;
    private final List<Parts> oversized = new ArrayList<>();

    /**
     * @param maxRecordBytes no value is longer
     * @param records where the values go to
     */
    SpanLogEncoder(
            TraceGroups traces,
            boolean skipMetricsGeneration,
            int maxRecordBytes,
            Records records) {
        this.traces = traces;
        this.skipMetricsGeneration = skipMetricsGeneration;
        this.maxRecordBytes = maxRecordBytes;
        maxBudget = maxRecordBytes - (skipMetricsGeneration ? SKIP_METRICS_BYTES : 0);
        budget = maxBudget;
        this.records = records;
    }

    /** Packs no more than one span into a record that would be larger than this from now on. */
    void packUpTo(int recordBytes) {
        budget =
                Math.min(maxBudget, recordBytes - (skipMetricsGeneration ? SKIP_METRICS_BYTES : 0));
    }

    /** Encodes the spans of a record once more, in records that are packed smaller now. */
    void encodeAgain(Parts parts) {
        for (int e = 0; e < parts.entries.length; e += 3) {
            int trace = parts.entries[e];
            int from = parts.entries[e + 1];
            int to = parts.entries[e + 2];
            long cost = cost(size(trace, from, to));
            if (cost <= budget) {
                add(trace, from, to, cost);
            } else {
                addInParts(trace, from, to);
            }
        }
        flush();
    }

    /** Encodes the traces {@code numbers[from]} to {@code numbers[end - 1]}. */
    void encode(int[] numbers, int from, int end) {
        long exact = 0;
        for (int i = from; i < end; i++) {
            exact += entryBytes(traces.encodedSize(numbers[i]));
        }
        boolean together = exact <= budget;
        for (int i = from; i < end; i++) {
            int trace = numbers[i];
            long size = traces.encodedSize(trace);
            if (together) {
                add(trace, 0, traces.spanCount(trace), 0);
            } else if (cost(size) <= budget) {
                add(trace, 0, traces.spanCount(trace), cost(size));
            } else {
                addInParts(trace, 0, traces.spanCount(trace));
            }
        }
        flush();
    }

    /** The spans that were too large for any record since the last call, each by itself. */
    List<Parts> takeOversized() {
        List<Parts> taken = List.copyOf(oversized);
        oversized.clear();
        return taken;
    }

    private void addInParts(int trace, int first, int end) {
        for (int from = first; from < end; ) {
            int to = Math.max(from + 1, endOfFitting(trace, from, end));
            long cost = cost(traces.encodedSize(trace, from, to));
            if (cost <= maxBudget) {
                add(trace, from, to, cost);
            } else {
                oversized.add(new Parts(traces, new int[] {trace, from, to}));
            }
            from = to;
        }
    }

    /** The end of the longest run of spans from {@code from} that fits into a packed record. */
    private int endOfFitting(int trace, int from, int end) {
        int fits = from;
        int tooFar = end + 1;
        while (tooFar - fits > 1) {
            int middle = fits + tooFar >>> 1;
            if (cost(traces.encodedSize(trace, from, middle)) <= budget) {
                fits = middle;
            } else {
                tooFar = middle;
            }
        }
        return fits;
    }

    private void add(int trace, int from, int to, long cost) {
        if (entryCost + cost > budget) {
            flush();
        }
        int at = 3 * entryCount;
        if (at == entries.length) {
            entries = Arrays.copyOf(entries, 2 * at);
        }
        entries[at] = trace;
        entries[at + 1] = from;
        entries[at + 2] = to;
        entryCount++;
        entryCost += cost;
    }

    private void flush() {
        if (entryCount == 0) {
            return;
        }
        long size = skipMetricsGeneration ? SKIP_METRICS_BYTES : 0;
        for (int e = 0; e < entryCount; e++) {
            size += entryBytes(size(e));
        }
        byte[] value = new byte[Math.toIntExact(size)];
        int at = 0;
        for (int e = 0; e < entryCount; e++) {
            value[at++] = SpanLogRecord.TRACES_TAG;
            at = Varint.put(value, at, size(e));
            at = traces.encode(entries[3 * e], entries[3 * e + 1], entries[3 * e + 2], value, at);
        }
        for (int e = 0; e < entryCount; e++) {
            value[at++] = SpanLogRecord.IDS_TAG;
            value[at++] = SpanLogRecord.ID_BYTES;
            BigEndian.putLong(value, at, traces.idHigh(entries[3 * e]));
            BigEndian.putLong(value, at + 8, traces.idLow(entries[3 * e]));
            at += SpanLogRecord.ID_BYTES;
        }
        if (skipMetricsGeneration) {
            value[at++] = SpanLogRecord.SKIP_METRICS_TAG;
            value[at] = 1;
        }
        records.add(value, new Parts(traces, Arrays.copyOf(entries, 3 * entryCount)));
        entryCount = 0;
        entryCost = 0;
    }

    private long size(int entry) {
        return size(entries[3 * entry], entries[3 * entry + 1], entries[3 * entry + 2]);
    }

    private long size(int trace, int from, int to) {
        return to - from == traces.spanCount(trace)
                ? traces.encodedSize(trace)
                : traces.encodedSize(trace, from, to);
    }

    /** What a trace and its id take in a value. */
    private static long entryBytes(long size) {
        return 1 + Varint.size(size) + size + ID_FIELD_BYTES;
    }

    /**
     * What the reference's packing counts for them, so that both cut at the same traces: the
     * trace's field and the id's content as if they were one field. It is never less than {@link
     * #entryBytes}.
     */
    private static long cost(long size) {
        long n = 1 + Varint.size(size) + size + SpanLogRecord.ID_BYTES;
        return 1 + n + Varint.size(n);
    }
}
