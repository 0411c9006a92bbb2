package io.tempo.core.columns;

import io.tempo.core.columns.TraceTable.AttributeEntries;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.Conventions;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.model.ValueType;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/**
 * Computes {@link StringField#SPAN_OUTCOME}, the one definition of a failed span. The first of
 * these that a span has decides:
 *
 * <ol>
 *   <li>an HTTP status, an RPC status or a result that is no success;
 *   <li>the status error;
 *   <li>the status ok, or a successful response;
 *   <li>{@code error.type}, a client's HTTP status 0, or an event that reports an error.
 * </ol>
 *
 * <p>The status ok is how the specification lets an operator silence an error. It does so only for
 * refusals, and not with Micrometer, since some libraries set it on every span without an
 * exception.
 */
public final class SpanOutcomes {

    /** The stored columns that outcomes are computed from. */
    public static final List<TableColumn> INPUTS =
            Stream.<TableColumn>concat(
                            Stream.of(NumberField.SPAN_STATUS, StringField.EVENT_NAME),
                            Stream.of(
                                            Conventions.HTTP_STATUS,
                                            Conventions.RPC_STATUS,
                                            Conventions.RPC_SYSTEM,
                                            Conventions.RESULT,
                                            List.of(
                                                    Conventions.MICROMETER_STATUS,
                                                    Conventions.MICROMETER_OUTCOME,
                                                    Conventions.ERROR_TYPE))
                                    .flatMap(List::stream)
                                    .map(key ->
                                            new TableColumn.Attribute(
                                                    AttributeScope.SPAN, key, true)))
                    .toList();

    private static final List<SpanOutcome> BY_ID = List.of(SpanOutcome.values());
    private static final ByteStrings WORDS =
            ByteStrings.of(BY_ID.stream().map(SpanOutcome::word).toArray(String[]::new));
    private static final int OK = BY_ID.indexOf(SpanOutcome.OK);
    private static final int FAILED = BY_ID.indexOf(SpanOutcome.FAILED);
    private static final int REFUSED = BY_ID.indexOf(SpanOutcome.REFUSED);
    private static final int UNDECIDED = -1;

    /** OTLP's status codes. */
    private static final int STATUS_OK = 1;

    private static final int STATUS_ERROR = 2;

    private static final int KIND_CLIENT = 3;

    /** The HTTP status that browsers record for a call without a response. */
    private static final String NO_RESPONSE = "0";

    private final TraceTable table;
    private final Function<String, AttributeEntries> attributes;
    private final int[] ids;
    private final BitSet ofMicrometer = new BitSet();
    private boolean hasStatusZero;

    private SpanOutcomes(TraceTable table, Function<String, AttributeEntries> attributes) {
        this.attributes = attributes;
        this.table = table;
        this.ids = new int[table.spanCount()];
        Arrays.fill(ids, UNDECIDED);
    }

    /**
     * Computes the column for a table, which is expected to keep it.
     *
     * @param attributes reads a span attribute of the table; null if no span has it
     */
    public static StringColumn compute(
            TraceTable table, Function<String, AttributeEntries> attributes) {
        SpanOutcomes outcomes = new SpanOutcomes(table, attributes);
        outcomes.readResponses();
        outcomes.readStatuses();
        outcomes.readOtherSigns();
        Arrays.setAll(outcomes.ids, span -> Math.max(OK, outcomes.ids[span]));
        return new StringColumn(outcomes.ids, WORDS);
    }

    /** The outcomes by span. */
    public static IntFunction<SpanOutcome> of(TraceTable table) {
        StringColumn column = table.strings(StringField.SPAN_OUTCOME);
        SpanOutcome[] byId = new SpanOutcome[column.strings().size()];
        Arrays.setAll(byId, id -> BY_ID.get(Math.max(OK, WORDS.find(column.strings().get(id)))));
        return span -> byId[column.ids()[span]];
    }

    /** A later error replaces a success, since gRPC sends its errors with HTTP 200. */
    private void readResponses() {
        IntPredicate open = span -> ids[span] <= OK;
        Conventions.HTTP_STATUS.forEach(key -> read(key, open, this::ofHttpStatus));
        AttributeEntries marks = entries(Conventions.MICROMETER_OUTCOME);
        if (marks.count() > 0) {
            Arrays.stream(marks.owners(), 0, marks.count()).forEach(ofMicrometer::set);
            read(
                    Conventions.MICROMETER_STATUS,
                    open.and(ofMicrometer::get),
                    Conventions::ofHttpStatus);
        }
        IntPredicate ofGrpc = open.and(withOtherRpcSystem().negate());
        Conventions.RPC_STATUS.forEach(key -> read(key, ofGrpc, Conventions::ofRpcStatus));
        Conventions.RESULT.forEach(
                key -> read(key, open, text -> failedIf(Conventions.isFailedResult(text))));
    }

