package io.tempo.querier.diagnosis.traces;

import io.tempo.core.counts.CountKey.Kind;
import io.tempo.core.counts.CountSpec;
import io.tempo.querier.facts.CountTraces;
import io.tempo.querier.facts.FactQuery;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.facts.ListOrphans;
import io.tempo.querier.facts.ReadFragments;
import io.tempo.querier.facts.plan.FactPlan;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.job.SourceSlice;

import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Lets the result cache serve a diagnosis whose time range has moved, as after a refresh of the
 * page. The cache's key includes the query, and so its time range. But the result for a block that
 * lies wholly inside the range does not depend on that range, so this class removes the time range
 * from the query for such a block. Only the blocks at the edges are then read again.
 *
 * <p>This applies to the queries that list orphans (spans whose parent is not in their block), read
 * fragments of split traces, and count errors. A result is not cached if it exceeds an eighth of
 * the cache's size. The queries for fragments and errors contain a Bloom filter of the orphans,
 * which is thus part of their cache key. So they miss the cache if the orphans have changed.
 */
final class FullyCoveredBlocks {
    /** Steps are numbered by an int, so they begin at a multiple of this, about half a year. */
    private static final long EPOCH_SECONDS = 1 << 24;

    private FullyCoveredBlocks() {}

    /** Returns the query for a source; {@code exact} if the result depends on its range. */
    static FactQuery queryFor(SourceSlice source, FactQuery exact, FactPlan plan) {
        ReadWindow window = exact.window();
        long start = window.startSecond();
        long end = window.endSecond();
        long margin = window.marginSeconds();
        if (!source.isBlockWithin(start - margin, end + margin)) {
            return exact;
        }
        boolean isInRange = source.isBlockWithin(start, end);
        boolean isInMargin =
                source.isBlockWithin(start - margin, start - 1)
                        || source.isBlockWithin(end + 1, end + margin);
        return switch (exact) {
            case ReadFragments read ->
                    new ReadFragments(
                            window.ofAllTimes(), read.split(), read.withErrors(), read.parents());
            // Roots are listed only in the range.
            case ListOrphans list when !list.withRoots() || isInRange || isInMargin ->
                    new ListOrphans(window.ofAllTimes(), list.withRoots() && isInRange);
            // The counts of sampled blocks are spread over other steps.
            case CountTraces count when isInRange && !plan.samplesBlocks() ->
                    bySecond(count, source);
            default -> exact;
        };
    }

    /** The steps of a moved range begin at other seconds. Only errors are few enough for this. */
    private static CountTraces bySecond(CountTraces exact, SourceSlice block) {
        CountSpec spec = exact.spec();
        long first = spec.startSecond() / EPOCH_SECONDS * EPOCH_SECONDS;
        long last = Math.min(CountSpec.MAX_SECOND, first + Integer.MAX_VALUE);
        if (!spec.kinds().equals(Set.of(Kind.ERROR))
                || spec.steps() == 1
                || spec.endSecond() >= last
                || block.times().max() - block.times().min()
                        > TimeUnit.SECONDS.toNanos(ReadBudget.MAX_SECONDS_BY_SECOND)) {
            return exact;
        }
        return new CountTraces(
                exact.selectedTraces().in(exact.window().ofAllTimes()),
                new CountSpec(first, last, 1, spec.kinds()),
                exact.tests(),
                exact.withIds(),
                exact.withErrorDetails());
    }

    /** Returns false if a block has counted errors outside the range, since a clock was ahead. */
    static boolean serves(FactResult result, FactQuery exact) {
        CountSpec counted = result.countTable().spec();
        return !(exact instanceof CountTraces count)
                || counted.equals(count.spec())
                || result.errors()
                        .areInSteps(step -> count.spec().covers(counted.startSecond() + step));
    }
}
