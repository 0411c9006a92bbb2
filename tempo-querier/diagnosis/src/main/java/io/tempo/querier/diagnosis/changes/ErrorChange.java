package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.changes.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.changes.CallNode.Side.CURRENT;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.TraceOutcome;
import io.tempo.querier.diagnosis.statistics.ErrorFrequencies;
import io.tempo.querier.diagnosis.statistics.RankSumStatistic;
import io.tempo.querier.facts.ReportNumbers;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Describes and ranks the finding that an operation fails more or less often than in the baseline.
 * {@link ErrorShares} has the two error rates.
 */
final class ErrorChange {

    /**
     * The weight of errors that fail requests, when changes are ranked. It is above 1, because a
     * failed request is worse than any slow one.
     */
    static final double FAILURE = 2;

    /**
     * The weight of new errors that their requests seem to survive, when changes are ranked. They
     * still matter, since that classification can be wrong.
     */
    static final double HANDLED = 0.2;

    private ErrorChange() {}

    /**
     * Returns the change in how often an operation fails, if it is significant. The nodes must come
     * from {@link OperationNodes#pooled}.
     */
    static Optional<Difference> of(OperationNodes operation, ComparedSamples sides) {
        Map<ErrorKey, ErrorFrequencies> increased = sides.errors().increasedIn(operation);
        Predicate<NodeCalls> hasIncreased =
                calls -> ComparedErrors.beganIn(calls, increased.keySet());
        return ErrorShares.of(operation, sides)
                .map(shares -> difference(shares, hasIncreased, ""))
                .or(() ->
                        increased.values().stream()
                                .reduce(ErrorFrequencies::plus)
                                .flatMap(counts ->
                                        ErrorShares.ofSome(operation, counts, hasIncreased))
                                .map(shares ->
                                        difference(
                                                shares,
                                                hasIncreased,
                                                increased.size() == 1
                                                        ? " with this error"
                                                        : " with these errors")));
    }

    private static Difference difference(
            ErrorShares shares, Predicate<NodeCalls> hasIncreased, String suffix) {
        OperationNodes nodes = shares.nodes();
        double before = shares.before();
        double after = shares.after();
        boolean more = shares.areMore();
        List<NodeCalls> changed =
                ErrorShares.visits(nodes, CURRENT)
                        .filter(calls -> calls.isOrigin() == more)
                        .filter(calls -> !shares.harm() || calls.mayHarm() == more)
                        .toList();
        if (more && changed.stream().anyMatch(hasIncreased)) {
            // The example must not show an error that the operation has always had.
            changed = changed.stream().filter(hasIncreased).toList();
        }
        // If an operation both refuses and fails requests, take the example from the failures.
        List<NodeCalls> unrefused = changed.stream().filter(calls -> !isRefused(calls)).toList();
        int refused = changed.size() - unrefused.size();
        boolean hasBoth =
                more && Math.min(unrefused.size(), refused) >= RankSumStatistic.MIN_EVENTS;
        Optional<NodeCalls> example = NodeCalls.typical(hasBoth ? unrefused : changed);
        boolean isNew =
                nodes.nodes().stream().allMatch(node -> node.root().allVisits(BASELINE).isEmpty());
        // A new operation that only refuses requests has not stopped working, so it ranks lower.
        boolean onlyRefuses = isNew && example.filter(ErrorChange::isRefused).isPresent();
        double harm =
                Math.max(
                        (onlyRefuses ? HANDLED : FAILURE) * Math.sqrt(Math.max(0, shares.failed())),
                        (more ? HANDLED : Difference.HARMLESS) * Math.abs(after - before));
        return new Difference(
                more ? Difference.Kind.ERRORS : Difference.Kind.FEWER_ERRORS,
                nodes.members(),
                nodes.service(),
                (isNew ? "new, " : ReportNumbers.percent(before) + " → ")
                        + ReportNumbers.percent(after)
                        + example.filter(NodeCalls::isOrigin)
                                .map(ErrorChange::verb)
                                .orElse(" failed")
                        + (hasBoth ? " or refused" : "")
                        + suffix,
                before,
                after,
                0,
                harm * nodes.reach(node -> node.totalRequests(CURRENT)),
                example);
    }

    private static boolean isRefused(NodeCalls calls) {
        return calls.isCause() && calls.request().outcome() == TraceOutcome.REFUSED;
    }

    private static String verb(NodeCalls error) {
        TraceOutcome outcome = error.request().outcome();
        if (error.isCause()
                && outcome != TraceOutcome.FAILED
                && outcome != TraceOutcome.BACKGROUND) {
            return " " + outcome.word();
        }
        return (error.calls().getTimedOut() ? " timed out" : " failed")
                + (outcome == TraceOutcome.HANDLED ? " (handled)" : "");
    }
}
