package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.CallNode.Side.CURRENT;

import io.tempo.core.cause.Outcome;
import io.tempo.querier.diagnosis.CountedCalls.Both;
import io.tempo.querier.diagnosis.CountedCalls.Calls;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * Tests whether errors begin in an operation more or less often. Errors that it only passes on are
 * those of another operation.
 */
final class ErrorChange {

    private static final double MIN_FACTOR = 2;

    /** For errors that make no request fail. */
    private static final double MIN_SHARE = 0.02;

    /** Every failed request is worse than a slow one. */
    private static final double FAILURE = 2;

    /** New errors matter even if they seem handled, since that verdict can be wrong. */
    private static final double HANDLED = 0.2;

    private static final double MOST = 0.5;

    private ErrorChange() {}

    /**
     * The shares of an operation's calls in which errors begin.
     *
     * @param failed the difference between them that is due to errors which may fail requests
     */
    private record Shares(double before, double after, double failed) {

        boolean areMore() {
            return after > before;
        }

        boolean harm() {
            return Math.abs(failed) >= Math.abs(after - before) / 2;
        }

        boolean matter() {
            return Figures.differ(before, after, MIN_FACTOR)
                    && (harm() || Math.abs(after - before) >= MIN_SHARE);
        }
    }

    /** The change of an operation's pooled nodes, if chance does not explain it. */
    static Optional<Difference> of(OperationNodes operation, Sides sides) {
        OperationNodes current = operation.where(node -> !node.allVisits(CURRENT).isEmpty());
        OperationNodes comparable =
                current.where(
                        node ->
                                node.root().isOnBothSides(RankScore.MIN_VALUES)
                                        || isNewAndFails(node));
        Calls counted =
                sides.counts()
                        .of(operation.first().operation())
                        .filter(Calls::areOnBothSides)
                        .orElse(null);
        if (counted == null || current.nodes().isEmpty()) {
            return bySamples(comparable);
        }
        boolean areOfAll = sides.counts().areOfAllTraces();
        String scope = areOfAll ? ", of its calls in all traces" : "";
        List<Optional<Difference>> changes =
                List.of(byCounts(operation, current, counted, scope), bySamples(comparable));
        // Only the samples have the shares within a query.
        boolean samplesFirst = areOfAll && hasSuccesses(comparable);
        // Both tests can mistake other errors for its own, or a sample without successes for an
        // outage.
        Both origins =
                areOfAll
                        ? new Both(
                                total(operation, BASELINE, Visit::weight),
                                total(operation, CURRENT, Visit::weight))
                        : counted.origins();
        RankScore own = counted.test(origins, operation.first().adjustedCount());
        return (samplesFirst ? changes.reversed() : changes)
                .stream()
                        .flatMap(Optional::stream)
                        .filter(change -> own.confirms(change.after() - change.before(), 1))
                        .findFirst();
    }

    private static boolean hasSuccesses(OperationNodes nodes) {
        Predicate<Visit> succeeded = visit -> visit.calls().getFailed() == 0;
        long most =
                Math.max(
                        visits(nodes, CURRENT).filter(succeeded).count(),
                        visits(nodes, BASELINE).filter(succeeded).count());
        return most >= RankScore.MIN_EVENTS;
    }

    private static Optional<Difference> bySamples(OperationNodes nodes) {
        Shares shares =
                new Shares(
                        share(nodes, BASELINE, Visit::isOrigin),
                        share(nodes, CURRENT, Visit::isOrigin),
                        share(nodes, CURRENT, Visit::mayHarm)
                                - share(nodes, BASELINE, Visit::mayHarm));
        return shares.matter() && isConfirmed(nodes, shares.areMore())
                ? Optional.of(difference(nodes, shares, ""))
                : Optional.empty();
    }

