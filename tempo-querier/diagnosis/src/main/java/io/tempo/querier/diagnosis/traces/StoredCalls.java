package io.tempo.querier.diagnosis.traces;

import io.tempo.core.calls.CallTarget;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.model.SpanOutcome;
import io.tempo.querier.facts.CallCounts;
import io.tempo.querier.facts.CallCounts.Group;
import io.tempo.querier.facts.CountSpans;
import io.tempo.querier.facts.CountSpans.Shortcut;
import io.tempo.querier.facts.join.FragmentJoin;
import io.tempo.querier.facts.scan.KeyBloomFilter;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.SelectedTraces;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts the calls of all traces without joining all split ones. Each source first counts its own
 * calls, a block mostly from its rollup. That leaves the <em>links</em>: the corrections for calls
 * whose two spans lie in different sources. Those of traces with errors and of rare operations are
 * exact. The others are estimated from a sample. Not thread-safe.
 */
final class StoredCalls {
    private final DiagnosisSession session;
    private final CountSpec spec;

    /** Selects the split traces with errors, and those of rare operations. */
    private final FilteredTraces failing;

    /**
     * The results of a join.
     *
     * @param known the links of the traces that {@code failing} joins; for a sample, also what each
     *     source has counted
     * @param rest the links of the other traces
     */
    private record Joined(CallCounts known, CallCounts rest) {}

    /** What the span of a caller tells about a call, whether or not it is answered. */
    private record CallerEnd(String caller, String address, String rpcService) {
        static CallerEnd of(Group group) {
            CallTarget target = CallTarget.parse(group.call().target());
            return new CallerEnd(
                    isAnswered(group) ? group.call().parentService() : group.service(),
                    target.name(),
                    target.rpcService());
        }
    }

    StoredCalls(FilteredTraces failing) {
        this.failing = failing;
        this.session = failing.session();
        this.spec = failing.spec().of();
    }

    /** Returns the calls and requests. The query-frontend must be the one to join the sample. */
    CallCounts count(FilteredTraces sample) throws InterruptedException {
        CallCounts calls = new CallCounts(session.countBudget());
        ReadWindow time = failing.filter().window();
        KeyBloomFilter none = KeyBloomFilter.NONE;
        session.facts()
                .ask(
                        new CountSpans(
                                SelectedTraces.ofAll(time, none),
                                spec,
                                true,
                                none,
                                none,
                                Shortcut.ROLLUPS),
                        session.plan((planner, all) -> planner.sums(all, time)).sources(),
                        (_, result) -> {
                            calls.add(result.calls(), 1);
                            session.hold(calls.memoryBytes());
                        });
        long kept = calls.memoryBytes();
        session.keep(kept);
        calls.add(join(failing, Shortcut.ONLY_BOUNDARY_SPANS, none).known, 1);
        addEstimates(calls, join(sample, Shortcut.NONE, none));
        session.keep(calls.memoryBytes() - kept);
        return calls;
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
        known.addLinks(join, spec, _ -> selected.weightOfSplit(), exact::mayHave);
        rest.addLinks(join, spec, _ -> selected.weightOfSplit(), key -> !exact.mayHave(key));
        session.hold(known.memoryBytes() + rest.memoryBytes());
        KeyBloomFilter incomplete = CallCounts.sharedIdTraces(known, rest);
        return withSharedIds.isEmpty() && !incomplete.isEmpty()
                ? join(traces, shortcut, incomplete)
                : new Joined(known, rest);
    }

    /**
     * Adds the sample's links as a ratio estimate: if they answer nine in ten of the sample's
     * unanswered calls to a target, they answer nine in ten of all. Scaling them by the sample's
     * share would leave calls to a server that does not exist, or count some twice.
     */
    private static void addEstimates(CallCounts calls, Joined sample) {
        Map<Group, Double> inAll = successes(calls);
        Map<Group, Double> inSample = successes(sample.known);
        Map<Group, Double> links = successes(sample.rest);
        Map<Group, Double> factors = new HashMap<>();
        Map<CallerEnd, Double> answered = new HashMap<>();
        Map<CallerEnd, Double> missed = new HashMap<>();
        links.forEach(
                (group, count) -> {
                    if (count < 0 && inSample.getOrDefault(group, 0.0) > 0) {
                        double factor = inAll.getOrDefault(group, 0.0) / inSample.get(group);
                        factors.put(group, factor);
                        if (!group.isRequest()) {
                            missed.merge(CallerEnd.of(group), count * (1 - factor), Double::sum);
                        }
                    } else if (count > 0 && isAnswered(group)) {
                        answered.merge(CallerEnd.of(group), count, Double::sum);
                    }
                });
        links.forEach(
                (group, count) -> {
                    if (count > 0 && isAnswered(group)) {
                        CallerEnd end = CallerEnd.of(group);
                        factors.put(group, 1 + missed.getOrDefault(end, 0.0) / answered.get(end));
                    }
                    factors.putIfAbsent(group, 1.0);
                });
        calls.add(sample.rest, group -> factors.getOrDefault(group.unweighted(), 0.0));
    }

    private static Map<Group, Double> successes(CallCounts counts) {
        Map<Group, Double> sums = new HashMap<>();
        counts.groups()
                .forEach(
                        (group, spans) -> {
                            if (group.call().outcome() == SpanOutcome.OK) {
                                sums.merge(
                                        group.unweighted(),
                                        group.weight() * (double) spans.total(),
                                        Double::sum);
                            }
                        });
        return sums;
    }

    private static boolean isAnswered(Group group) {
        return !group.isRequest()
                && CallTarget.parse(group.call().target()).kind() == CallTarget.Kind.SERVICE;
    }
}