    private Optional<SpanOutcome> ofHttpStatus(String text) {
        hasStatusZero |= text.equals(NO_RESPONSE);
        return Conventions.ofHttpStatus(text);
    }

    private IntPredicate withOtherRpcSystem() {
        BitSet spans = new BitSet();
        for (String key : Conventions.RPC_SYSTEM) {
            AttributeEntries systems = entries(key);
            Meanings isOther =
                    new Meanings(
                            systems.strings(),
                            name -> failedIf(!Conventions.hasGrpcStatuses(name)));
            for (int row = 0; row < systems.count(); row++) {
                if (systems.types()[row] == ValueType.STRING
                        && isOther.of(ValueType.STRING, systems.values()[row]) != UNDECIDED) {
                    spans.set(systems.owners()[row]);
                }
            }
        }
        return spans::get;
    }

    private void readStatuses() {
        long[] statuses = table.numbers(NumberField.SPAN_STATUS);
        for (int span = 0; span < ids.length; span++) {
            if (statuses[span] == STATUS_ERROR && ids[span] <= OK) {
                ids[span] = FAILED;
            } else if (statuses[span] == STATUS_OK
                    && (ids[span] == UNDECIDED
                            || (ids[span] == REFUSED && !ofMicrometer.get(span)))) {
                ids[span] = OK;
            }
        }
    }

    private void readOtherSigns() {
        if (hasStatusZero) {
            long[] kinds = table.numbers(NumberField.SPAN_KIND);
            IntPredicate open = span -> ids[span] == UNDECIDED && kinds[span] == KIND_CLIENT;
            Conventions.HTTP_STATUS.forEach(
                    key -> read(key, open, text -> failedIf(text.equals(NO_RESPONSE))));
        }
        // Micrometer fills the tags that do not apply with "none".
        read(
                Conventions.ERROR_TYPE,
                span -> ids[span] == UNDECIDED,
                text -> failedIf(!text.isBlank() && !text.equals("none")));
        int[] firstEvent = table.spanEventStart();
        StringColumn names = table.strings(StringField.EVENT_NAME);
        Meanings meanings =
                new Meanings(names.strings(), name -> failedIf(Conventions.isFailureEvent(name)));
        for (int span = 0; span < ids.length; span++) {
            for (int event = firstEvent[span];
                    event < firstEvent[span + 1] && ids[span] == UNDECIDED;
                    event++) {
                ids[span] = meanings.of(ValueType.STRING, names.ids()[event]);
            }
        }
    }

    private static Optional<SpanOutcome> failedIf(boolean failed) {
        return failed ? Optional.of(SpanOutcome.FAILED) : Optional.empty();
    }

    private AttributeEntries entries(String key) {
        AttributeEntries entries = attributes.apply(key);
        return entries == null ? AttributeEntries.NONE : entries;
    }

    private void read(
            String key, IntPredicate spans, Function<String, Optional<SpanOutcome>> meaning) {
        AttributeEntries entries = entries(key);
        if (entries.count() == 0) {
            return;
        }
        Meanings meanings = new Meanings(entries.strings(), meaning);
        for (int row = 0; row < entries.count(); row++) {
            int span = entries.owners()[row];
            byte type = entries.types()[row];
            long value = entries.values()[row];
            if (ValueType.isArray(type) && ValueType.arrayCount(value) == 1) {
                value = entries.elements()[ValueType.arrayStart(value)];
                type = ValueType.elementType(type);
            }
            if ((type == ValueType.STRING || type == ValueType.INT) && spans.test(span)) {
                ids[span] = Math.max(ids[span], meanings.of(type, value));
            }
        }
    }

    /** A direct-mapped cache of what the values of one column mean, as few of them are distinct. */
    private static final class Meanings {

        private static final int SLOTS = 256;

        private final ByteStrings strings;
        private final Function<String, Optional<SpanOutcome>> meaning;
        private final byte[] types = new byte[SLOTS];
        private final long[] values = new long[SLOTS];
        private final int[] ids = new int[SLOTS];

        Meanings(ByteStrings strings, Function<String, Optional<SpanOutcome>> meaning) {
            this.strings = strings;
            this.meaning = meaning;
        }

        int of(byte type, long value) {
            int slot = (int) (value & (SLOTS - 1));
            if (types[slot] != type || values[slot] != value) {
                String text =
                        type == ValueType.INT ? Long.toString(value) : strings.text((int) value);
                types[slot] = type;
                values[slot] = value;
                ids[slot] = meaning.apply(text).map(BY_ID::indexOf).orElse(UNDECIDED);
            }
            return ids[slot];
        }
    }
}
