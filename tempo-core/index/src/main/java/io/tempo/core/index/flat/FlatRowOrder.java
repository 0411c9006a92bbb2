package io.tempo.core.index.flat;

import io.tempo.core.columns.SpanOutcomes;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.model.ValueType;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Sorts a row group's spans into rows and chunks. There are three <em>tiers</em>: roots, other
 * failed spans, and the rest. Each tier is sorted by service, kind and name. Most attributes
 * correlate with these, and so compress well.
 */
final class FlatRowOrder {

    private static final int TIERS = 3;

    /** The limit on distinct values per sort key. Further values sort as equal. */
    private static final int MAX_VALUES = (1 << 14) - 1;

    private final int[] rows;
    private final List<Integer> chunkRows = new ArrayList<>();
    private final List<Integer> tierEnds = new ArrayList<>();

    /** Sorts the spans with a radix sort, least significant key first. */
    FlatRowOrder(TraceTable table) {
        int[] keys = new int[table.spanCount()];
        int[] spans = IntStream.range(0, keys.length).toArray();

        TraceTable.StringColumn names = table.strings(TraceTable.StringField.SPAN_NAME);
        FlatDictionaryBuilder numbers =
                new FlatDictionaryBuilder(names.strings(), new long[0], MAX_VALUES);
        Arrays.setAll(
                keys, span -> numbers.number(ValueType.STRING, names.ids()[span]) & MAX_VALUES);
        spans = sorted(spans, keys);

        int[] services = services(table);
        int[] resources = table.spanResource();
        long[] kinds = table.numbers(NumberField.SPAN_KIND);
        Arrays.setAll(keys, span -> services[resources[span]] << 3 | (int) (kinds[span] & 7));
        spans = sorted(spans, keys);

        long[] parents = table.numbers(NumberField.SPAN_NESTED_SET_PARENT);
        IntFunction<SpanOutcome> outcomes = SpanOutcomes.of(table);
        int[] tierRows = new int[TIERS];
        for (int span = 0; span < keys.length; span++) {
            keys[span] = parents[span] < 0 ? 0 : outcomes.apply(span) != SpanOutcome.OK ? 1 : 2;
            tierRows[keys[span]]++;
        }
        spans = sorted(spans, keys);

        Arrays.stream(tierRows).forEach(this::addTier);
        rows = keys;
        for (int row = 0; row < spans.length; row++) {
            rows[spans[row]] = row;
        }
    }

    /** A stable counting sort. */
    private static int[] sorted(int[] spans, int[] keys) {
        int[] next = new int[2 + Arrays.stream(keys).max().orElse(0)];
        for (int key : keys) {
            next[key + 1]++;
        }
        for (int key = 1; key < next.length; key++) {
            next[key] += next[key - 1];
        }
        int[] sorted = new int[spans.length];
        for (int span : spans) {
            sorted[next[keys[span]]++] = span;
        }
        return sorted;
    }

    /** Returns a service ID for each resource. */
    private static int[] services(TraceTable table) {
        int[] services = new int[table.resourceCount()];
        AttributeColumn names = table.attribute(AttributeScope.RESOURCE, TraceTable.SERVICE_NAME);
        if (names != null) {
            FlatDictionaryBuilder numbers =
                    new FlatDictionaryBuilder(names.strings(), names.elements(), MAX_VALUES);
            Arrays.setAll(
                    services,
                    r -> numbers.number(names.types()[r], names.values()[r]) & MAX_VALUES);
        }
        return services;
    }

    private void addTier(int count) {
        for (int left = count; left > 0; left -= FlatDirectory.MAX_CHUNK_ROWS) {
            chunkRows.add(Math.min(left, FlatDirectory.MAX_CHUNK_ROWS));
        }
        tierEnds.add(chunkRows.size());
    }

    int rowOf(int span) {
        return rows[span];
    }

    List<Integer> chunkRows() {
        return chunkRows;
    }

    /** The exclusive end of each tier, as a chunk index. */
    List<Integer> tierEnds() {
        return tierEnds;
    }
}
