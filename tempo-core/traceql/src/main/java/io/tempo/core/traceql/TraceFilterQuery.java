package io.tempo.core.traceql;

import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.Exists;
import io.tempo.core.traceql.FieldExpression.IntrinsicField;
import io.tempo.core.traceql.FieldExpression.Literal;
import io.tempo.core.traceql.FieldExpression.NotExists;
import io.tempo.core.traceql.FieldExpression.UnaryOperation;
import io.tempo.core.traceql.FieldExpression.Words;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;

import java.util.List;

/** Queries that pick spans of a trace one by one: a single spanset filter. */
public final class TraceFilterQuery {

    private TraceFilterQuery() {}

    /**
     * Parses a filter and checks that it needs nothing but the span itself, its resource, scope,
     * events and links.
     *
     * @throws IllegalArgumentException whose message is meant for the client
     */
    public static SpansetFilter parse(String text) {
        Query query;
        try {
            query = TraceQl.parseAndValidate(text);
        } catch (TraceQlException e) {
            throw new IllegalArgumentException(
                    "failed to parse TraceQL spanset filter: " + e.getMessage(), e);
        }
        if (query.isMetrics()) {
            throw invalid("only a single TraceQL filter is supported: got a metrics query");
        }
        if (!(query.body() instanceof Pipeline(List<Stage> stages, _)
                && stages.size() == 1
                && stages.getFirst() instanceof SpansetFilter filter)) {
            throw invalid(
                    "only a single TraceQL filter is supported: got a structural or aggregate"
                            + " query");
        }
        check(filter.expression());
        return filter;
    }

    private static void check(FieldExpression expression) {
        switch (expression) {
            case BinaryOperation operation -> {
                check(operation.left());
                check(operation.right());
            }
            case UnaryOperation operation -> check(operation.operand());
            case Exists exists -> check(exists.operand());
            case NotExists notExists -> check(notExists.operand());
            case IntrinsicField(Intrinsic intrinsic, _) -> {
                // The queries of the diagnosis have these names, and few spans need others for
                // them.
                boolean isName = intrinsic == Intrinsic.OPERATION || intrinsic == Intrinsic.SERVICE;
                if (needsTrace(intrinsic) && !isName) {
                    throw invalid(
                            "intrinsic is not supported by this filter: \""
                                    + intrinsic.text()
                                    + "\"");
                }
            }
            case Words words -> {
                if (words.words().count() > 1) {
                    throw invalid(
                            "words() takes only one word or phrase here; join several words()"
                                    + " with &&");
                }
            }
            case FieldExpression.Attribute attribute when attribute.origin() == AttributeOrigin.TRACE ->
                    throw invalid("the scope trace. is not supported by this filter: write " + attribute.own().text());
            case Literal _, FieldExpression.Attribute _ -> {}
        }
    }

    static boolean needsTrace(Intrinsic intrinsic) {
        return switch (intrinsic) {
            case TRACE_DURATION,
                    TRACE_OUTCOME,
                    OPERATION,
                    SERVICE,
                    PARENT_SERVICE,
                    CALL_TARGET,
                    CALL_OUTCOME,
                    REQUEST_OUTCOME,
                    ROOT_NAME,
                    ROOT_SERVICE_NAME,
                    TRACE_ID,
                    SPAN_CHILD_COUNT,
                    SELF_TIME,
                    NESTED_SET_LEFT,
                    NESTED_SET_RIGHT,
                    NESTED_SET_PARENT,
                    PARENT ->
                    true;
            case NAME,
                    DURATION,
                    STATUS,
                    STATUS_MESSAGE,
                    SPAN_OUTCOME,
                    KIND,
                    SPAN_ID,
                    SPAN_PARENT_ID,
                    EVENT_NAME,
                    EVENT_TIME_SINCE_START,
                    LINK_TRACE_ID,
                    LINK_SPAN_ID,
                    INSTRUMENTATION_NAME,
                    INSTRUMENTATION_VERSION ->
                    false;
        };
    }

    private static IllegalArgumentException invalid(String message) {
        return new IllegalArgumentException("invalid TraceQL filter: " + message);
    }
}
