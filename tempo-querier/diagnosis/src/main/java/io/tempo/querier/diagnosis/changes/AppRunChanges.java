package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.changes.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.changes.CallNode.Side.CURRENT;

import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.names.MessageNormalizer;
import io.tempo.core.tempopb.TraceCall;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.querier.diagnosis.WeightedTrace;
import io.tempo.querier.facts.ReportNumbers;

import java.util.DoubleSummaryStatistics;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Finds what differs between two runs of an application without a test of significance. A developer
 * sends too few requests for one, but repeats them on purpose, so a new exception or a constant
 * change of a call count comes from the code.
 */
final class AppRunChanges {

    /** Among more requests than this, a rare error is in only one of two runs by chance. */
    private static final int MAX_REQUESTS = 100;

    /** The same limit for all traces, which include those of frequent jobs. */
    static final int MAX_TRACES = 5000;

    /**
     * The fewest requests of a run, since a single one cannot show that a number of calls is
     * constant.
     */
    static final int MIN_REQUESTS = 2;

    private static final String NEW_ERROR = "new error in ";
    private static final String NEW_HANDLED_ERROR = "new handled error in ";

    private static final String WARM_UP_WARNING =
            " The newest run may still be warming up, which can explain slowdowns of under %.0f ms."
                    .formatted(DurationChange.WARM_UP_MILLIS);

    /**
     * A run with fewer requests is still warming up, compared with one of over {@link
     * #MAX_REQUESTS}.
     */
    private static final int COLD_REQUESTS = 25;

    private record Failure(String service, String type, String message) {}

    private final Set<Failure> known = new HashSet<>();
    private final boolean coversInternalRoots;

    private AppRunChanges(SampledRequests baseline, boolean coversInternalRoots) {
        this.coversInternalRoots = coversInternalRoots;
        for (WeightedTrace request : baseline.traces()) {
            // The baseline may end with the start-up of the next run.
            if (!request.details().request().getBackground()) {
                request.calls().stream()
                        .filter(TraceCall::getOrigin)
                        .forEach(call -> known.add(errorOf(new NodeCalls(request, call))));
            }
        }
    }

    /** Returns empty if a run has more requests than a developer is likely to have sent. */
    static Optional<AppRunChanges> between(ComparedSamples sides) {
        boolean isSmall =
                Math.max(sides.now().storedTraces(), sides.before().storedTraces()) <= MAX_TRACES
                        && areFew(sides, false);
        return isSmall
                ? Optional.of(new AppRunChanges(sides.before(), areFew(sides, true)))
                : Optional.empty();
    }

    /** Returns the warning that the limits turn these rules off, for all traces or for jobs. */
    static Optional<String> limitWarning(ComparedSamples sides) {
        String excess;
        if (!areFew(sides, false)) {
            excess = MAX_REQUESTS + " requests, so findings";
        } else if (between(sides).isEmpty()) {
            excess = MAX_TRACES + " traces, so findings";
        } else if (!areFew(sides, true)) {
            excess = MAX_REQUESTS + " runs of jobs, so findings about jobs";
        } else {
            return Optional.empty();
        }
        return Optional.of(
                "A run has more than "
                        + excess
                        + " must be statistically significant. New and gone errors are listed"
                        + " regardless."
                        + (isColder(sides) ? WARM_UP_WARNING : ""));
    }

    private static boolean isColder(ComparedSamples sides) {
        return count(sides.now(), false) < COLD_REQUESTS
                && count(sides.before(), false) > MAX_REQUESTS;
    }

    /** Returns whether a difference comes from {@link #newErrors}. */
    static boolean isNewError(Difference difference) {
        return difference.text().startsWith(NEW_ERROR)
                || difference.text().startsWith(NEW_HANDLED_ERROR);
    }

    /** Returns whether each run has few traces with an internal root, or few with another root. */
    private static boolean areFew(ComparedSamples sides, boolean internal) {
        return Math.max(count(sides.now(), internal), count(sides.before(), internal))
                <= MAX_REQUESTS;
    }

    private static double count(SampledRequests run, boolean internal) {
        return SampledRequests.withoutBackground(run.traces()).stream()
                .filter(one -> isInternal(one) == internal)
                .mapToDouble(WeightedTrace::weight)
                .sum();
    }

    private static boolean isInternal(WeightedTrace trace) {
        return trace.details().request().getInternal();
    }

    /** Leaves frequent jobs, and other frequent internal roots, to the tests of significance. */
    private OperationNodes covered(OperationNodes nodes) {
        return nodes.where(node ->
                coversInternalRoots
                        || node.allVisits().noneMatch(one -> isInternal(one.request())));
    }

    /** Returns a slowdown of every call of an operation, or the end of one. */
    Optional<Difference> otherDuration(OperationNodes operation) {
        OperationNodes nodes = covered(operation);
        return DurationChange.ofEveryCall(nodes, CURRENT)
                .or(() -> DurationChange.ofEveryCall(nodes, BASELINE));
    }

