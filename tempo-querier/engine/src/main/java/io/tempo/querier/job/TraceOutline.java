package io.tempo.querier.job;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;

import io.tempo.core.columns.ByteDictionary;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.IntSort;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanParents;
import io.tempo.core.jobs.OutlineAnswer;
import io.tempo.core.jobs.OutlineColumn;
import io.tempo.core.jobs.SpanPlace;
import io.tempo.core.model.LittleEndian;
import io.tempo.core.model.SeededHash;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Optional;

/**
 * The span fields that are needed to draw a trace, as columns. A span takes 36 bytes, and values
 * that spans share are stored once. Spans may be added from several sources. Those with the same id
 * and kind are merged into one. Not thread-safe.
 */
public final class TraceOutline {

    /** The fields of a span. */
    public enum Column {
        /** The first 8 bytes, big-endian; 0 for none. */
        ID,
        /** The parent's id; 0 for none. */
        PARENT,
        /** The start time, in Unix nanoseconds. */
        START,
        /** The duration, in nanoseconds. */
        DURATION,
        /** The service name, as an ID in {@link #texts}. */
        SERVICE,
        /** The span name, as an ID in {@link #texts}. */
        NAME,
        /** The span kind, as OTLP numbers it. */
        KIND,
        /** The status code, as OTLP numbers it. */
        STATUS,
        /** The number of events. */
        EVENTS,
        /** The number of links. */
        LINKS;

        /** Whether many spans of a trace share a value. */
        boolean isCommon() {
            return ordinal() >= SERVICE.ordinal();
        }
    }

    private static final Column[] COLUMNS = Column.values();
    private static final int OWN = Column.SERVICE.ordinal();
    private static final int COMMON = COLUMNS.length - OWN;
    private static final int KINDS = 6;
    private static final byte[] NO_TEXT = {};

    private static final int ID = Column.ID.ordinal();
    private static final int PARENT = Column.PARENT.ordinal();
    private static final int START = Column.START.ordinal();
    private static final int DURATION = Column.DURATION.ordinal();

    /** An upper bound on the encoded size of a span's two IDs, start and duration. */
    private static final int OWN_BYTES = 40;

    /** The columns of which each span has its own number. */
    private long[][] own = new long[OWN][64];

    /** The other columns: which of the combinations. */
    private int[] common = new int[64];

    /** Each is the bytes of its numbers. The dictionary's id 0 is for the empty string. */
    private ByteDictionary combinations = new ByteDictionary(16);

    private final byte[] combinationBytes = new byte[Integer.BYTES * COMMON];
    private ByteDictionary texts = new ByteDictionary();
    private int count;

    /** Whether a span may be there twice. */
    private boolean hasSeveralParts;

    private boolean isArranged = true;

    /** How many spans there are. */
    public int count() {
        return count;
    }

    /** The tree of the spans. */
    public SpanParents parents() {
        return SpanParents.of(
                count(), column(Column.ID), column(Column.PARENT), column(Column.KIND));
    }

    /** A column; its array may be longer than {@link #count}. */
    public long[] column(Column column) {
        if (!column.isCommon()) {
            return own[column.ordinal()];
        }
        long[] values = new long[count];
        for (int span = 0; span < count; span++) {
            values[span] = common(span, column);
        }
        return values;
    }

    private int common(int span, Column column) {
        return combination(common[span], column);
    }

    /** Which of the {@link #combinationCount combinations} each span has; may be longer. */
    public int[] combinations() {
        return common;
    }

    /** How many combinations of a service, name, kind, status and numbers of events and links. */
    public int combinationCount() {
        return combinations.size() - 1;
    }

    /** The value of a combination in a column from {@link Column#SERVICE} on. */
    public int combination(int id, Column column) {
        return value(id, column.ordinal() - OWN);
    }

    private int value(int id, int index) {
        ByteStrings all = combinations.strings();
        return LittleEndian.getInt(all.bytes(), all.offset(id + 1) + Integer.BYTES * index);
    }

    private int combinationOf(int[] tuple) {
        for (int i = 0; i < COMMON; i++) {
            LittleEndian.putInt(combinationBytes, Integer.BYTES * i, tuple[i]);
        }
        return combinations.intern(combinationBytes) - 1;
    }

