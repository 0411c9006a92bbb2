package io.tempo.core.traceql.engine;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeEntries;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.ValueType;
import io.tempo.core.otlp.AttributeValue;
import io.tempo.core.tasks.CancellationPoint;
import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.IntrinsicField;
import io.tempo.core.traceql.Intrinsic;
import io.tempo.core.traceql.Position;
import io.tempo.core.traceql.Scope;
import io.tempo.core.traceql.SearchWords;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The spans of a table for which {@code words("…")} is true: in each trace that has all the words,
 * the spans that have the most of them. Not thread-safe.
 *
 * <p>Each string of a dictionary is tested once, for all words together. After that a value costs
 * an array look-up. Keys are read one after the other, so memory does not grow with their number.
 */
final class WordMatches {

    private static final int STATUS_ERROR = 2;

    /** Keys that contain IDs are searched in batches of this many. */
    private static final int SORTED_KEYS = 10_000;

    private final TableContext context;
    private final TraceTable table;
    private final SearchWords words;

    /**
     * The fields that results may show, in the order in which they were searched. An attribute is
     * kept only if it has more words than all earlier ones of some span, event or other owner.
     */
    private final List<Field> fields = new ArrayList<>();

    private final Hits spanHits;
    private final Bits spans;

    /** The dictionary that was used last, which the next column often shares. */
    private ByteStrings dictionary = ByteStrings.EMPTY;

    private Bits tested = Bits.none(0);
    private long[] wordsOfString = {};

    WordMatches(TableContext context, SearchWords words) {
        this.context = context;
        this.table = context.table;
        this.words = words;
        this.spanHits = new Hits(context.spanCount());
        searchSpans();
        Hits ofEvents = searchChildren(Level.EVENT, Scope.EVENT);
        searchChildren(Level.LINK, Scope.LINK);
        searchShared(Level.RESOURCE, Scope.RESOURCE);
        searchShared(Level.SCOPE, Scope.INSTRUMENTATION);
        forgetRecordsWithout(ofEvents);
        this.spans = bestOfCompleteTraces();
        dictionary = ByteStrings.EMPTY;
        wordsOfString = new long[0];
    }

    /** Returns the matching spans. Callers must not modify the set. */
    Bits spans() {
        return spans;
    }

    /** The field of a span that has the most words, apart from its name and its service. */
    Optional<Field> bestField(int span) {
        int rank = spanHits.best.length == 0 ? 0 : spanHits.best[span];
        return rank == 0 ? Optional.empty() : Optional.of(fields.get(Hits.fieldOf(rank)));
    }

    private void searchSpans() {
        search(StringField.SPAN_NAME, spanHits, Hits.NOT_SHOWN);
        search(StringField.SPAN_STATUS_MESSAGE, spanHits, shown(Intrinsic.STATUS_MESSAGE));
        searchAttributes(Scope.SPAN, spanHits);
        if (words.ofFailure() != 0) {
            long[] status = table.numbers(NumberField.SPAN_STATUS);
            for (int s = 0; s < spanHits.owners; s++) {
                spanHits.add(s, status[s] == STATUS_ERROR ? words.ofFailure() : 0, Hits.NOT_SHOWN);
            }
        }
        if (words.hasIds()) {
            long[] ids = table.numbers(NumberField.SPAN_ID);
            int[] start = table.traceSpanStart();
            for (int t = 0; t < table.traceCount(); t++) {
                long ofTrace = words.ofTraceId(table.traceId(t));
                for (int s = start[t]; s < start[t + 1]; s++) {
                    spanHits.add(s, ofTrace | words.ofSpanId(ids[s]), Hits.NOT_SHOWN);
                }
            }
        }
    }

    /** Events or links: a span has any number of them. */
    private Hits searchChildren(Level level, Scope scope) {
        Hits hits = new Hits(context.owners(level));
        if (hits.owners == 0) {
            return hits;
        }
        searchAttributes(scope, hits);
        if (level == Level.EVENT) {
            search(StringField.EVENT_NAME, hits, shown(Intrinsic.EVENT_NAME));
        }
        int[] start = context.starts(level);
        for (int s = 0; !hits.isEmpty() && s < spanHits.owners; s++) {
            for (int child = start[s]; child < start[s + 1]; child++) {
                spanHits.addFrom(s, hits, child);
            }
        }
        return hits;
    }

    /** A log record counts only if its exception has some of the words. */
    private void forgetRecordsWithout(Hits ofEvents) {
        if (spanHits.isEmpty() || !table.mayHaveLogRecords()) {
            return;
        }
        Bits records = context.records();
        int[] start = context.starts(Level.EVENT);
        for (int s = records.next(0); s < records.size(); s = records.next(s + 1)) {
            if (ofEvents.isEmpty() || start[s] == start[s + 1] || ofEvents.words[start[s]] == 0) {
                spanHits.words[s] = 0;
            }
        }
    }

    /** Resources or instrumentation scopes: spans share them. */
    private void searchShared(Level level, Scope scope) {
        Hits hits = new Hits(context.owners(level));
        searchAttributes(scope, hits);
        if (level == Level.SCOPE) {
            search(StringField.SCOPE_NAME, hits, shown(Intrinsic.INSTRUMENTATION_NAME));
        }
        if (!hits.isEmpty()) {
            int[] owners = context.ownersOfSpans(level);
            for (int s = 0; s < spanHits.owners; s++) {
                spanHits.addFrom(s, hits, owners[s]);
            }
        }
    }

    private int shown(Intrinsic intrinsic) {
        return shown(new IntrinsicField(intrinsic, Position.NONE));
    }

    private int shown(Field field) {
        fields.add(field);
        return fields.size() - 1;
    }