    /** Returns a constant change of the number of calls. */
    Optional<Difference> otherCount(OperationNodes calls) {
        OperationNodes changed = covered(calls).where(AppRunChanges::hasOtherCount);
        return changed.nodes().isEmpty() ? Optional.empty() : CallCountChange.of(changed, true);
    }

    private static Failure errorOf(NodeCalls calls) {
        TraceCause error = calls.error();
        return new Failure(
                calls.calls().getServiceName(),
                error.getExceptionType(),
                MessageNormalizer.ofMessage(error.getMessage()));
    }

    /**
     * Returns the errors that begin in an operation and that its service did not have in the
     * previous run. Single refusals and cancellations do not count, since they depend on the
     * client.
     */
    Optional<Difference> newErrors(OperationNodes operation) {
        List<NodeCalls> failed =
                ErrorShares.visits(covered(operation), CURRENT)
                        .filter(one ->
                                one.isOrigin()
                                        && one.calls().getFailed() > one.calls().getRefused())
                        .filter(one -> one.request().outcome() != TraceOutcome.CANCELLED)
                        .filter(one -> !known.contains(errorOf(one)))
                        .toList();
        if (failed.isEmpty()) {
            return Optional.empty();
        }
        OperationNodes nodes =
                operation.where(
                        node -> node.allVisits(CURRENT).stream().anyMatch(failed::contains));
        double affected =
                failed.stream()
                        .map(NodeCalls::request)
                        .distinct()
                        .mapToDouble(WeightedTrace::weight)
                        .sum();
        double requests =
                nodes.nodes().stream()
                        .map(CallNode::root)
                        .distinct()
                        .mapToDouble(root -> root.totalRequests(CURRENT))
                        .sum();
        double share = affected / requests;
        boolean harms = failed.stream().anyMatch(NodeCalls::mayHarm);
        return Optional.of(
                new Difference(
                        Difference.Kind.ERRORS,
                        nodes.members(),
                        nodes.service(),
                        (harms ? NEW_ERROR : NEW_HANDLED_ERROR)
                                + Math.round(affected)
                                + " of "
                                + ReportNumbers.count(Math.round(requests), "request"),
                        0,
                        share,
                        0,
                        harms
                                ? ErrorChange.FAILURE * Math.sqrt(share)
                                : ErrorChange.HANDLED * share,
                        NodeCalls.typical(failed)));
    }

    /** Returns that an operation has begun or ceased to refuse every request. */
    Optional<Difference> otherRefusals(OperationNodes operation) {
        OperationNodes nodes = covered(operation);
        List<NodeCalls> now = ErrorShares.visits(nodes, CURRENT).toList();
        List<NodeCalls> earlier = ErrorShares.visits(nodes, BASELINE).toList();
        double after = refusedShare(now);
        double before = refusedShare(earlier);
        boolean more = after == 1;
        if (Math.max(before, after) < 1
                || Math.min(before, after) > 0.5
                || Math.min(now.size(), earlier.size()) < MIN_REQUESTS) {
            return Optional.empty();
        }
        double harm = now.getFirst().mayHarm() ? ErrorChange.FAILURE : ErrorChange.HANDLED;
        return Optional.of(
                new Difference(
                        more ? Difference.Kind.ERRORS : Difference.Kind.FEWER_ERRORS,
                        nodes.members(),
                        nodes.service(),
                        ReportNumbers.percent(before)
                                + " → "
                                + ReportNumbers.percent(after)
                                + " refused",
                        before,
                        after,
                        0,
                        more ? harm : Difference.HARMLESS,
                        NodeCalls.typical(now)));
    }

    private static double refusedShare(List<NodeCalls> visits) {
        return visits.stream()
                .mapToDouble(
                        one -> one.isOrigin() && one.calls().getRefused() == one.count() ? 1 : 0)
                .average()
                .orElse(0);
    }

    /**
     * Returns whether a node had the same number of calls in each request of one run, and more in
     * each request of the other run, or fewer in each.
     */
    private static boolean hasOtherCount(CallNode node) {
        DoubleSummaryStatistics now = countsOf(node, CURRENT);
        DoubleSummaryStatistics before = countsOf(node, BASELINE);
        return Math.min(now.getCount(), before.getCount()) >= MIN_REQUESTS
                && (now.getMin() == now.getMax() || before.getMin() == before.getMax())
                && (now.getMin() > before.getMax() || now.getMax() < before.getMin());
    }

    /** Leaves out failed and refused requests, which end early. */
    private static DoubleSummaryStatistics countsOf(CallNode node, CallNode.Side side) {
        double[] calls = node.callsPerParent(side);
        List<NodeCalls> parents = node.parent().visits(side);
        return IntStream.range(0, calls.length)
                .filter(i -> parents.get(i).request().details().cause().isEmpty())
                .mapToDouble(i -> calls[i])
                .summaryStatistics();
    }
}
