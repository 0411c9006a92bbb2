package io.tempo.core.traceql.metrics;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.tempo.core.columns.HashIndex;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.engine.SpanKeys;
import io.tempo.core.traceql.engine.TableEvaluation;
import io.tempo.core.traceql.engine.Value;

import java.util.Arrays;
import java.util.List;

/**
 * Numbers the combinations of values that spans of one table have in the grouping attributes, from
 * 0 in order of first sight. The first attribute's keys are looked up in an array, each further one
 * costs a probe of an open-addressing table. Not thread-safe.
 */
public final class GroupIds {

    /** The most spans of one call to {@link #load}. */
    public static final int MAX_SPANS = SpanBatch.CAPACITY;

    private final SpanKeys[] columns;
    
    /** For each attribute, numbers the pairs of a group by the attributes before it, and its key. */
    private final HashIndex[] steps;

    /** Group and one more by key of the first attribute. */
    private int[] first = new int[0];

    private int[] keys = new int[SpanBatch.CAPACITY];

    /** Creates an instance without groups. */
    public GroupIds(TableEvaluation evaluation, List<Field> by) {
        columns = new SpanKeys[by.size()];
        steps = new HashIndex[by.size()];
        for (int i = 0; i < columns.length; i++) {
            columns[i] = evaluation.keys(by.get(i));
            steps[i] = new HashIndex(16);
        }
    }

    /** Numbers the groups of at most {@link #MAX_SPANS} spans. */
    public void load(int[] spans, int count, int[] groups) {
        if (columns.length == 0) {
            Arrays.fill(groups, 0, count, 0);
            return;
        }
        columns[0].load(spans, count, keys);
        if (first.length < columns[0].bound()) {
            first = Arrays.copyOf(first, Math.max(columns[0].bound(), first.length * 2));
        }
        for (int i = 0; i < count; i++) {
            int group = first[keys[i]] - 1;
            if (group < 0) {
                group = steps[0].add(keys[i]);
                first[keys[i]] = group + 1;
            }
            groups[i] = group;
        }
        for (int c = 1; c < columns.length; c++) {
            columns[c].load(spans, count, keys);
            HashIndex step = steps[c];
            for (int i = 0; i < count; i++) {
                groups[i] = step.add(pair(groups[i], keys[i]));
            }
        }
    }

    /** Returns the number of groups; 1 without grouping attributes. */
    public int size() {
        return columns.length == 0 ? 1 : steps[columns.length - 1].size();
    }

    /** Returns the labels that a group's spans share. */
    SeriesKey key(int group) {
        AnyValue[] values = new AnyValue[columns.length];
        int at = group;
        for (int c = columns.length - 1; c >= 0; c--) {
            Value value = columns[c].value((int) steps[c].hash(at));
            values[c] = value.isNil() ? SeriesKey.NIL : value.toAnyValue();
            at = (int) (steps[c].hash(at) >>> Integer.SIZE);
        }
        return SeriesKey.of(values);
    }

    private static long pair(int group, int key) {
        return (long) group << Integer.SIZE | key;
    }
}
