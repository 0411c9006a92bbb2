package io.tempo.querier.diagnosis.changes;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toCollection;

import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.counts.CountKey;
import io.tempo.core.model.TraceId;
import io.tempo.core.tempopb.TraceCall;
import io.tempo.querier.diagnosis.IncompleteTraces;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.SampleSize;
import io.tempo.querier.diagnosis.WeightedTrace;
import io.tempo.querier.diagnosis.traces.AttributeSampler;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.diagnosis.traces.StratifiedSampler;
import io.tempo.querier.facts.EstimatedCount;
import io.tempo.querier.facts.ReportNumbers;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A sample of the current requests or of the baseline's requests. It leaves out the newest traces,
 * whose spans may still be arriving (see {@link IncompleteTraces}).
 */
final class SampledRequests {

    private final FilteredTraces filteredTraces;
    private final IncompleteTraces fragments;
    private final List<WeightedTrace> all;
    private final List<WeightedTrace> traces;
    private final List<WeightedTrace> rests;
    private final long storedTraces;
    private final SampleSize size;
    private final double failedShare;

    /**
     * Wraps a sample of traces.
     *
     * @param isWhole false if traces were removed from the sample, so that the counts of all traces
     *     in {@code filteredTraces} no longer apply to it
     */
    private SampledRequests(FilteredTraces filteredTraces, List<WeightedTrace> all, boolean isWhole)
            throws InterruptedException {
        this.filteredTraces = filteredTraces;
        this.fragments = new IncompleteTraces(filteredTraces.session().now());
        this.all = all;
        Predicate<WeightedTrace> isRest = isRest(all);
        List<WeightedTrace> settled = fragments.settled(all);
        this.traces = settled.stream().filter(isRest.negate()).toList();
        this.rests = settled.stream().filter(isRest).toList();
        double stored = all.stream().mapToDouble(WeightedTrace::stored).sum();
        OptionalLong counted =
                isWhole ? filteredTraces.marked().exactTraces() : OptionalLong.empty();
        storedTraces =
                counted.orElse(
                        EstimatedCount.of(stored, Math.round(stored) <= all.size()).rounded());
        boolean isWeighted = all.stream().anyMatch(one -> one.details().adjustedCount() > 1);
        size =
                isWeighted
                        ? SampleSize.of(all)
                        : new SampleSize(all.size(), storedTraces, storedTraces > all.size());
        failedShare = isWhole ? countedFailures() : drawnFailures();
    }

    /**
     * Draws a sample of some traces. The errors in {@code favoured} get their usual number of
     * traces, however many other errors compete for the sample.
     */
    static SampledRequests of(FilteredTraces filteredTraces, Set<Long> favoured)
            throws InterruptedException {
        return new SampledRequests(
                filteredTraces, new StratifiedSampler(filteredTraces, favoured).draw(), true);
    }

    private double countedFailures() throws InterruptedException {
        double[] counts = new double[2];
        filteredTraces
                .countTable()
                .of(CountKey.Kind.REQUEST)
                .forEach((key, histogram) ->
                        counts[key.outcome() == TraceOutcome.FAILED ? 1 : 0] +=
                                key.adjustedCount() * (double) histogram.count());
        // The count of requests can be zero although traces were sampled: a long job belongs to the
        // sample by its end, but to the requests by its start.
        return counts[0] + counts[1] == 0 ? drawnFailures() : counts[1] / (counts[0] + counts[1]);
    }

    private double drawnFailures() {
        return traces.stream()
                        .filter(one -> one.outcome() == TraceOutcome.FAILED)
                        .mapToDouble(WeightedTrace::weight)
                        .sum()
                / Math.max(1, requests());
    }

    /**
     * Returns a test for traces whose callee has probably not arrived yet. Such a trace has a
     * successful call without a callee span, although the same call has one in other traces.
     */
    private Predicate<WeightedTrace> lacksCallee(List<WeightedTrace> drawn) {
        Function<TraceCall, Operation> operation =
                call -> new Operation(call.getServiceName(), call.getName(), call.getPeer(), false);
        Set<Operation> answered =
                operationsOf(drawn, call -> !call.getCallee().isEmpty(), operation);
        Predicate<TraceCall> isOpen = call -> call.getCallee().isEmpty() && call.getFailed() == 0;
        return one ->
                fragments.mayLackFragments(one.trace())
                        && one.calls().stream()
                                .filter(isOpen)
                                .map(operation)
                                .anyMatch(answered::contains);
    }

