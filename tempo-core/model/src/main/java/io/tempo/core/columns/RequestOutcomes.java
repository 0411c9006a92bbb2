package io.tempo.core.columns;

import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.SemanticConventions;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.model.ValueType;

import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/**
 * Computes {@link StringField#SPAN_REQUEST_OUTCOME}, the one definition of a request to a service.
 * Server spans, consumer spans and roots that are not calls stand for requests, with two
 * exceptions:
 *
 * <ul>
 *   <li>A server span below another one of its service, with no call between them, belongs to the
 *       same request. Frameworks such as Fastify add one below that of the HTTP server. The request
 *       fails if either span does, unless the outer one was refused or cancelled.
 *   <li>A consumer span that only receives the messages for the consumer spans below it.
 * </ul>
 */
public final class RequestOutcomes {

    /** The columns that are always read. */
    public static final List<TableColumn> INPUTS =
            List.of(
                    NumberField.SPAN_KIND,
                    NumberField.SPAN_NESTED_SET_PARENT,
                    NumberField.SPAN_NESTED_SET_LEFT,
                    StringField.SPAN_OUTCOME);

    private static final List<SpanOutcome> BY_ID = List.of(SpanOutcome.values());
    private static final int NO_REQUEST = BY_ID.size();
    private static final ByteStrings WORDS =
            ByteStrings.of(
                    Stream.concat(BY_ID.stream().map(SpanOutcome::word), Stream.of(""))
                            .toArray(String[]::new));

    /** OTLP's kinds. The lower ones are unspecified and internal. */
    private static final int KIND_SERVER = 2;

    private static final int KIND_CLIENT = 3;
    private static final int KIND_CONSUMER = 5;

    /** How many levels above a span are searched. Bounds the work, also if parents form a cycle. */
    public static final int MAX_DEPTH = 32;

    private final StringColumn column;

    /** For each span, the outcome of the request that it stands for, or "". The table keeps it. */
    public static StringColumn of(TraceTable table) {
        return table.derived(RequestOutcomes.class, () -> new RequestOutcomes(table)).column;
    }

    private RequestOutcomes(TraceTable table) {
        long[] kinds = table.numbers(NumberField.SPAN_KIND);
        long[] nesting = table.numbers(NumberField.SPAN_NESTED_SET_PARENT);
        IntFunction<SpanOutcome> outcomes = SpanOutcomes.of(table);
        int[] parents = CallParents.of(table);
        int[] ids = new int[table.spanCount()];
        Arrays.setAll(
                ids,
                span ->
                        kinds[span] == KIND_SERVER
                                        || kinds[span] == KIND_CONSUMER
                                        || (nesting[span] < 0 && kinds[span] != KIND_CLIENT)
                                ? outcomes.apply(span).ordinal()
                                : NO_REQUEST);
        for (int span = 0; span < ids.length; span++) {
            int parent = parents[span];
            if (kinds[span] == KIND_SERVER) {
                int outer = outermostServer(table, kinds, parents, span);
                if (outer != span && ids[outer] != NO_REQUEST) {
                    if (outcomes.apply(outer) == SpanOutcome.OK) {
                        ids[outer] = BY_ID.get(ids[outer]).worse(outcomes.apply(span)).ordinal();
                    }
                    ids[span] = NO_REQUEST;
                }
            } else if (kinds[span] == KIND_CONSUMER
                    && parent >= 0
                    && kinds[parent] == KIND_CONSUMER
                    && receives(table, parent)
                    && haveSameService(table, span, parent)) {
                ids[parent] = NO_REQUEST;
            }
        }
        column = new StringColumn(ids, WORDS);
    }

    private static int outermostServer(TraceTable table, long[] kinds, int[] parents, int span) {
        int outer = span;
        int above = parents[span];
        for (int depth = 0;
                depth < MAX_DEPTH
                        && above >= 0
                        && kinds[above] <= KIND_SERVER
                        && haveSameService(table, span, above);
                depth++, above = parents[above]) {
            outer = kinds[above] == KIND_SERVER ? above : outer;
        }
        return outer;
    }

    private static boolean receives(TraceTable table, int span) {
        return SemanticConventions.MESSAGING_OPERATION.stream()
                .anyMatch(key ->
                        text(table, AttributeScope.SPAN, key, span)
                                .equals(SemanticConventions.RECEIVE));
    }

    /**
     * Whether two spans have the same service name and namespace. Rows of resources do not tell,
     * because a resource has several if it came in several exports.
     */
    public static boolean haveSameService(TraceTable table, int span, int other) {
        int own = table.spanResource()[span];
        int theirs = table.spanResource()[other];
        return own == theirs
                || (haveSameValue(table, TraceTable.SERVICE_NAME, own, theirs)
                        && haveSameValue(table, "service.namespace", own, theirs));
    }

    private static boolean haveSameValue(TraceTable table, String key, int resource, int other) {
        return text(table, AttributeScope.RESOURCE, key, resource)
                .equals(text(table, AttributeScope.RESOURCE, key, other));
    }

    private static String text(TraceTable table, AttributeScope scope, String key, int owner) {
        AttributeColumn texts = table.attribute(scope, key);
        return texts != null && texts.types()[owner] == ValueType.STRING
                ? texts.strings().text((int) texts.values()[owner])
                : "";
    }
}
