package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.changes.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.changes.CallNode.Side.CURRENT;

import io.tempo.querier.diagnosis.changes.CallCountComparison.Both;
import io.tempo.querier.diagnosis.changes.CallCountComparison.Calls;
import io.tempo.querier.diagnosis.statistics.ErrorFrequencies;
import io.tempo.querier.diagnosis.statistics.RankSumStatistic;
import io.tempo.querier.facts.ReportNumbers;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * The share of an operation's calls in which an error begins, in the baseline and in the current
 * traces. An error that the operation only passes on is counted for the operation in which it
 * began.
 *
 * @param failed how much of the change {@code after - before} comes from errors that can fail a
 *     request. The rest comes from harmless errors
 */
record ErrorShares(OperationNodes nodes, double before, double after, double failed) {

    private static final double MIN_FACTOR = 2;

    /**
     * Errors that fail no request are reported only if their share changes by at least this much.
     */
    private static final double MIN_SHARE = 0.02;

    private static final double MOST = 0.5;

    boolean areMore() {
        return after > before;
    }

    boolean harm() {
        return Math.abs(failed) >= Math.abs(after - before) / 2;
    }

    private boolean matter() {
        return ReportNumbers.differ(before, after, MIN_FACTOR)
                && (harm() || Math.abs(after - before) >= MIN_SHARE);
    }