    private void search(StringField field, Hits hits, int shown) {
        StringColumn column = table.strings(field);
        use(column.strings());
        int[] ids = column.ids();
        for (int owner = 0; owner < hits.owners; owner++) {
            hits.add(owner, inString(ids[owner]), shown);
        }
    }

    private void searchAttributes(Scope scope, Hits hits) {
        AttributeScope stored = scope.stored().orElseThrow();
        // Sorted, so that results show the same field wherever the trace is stored.
        SortedSet<String> keys = new TreeSet<>();
        table.visitAttributeKeys(
                stored,
                key -> {
                    keys.add(key);
                    if (keys.size() == SORTED_KEYS) {
                        searchAttributes(scope, keys, hits);
                        keys.clear();
                    }
                    return true;
                });
        searchAttributes(scope, keys, hits);
    }

    private void searchAttributes(Scope scope, SortedSet<String> keys, Hits hits) {
        for (String key : keys) {
            context.checkCancelled(hits.owners);
            AttributeEntries entries = table.attributeEntries(scope.stored().orElseThrow(), key);
            if (entries == null) {
                continue;
            }
            boolean isService = scope == Scope.RESOURCE && key.equals(TraceTable.SERVICE_NAME);
            int shown = isService ? Hits.NOT_SHOWN : fields.size();
            use(entries.strings());
            byte[] types = entries.types();
            long[] values = entries.values();
            int[] owners = entries.owners();
            boolean isBest = false;
            for (int row = 0; row < entries.count(); row++) {
                isBest |= hits.add(owners[row], inValue(types[row], values[row], entries), shown);
            }
            if (isBest) {
                fields.add(new Attribute(scope, key, Position.NONE));
            }
        }
    }

    private long inValue(byte type, long value, AttributeEntries entries) {
        return switch (type) {
            case ValueType.STRING -> inString((int) value);
            case ValueType.INT -> words.equalTo(value);
            case ValueType.DOUBLE -> words.equalTo(Double.longBitsToDouble(value));
            case ValueType.STRING_ARRAY, ValueType.INT_ARRAY, ValueType.DOUBLE_ARRAY ->
                    inArray(ValueType.elementType(type), value, entries);
            case ValueType.OTHER -> inJson(entries.strings(), (int) value);
            default -> 0;
        };
    }

    private long inArray(byte elementType, long array, AttributeEntries entries) {
        long found = 0;
        int start = ValueType.arrayStart(array);
        for (int i = 0; i < ValueType.arrayCount(array); i++) {
            found |= inValue(elementType, entries.elements()[start + i], entries);
        }
        return found;
    }

    private long inJson(ByteStrings encoded, int id) {
        if (encoded.length(id) == 0) {
            return 0;
        }
        byte[] json =
                AttributeValue.text(encoded.bytes(), encoded.offset(id), encoded.length(id))
                        .getBytes(StandardCharsets.UTF_8);
        CancellationPoint.pass(8L * json.length);
        return words.inText(json, 0, json.length);
    }

    // Equal records may stand for different strings, because tables reuse their arrays.
    @SuppressWarnings("ReferenceEquality")
    private void use(ByteStrings strings) {
        if (strings != dictionary && strings.size() > 0) {
            dictionary = strings;
            tested = Bits.none(strings.size());
            if (wordsOfString.length < strings.size()) {
                wordsOfString = new long[strings.size()];
            }
        }
    }

    private long inString(int id) {
        if (!tested.get(id)) {
            tested.set(id);
            CancellationPoint.pass(8L * dictionary.length(id));
            wordsOfString[id] =
                    words.inText(dictionary.bytes(), dictionary.offset(id), dictionary.length(id));
        }
        return wordsOfString[id];
    }

    private Bits bestOfCompleteTraces() {
        Bits best = Bits.none(spanHits.owners);
        long[] found = spanHits.words;
        int[] start = table.traceSpanStart();
        for (int t = 0; !spanHits.isEmpty() && t < table.traceCount(); t++) {
            long ofTrace = 0;
            int most = 0;
            for (int s = start[t]; s < start[t + 1]; s++) {
                ofTrace |= found[s];
                most = Math.max(most, Long.bitCount(found[s]));
            }
            for (int s = start[t]; ofTrace == words.all() && s < start[t + 1]; s++) {
                if (Long.bitCount(found[s]) == most) {
                    best.set(s);
                }
            }
        }
        return best;
    }

    /** The words that each owner of a level has, and its best field. Empty until the first hit. */
    private static final class Hits {

        static final int NOT_SHOWN = -1;

        private static final int FIELD_BITS = 24;
        private static final int LAST_FIELD = (1 << FIELD_BITS) - 1;

        final int owners;
        long[] words = {};

        /** A rank: more words are higher, then earlier fields. 0 without a field. */
        int[] best = {};

        Hits(int owners) {
            this.owners = owners;
        }

        static int fieldOf(int rank) {
            return LAST_FIELD - (rank & LAST_FIELD);
        }

        boolean isEmpty() {
            return words.length == 0;
        }

        /** Returns whether the field is now the owner's best one. */
        boolean add(int owner, long found, int field) {
            if (found == 0) {
                return false;
            }
            int rank = (Long.bitCount(found) << FIELD_BITS) | (LAST_FIELD - field);
            merge(owner, found, field == NOT_SHOWN ? 0 : rank);
            return field != NOT_SHOWN && best[owner] == rank;
        }

        void addFrom(int owner, Hits other, int otherOwner) {
            if (other.words[otherOwner] != 0) {
                merge(owner, other.words[otherOwner], other.best[otherOwner]);
            }
        }

        private void merge(int owner, long found, int rank) {
            if (isEmpty()) {
                words = new long[owners];
                best = new int[owners];
            }
            words[owner] |= found;
            best[owner] = Math.max(best[owner], rank);
        }
    }
}