    /**
     * The counts also have the errors that an operation only passes on, and those of traces that
     * the query does not select. The samples must show that most of the change is neither.
     */
    private static Optional<Difference> byCounts(
            OperationNodes all, OperationNodes current, Calls counted, String scope) {
        Both spans = counted.spans();
        double before = counted.failures().before() / spans.before();
        double after = counted.failures().now() / spans.now();
        CallNode.Side worse = after > before ? CURRENT : BASELINE;
        Shares shares =
                new Shares(
                        before,
                        after,
                        (after - before) * shareOfFailures(all, worse, Visit::mayHarm));
        ToDoubleFunction<Visit> failures = visit -> visit.weight() * visit.calls().getFailed();
        double own =
                total(all, CURRENT, failures) / spans.now()
                        - total(all, BASELINE, failures) / spans.before();
        boolean isOwn =
                own / (after - before) > MOST
                        && shareOfFailures(all, worse, Visit::isOrigin) > MOST;
        // The failures of one stored trace are one event, whatever its loops and its threshold.
        double perEvent =
                total(all, worse, failures) / total(all, worse, visit -> visit.request().stored());
        return shares.matter()
                        && isOwn
                        && counted.test(counted.failures(), perEvent)
                                .confirms(after - before, all.tests())
                ? Optional.of(difference(current, shares, scope))
                : Optional.empty();
    }

    /** The sum of a figure over the visits in which an error began. */
    private static double total(
            OperationNodes nodes, CallNode.Side side, ToDoubleFunction<Visit> figure) {
        return visits(nodes, side).filter(Visit::isOrigin).mapToDouble(figure).sum();
    }

    private static Difference difference(OperationNodes nodes, Shares shares, String scope) {
        double before = shares.before();
        double after = shares.after();
        boolean more = shares.areMore();
        List<Visit> changed =
                visits(nodes, CURRENT)
                        .filter(visit -> visit.isOrigin() == more)
                        .filter(visit -> !shares.harm() || visit.mayHarm() == more)
                        .toList();
        // Refusals must not hide the failures of the same operation.
        List<Visit> unrefused = changed.stream().filter(visit -> !isRefused(visit)).toList();
        int refused = changed.size() - unrefused.size();
        boolean hasBoth = more && Math.min(unrefused.size(), refused) >= RankScore.MIN_EVENTS;
        Optional<Visit> example = Visit.typical(hasBoth ? unrefused : changed);
        boolean isNew =
                nodes.nodes().stream().allMatch(node -> node.root().allVisits(BASELINE).isEmpty());
        // An operation that is new and only refuses has not stopped working.
        boolean onlyRefuses = isNew && example.filter(ErrorChange::isRefused).isPresent();
        double harm =
                Math.max(
                        (onlyRefuses ? HANDLED : FAILURE) * Math.sqrt(Math.max(0, shares.failed())),
                        (more ? HANDLED : Difference.HARMLESS) * Math.abs(after - before));
        return new Difference(
                more ? Difference.Kind.ERRORS : Difference.Kind.FEWER_ERRORS,
                nodes.members(),
                nodes.service(),
                (isNew ? "new, " : Figures.percent(before) + " → ")
                        + Figures.percent(after)
                        + example.filter(Visit::isOrigin).map(ErrorChange::verb).orElse(" failed")
                        + (hasBoth ? " or refused" : "")
                        + scope,
                before,
                after,
                0,
                harm * nodes.reach(node -> node.totalRequests(CURRENT)),
                example);
    }

    private static boolean isRefused(Visit visit) {
        return visit.isCause() && visit.request().outcome() == Outcome.REFUSED;
    }

    private static String verb(Visit error) {
        Outcome outcome = error.request().outcome();
        if (error.isCause() && outcome != Outcome.FAILED && outcome != Outcome.BACKGROUND) {
            return " " + outcome.word();
        }
        return (error.calls().getTimedOut() ? " timed out" : " failed")
                + (outcome == Outcome.HANDLED ? " (handled)" : "");
    }