    /**
     * Returns how often errors begin in an operation, in the baseline and now; empty unless that
     * changed significantly. The nodes must come from {@link OperationNodes#pooled}.
     */
    static Optional<ErrorShares> of(OperationNodes operation, ComparedSamples sides) {
        OperationNodes comparable =
                operation
                        .where(node -> !node.allVisits(CURRENT).isEmpty())
                        .where(node ->
                                node.root().isOnBothSides(RankSumStatistic.MIN_VALUES)
                                        || isNewAndFails(node));
        Optional<ErrorShares> sampled =
                comparable.nodes().stream().anyMatch(CallNode::hasOrigin)
                        ? Optional.of(inSamples(comparable)).filter(ErrorShares::matter)
                        : Optional.empty();
        Calls counted = sides.counts().of(operation.first()).orElse(null);
        if (counted == null || visits(operation, CURRENT).findAny().isEmpty()) {
            return sampled.filter(ErrorShares::isConfirmed);
        }
        Both origins = counted.origins();
        double perEvent = operation.first().adjustedCount();
        // Confirm the change by the counts of errors that began here. A sample without successes
        // looks like an outage, and failed spans may only have passed an error on.
        Predicate<ErrorShares> isOwn =
                one ->
                        one.exceeds(counted.scoreByRequests(origins, perEvent), 1)
                                || one.exceeds(counted.scoreBySpans(origins, perEvent), 1);
        if (!counted.areOnBothSides()) {
            // The operation is new, or it is a SQL statement, for which only the errors are
            // counted.
            double score = counted.scoreByRequests(counted.origins(), perEvent);
            return sampled.filter(one -> !one.areMissedByBaseline(counted))
                    .filter(one ->
                            one.isConfirmed()
                                    || (one.exceeds(score, operation.tests()) && isOwn.test(one)))
                    .map(one ->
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

    /**
     * Returns the shares of some errors that have increased, which the operation's usual errors may
     * hide in the sum. It is empty if they only replace other errors, or if the mix of requests
     * explains them.
     *
     * @param hasOne tests sampled calls for these errors
     */
    static Optional<ErrorShares> ofSome(
            OperationNodes operation, ErrorFrequencies counts, Predicate<NodeCalls> hasOne) {
        OperationNodes nodes =
                operation.where(node -> node.isOnBothSides(RankSumStatistic.MIN_VALUES));
        double before = counts.baselineCount() / counts.baselineRequests();
        double after = Math.min(1, counts.count() / counts.requests());
        double sampled = share(nodes, CURRENT, hasOne);
        ErrorShares all = inSamples(nodes);
        if (sampled - share(nodes, BASELINE, hasOne) <= (after - before) / 4
                || all.after - all.before <= (after - before) / 4) {
            return Optional.empty();
        }
        double harmful = share(nodes, CURRENT, hasOne.and(NodeCalls::mayHarm)) / sampled;
        return Optional.of(new ErrorShares(nodes, before, after, (after - before) * harmful))
                .filter(ErrorShares::matter);
    }

    /**
     * Returns whether a test's score, in standard deviations, is significant in the direction in
     * which the error share changed, given that {@code tests} tests are made.
     */
    private boolean exceeds(double score, int tests) {
        return (areMore() ? score : -score) >= RankSumStatistic.significant(tests);
    }

    /**
     * Returns whether the errors only look new because the baseline's sample drew none of them,
     * while the counts show that they were about as frequent then.
     */
    private boolean areMissedByBaseline(Calls counted) {
        Both origins = counted.origins();
        return before == 0 && MIN_FACTOR * counted.exposure() * origins.before() > origins.now();
    }

    private static boolean hasSuccesses(OperationNodes nodes) {
        Predicate<NodeCalls> succeeded = visit -> visit.calls().getFailed() == 0;
        long most =
                Math.max(
                        visits(nodes, CURRENT).filter(succeeded).count(),
                        visits(nodes, BASELINE).filter(succeeded).count());
        return most >= RankSumStatistic.MIN_EVENTS;
    }

    private static ErrorShares inSamples(OperationNodes nodes) {
        return new ErrorShares(
                nodes,
                share(nodes, BASELINE, NodeCalls::isOrigin),
                share(nodes, CURRENT, NodeCalls::isOrigin),
                share(nodes, CURRENT, NodeCalls::mayHarm)
                        - share(nodes, BASELINE, NodeCalls::mayHarm));
    }

    private static ErrorShares inCounts(OperationNodes all, Calls counted) {
        double before = counted.failures().before() / Math.max(1, counted.spans().before());
        double after = counted.failures().now() / counted.spans().now();
        double harmful =
                shareOfFailures(all, after > before ? CURRENT : BASELINE, NodeCalls::mayHarm);
        return new ErrorShares(
                all.where(node -> !node.allVisits(CURRENT).isEmpty()),
                before,
                after,
                (after - before) * harmful);
    }

    /**
     * Returns whether the share of failed spans changed significantly, going by the counts of all
     * traces rather than by the samples. These counts include errors that the operation only passed
     * on, so the samples must also show that most of the change comes from its own errors.
     */
    private boolean isConfirmed(OperationNodes all, Calls counted) {
        Both spans = counted.spans();
        CallNode.Side worse = areMore() ? CURRENT : BASELINE;
        ToDoubleFunction<NodeCalls> failures = visit -> visit.weight() * visit.calls().getFailed();
        double own =
                total(all, CURRENT, failures) / spans.now()
                        - total(all, BASELINE, failures) / spans.before();
        // All failures in one stored trace count as one event, however often it loops and whatever
        // its sampling weight.
        double perEvent =
                total(all, worse, failures) / total(all, worse, visit -> visit.request().stored());
        double calls = (areMore() ? spans.now() : spans.before()) / perEvent;
        return own / (after - before) > MOST
                && shareOfFailures(all, worse, NodeCalls::isOrigin) > MOST
                && RankSumStatistic.hasEnoughEvents(
                        Math.max(before, after) * calls, (int) Math.round(calls))
                && exceeds(counted.scoreBySpans(counted.failures(), perEvent), all.tests());
    }

    /**
     * Returns the sum of a value over the sampled traces in which an error began in one of the
     * nodes.
     */
    private static double total(
            OperationNodes nodes, CallNode.Side side, ToDoubleFunction<NodeCalls> figure) {
        return visits(nodes, side).filter(NodeCalls::isOrigin).mapToDouble(figure).sum();
    }

    /**
     * Returns whether a node makes requests fail whose root operation hardly occurs in the
     * baseline. Such failures cannot be tested against the baseline, but are worth reporting.
     */
    private static boolean isNewAndFails(CallNode node) {
        return node.root().allVisits(BASELINE).size() < RankSumStatistic.MIN_VALUES
                && node.allVisits(BASELINE).stream().noneMatch(NodeCalls::isOrigin)
                && node.allVisits(CURRENT).stream().filter(NodeCalls::isCause).count()
                        >= RankSumStatistic.MIN_EVENTS;
    }

    /**
     * Returns whether the operation's error share differs significantly between the current sample
     * and the baseline sample.
     */
    private boolean isConfirmed() {
        boolean more = areMore();
        if (more && nodes.nodes().stream().anyMatch(ErrorShares::isNewAndFails)) {
            return true;
        }
        RankSumStatistic test = new RankSumStatistic();
        for (CallNode node : nodes.nodes()) {
            // A new call has no baseline of its own, and a rare call may have been sampled only
            // because it failed. In these cases, compare among all requests of the root.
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
        long events = visits(nodes, more ? CURRENT : BASELINE).filter(NodeCalls::isOrigin).count();
        return RankSumStatistic.hasEnoughEvents(
                        (double) events, (int) visits(nodes, CURRENT).count())
                && test.confirms(more ? 1 : -1, nodes.tests());
    }

    static Stream<NodeCalls> visits(OperationNodes nodes, CallNode.Side side) {
        return nodes.nodes().stream().flatMap(node -> node.allVisits(side).stream());
    }

    /**
     * Among the sampled traces in which the nodes have a failed span, returns the weighted share
     * that have a property; 0 if there are no such traces.
     */
    private static double shareOfFailures(
            OperationNodes nodes, CallNode.Side side, Predicate<NodeCalls> property) {
        List<NodeCalls> failed =
                visits(nodes, side).filter(visit -> visit.calls().getFailed() > 0).toList();
        return failed.stream().filter(property).mapToDouble(NodeCalls::weight).sum()
                / Math.max(1, failed.stream().mapToDouble(NodeCalls::weight).sum());
    }

    /**
     * Returns the share of requests that have a property. Each path in the call tree is weighted by
     * its current requests, so that a shift of traffic between paths does not look like a change.
     */
    private static double share(
            OperationNodes nodes, CallNode.Side side, Predicate<NodeCalls> property) {
        double having = 0;
        double all = 0;
        for (CallNode node : nodes.nodes()) {
            double share =
                    node.total(side, visit -> property.test(visit) ? 1 : 0)
                            / Math.max(1, node.totalRequests(side));
            double requests = node.totalRequests(CURRENT);
            having += share * requests;
            all += requests;
        }
        return having / Math.max(1, all);
    }

    /**
     * The numbers of errors and of requests at a node of the call tree, as estimated from one
     * sample.
     *
     * @param errorWeight the average weight of a trace with the error; 0 if there is none
     * @param weight the average weight of any trace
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
                    among.total(side, NodeCalls::weight) / requests);
        }

        double share() {
            return errors / requests;
        }

        /**
         * Returns the size of a uniform sample that would estimate the error share as precisely. If
         * this sample has no errors, it is assumed to oversample errors as much as the other sample
         * does.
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
