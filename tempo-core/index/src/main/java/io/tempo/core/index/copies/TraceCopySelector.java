package io.tempo.core.index.copies;

import io.tempo.core.columns.SpanOutcomes;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.model.TraceIds;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Chooses the traces of a row group that go into its copy file: first those with further fragments
 * in other blocks, then those with errors, as far as there is room. The choice only affects speed.
 */
final class TraceCopySelector {

    /** A copy file has at most this fraction (1/n) of its row group's spans. */
    private static final int MAX_PART = 14;

    /**
     * A row group with fewer spans gets no copy file: it has so few pages that a copy saves little.
     */
    private static final int LEAST_SPANS = 20_000;

    private TraceCopySelector() {}

    /** The rows of the traces to copy, ascending; {@code split} has the ids of the split traces. */
    static int[] of(TraceTable table, TraceIds split) {
        if (table.spanCount() < LEAST_SPANS) {
            return new int[0];
        }
        List<int[]> groups = new ArrayList<>(withErrors(table));
        groups.addFirst(
                IntStream.range(0, table.traceCount())
                        .filter(trace -> split.contains(table.traceId(trace)))
                        .toArray());
        int[] firstSpan = table.traceSpanStart();
        BitSet chosen = new BitSet();
        int spareSpans = table.spanCount() / MAX_PART;
        // A query gains only if the copy file has all its traces, so a group is copied whole or not
        // at all.
        for (int[] traces : groups) {
            int spans =
                    Arrays.stream(traces)
                            .filter(trace -> !chosen.get(trace))
                            .map(trace -> firstSpan[trace + 1] - firstSpan[trace])
                            .sum();
            if (spans <= spareSpans) {
                spareSpans -= spans;
                Arrays.stream(traces).forEach(chosen::set);
            }
        }
        return chosen.stream().toArray();
    }

    /**
     * For each span name, the traces in which a span of that name has an error. The name with the
     * fewest such traces comes first.
     */
    private static List<int[]> withErrors(TraceTable table) {
        IntFunction<SpanOutcome> outcomes = SpanOutcomes.of(table);
        int[] names = table.strings(TraceTable.StringField.SPAN_NAME).ids();
        int[] firstSpan = table.traceSpanStart();
        Map<Integer, IntStream.Builder> byName = new TreeMap<>();
        for (int trace = 0; trace < table.traceCount(); trace++) {
            for (int span = firstSpan[trace]; span < firstSpan[trace + 1]; span++) {
                if (outcomes.apply(span) != SpanOutcome.OK) {
                    byName.computeIfAbsent(names[span], _ -> IntStream.builder()).add(trace);
                }
            }
        }
        return byName.values().stream()
                .map(traces -> traces.build().distinct().toArray())
                .sorted(Comparator.comparingInt(traces -> traces.length))
                .toList();
    }
}
