package io.tempo.core.split;

import io.tempo.core.columns.ByteDictionary;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.columns.TraceTable.AttributeEntries;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.ValueType;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;

/**
 * Maps the <em>owners</em> of one kind (spans, resources, scopes, events or links) from their
 * positions in several tables to their positions in the {@link JoinedTable}, and joins their
 * columns accordingly.
 */
final class JoinedPositionMap {
    /** The position of an owner that is not in the join. */
    static final int ABSENT = -1;

    private final List<TraceTable> fragments;

    /** For each table, the position in the join of each of its owners. */
    final int[][] positions;

    /**
     * The position of the first owner of each parent (a trace, a span or a table), and then the
     * number of owners.
     */
    final int[] starts;

    private JoinedPositionMap(List<TraceTable> fragments, int[][] positions, int[] starts) {
        this.fragments = fragments;
        this.positions = positions;
        this.starts = starts;
    }

    /**
     * Numbers the owners table by table: all of the first table, then all of the second, and so on.
     */
    static JoinedPositionMap appended(List<TraceTable> fragments, ToIntFunction<TraceTable> count) {
        int[][] positions = new int[fragments.size()][];
        int[] starts = new int[fragments.size() + 1];
        for (int p = 0; p < fragments.size(); p++) {
            starts[p + 1] = starts[p] + count.applyAsInt(fragments.get(p));
            positions[p] = IntStream.range(starts[p], starts[p + 1]).toArray();
        }
        return new JoinedPositionMap(fragments, positions, starts);
    }

    /**
     * Orders the owners by their parents: spans by trace, events and links by span.
     *
     * @param parents for each table, the positions of its parents in the join
     * @param firstChild gives the first child of each parent of a table, and then the number of
     *     children
     */
    static JoinedPositionMap below(
            List<TraceTable> fragments,
            int[][] parents,
            int parentCount,
            Function<TraceTable, int[]> firstChild) {
        int[] starts = new int[parentCount + 1];
        for (int p = 0; p < fragments.size(); p++) {
            int[] first = firstChild.apply(fragments.get(p));
            for (int i = 0; i < parents[p].length; i++) {
                if (parents[p][i] != ABSENT) {
                    starts[parents[p][i] + 1] += first[i + 1] - first[i];
                }
            }
        }
        for (int parent = 0; parent < parentCount; parent++) {
            starts[parent + 1] += starts[parent];
        }
        int[] next = starts.clone();
        int[][] positions = new int[fragments.size()][];
        for (int p = 0; p < fragments.size(); p++) {
            int[] first = firstChild.apply(fragments.get(p));
            positions[p] = new int[first[parents[p].length]];
            for (int i = 0; i < parents[p].length; i++) {
                for (int child = first[i]; child < first[i + 1]; child++) {
                    positions[p][child] = parents[p][i] == ABSENT ? ABSENT : next[parents[p][i]]++;
                }
            }
        }
        return new JoinedPositionMap(fragments, positions, starts);
    }

    /** Returns a mapping without the owners at the dropped positions; later owners move up. */
    JoinedPositionMap without(BitSet dropped) {
        int[] moved = new int[count() + 1];
        for (int owner = 0; owner < count(); owner++) {
            moved[owner + 1] = moved[owner] + (dropped.get(owner) ? 0 : 1);
        }
        int[][] kept = new int[positions.length][];
        Arrays.setAll(
                kept,
                p ->
                        Arrays.stream(positions[p])
                                .map(owner -> dropped.get(owner) ? ABSENT : moved[owner])
                                .toArray());
        return new JoinedPositionMap(
                fragments, kept, Arrays.stream(starts).map(owner -> moved[owner]).toArray());
    }

    int count() {
        return starts[starts.length - 1];
    }

    long[] numbers(NumberField field) {
        long[] joined = new long[count()];
        for (int p = 0; p < fragments.size(); p++) {
            long[] column = fragments.get(p).numbers(field);
            int[] to = positions[p];
            for (int i = 0; i < to.length; i++) {
                if (to[i] != ABSENT) {
                    joined[to[i]] = column[i];
                }
            }
        }
        return joined;
    }

    /** Joins a column whose values are positions of other owners, such as each span's resource. */
    int[] references(Function<TraceTable, int[]> ofFragment, JoinedPositionMap others) {
        int[] joined = new int[count()];
        for (int p = 0; p < fragments.size(); p++) {
            int[] column = ofFragment.apply(fragments.get(p));
            int[] to = positions[p];
            for (int i = 0; i < to.length; i++) {
                if (to[i] != ABSENT) {
                    joined[to[i]] = others.positions[p][column[i]];
                }
            }
        }
        return joined;
    }

    StringColumn strings(StringField field) {
        Values values = new Values();
        int[] joined = new int[count()];
        for (int p = 0; p < fragments.size(); p++) {
            StringColumn column = fragments.get(p).strings(field);
            int[] to = positions[p];
            for (int i = 0; i < to.length; i++) {
                if (to[i] != ABSENT) {
                    joined[to[i]] = values.text(column.strings(), column.ids()[i]);
                }
            }
        }
        return new StringColumn(joined, values.texts.strings());
    }

    /**
     * Joins the column of an attribute; null if no owner has it, as for {@link
     * TraceTable#attribute}.
     */
    AttributeColumn attribute(AttributeScope scope, String key) {
        Values values = new Values();
        byte[] types = new byte[count()];
        long[] joined = new long[count()];
        boolean hasAny = false;
        for (int p = 0; p < fragments.size(); p++) {
            AttributeEntries entries = fragments.get(p).attributeEntries(scope, key);
            for (int row = 0; entries != null && row < entries.count(); row++) {
                int to = positions[p][entries.owners()[row]];
                if (to != ABSENT) {
                    types[to] = entries.types()[row];
                    joined[to] = values.copy(types[to], entries.values()[row], entries);
                    hasAny = true;
                }
            }
        }
        return hasAny
                ? new AttributeColumn(types, joined, values.texts.strings(), values.elements)
                : null;
    }

    /** The texts and array elements of a joined column. Equal texts have one id. */
    private static final class Values {
        final ByteDictionary texts = new ByteDictionary();
        long[] elements = {};
        int elementCount;

        int text(ByteStrings source, int id) {
            return texts.intern(source.bytes(), source.offset(id), source.length(id));
        }

        long copy(byte type, long value, AttributeEntries source) {
            if (type == ValueType.STRING || type == ValueType.OTHER) {
                return text(source.strings(), (int) value);
            }
            if (!ValueType.isArray(type)) {
                return value;
            }
            int count = ValueType.arrayCount(value);
            if (elements.length < elementCount + count) {
                elements = Arrays.copyOf(elements, 2 * (elementCount + count));
            }
            for (int i = 0; i < count; i++) {
                long element = source.elements()[ValueType.arrayStart(value) + i];
                elements[elementCount++] = copy(ValueType.elementType(type), element, source);
            }
            return ValueType.array(elementCount - count, count);
        }
    }
}