    /** Names of services and spans. */
    public ByteStrings texts() {
        return texts.strings();
    }

    /** Approximate heap bytes held. */
    public long memoryBytes() {
        return 8L * OWN * own[ID].length
                + 4L * common.length
                + combinations.memoryBytes()
                + texts.memoryBytes();
    }

    /**
     * Adds spans.
     *
     * @param spans their ordinals in the columns
     */
    public void add(SpanColumns c, BitSet spans) {
        int[] ids = new int[c.strings.size()]; // text ids plus one
        int[] tuple = new int[COMMON];
        hasSeveralParts = true;
        reserve(spans.cardinality());
        for (int span = spans.nextSetBit(0); span >= 0; span = spans.nextSetBit(span + 1)) {
            int service = c.resourceServiceName[c.spanResource[span]];
            int kind = c.spanKind[span];
            own[ID][count] = c.spanId[span];
            own[PARENT][count] = c.spanParentIdLength[span] == 0 ? 0 : c.spanParentId[span];
            own[START][count] = c.spanStartNanos[span];
            own[DURATION][count] = c.spanDurationNanos[span];
            tuple[0] = service < 0 ? texts.intern(NO_TEXT) : intern(c.strings, service, ids);
            tuple[1] = intern(c.strings, c.spanName[span], ids);
            tuple[2] = kind >= 0 && kind < KINDS ? kind : 0;
            tuple[3] = c.spanStatusCode[span];
            tuple[4] = c.spanEventStart[span + 1] - c.spanEventStart[span];
            tuple[5] = c.spanLinkStart[span + 1] - c.spanLinkStart[span];
            common[count] = combinationOf(tuple);
            count++;
        }
        isArranged = false;
    }

    /** Adds the spans of another outline, which must not be used afterwards. */
    public void add(TraceOutline other) {
        if (other.count == 0) {
            return;
        }
        if (count == 0) {
            own = other.own;
            common = other.common;
            combinations = other.combinations;
            texts = other.texts;
            count = other.count;
            hasSeveralParts = other.hasSeveralParts;
            isArranged = other.isArranged;
            return;
        }
        hasSeveralParts = true;
        isArranged = false;
        append(other, 0, other.count);
    }

    /** Adds some spans of another outline, with only the texts that they need. */
    private void append(TraceOutline other, int from, int to) {
        ByteStrings strings = other.texts();
        int[] textIds = new int[strings.size()]; // ids plus one
        int[] ids = new int[other.combinationCount()]; // ids plus one
        int[] tuple = new int[COMMON];
        reserve(to - from);
        for (int c = 0; c < OWN; c++) {
            System.arraycopy(other.own[c], from, own[c], count, to - from);
        }
        for (int span = from; span < to; span++) {
            int id = other.common[span];
            if (ids[id] == 0) {
                for (int i = 0; i < COMMON; i++) {
                    int value = other.value(id, i);
                    tuple[i] = isText(COLUMNS[OWN + i]) ? intern(strings, value, textIds) : value;
                }
                ids[id] = combinationOf(tuple) + 1;
            }
            common[count++] = ids[id] - 1;
        }
    }

    private static boolean isText(Column column) {
        return column == Column.SERVICE || column == Column.NAME;
    }

    private int intern(ByteStrings strings, int id, int[] ids) {
        if (ids[id] == 0) {
            ids[id] = texts.intern(strings.bytes(), strings.offset(id), strings.length(id)) + 1;
        }
        return ids[id] - 1;
    }

    /**
     * Grows the columns by at least an eighth. Unused capacity counts towards the result's memory
     * limit.
     */
    private void reserve(int spans) {
        int room = common.length;
        if (count + spans > room) {
            int wanted = Math.max(count + spans, room + room / 8);
            Arrays.setAll(own, c -> Arrays.copyOf(own[c], wanted));
            common = Arrays.copyOf(common, wanted);
        }
    }

