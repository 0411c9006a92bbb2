package io.tempo.querier.diagnosis.traces;

import io.tempo.querier.facts.ListOrphans;
import io.tempo.querier.facts.plan.FactPlan;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.job.SourceSlice;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Tests whether a share of the traces is a fair sample. The share is the lowest ids of each source,
 * which are its oldest traces if ids begin with a time or count up.
 */
final class TraceIdRandomnessCheck {
    private TraceIdRandomnessCheck() {}

    /**
     * Examines a plan's largest block, and the newest block of any time, which stands for the spans
     * in memory. Without blocks, the ids are taken to be random.
     */
    static boolean areIn(FactPlan plan, DiagnosisSession session) throws InterruptedException {
        Optional<SourceSlice> largest =
                blockWithMost(
                        plan.sources(), one -> one.source().block().orElseThrow().totalObjects());
        Optional<SourceSlice> newest =
                blockWithMost(session.facts().sources(), one -> one.times().max());
        // If only some ids are not random, they shift the middle of a block more than its ends.
        List<SourceSlice> rowGroups =
                Stream.concat(largest.stream(), newest.stream())
                        .distinct()
                        .map(FactPlan::middleRowGroup)
                        .toList();
        boolean[] areRandom = {true};
        session.facts()
                .ask(
                        new ListOrphans(ReadWindow.ALL_TIMES, true),
                        rowGroups,
                        (_, result) -> areRandom[0] &= ListOrphans.showsRandomIds(result.list()));
        return areRandom[0];
    }

    private static Optional<SourceSlice> blockWithMost(
            List<SourceSlice> sources, ToLongFunction<SourceSlice> measure) {
        return sources.stream().filter(SourceSlice::isBlock).max(Comparator.comparingLong(measure));
    }
}