    /** The failures of a request that the baseline hardly has cannot be tested, but are news. */
    private static boolean isNewAndFails(CallNode node) {
        return node.root().allVisits(BASELINE).size() < RankScore.MIN_VALUES
                && node.allVisits(BASELINE).stream().noneMatch(Visit::isOrigin)
                && node.allVisits(CURRENT).stream().filter(Visit::isCause).count()
                        >= RankScore.MIN_EVENTS;
    }

    private static boolean isConfirmed(OperationNodes nodes, boolean more) {
        if (more && nodes.nodes().stream().anyMatch(ErrorChange::isNewAndFails)) {
            return true;
        }
        RankScore test = new RankScore();
        for (CallNode node : nodes.nodes()) {
            // A new call has no baseline of its own, and a rare one may be known only by its
            // failures: compare all requests of its root.
            boolean isUniform =
                    Stream.of(CURRENT, BASELINE)
                            .allMatch(side -> node.requests(side) == node.allVisits(side).size());
            CallNode among = isUniform && node.requests(BASELINE) > 0 ? node : node.root();
            Errors current = Errors.of(node, among, CURRENT);
            Errors baseline = Errors.of(node, among, BASELINE);
            test.addShares(
                    current.effectiveSize(baseline),
                    current.share(),
                    baseline.effectiveSize(current),
                    baseline.share());
        }
        long events = visits(nodes, more ? CURRENT : BASELINE).filter(Visit::isOrigin).count();
        return RankScore.hasEnoughEvents((double) events, (int) visits(nodes, CURRENT).count())
                && test.confirms(more ? 1 : -1, nodes.tests());
    }

    private static Stream<Visit> visits(OperationNodes nodes, CallNode.Side side) {
        return nodes.nodes().stream().flatMap(node -> node.allVisits(side).stream());
    }

    /** The share of the failed calls that have a property; 0 if none was drawn. */
    private static double shareOfFailures(
            OperationNodes nodes, CallNode.Side side, Predicate<Visit> property) {
        List<Visit> failed =
                visits(nodes, side).filter(visit -> visit.calls().getFailed() > 0).toList();
        return failed.stream().filter(property).mapToDouble(Visit::weight).sum()
                / Math.max(1, failed.stream().mapToDouble(Visit::weight).sum());
    }

    /** The share of requests with a property, for the current mix of paths. */
    private static double share(
            OperationNodes nodes, CallNode.Side side, Predicate<Visit> property) {
        double having = 0;
        double all = 0;
        for (CallNode node : nodes.nodes()) {
            double share =
                    node.total(side, visit -> property.test(visit) ? 1 : 0)
                            / Math.max(1, node.totalRequests(side));
            having += share * node.totalRequests(CURRENT);
            all += node.totalRequests(CURRENT);
        }
        return having / Math.max(1, all);
    }

    /**
     * The estimated errors of a node on one side.
     *
     * @param errorWeight the usual weight of a trace with the error; 0 if there is none
     * @param weight that of any trace
     */
    private record Errors(double errors, double requests, double errorWeight, double weight) {

        static Errors of(CallNode node, CallNode among, CallNode.Side side) {
            double errors = node.total(side, visit -> visit.isOrigin() ? 1 : 0);
            double requests = among.totalRequests(side);
            return new Errors(
                    errors,
                    Math.max(errors, requests),
                    node.total(side, visit -> visit.isOrigin() ? visit.weight() : 0)
                            / Math.max(1, errors),
                    among.total(side, Visit::weight) / requests);
        }

        double share() {
            return errors / requests;
        }

        /**
         * The size of a uniform sample that would give the share as precisely. A side without
         * errors is taken to favour them as the other side does.
         */
        double effectiveSize(Errors other) {
            double ofError =
                    errors > 0
                            ? errorWeight
                            : Math.max(1, weight * other.errorWeight / other.weight);
            double share = (errors + other.errors) / (requests + other.requests);
            return requests / ((1 - share) * ofError + share * weight);
        }
    }
}
