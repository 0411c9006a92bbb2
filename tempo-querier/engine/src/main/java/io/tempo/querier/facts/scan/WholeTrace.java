package io.tempo.querier.facts.scan;

import io.tempo.core.cause.Outcome;
import io.tempo.core.index.facts.ErrorFact;
import io.tempo.core.index.facts.TraceFacts;

import java.util.List;

/**
 * A trace that has all its spans in one block, so that one row of {@link TraceFacts} describes it.
 */
public record WholeTrace(TraceFacts rows, int row) implements CountedTrace {
    @Override
    public Outcome outcome() {
        return rows.hasErrors(row) && isBackground() ? Outcome.BACKGROUND : rows.outcome(row);
    }

    @Override
    public List<ErrorFact> errors() {
        return rows.errors(row);
    }

    @Override
    public boolean isBackground() {
        return rows.isBackground(row);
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
        return rows.spanCount(row);
    }
}