    /**
     * Orders the spans by start, id and kind, and keeps the oldest, each once.
     *
     * @return whether there were more than {@code maxSpans}
     */
    public boolean arrange(int maxSpans) {
        if (isArranged && count <= maxSpans) {
            return false;
        }
        int[] order = distinct();
        new IntSort(this::compare).sort(order, 0, order.length);
        int kept = Math.min(order.length, maxSpans);
        for (int c = 0; c < OWN; c++) {
            long[] arranged = new long[Math.max(1, kept)];
            for (int i = 0; i < kept; i++) {
                arranged[i] = own[c][order[i]];
            }
            own[c] = arranged;
        }
        int[] arranged = new int[Math.max(1, kept)];
        for (int i = 0; i < kept; i++) {
            arranged[i] = common[order[i]];
        }
        common = arranged;
        count = kept;
        hasSeveralParts = false;
        isArranged = true;
        return kept < order.length;
    }

    /**
     * Moves the spans that have no start time to the start of the others, so that they do not
     * lengthen the trace. A duration that does not fit into the trace becomes 0. The outline must
     * be {@linkplain #arrange arranged} and complete.
     */
    public void placeSpansWithoutStart() {
        int untimed = 0;
        while (untimed < count && own[START][untimed] == 0) {
            untimed++;
        }
        if (untimed == 0 || untimed == count) {
            return;
        }
        long first = own[START][untimed];
        long length = 0;
        for (int span = untimed; span < count; span++) {
            length = Math.max(length, own[START][span] - first + own[DURATION][span]);
        }
        for (int span = 0; span < untimed; span++) {
            own[START][span] = first;
            own[DURATION][span] = own[DURATION][span] <= length ? own[DURATION][span] : 0;
        }
    }

    private int[] distinct() {
        int[] rows = new int[count];
        int n = 0;
        int[] table = new int[hasSeveralParts ? 4 * Integer.highestOneBit(count + 1) : 0];
        for (int row = 0; row < count; row++) {
            if (!hasSeveralParts || own[ID][row] == 0 || isNew(row, table, false)) {
                rows[n++] = row;
            }
        }
        return n == count ? rows : Arrays.copyOf(rows, n);
    }

    /** Further spans with one id are hashed with their start, so that they do not pile up. */
    private boolean isNew(int row, int[] table, boolean byStart) {
        long id = own[ID][row];
        int kind = common(row, Column.KIND);
        int slot = SeededHash.of(byStart ? id ^ own[START][row] : id, kind) & table.length - 1;
        while (table[slot] != 0) {
            int other = table[slot] - 1;
            if (own[ID][other] == id && common(other, Column.KIND) == kind) {
                if (!areAttempts(other, row)) {
                    join(other, row);
                    return false;
                }
                if (!byStart) {
                    return isNew(row, table, true);
                }
            }
            slot = slot + 1 & table.length - 1;
        }
        table[slot] = row + 1;
        return true;
    }

    /**
     * Some agents give the attempts of a call one id. Parts of one span overlap, or lack a time.
     */
    private boolean areAttempts(int a, int b) {
        long[] starts = own[START];
        long[] durations = own[DURATION];
        return Math.min(starts[a], starts[b]) > 0
                && Math.min(durations[a], durations[b]) > 0
                && (starts[a] + durations[a] <= starts[b] || starts[b] + durations[b] <= starts[a]);
    }

    /** Adds a later part of a span, or a repetition, to its first part. */
    private void join(int first, int later) {
        if (own[START][first] == 0) {
            own[START][first] = own[START][later];
        }
        if (own[PARENT][first] == 0) {
            own[PARENT][first] = own[PARENT][later];
        }
        own[DURATION][first] = Math.max(own[DURATION][first], own[DURATION][later]);
        if (common[first] == common[later]) {
            return;
        }
        int[] tuple = new int[COMMON];
        for (int i = 0; i < COMMON; i++) {
            int own = value(common[first], i);
            int added = value(common[later], i);
            boolean keeps = isText(COLUMNS[OWN + i]) ? texts().length(own) > 0 : own >= added;
            tuple[i] = keeps ? own : added;
        }
        common[first] = combinationOf(tuple);
    }

    private int compare(int a, int b) {
        int order = Long.compareUnsigned(own[START][a], own[START][b]);
        return order != 0 ? order : compare(a, own[START][b], own[ID][b], common(b, Column.KIND));
    }

