package io.tempo.querier.diagnosis.traces;

import io.tempo.core.counts.CountSpec;
import io.tempo.querier.facts.CallCounts;
import io.tempo.querier.facts.CountSpans;
import io.tempo.querier.facts.CountSpans.Shortcut;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.facts.join.FragmentJoin;
import io.tempo.querier.facts.plan.FactPlan;
import io.tempo.querier.facts.scan.KeyBloomFilter;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.SelectedTraces;
import io.tempo.querier.job.SourceSlice;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Counts the calls of all traces without joining all split ones. Each source first counts its own
 * calls, a block mostly from its rollup. That leaves the <em>split calls</em>: the corrections for
 * calls whose two spans lie in different sources. Those of traces with errors and of rare
 * operations are exact. The others are {@linkplain SplitCallEstimate estimated} from a sample. Not
 * thread-safe.
 */
final class StoredCalls {
    private final DiagnosisSession session;
    private final CountSpec spec;

    /** Selects the split traces with errors, and those of rare operations. */
    private final FilteredTraces failing;

    /**
     * The results of a join.
     *
     * @param known the split calls of the traces that {@code failing} joins; for a sample, also
     *     what each source has counted
     * @param rest the split calls of the other traces, which are not scaled up
     */
    private record Joined(CallCounts known, CallCounts rest) {}

    StoredCalls(FilteredTraces failing) {
        this.failing = failing;
        this.session = failing.session();
        this.spec = failing.spec().of();
    }

    /**
     * Returns the calls and requests; empty if all split traces must be joined after all. The
     * query-frontend must be the one to join the sample.
     *
     * @param canJoinAll tells whether that join fits into memory. If not, even a doubtful estimate
     *     is returned, since a join of only some traces would lose failures
     */
    Optional<CallCounts> count(FilteredTraces sample, DiagnosisSession.Part<Boolean> canJoinAll)
            throws InterruptedException {
        CallCounts stored = countInSources();
        long kept = stored.memoryBytes();
        session.keep(kept);
        stored.add(exactSplitCalls(), 1);
        Joined joined = callsOfSample(sample);
        double scale = sample.selectedTraces().weightOfSplit();
        SplitCallEstimate.Result estimate =
                new SplitCallEstimate(joined.known, joined.rest, scale).complete(stored);
        Optional<CallCounts> calls =
                estimate.isDoubtful() && canJoinAll.run()
                        ? Optional.empty()
                        : Optional.of(estimate.calls());
        session.keep(calls.map(CallCounts::memoryBytes).orElse(0L) - kept);
        return calls;
    }

    /**
     * A large block without a usable rollup is scanned in a second round, with a job for each row
     * group.
     */
    private CallCounts countInSources() throws InterruptedException {
        ReadWindow time = failing.filter().window();
        FactPlan plan = session.plan((planner, all) -> planner.sums(all, time));
        CallCounts calls = new CallCounts(session.countBudget());
        Consumer<FactResult> add =
                result -> {
                    calls.add(result.calls(), 1);
                    session.hold(calls.memoryBytes());
                };
        List<SourceSlice> rest = new ArrayList<>();
        session.facts()
                .ask(
                        source ->
                                callsIn(
                                        time,
                                        isLarge(source) ? Shortcut.ONLY_ROLLUP : Shortcut.ROLLUPS),
                        plan.sources(),
                        (source, result) -> {
                            // A block whose rollup has no calls is scanned too, and adds none.
                            if (isLarge(source) && result.calls().groups().isEmpty()) {
                                rest.add(source);
                            }
                            add.accept(result);
                        });
        session.facts()
                .ask(
                        callsIn(time, Shortcut.NONE),
                        new FactPlan(time, rest, plan.coverage(), plan.join())
                                .rowGroups(time, false),
                        (_, result) -> add.accept(result));
        return calls;
    }

    private static boolean isLarge(SourceSlice source) {
        return source.rowGroupCount() > 1;
    }

    private CountSpans callsIn(ReadWindow time, Shortcut shortcut) {
        KeyBloomFilter none = KeyBloomFilter.NONE;
        return new CountSpans(SelectedTraces.ofAll(time, none), spec, true, none, none, shortcut);
    }

    /** Counts the split calls of the traces with errors, and of those of rare operations. */
    private CallCounts exactSplitCalls() throws InterruptedException {
        return join(failing, Shortcut.ONLY_BOUNDARY_SPANS, KeyBloomFilter.NONE).known;
    }

    /** Counts all calls of the sample, with the split calls that are not exact kept apart. */
    private Joined callsOfSample(FilteredTraces sample) throws InterruptedException {
        return join(sample, Shortcut.NONE, KeyBloomFilter.NONE);
    }

    private Joined join(FilteredTraces traces, Shortcut shortcut, KeyBloomFilter withSharedIds)
            throws InterruptedException {
        CallCounts known = new CallCounts(session.countBudget());
        CallCounts rest = new CallCounts(session.countBudget());
        KeyBloomFilter parents = traces.reader().listing().orphans().parents();
        if (parents.isEmpty()) {
            return new Joined(known, rest);
        }
        SelectedTraces selected = traces.selectedTraces();
        List<FragmentJoin.SourceRows> boundarySpans = new ArrayList<>();
        long[] bytes = {0};
        traces.reader()
                .ask(
                        new CountSpans(selected, spec, true, parents, withSharedIds, shortcut),
                        true,
                        (source, result) -> {
                            known.add(result.calls(), shortcut == Shortcut.NONE ? 1 : 0);
                            boundarySpans.add(
                                    JoinedSplitTraces.sourceOf(source, result.fragments()));
                            session.holdJoin(bytes[0] += 2 * result.fragments().memoryBytes());
                            session.hold(known.memoryBytes());
                        });
        FragmentJoin join = new FragmentJoin(boundarySpans);
        KeyBloomFilter exact = failing.selectedTraces().split();
        known.addSplitCalls(join, spec, _ -> selected.weightOfSplit(), exact::mayHave);
        rest.addSplitCalls(join, spec, _ -> 1, key -> !exact.mayHave(key));
        session.hold(known.memoryBytes() + rest.memoryBytes());
        KeyBloomFilter incomplete = CallCounts.sharedIdTraces(known, rest);
        return withSharedIds.isEmpty() && !incomplete.isEmpty()
                ? join(traces, shortcut, incomplete)
                : new Joined(known, rest);
    }
}
