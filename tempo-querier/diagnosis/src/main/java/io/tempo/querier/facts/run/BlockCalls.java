package io.tempo.querier.facts.run;

import io.tempo.core.block.BlockReader;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.facts.SpanDimensions;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.index.rollup.RollupCalls;
import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.BlockIndexReader;
import io.tempo.querier.JobResources;
import io.tempo.querier.facts.CallCounts;

import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The calls and requests of a whole block, from its rollup instead of its span facts.
 *
 * @param hasErrors whether the counts of errors are exact too. They are not if the time range cuts
 *     the block: a rollup puts a span that starts on the very second into the second before
 */
record BlockCalls(CallCounts counts, boolean hasErrors) {

    /** The histograms take about this many times the stored bytes of the rollup's sections. */
    private static final int EXPANSION = 8;

    /** Reads the rollup; empty if it cannot give what the facts would. */
    static Optional<BlockCalls> read(
            BlockReader block, BlockIndexReader index, CountSpec spec, FactRun.Context context) {
        JobResources job = context.job();
        long start = TimeUnit.SECONDS.toNanos(spec.startSecond());
        long end = TimeUnit.SECONDS.toNanos(spec.endSecond() + 1);
        TimeAxis asInFacts = TimeAxis.instant(Math.max(0, start - 1), end - 1);
        try {
            job.begin(MemoryCategory.SCAN, 0);
            Optional<RollupCalls> exact =
                    index.read(job, 0, file -> RollupCalls.plan(file, asInFacts));
            Optional<RollupCalls> rollup =
                    exact.or(() ->
                            index.read(
                                    job,
                                    0,
                                    file -> RollupCalls.plan(file, TimeAxis.instant(start, end))));
            if (rollup.isEmpty() || !agreesWithFacts(rollup.get(), block, index, context)) {
                return Optional.empty();
            }
            context.did("read calls from the rollup");
            context.stats().add(0, 0, rollup.get().bytes());
            return index.read(
                            job,
                            EXPANSION * rollup.get().bytes(),
                            _ -> Optional.of(CallCounts.ofRollup(rollup.get())))
                    .map(counts -> new BlockCalls(counts, exact.isPresent()));
        } catch (UncheckedIOException _) {
            // Counting the facts then reports which row groups cannot be read.
            return Optional.empty();
        } finally {
            job.end();
        }
    }

    /** A rollup counts the spans of skipped sidecars as requests, and rounds sampling weights. */
    private static boolean agreesWithFacts(
            RollupCalls rollup,
            BlockReader block,
            BlockIndexReader index,
            FactRun.Context context) {
        Set<Double> weights = rollup.weights();
        for (int rowGroup = 0; rowGroup < block.rowGroupCount(); rowGroup++) {
            TraceFacts facts = new BlockFacts(block, rowGroup, index, context).traces();
            for (int number = 0; number < facts.spanTypeCount(); number++) {
                SpanDimensions type = facts.spanType(number);
                if (type.isSkippedSidecar() || !weights.contains(type.adjustedCount())) {
                    return false;
                }
            }
            // This releases the memory of the row group.
            context.job().end();
            context.job().begin(MemoryCategory.SCAN, 0);
        }
        return true;
    }

    /** Adds the successes, and the errors if it {@link #hasErrors}. */
    void addTo(CallCounts total) {
        total.add(counts, group -> hasErrors || group.call().outcome() == SpanOutcome.OK ? 1 : 0);
    }
}
