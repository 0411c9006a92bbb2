package io.tempo.core.facts;

import io.tempo.core.cause.ErrorAnalysis;
import io.tempo.core.model.TraceId;

/**
 * One error of a trace, described by the span in which it began.
 *
 * @param startMillis the start of the span in Unix milliseconds; {@code endMillis} is its end
 * @param traits one bit for each {@link io.tempo.core.cause.ErrorAnalysis.Trait} that the error has
 * @param adjustedCount how many real requests the stored error stands for, because of sampling. A
 *     trace shows the error if any of its failed spans was kept, so this is the lowest adjusted
 *     count among those spans
 */
public record ErrorFact(
        TraceId trace,
        long spanId,
        SpanDimensions span,
        ErrorType type,
        String message,
        long startMillis,
        long endMillis,
        int traits,
        double adjustedCount) {
    /** Returns whether this error has a trait. */
    public boolean has(ErrorAnalysis.Trait trait) {
        return (traits >>> trait.ordinal() & 1) == 1;
    }

    /** Returns a copy of this error with a trait set or cleared. */
    public ErrorFact with(ErrorAnalysis.Trait trait, boolean hasIt) {
        int bit = 1 << trait.ordinal();
        int changed = hasIt ? traits | bit : traits & ~bit;
        return new ErrorFact(
                trace, spanId, span, type, message, startMillis, endMillis, changed, adjustedCount);
    }

    /** Returns a copy of this error with another weight. */
    public ErrorFact withAdjustedCount(double count) {
        return new ErrorFact(
                trace, spanId, span, type, message, startMillis, endMillis, traits, count);
    }

    /** Returns a copy of this error with another type. */
    public ErrorFact with(ErrorType other) {
        return new ErrorFact(
                trace, spanId, span, other, message, startMillis, endMillis, traits, adjustedCount);
    }

    /**
     * Returns the Unix second at which the error is counted: the start of its span, or the end if
     * the span lasts more than a minute.
     */
    public long second() {
        return TraceFacts.countedSecond(startMillis / 1000, 1_000_000 * (endMillis - startMillis));
    }
}
