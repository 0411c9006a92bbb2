package io.tempo.core.names;

import com.google.common.collect.ObjectArrays;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.ValueType;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.IntBinaryOperator;
import java.util.function.IntUnaryOperator;
import java.util.function.LongToIntFunction;
import java.util.function.UnaryOperator;

/**
 * Gives a numeric id to each name, such as that of an operation, that is derived from the values of
 * one span table, and to each piece of such a name. The functions that this class returns process
 * the text of a distinct value once and remember the result, so that further spans cost only
 * look-ups of numbers, without allocation. Not thread-safe.
 */
public final class NameDictionary {

    /** The id of "". */
    public static final int NONE = 0;

    private static final int CACHE_BITS = 9;

    private final List<String> texts = new ArrayList<>(List.of(""));
    private final Map<String, Integer> ids = new HashMap<>(Map.of("", NONE));

    /** The id of a text, which is added if it is new. Equal texts have equal ids. */
    public int idOf(String text) {
        return ids.computeIfAbsent(
                text,
                _ -> {
                    texts.add(text);
                    return texts.size() - 1;
                });
    }

    public String text(int id) {
        return texts.get(id);
    }

    /**
     * Returns the text of each id. These are the finished names, such as "GET /cart", and also the
     * values that they were made of, such as "GET".
     */
    public ByteStrings strings() {
        return ByteStrings.of(texts.toArray(String[]::new));
    }

    /**
     * Returns a cached form of {@code function} that takes the ids of two texts, and gives the id
     * of the result.
     */
    public IntBinaryOperator combining(BinaryOperator<String> function) {
        LongToIntFunction cache =
                cached(pair -> idOf(function.apply(text((int) (pair >> 32)), text((int) pair))));
        return (left, right) -> cache.applyAsInt((long) left << 32 | right);
    }

    /**
     * Returns a cached form of {@code function} that takes a position in a dictionary and the id of
     * a text, and gives the id of the result.
     */
    IntBinaryOperator combining(ByteStrings dictionary, BinaryOperator<String> function) {
        Map<Long, Integer> all = new HashMap<>();
        Function<Long, Integer> make =
                pair ->
                        idOf(
                                function.apply(
                                        dictionary.text((int) (pair >> 32)),
                                        text(pair.intValue())));
        // A table can have thousands of such pairs, which would evict each other from the
        // fixed-size cache of cached(), so a map keeps them all.
        LongToIntFunction cache = cached(pair -> all.computeIfAbsent(pair, make));
        return (position, id) -> cache.applyAsInt((long) position << 32 | id);
    }

    /**
     * Returns a cached form of {@code function} that takes a position in a dictionary, and gives
     * the id of the result.
     */
    public IntUnaryOperator mapping(ByteStrings dictionary, UnaryOperator<String> function) {
        int[] known = new int[dictionary.size()];
        return position -> {
            if (known[position] == 0) {
                known[position] = idOf(function.apply(dictionary.text(position))) + 1;
            }
            return known[position] - 1;
        };
    }

    /**
     * Returns a function that reads a text or whole-number attribute of a span or resource, applies
     * {@code function} to it, and gives the id of the result. {@code keys} are the attribute's
     * spellings, the preferred one first. The column of a key is read only when the earlier keys
     * give no name for some span or resource.
     */
    public IntUnaryOperator attribute(
            TraceTable table,
            AttributeScope scope,
            List<String> keys,
            UnaryOperator<String> function) {
        return new AttributeNames(table, scope, keys.iterator(), function);
    }

    /**
     * Looks up an attribute under its alternative keys. Most of the keys are not in a table, and
     * cost nothing once that is known.
     */
    private final class AttributeNames implements IntUnaryOperator {
        private final TraceTable table;
        private final AttributeScope scope;
        private final Iterator<String> unread;
        private final UnaryOperator<String> function;
        private ColumnNames[] columns = {};
        private boolean hasUnread = true;

        AttributeNames(
                TraceTable table,
                AttributeScope scope,
                Iterator<String> keys,
                UnaryOperator<String> function) {
            this.table = table;
            this.scope = scope;
            this.unread = keys;
            this.function = function;
        }

        @Override
        public int applyAsInt(int owner) {
            int id = NONE;
            for (int k = 0; id == NONE && (k < columns.length || (hasUnread && readNext())); k++) {
                id = columns[k].idOf(owner);
            }
            return id;
        }

        private boolean readNext() {
            while (unread.hasNext()) {
                AttributeColumn column = table.attribute(scope, unread.next());
                if (column != null) {
                    columns = ObjectArrays.concat(columns, new ColumnNames(column, function));
                    return true;
                }
            }
            hasUnread = false;
            return false;
        }
    }

    /**
     * Maps the values of one attribute column to the ids of the names that are derived from them.
     */
    private final class ColumnNames {
        private final byte[] types;
        private final long[] values;
        private final IntUnaryOperator strings;
        private final LongToIntFunction numbers;

        ColumnNames(AttributeColumn column, UnaryOperator<String> function) {
            types = column.types();
            values = column.values();
            strings = mapping(column.strings(), function);
            numbers =
                    cached(number ->
                            NameDictionary.this.idOf(function.apply(Long.toString(number))));
        }

        int idOf(int owner) {
            byte type = types[owner];
            if (type == ValueType.STRING) {
                return strings.applyAsInt((int) values[owner]);
            }
            return ValueType.isWhole(type, values[owner])
                    ? numbers.applyAsInt(ValueType.whole(type, values[owner]))
                    : NONE;
        }
    }

    /** A cache with two slots for each hash, so that frequent keys rarely evict each other. */
    private static LongToIntFunction cached(LongToIntFunction function) {
        long[] keys = new long[2 << CACHE_BITS];
        int[] known = new int[2 << CACHE_BITS];
        return key -> {
            int slot = 2 * (int) ((key * 0x9E3779B97F4A7C15L) >>> (64 - CACHE_BITS));
            if (known[slot + 1] != 0 && keys[slot + 1] == key) {
                return known[slot + 1] - 1;
            }
            if (known[slot] == 0 || keys[slot] != key) {
                keys[slot + 1] = keys[slot];
                known[slot + 1] = known[slot];
                keys[slot] = key;
                known[slot] = function.applyAsInt(key) + 1;
            }
            return known[slot] - 1;
        };
    }
}