    private int compare(int span, long start, long id, int kind) {
        int order = Long.compareUnsigned(own[START][span], start);
        order = order != 0 ? order : Long.compareUnsigned(own[ID][span], id);
        return order != 0 ? order : Integer.compare(common(span, Column.KIND), kind);
    }

    /** Whether a span is at or after a position. */
    private boolean isFrom(SpanPlace place, int span) {
        return compare(span, place.getStartNanos(), place.getId(), place.getKind()) >= 0;
    }

    /** Whether an arranged outline has a span at or after a position. */
    public boolean reaches(SpanPlace place) {
        return count > 0 && isFrom(place, count - 1);
    }

    /**
     * The spans from a position on that fit in a message, and the position of the rest. The outline
     * must be arranged, and must not change afterwards, because the result may be this object.
     *
     * @param begin the default instance for the beginning
     * @param maxBytes the size limit of the message; at least one span is returned
     */
    public Answer.Outline from(SpanPlace begin, long maxBytes) {
        int first = 0;
        while (first < count && !isFrom(begin, first)) {
            first++;
        }
        int end = endOfMessage(first, maxBytes);
        if (end == count) {
            return new Answer.Outline(first == 0 ? this : range(first, end), Optional.empty());
        }
        return new Answer.Outline(
                range(first, end),
                Optional.of(
                        SpanPlace.newBuilder()
                                .setStartNanos(own[START][end])
                                .setId(own[ID][end])
                                .setKind(common(end, Column.KIND))
                                .build()));
    }

    private int endOfMessage(int first, long maxBytes) {
        int[] sizes = new int[combinationCount()];
        boolean[] sent = new boolean[texts().size()];
        long bytes = 0;
        for (int span = first; span < count; span++) {
            int id = common[span];
            if (sizes[id] == 0) {
                for (int i = 0; i < COMMON; i++) {
                    int value = value(id, i);
                    sizes[id] += CodedOutputStream.computeUInt32SizeNoTag(value);
                    if (isText(COLUMNS[OWN + i]) && !sent[value]) {
                        sent[value] = true;
                        bytes += texts().length(value) + 4L;
                    }
                }
            }
            bytes += OWN_BYTES + sizes[id];
            // Spans without ids at the same position stay together.
            if (bytes > maxBytes && span + 1 < count && compare(span, span + 1) != 0) {
                return span + 1;
            }
        }
        return count;
    }

    private TraceOutline range(int from, int to) {
        TraceOutline part = new TraceOutline();
        part.append(this, from, to);
        return part;
    }

    /** Encodes all spans for another process. */
    public OutlineAnswer toMessage() {
        OutlineAnswer.Builder answer = OutlineAnswer.newBuilder();
        for (int t = 0; t < texts().size(); t++) {
            answer.addTexts(ByteString.copyFrom(texts().get(t)));
        }
        for (Column column : COLUMNS) {
            long[] values = column(column);
            OutlineColumn.Builder list = OutlineColumn.newBuilder();
            for (int span = 0; span < count; span++) {
                list.addValues(values[span]);
            }
            answer.addColumns(list);
        }
        return answer.build();
    }

    /** Decodes the result of {@link #toMessage}. */
    public static TraceOutline of(OutlineAnswer message) {
        TraceOutline outline = new TraceOutline();
        int[] textIds = new int[message.getTextsCount()];
        for (int t = 0; t < textIds.length; t++) {
            textIds[t] = outline.texts.intern(message.getTexts(t).toByteArray());
        }
        if (message.getColumnsCount() == 0) {
            return outline;
        }
        int spans = message.getColumns(0).getValuesCount();
        outline.reserve(spans);
        int[] tuple = new int[COMMON];
        for (int span = 0; span < spans; span++) {
            for (int c = 0; c < OWN; c++) {
                outline.own[c][span] = message.getColumns(c).getValues(span);
            }
            for (int i = 0; i < COMMON; i++) {
                int value = (int) message.getColumns(OWN + i).getValues(span);
                tuple[i] = isText(COLUMNS[OWN + i]) ? textIds[value] : value;
            }
            outline.common[span] = outline.combinationOf(tuple);
        }
        outline.count = spans;
        outline.isArranged = false;
        return outline;
    }
}
