package io.tempo.core.traceql;

import io.tempo.core.model.SpanOutcome;
import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.IntrinsicField;
import io.tempo.core.traceql.FieldExpression.Literal;

import java.util.stream.Stream;

/** Recognizes the conditions of a query that select errors. */
public final class ErrorConditions {

    static final Static OK = new Static.StringValue(SpanOutcome.OK.word());

    private static final String EXCEPTION_FIELDS = "event.exception.";

    private ErrorConditions() {}

    /** Whether a condition tests an exception event. */
    public static boolean isAboutExceptions(FieldExpression condition) {
        return switch (condition) {
            case FieldExpression.Exists(Field field, _) ->
                    field.text().startsWith(EXCEPTION_FIELDS);
            case BinaryOperation(Operator operator, Field field, Literal value, _) ->
                    field.text().startsWith(EXCEPTION_FIELDS)
                            || (operator == Operator.EQUAL
                                    && field.text().equals("event:name")
                                    && value.value().equals(new Static.StringValue("exception")));
            default -> false;
        };
    }

    /**
     * Returns a span condition that holds somewhere in each trace whose {@code trace:outcome} meets
     * a condition and is not "ok". Some outcomes need no failed span, but only a logged exception.
     */
    static FieldExpression ofSomeSpan(BinaryOperation onTraceOutcome) {
        Position at = onTraceOutcome.left().at();
        FieldExpression hasError =
                new BinaryOperation(
                        Operator.NOT_EQUAL,
                        new IntrinsicField(Intrinsic.SPAN_OUTCOME, at),
                        new Literal(OK, at),
                        at);
        String outcome = onTraceOutcome.right().text();
        return Stream.of("ok", "handled", "background")
                        .anyMatch(word -> new Static.StringValue(word).text().equals(outcome))
                ? new BinaryOperation(Operator.OR, hasError, LogRecordConditions.ANY_RECORD, at)
                : hasError;
    }

    /** Whether a condition asks that an outcome is not "ok". */
    static boolean isOutcomeOfError(FieldExpression condition, Intrinsic outcome) {
        return condition
                        instanceof
                        BinaryOperation(
                                Operator operator,
                                IntrinsicField(Intrinsic field, _),
                                Literal(Static value, _),
                                _)
                && field == outcome
                && operator
                        == (value.text().equals(OK.text()) ? Operator.NOT_EQUAL : Operator.EQUAL);
    }
}
