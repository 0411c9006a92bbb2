package io.tempo.core.columns;

import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.columns.TraceTable.AttributeEntries;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.SemanticConventions;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.model.ValueType;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Computes {@link StringField#SPAN_OUTCOME}, the one definition of a failed span. The first of
 * these that a span has decides:
 *
 * <ol>
 *   <li>an HTTP status, an RPC status or a result that is no success;
 *   <li>the status error, unless it only reports an ordinary answer: "not modified" is a success,
 *       "no value" a refusal, and a client that hangs up a cancellation;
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
                            Stream.of(
                                    NumberField.SPAN_STATUS,
                                    StringField.SPAN_STATUS_MESSAGE,
                                    StringField.EVENT_NAME),
                            Stream.of(
                                            SemanticConventions.HTTP_STATUS,
                                            SemanticConventions.RPC_STATUS,
                                            SemanticConventions.RPC_SYSTEM,
                                            SemanticConventions.RESULT,
                                            SemanticConventions.JSON_RPC_CODE,
                                            List.of(
                                                    SemanticConventions.MICROMETER_STATUS,
                                                    SemanticConventions.MICROMETER_OUTCOME,
                                                    SemanticConventions.ERROR_TYPE))
                                    .flatMap(List::stream)
                                    .distinct()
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
    private static final int CANCELLED = BY_ID.indexOf(SpanOutcome.CANCELLED);
    private static final int UNDECIDED = -1;

    /** OTLP's status codes. */
    private static final int STATUS_OK = 1;

    private static final int STATUS_ERROR = 2;

    private static final int KIND_SERVER = 2;
    private static final int KIND_CLIENT = 3;

    /** The HTTP status that browsers record for a call without a response. */
    private static final String NO_RESPONSE = "0";

    private static final String NOT_MODIFIED = "304";

    private final TraceTable table;
    private final Function<String, AttributeEntries> attributes;
    private final int[] ids;
    private final BitSet ofMicrometer = new BitSet();
    private boolean hasStatusZero;
    private boolean hasNotModified;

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
        outcomes.readOrdinaryAnswers();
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
        SemanticConventions.HTTP_STATUS.forEach(key -> read(key, open, this::ofHttpStatus));
        AttributeEntries marks = entries(SemanticConventions.MICROMETER_OUTCOME);
        if (marks.count() > 0) {
            Arrays.stream(marks.owners(), 0, marks.count()).forEach(ofMicrometer::set);
            read(
                    SemanticConventions.MICROMETER_STATUS,
                    open.and(ofMicrometer::get),
                    SemanticConventions::ofHttpStatus);
        }
        IntPredicate ofGrpc = open.and(withOtherRpcSystem().negate());
        SemanticConventions.RPC_STATUS.forEach(
                key -> read(key, ofGrpc, SemanticConventions::ofRpcStatus));
        SemanticConventions.JSON_RPC_CODE.forEach(
                key -> read(key, open, SemanticConventions::ofJsonRpcCode));
        SemanticConventions.RESULT.forEach(
                key -> read(key, open, text -> failedIf(SemanticConventions.isFailedResult(text))));
    }

    private Optional<SpanOutcome> ofHttpStatus(String text) {
        hasStatusZero |= text.equals(NO_RESPONSE);
        hasNotModified |= text.equals(NOT_MODIFIED);
        return SemanticConventions.ofHttpStatus(text);
    }

    private IntPredicate withOtherRpcSystem() {
        BitSet spans = new BitSet();
        SemanticConventions.RPC_SYSTEM.forEach(
                key -> mark(key, name -> !SemanticConventions.hasGrpcStatuses(name), spans));
        return spans::get;
    }

    /** Adds the spans whose attribute passes a test to a set. */
    private void mark(String key, Predicate<String> test, BitSet spans) {
        AttributeEntries entries = entries(key);
        Meanings passes = new Meanings(entries.strings(), text -> failedIf(test.test(text)));
        for (int row = 0; row < entries.count(); row++) {
            if (passes.of(entries.types()[row], entries.values()[row]) != UNDECIDED) {
                spans.set(entries.owners()[row]);
            }
        }
    }

    /** Libraries give the status error to each exception that they see, also to harmless ones. */
    private void readOrdinaryAnswers() {
        long[] statuses = table.numbers(NumberField.SPAN_STATUS);
        read(SemanticConventions.ERROR_TYPE, span -> ids[span] <= OK, SpanOutcomes::ofErrorType);
        for (int span = 0; span < ids.length; span++) {
            if (statuses[span] == STATUS_ERROR && ids[span] <= OK) {
                long kind = table.numbers(NumberField.SPAN_KIND)[span];
                if (kind == KIND_CLIENT && ids[span] == UNDECIDED && hasNoValue(span)) {
                    ids[span] = REFUSED;
                } else if (kind == KIND_SERVER
                        && allExceptions(
                                span, "exception.type", SemanticConventions::isClientAbort)) {
                    ids[span] = CANCELLED;
                }
            }
        }
    }

    private static Optional<SpanOutcome> ofErrorType(String type) {
        return SemanticConventions.isClientAbort(type)
                ? Optional.of(SpanOutcome.CANCELLED)
                : Optional.empty();
    }

    private String statusMessage(int span) {
        StringColumn messages = table.strings(StringField.SPAN_STATUS_MESSAGE);
        return messages.strings().text(messages.ids()[span]);
    }

    private boolean hasNoValue(int span) {
        String message = statusMessage(span);
        return message.isEmpty()
                ? allExceptions(span, "exception.message", SemanticConventions::isNoValue)
                : SemanticConventions.isNoValue(message);
    }

    /** Whether some events of a span have an attribute, and all its values pass a test. */
    private boolean allExceptions(int span, String key, Predicate<String> test) {
        int[] firstEvent = table.spanEventStart();
        boolean hasAny = false;
        for (int event = firstEvent[span]; event < firstEvent[span + 1]; event++) {
            AttributeColumn texts = table.attribute(AttributeScope.EVENT, key);
            if (texts != null
                    && texts.types()[event] == ValueType.STRING
                    && !LogRecordSpans.isEvent(table, event)) {
                if (!test.test(texts.strings().text((int) texts.values()[event]))) {
                    return false;
                }
                hasAny = true;
            }
        }
        return hasAny;
    }

    private BitSet notModified() {
        BitSet spans = new BitSet();
        for (int i = 0; hasNotModified && i < SemanticConventions.HTTP_STATUS.size(); i++) {
            mark(SemanticConventions.HTTP_STATUS.get(i), NOT_MODIFIED::equals, spans);
        }
        return spans;
    }

    /** Whether the error of a span with HTTP 304 is that answer, or says nothing else. */
    private boolean reportsNotModified(int span, BitSet byErrorType) {
        String message = statusMessage(span);
        return byErrorType.get(span)
                || SemanticConventions.isNotModified(message)
                || allExceptions(span, "exception.type", SemanticConventions::isNotModified)
                || allExceptions(span, "exception.message", SemanticConventions::isNotModified)
                || (message.isEmpty()
                        && !allExceptions(span, "exception.type", _ -> true)
                        && !allExceptions(span, "exception.message", _ -> true));
    }

    private void readStatuses() {
        long[] statuses = table.numbers(NumberField.SPAN_STATUS);
        BitSet notModified = notModified();
        BitSet byErrorType = new BitSet();
        if (hasNotModified) {
            mark(SemanticConventions.ERROR_TYPE, SemanticConventions::isNotModified, byErrorType);
        }
        for (int span = 0; span < ids.length; span++) {
            if (statuses[span] == STATUS_ERROR
                    && ids[span] <= OK
                    && !(notModified.get(span) && reportsNotModified(span, byErrorType))) {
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
            SemanticConventions.HTTP_STATUS.forEach(
                    key -> read(key, open, text -> failedIf(text.equals(NO_RESPONSE))));
        }
        // Micrometer fills the tags that do not apply with "none".
        read(
                SemanticConventions.ERROR_TYPE,
                span -> ids[span] == UNDECIDED,
                text -> failedIf(!text.isBlank() && !text.equals("none")));
        int[] firstEvent = table.spanEventStart();
        StringColumn names = table.strings(StringField.EVENT_NAME);
        Meanings meanings =
                new Meanings(
                        names.strings(),
                        name -> failedIf(SemanticConventions.isFailureEvent(name)));
        for (int span = 0; span < ids.length; span++) {
            for (int event = firstEvent[span];
                    event < firstEvent[span + 1] && ids[span] == UNDECIDED;
                    event++) {
                int meaning = meanings.of(ValueType.STRING, names.ids()[event]);
                if (meaning != UNDECIDED && !LogRecordSpans.isEvent(table, event)) {
                    ids[span] = meaning;
                }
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
            if (spans.test(span)) {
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

        int of(byte sentType, long sent) {
            boolean isWhole = ValueType.isWhole(sentType, sent);
            if (!isWhole && sentType != ValueType.STRING) {
                return UNDECIDED;
            }
            byte type = isWhole ? ValueType.INT : sentType;
            long value = isWhole ? ValueType.whole(sentType, sent) : sent;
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
