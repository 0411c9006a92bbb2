package io.tempo.querier.facts.scan;

import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.facts.ErrorFact;
import io.tempo.core.facts.TraceFacts;

import java.util.List;

/**
 * A trace that has all its spans in one block, so that one row of {@link TraceFacts} describes it.
 */
public record WholeTrace(TraceFacts facts, int row) implements CountedTrace {
    @Override
    public TraceOutcome outcome() {
        return facts.hasErrors(row) && isBackground()
                ? TraceOutcome.BACKGROUND
                : facts.outcome(row);
    }

    @Override
    public List<ErrorFact> errors() {
        return facts.errors(row);
    }

    @Override
    public boolean isBackground() {
        return facts.isBackground(row);
    }

    @Override
    public boolean isComplete() {
        return true;
    }

    @Override
    public boolean isSure() {
        return true;
    }

    @Override
    public int spanCount() {
        return facts.spanCount(row);
    }
}
