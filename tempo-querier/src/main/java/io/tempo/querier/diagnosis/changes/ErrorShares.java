package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.changes.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.changes.CallNode.Side.CURRENT;

import io.tempo.querier.diagnosis.Figures;
import io.tempo.querier.diagnosis.changes.CountedCalls.Both;
import io.tempo.querier.diagnosis.changes.CountedCalls.Calls;
import io.tempo.querier.diagnosis.statistics.RankScore;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * The shares of an operation's calls in which errors begin, where they have changed beyond chance.
 * Errors that it only passes on are those of another operation.
 *
 * @param failed the difference between them that is due to errors which may fail requests
 */
record ErrorShares(OperationNodes nodes, double before, double after, double failed) {

    private static final double MIN_FACTOR = 2;

    /** For errors that make no request fail. */
    private static final double MIN_SHARE = 0.02;

    private static final double MOST = 0.5;

    boolean areMore() {
        return after > before;
    }

    boolean harm() {
        return Math.abs(failed) >= Math.abs(after - before) / 2;
    }

    private boolean matter() {
        return Figures.differ(before, after, MIN_FACTOR)
                && (harm() || Math.abs(after - before) >= MIN_SHARE);
    }

    /** Of an operation's pooled nodes; empty if they have not changed. */
    static Optional<ErrorShares> of(OperationNodes operation, ComparedSamples sides) {
        OperationNodes comparable =
                operation
                        .where(node -> !node.allVisits(CURRENT).isEmpty())
                        .where(
                                node ->
                                        node.root().isOnBothSides(RankScore.MIN_VALUES)
                                                || isNewAndFails(node));
        Optional<ErrorShares> sampled =
                Optional.of(inSamples(comparable)).filter(ErrorShares::matter);
        Calls counted = sides.counts().of(operation.first()).orElse(null);
        if (counted == null || visits(operation, CURRENT).findAny().isEmpty()) {
            return sampled.filter(ErrorShares::isConfirmed);
        }
        Both origins = counted.origins();
        double perEvent = operation.first().adjustedCount();
        // A sample without successes looks like an outage, and failed spans may have passed an
        // error on.
        Predicate<ErrorShares> isOwn =
                one ->
                        one.exceeds(counted.scoreByRequests(origins, perEvent), 1)
                                || one.exceeds(counted.scoreBySpans(origins, perEvent), 1);
        if (!counted.areOnBothSides()) {
            // The operation is new, or a statement, of which only the errors are counted.
            double score = counted.scoreByRequests(counted.origins(), perEvent);
            return sampled.filter(
                            one ->
                                    one.isConfirmed()
                                            || (one.exceeds(score, operation.tests())
                                                    && isOwn.test(one)))
                    .map(
                            one ->
                                    counted.spans().now() > 0 && !hasSuccesses(comparable)
                                            ? inCounts(operation, counted)
                                            : one);
        }
        List<Optional<ErrorShares>> changes =
                List.of(
                        Optional.of(inCounts(operation, counted))
                                .filter(one -> one.matter() && one.isConfirmed(operation, counted)),
                        sampled.filter(ErrorShares::isConfirmed));
        return changes.stream().flatMap(Optional::stream).filter(isOwn).findFirst();
    }

    /** Whether a score of one of so many tests is significant in the direction of the change. */
    private boolean exceeds(double score, int tests) {
        return (areMore() ? score : -score) >= RankScore.significant(tests);
    }

    private static boolean hasSuccesses(OperationNodes nodes) {
        Predicate<Visit> succeeded = visit -> visit.calls().getFailed() == 0;
        long most =
                Math.max(
                        visits(nodes, CURRENT).filter(succeeded).count(),
                        visits(nodes, BASELINE).filter(succeeded).count());
        return most >= RankScore.MIN_EVENTS;
    }

    private static ErrorShares inSamples(OperationNodes nodes) {
        return new ErrorShares(
                nodes,
                share(nodes, BASELINE, Visit::isOrigin),
                share(nodes, CURRENT, Visit::isOrigin),
                share(nodes, CURRENT, Visit::mayHarm) - share(nodes, BASELINE, Visit::mayHarm));
    }

    private static ErrorShares inCounts(OperationNodes all, Calls counted) {
        double before = counted.failures().before() / Math.max(1, counted.spans().before());
        double after = counted.failures().now() / counted.spans().now();
        double harmful = shareOfFailures(all, after > before ? CURRENT : BASELINE, Visit::mayHarm);
        return new ErrorShares(
                all.where(node -> !node.allVisits(CURRENT).isEmpty()),
                before,
                after,
                (after - before) * harmful);
    }

    /**
     * Tests counted shares. They also have the errors that an operation only passes on; the samples
     * must show that most of the change is not due to these.
     */
    private boolean isConfirmed(OperationNodes all, Calls counted) {
        Both spans = counted.spans();
        CallNode.Side worse = areMore() ? CURRENT : BASELINE;
        ToDoubleFunction<Visit> failures = visit -> visit.weight() * visit.calls().getFailed();
        double own =
                total(all, CURRENT, failures) / spans.now()
                        - total(all, BASELINE, failures) / spans.before();
        // The failures of one stored trace are one event, whatever its loops and its threshold.
        double perEvent =
                total(all, worse, failures) / total(all, worse, visit -> visit.request().stored());
        double calls = (areMore() ? spans.now() : spans.before()) / perEvent;
        return own / (after - before) > MOST
                && shareOfFailures(all, worse, Visit::isOrigin) > MOST
                && RankScore.hasEnoughEvents(
                        Math.max(before, after) * calls, (int) Math.round(calls))
                && exceeds(counted.scoreBySpans(counted.failures(), perEvent), all.tests());
    }

    /** The sum of a figure over the visits in which an error began. */
    private static double total(
            OperationNodes nodes, CallNode.Side side, ToDoubleFunction<Visit> figure) {
        return visits(nodes, side).filter(Visit::isOrigin).mapToDouble(figure).sum();
    }

    /** The failures of a request that the baseline hardly has cannot be tested, but are news. */
    private static boolean isNewAndFails(CallNode node) {
        return node.root().allVisits(BASELINE).size() < RankScore.MIN_VALUES
                && node.allVisits(BASELINE).stream().noneMatch(Visit::isOrigin)
                && node.allVisits(CURRENT).stream().filter(Visit::isCause).count()
                        >= RankScore.MIN_EVENTS;
    }

    /** Tests the shares of the samples. */
    private boolean isConfirmed() {
        boolean more = areMore();
        if (more && nodes.nodes().stream().anyMatch(ErrorShares::isNewAndFails)) {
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

    static Stream<Visit> visits(OperationNodes nodes, CallNode.Side side) {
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
