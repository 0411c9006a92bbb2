package io.tempo.querier.diagnosis.traces;

import io.tempo.core.counts.CountKey.Kind;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.Expansion;
import io.tempo.querier.facts.CountTraces;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.plan.ReadBudget;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Counts the errors of the blocks that lie wholly inside a time range with a query that does not
 * name that range: for all times, by second. The result cache then serves a range that has moved,
 * whose steps begin at other seconds. Immutable.
 *
 * @param spec the range and the steps that are wanted
 * @param query takes the place of the query for that range
 */
record InnerBlocks(CountSpec spec, CountTraces query) {
    /** Steps are numbered by an int, so they begin at a multiple of this, about half a year. */
    private static final long EPOCH_SECONDS = 1 << 24;

    /**
     * Returns empty for other counts than those of errors, which are too large by second, and for a
     * single step.
     */
    static Optional<InnerBlocks> of(CountTraces exact) {
        CountSpec spec = exact.spec();
        long first = spec.startSecond() / EPOCH_SECONDS * EPOCH_SECONDS;
        long last = Math.min(CountSpec.MAX_SECOND, first + Integer.MAX_VALUE);
        if (!spec.kinds().equals(Set.of(Kind.ERROR))
                || spec.steps() == 1
                || spec.endSecond() >= last) {
            return Optional.empty();
        }
        return Optional.of(
                new InnerBlocks(
                        spec,
                        new CountTraces(
                                exact.choice().in(exact.window().ofAllTimes()),
                                new CountSpec(first, last, 1, spec.kinds()),
                                exact.tests(),
                                exact.withIds(),
                                exact.withErrorDetails())));
    }

    /** Returns whether a source is one of these blocks. */
    boolean has(SourceSlice source) {
        return source.isBlockWithin(spec.startSecond(), spec.endSecond())
                && source.times().max() - source.times().min()
                        <= TimeUnit.SECONDS.toNanos(ReadBudget.MAX_SECONDS_BY_SECOND);
    }

    /** Returns false if a block has errors outside the range, since a clock was ahead. */
    boolean isInRange(FactResult result) {
        long first = query.spec().startSecond();
        return result.errors().areInSteps(step -> spec.covers(first + step));
    }

    /** Returns the expansion that moves the counts of a result into the wanted steps. */
    Expansion toSteps() {
        return new Expansion(
                1, Map.of(), step -> (int) spec.stepOf(query.spec().startSecond() + step));
    }
}
