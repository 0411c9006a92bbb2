package io.tempo.querier.diagnosis;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toCollection;

import com.google.common.collect.Lists;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.cause.Outcome;
import io.tempo.core.census.Stratum.Kind;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.tempopb.TraceCall;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The requests of one side of a comparison: its sample without the {@link Fragments}. */
final class SideRequests {

    private static final int TRACES = 1000;

    /** Enough to confirm a change of an error, and of a rare operation. */
    private static final int TRACES_PER_ERROR = 30;

    private static final int TRACES_PER_OPERATION = 12;

    private final Population population;

    private final List<WeightedTrace> all;
    private final List<WeightedTrace> traces;
    private final List<WeightedTrace> rests;

    private final double uniformShare;
    private final long storedTraces;
    private final SampleSize size;

    private SideRequests(Population population, List<WeightedTrace> all) {
        this.population = population;

        this.uniformShare = population.uniformShare();
        this.all = all;
        Predicate<WeightedTrace> isRest = isRest(all);
        List<WeightedTrace> settled = new Fragments(population.source().now()).settled(all);
        this.traces = settled.stream().filter(isRest.negate()).toList();
        this.rests = settled.stream().filter(isRest).toList();
        List<WeightedTrace> requests = all.stream().filter(isRest.negate()).toList();
        this.size = SampleSize.of(requests);
        double stored = requests.stream().mapToDouble(WeightedTrace::stored).sum();
        this.storedTraces = Count.of(stored, Math.round(stored) <= requests.size()).rounded();
    }

    /** Counts a selection. */
    static Population count(TraceSource source, Selection selection) throws InterruptedException {
        Kind[] kinds = {Kind.TRACE, Kind.ERROR, Kind.ENTRY, Kind.INNER};
        return Population.of(source, selection, selection.seconds(), kinds).withUniformSample();
    }

    /** Draws the sample of a side. */
    static SideRequests of(Population population) throws InterruptedException {
        int traces = population.isCounted() ? TRACES : 2 * TRACES;
        Selection tested =
                population.isCounted()
                        ? population.selection().everything()
                        : population.selection();
        List<WeightedTrace> drawn =
                population
                        .draw(
                                population.sizes(traces, TRACES_PER_ERROR, TRACES_PER_OPERATION),
                                Sample.Request.of(tested, DetailsHint.CALLS))
                        .traces();
        // Among thousands, most operations have too few traces for their weights to be corrected.
        if (population.isCounted() && !population.isCrowded()) {
            OperationCounts counts = population.operationCounts();
            drawn =
                    new Calibration(withoutPartial(drawn, population.uniformShare()), counts)
                            .traces();
        }
        return new SideRequests(population, drawn);
    }

    /**
     * Leaves out the partial traces without errors, if whole ones of the same root can take their
     * weight.
     */
    private static List<WeightedTrace> withoutPartial(
            List<WeightedTrace> drawn, double uniformShare) {
        Predicate<WeightedTrace> isPartial = lacksCallee(drawn, uniformShare);
        Predicate<WeightedTrace> isOk = one -> one.outcome() == Outcome.NO_ERRORS;
        Set<Operation> whole =
                drawn.stream()
                        .filter(isOk.and(isPartial.negate()))
                        .map(WeightedTrace::root)
                        .collect(toCollection(HashSet::new));
        return drawn.stream()
                .filter(isOk.and(isPartial).and(one -> whole.contains(one.root())).negate())
                .toList();
    }

    /**
     * Tells the traces whose callee is probably in a block that has not copied it: a call succeeded
     * without an answer, although other traces have one for such calls.
     */
    private static Predicate<WeightedTrace> lacksCallee(
            List<WeightedTrace> drawn, double uniformShare) {
        Function<TraceCall, Operation> operation =
                call -> new Operation(call.getServiceName(), call.getName(), call.getPeer(), false);
        Set<Operation> answered =
                operationsOf(drawn, call -> !call.getCallee().isEmpty(), operation);
        Predicate<TraceCall> isOpen = call -> call.getCallee().isEmpty() && call.getFailed() == 0;
        return one ->
                mayLackParts(one, uniformShare)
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
                mayLackParts(one, uniformShare)
                        && !one.details().request().getName().isEmpty()
                        && called.contains(one.root());
    }

    /** The same without the traces that another side has. */
    SideRequests without(SideRequests other) throws InterruptedException {
        Set<TraceId> theirs =
                other.all.stream().map(WeightedTrace::id).collect(toCollection(HashSet::new));
        if (population.selection().overlaps(other.population.selection())) {
            theirs.addAll(
                    other.population.among(
                            Lists.transform(all, WeightedTrace::member), population.copies()));
        }
        return new SideRequests(
                population, all.stream().filter(one -> !theirs.contains(one.id())).toList());
    }

    Population population() {
        return population;
    }

    Collection<WeightedTrace> traces() {
        return traces;
    }

    /**
     * The parts whose caller is probably in a block that has not copied it: they lack their root,
     * and begin with an operation that other traces show to be called. They are no requests, but
     * stand for calls of their operations.
     */
    Collection<WeightedTrace> rests() {
        return rests;
    }

    /** The estimated number of all requests. */
    double requests() {
        return traces().stream().mapToDouble(WeightedTrace::weight).sum();
    }

    /** The share of the requests that failed; with two digits unless all errors were drawn. */
    double failedShare() {
        double failed =
                traces.stream()
                        .filter(one -> one.outcome() == Outcome.FAILED)
                        .mapToDouble(WeightedTrace::weight)
                        .sum();
        double share = failed / Math.max(1, requests());
        return population.isCrowded()
                ? Double.parseDouble(Figures.number(share))
                : Figures.rounded(share);
    }

    /**
     * Whether a trace was joined only from copies, and is not among those of which all blocks have
     * one.
     */
    private static boolean mayLackParts(WeightedTrace one, double uniformShare) {
        return TraceOrder.shareUpTo(one.id()) > uniformShare;
    }

    long storedTraces() {
        return storedTraces;
    }

    SampleSize size() {
        return size;
    }

    /**
     * A uniform sample of the whole traces of each root operation, for tests that cannot weigh.
     * Traces that are lighter than its usual request are thinned out in proportion.
     */
    Set<TraceId> representatives() {
        Set<TraceId> kept = new HashSet<>();
        for (List<WeightedTrace> ofRoot :
                Stream.concat(traces.stream(), rests.stream())
                        .collect(groupingBy(WeightedTrace::root))
                        .values()) {
            double usual = Figures.quantile(ofRoot, WeightedTrace::weight, 0.5);
            double credit = 0.5;
            for (WeightedTrace one : ofRoot) {
                credit += Math.min(1, one.weight() / usual);
                if (credit >= 1) {
                    credit--;
                    kept.add(one.id());
                }
            }
        }
        all.stream().filter(lacksCallee(all, uniformShare)).forEach(one -> kept.remove(one.id()));
        return kept;
    }
}
