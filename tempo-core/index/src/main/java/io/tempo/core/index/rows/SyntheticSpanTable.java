package io.tempo.core.index.rows;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TraceId;
import io.tempo.core.tempopb.ServiceStats;
import io.tempo.core.traceql.Intrinsic;
import io.tempo.core.traceql.engine.ComputedFieldTable;

import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Groups, exemplars or values as a table, so that the query engine evaluates filters and labels on
 * them as it does on spans. Each row is a span with its own trace and resource, and has only the
 * columns that were put in. Thread-safe once it is filled.
 */
public final class SyntheticSpanTable implements TraceTable, ComputedFieldTable {

    private final int rows;
    private final int[] identity;
    private final List<TraceId> traces;
    public final Map<NumberField, long[]> numbers = new EnumMap<>(NumberField.class);
    public final Map<StringField, StringColumn> strings = new EnumMap<>(StringField.class);

    private final Map<Intrinsic, StringColumn> computed = new EnumMap<>(Intrinsic.class);

    /** The attributes by their key, regardless of scope. */
    public final Map<String, AttributeColumn> attributes = new HashMap<>();

    /**
     * A table without columns.
     *
     * @param traces the id of each row; empty if no query asks for it
     */
    public SyntheticSpanTable(int rows, List<TraceId> traces) {
        this.rows = rows;
        this.identity = IntStream.rangeClosed(0, rows).toArray();
        this.traces = traces;
    }

    @Override
    public Map<Intrinsic, StringColumn> computed() {
        return computed;
    }

    @Override
    public int traceCount() {
        return rows;
    }

    @Override
    public int spanCount() {
        return rows;
    }

    @Override
    public int[] traceSpanStart() {
        return identity;
    }

    @Override
    public TraceId traceId(int trace) {
        return traces.get(trace);
    }

    @Override
    public int[] spanResource() {
        return identity;
    }

    @Override
    public int[] spanScope() {
        return identity;
    }

    @Override
    public int resourceCount() {
        return rows;
    }

    @Override
    public int scopeCount() {
        return rows;
    }

    @Override
    public int[] spanEventStart() {
        return new int[rows + 1];
    }

    @Override
    public int[] spanLinkStart() {
        return new int[rows + 1];
    }

    @Override
    public long[] numbers(NumberField field) {
        return numbers.get(field);
    }

    @Override
    public StringColumn strings(StringField field) {
        return strings.get(field);
    }

    @Override
    public AttributeColumn attribute(AttributeScope scope, String key) {
        return attributes.get(key);
    }

    @Override
    public void visitAttributeKeys(AttributeScope scope, Predicate<String> visitor) {
        var _ = attributes.keySet().stream().allMatch(visitor);
    }

    @Override
    public ServiceStats serviceStats(int trace) {
        throw new UnsupportedOperationException("an index has no whole traces");
    }

    @Override
    public long bytesRead() {
        return 0;
    }
}