    private static Set<Operation> operationsOf(
            List<WeightedTrace> drawn,
            Predicate<TraceCall> wanted,
            Function<TraceCall, Operation> operation) {
        return drawn.stream()
                .flatMap(one -> one.calls().stream())
                .filter(wanted)
                .map(operation)
                .collect(toCollection(HashSet::new));
    }

    private Predicate<WeightedTrace> isRest(List<WeightedTrace> drawn) {
        Set<Operation> called = operationsOf(drawn, call -> call.getParent() > 0, Operation::of);
        return one ->
                fragments.mayLackFragments(one.trace())
                        && !one.details().request().getName().isEmpty()
                        && called.contains(one.root());
    }

    /** Returns these requests without the traces that also belong to {@code other}. */
    SampledRequests without(SampledRequests other) throws InterruptedException {
        Set<Long> theirs =
                other.all.stream().map(WeightedTrace::key).collect(toCollection(HashSet::new));
        if (filteredTraces.filter().overlaps(other.filteredTraces.filter())) {
            theirs.addAll(
                    new AttributeSampler(other.filteredTraces)
                            .among(all.stream().mapToLong(WeightedTrace::key)));
        }
        List<WeightedTrace> own = all.stream().filter(one -> !theirs.contains(one.key())).toList();
        return own.size() == all.size() ? this : new SampledRequests(filteredTraces, own, false);
    }

    FilteredTraces filteredTraces() {
        return filteredTraces;
    }

    Collection<WeightedTrace> traces() {
        return traces;
    }

    /**
     * Returns the traces whose caller has probably not arrived yet. They lack their root, and begin
     * with an operation that other traces show to be called. They do not count as requests, but do
     * count as calls of their operations.
     */
    Collection<WeightedTrace> rests() {
        return rests;
    }

    /** Returns the estimated number of all requests that the sample represents. */
    double requests() {
        return traces().stream().mapToDouble(WeightedTrace::weight).sum();
    }

    /** Returns the share of the requests that failed. */
    double failedShare() {
        return ReportNumbers.rounded(failedShare);
    }

    /** Returns whether a recent trace evidently lacks spans. */
    boolean isArriving() {
        return all.stream().map(WeightedTrace::trace).anyMatch(fragments::lacksParent);
    }

    /** Returns whether some trace is neither a job nor background work. */
    boolean hasRequests() {
        return traces.stream()
                .map(one -> one.details().request())
                .anyMatch(request -> !request.getInternal() && !request.getBackground());
    }

    /** Returns whether some trace is not background work. */
    boolean hasWork() {
        return traces.stream().anyMatch(one -> !one.details().request().getBackground());
    }

    long storedTraces() {
        return storedTraces;
    }

    SampleSize size() {
        return size;
    }

    /** Returns the {@link #size} without background work. */
    SampleSize sizeOfRequests() {
        Collection<WeightedTrace> requests = withoutBackground(all);
        return requests.size() == all.size() ? size : SampleSize.of(requests);
    }

    /** Leaves out background work, such as the statements of a start-up, unless that is all. */
    static Collection<WeightedTrace> withoutBackground(Collection<WeightedTrace> traces) {
        List<WeightedTrace> requests =
                traces.stream().filter(one -> !one.details().request().getBackground()).toList();
        return requests.isEmpty() ? traces : requests;
    }

    /**
     * Returns a roughly uniform subsample of the complete traces of each root operation, for
     * statistical tests that cannot use weights. Oversampled traces, whose weight is below the
     * root's median, are thinned out in proportion.
     */
    Set<TraceId> representatives() {
        Set<TraceId> kept = new HashSet<>();
        for (List<WeightedTrace> ofRoot :
                Stream.concat(traces.stream(), rests.stream())
                        .collect(groupingBy(WeightedTrace::root))
                        .values()) {
            double usual = WeightedTrace.quantile(ofRoot, WeightedTrace::weight, 0.5);
            double credit = 0.5;
            for (WeightedTrace one : ofRoot) {
                credit += Math.min(1, one.weight() / usual);
                if (credit >= 1) {
                    credit--;
                    kept.add(one.id());
                }
            }
        }
        all.stream().filter(lacksCallee(all)).forEach(one -> kept.remove(one.id()));
        return kept;
    }
}
