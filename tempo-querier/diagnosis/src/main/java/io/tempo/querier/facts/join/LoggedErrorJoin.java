package io.tempo.querier.facts.join;

import io.tempo.core.cause.ErrorAnalysis;
import io.tempo.core.facts.ErrorFact;
import io.tempo.core.facts.ErrorType;
import io.tempo.core.facts.SpanDimensions;
import io.tempo.core.facts.SpanFacts;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.core.traceql.SpanKind;

import java.util.List;

/**
 * Adds an exception from a log record to the errors of its trace, when the span in which it was
 * logged is stored in another block. The exception may explain that span's failure, or may have
 * been handled. This class guesses which is the case, using only the blocks' indexes. The guess is
 * used only when there are too many such traces to read their spans.
 */
final class LoggedErrorJoin {

    private LoggedErrorJoin() {}

    /**
     * Attaches a logged exception to the error that it explains, or else adds it to {@code errors}
     * as a handled error.
     *
     * @param spanId the short id of the span in which the exception was logged
     * @param span the type of that span; null if it is not known
     * @return whether the trace contains that span
     */
    static boolean add(ErrorFact logged, int spanId, SpanDimensions span, List<ErrorFact> errors) {
        for (int i = 0; i < errors.size(); i++) {
            ErrorFact error = errors.get(i);
            boolean isInner =
                    span != null
                            && span.kind() == SpanKind.INTERNAL
                            && span.service().equals(error.span().service());
            if (error.span().hasError()
                    && (isInner || SpanFacts.shortId(error.spanId()) == spanId)) {
                if (!error.type().fields().getMessageField().startsWith("event")) {
                    TraceCause own = error.type().fields();
                    TraceCause fields =
                            own.toBuilder().setWithoutLog(own.toBuilder().clearChain()).build();
                    errors.set(i, withException(error, fields, logged));
                }
                return true;
            }
        }
        // In a failed request, an internal span has usually just logged the error that it passes
        // on, so its exception is not added.
        if (span != null
                && !span.hasError()
                && (span.kind() != SpanKind.INTERNAL
                        || errors.stream().noneMatch(error -> error.has(ErrorAnalysis.Trait.CAUSE)))
                && errors.stream().noneMatch(error -> repeats(logged, error))) {
            errors.add(handledIn(span, logged));
        }
        return span != null;
    }

    private static boolean repeats(ErrorFact logged, ErrorFact error) {
        return error.has(ErrorAnalysis.Trait.TEXT)
                && !error.message().isEmpty()
                && logged.message().contains(error.message());
    }

    /**
     * Returns a handled error for an exception that was logged in a span. The facts in the index
     * lack the span's full id, so the error gets the id of the exception.
     */
    private static ErrorFact handledIn(SpanDimensions span, ErrorFact logged) {
        TraceCause fields =
                TraceCause.newBuilder()
                        .setServiceName(span.service())
                        .setName(span.operation())
                        .setPeer(span.peer())
                        .setFilter(SpanOutcome.OK.condition())
                        .build();
        ErrorFact inSpan =
                new ErrorFact(
                        logged.trace(),
                        logged.spanId(),
                        span,
                        logged.type(),
                        logged.message(),
                        logged.startMillis(),
                        logged.endMillis(),
                        logged.traits(),
                        span.adjustedCount());
        return withException(inSpan, fields, logged);
    }

    private static ErrorFact withException(ErrorFact error, TraceCause fields, ErrorFact logged) {
        TraceCause exception = logged.type().fields();
        ErrorType type =
                ErrorType.of(
                        fields.toBuilder()
                                .setExceptionType(exception.getExceptionType())
                                .setMessage(exception.getMessage())
                                .setMessageField(exception.getMessageField())
                                .setLoggedFilter(exception.getLoggedFilter())
                                .build());
        return new ErrorFact(
                        error.trace(),
                        error.spanId(),
                        error.span(),
                        new ErrorType(type.fields(), type.key(), error.type().chain()),
                        logged.message(),
                        error.startMillis(),
                        error.endMillis(),
                        error.traits(),
                        error.adjustedCount())
                .with(ErrorAnalysis.Trait.TEXT, true);
    }
}
