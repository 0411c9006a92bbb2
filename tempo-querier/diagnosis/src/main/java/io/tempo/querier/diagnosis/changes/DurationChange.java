package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.changes.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.changes.CallNode.Side.CURRENT;

import com.google.common.collect.Iterables;
import com.google.common.primitives.Doubles;

import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.statistics.DurationRatioScore;
import io.tempo.querier.diagnosis.statistics.RankSumStatistic;
import io.tempo.querier.facts.ReportNumbers;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.DoubleStream;

/**
 * Tests whether an operation's duration changed, either in its median or in its share of slow
 * calls.
 */
final class DurationChange {

    /** Which duration of a call is compared: its self time, or its wait in a queue. */
    enum Measure {
        SELF,
        /** The time from the end of a producer's span to the start of its consumer's span. */
        QUEUED;

        double of(NodeCalls calls) {
            return this == SELF ? calls.selfMillisPerCall() : calls.queuedMillisPerCall();
        }
    }

    private static final double MIN_FACTOR = 1.5;

    /**
     * A duration that changes by a factor below {@link #MIN_FACTOR} still counts if it amounts to
     * this share of the request's duration.
     */
    private static final double LARGE_SHARE_OF_REQUEST = 0.2;

    /**
     * To be reported, a change in duration must amount to this share of the request's duration. It
     * must also reach {@link #MIN_MILLIS}, unless it doubles the request's duration.
     */
    private static final double MIN_SHARE_OF_REQUEST = 0.03;

    private static final double MIN_MILLIS = 5;

    /**
     * A call is slow if it takes this many times the median of the current and the baseline calls
     * together.
     */
    private static final double SLOW_FACTOR = 3;

    private static final int MIN_SLOW_CALLS = 3;

    /** A process that has just started is slower by less than this, after its first request. */
    static final double WARM_UP_MILLIS = 100;

    /**
     * The warm-up allowance for a call to a database or another host, which runs little of its own
     * code.
     */
    private static final double CALL_WARM_UP_MILLIS = 30;

    private final OperationNodes nodes;
    private final Measure measure;
    private final boolean needsProof;
    private final double before;
    private final List<Times> times = new ArrayList<>();

    /** The durations of the calls to one node, in milliseconds. */
    private record Times(CallNode node, double[] current, double[] baseline, double usual) {}

    private DurationChange(OperationNodes nodes, Measure measure, boolean needsProof) {
        this.measure = measure;
        this.needsProof = needsProof;
        this.nodes = nodes;
        double sum = 0;
        for (CallNode node : nodes.nodes()) {
            double[] baseline = node.values(BASELINE, measure::of);
            Times own =
                    new Times(
                            node,
                            node.values(CURRENT, measure::of),
                            baseline,
                            ReportNumbers.median(baseline));
            times.add(own);
            sum += own.usual * own.current.length;
        }
        this.before = sum / nodes.requests(CURRENT);
    }

    /**
     * Returns the change in an operation's duration, if it is significant. The nodes must come from
     * {@link OperationNodes#pooled}.
     */
    static Optional<Difference> of(OperationNodes operation, Measure measure) {
        return find(operation, measure, true);
    }

    /**
     * Returns a change in self time that is likely but need not be significant. It is not reported,
     * and only helps to decide which service to blame for another change.
     */
    static Optional<Difference> likely(OperationNodes operation) {
        return find(operation, Measure.SELF, false);
    }

    /**
     * Returns a change between two runs if every call of the {@code slow} one takes far longer than
     * is usual in the other. One cold call in a small baseline hides this from the tests of
     * significance.
     */
    static Optional<Difference> ofEveryCall(OperationNodes operation, CallNode.Side slow) {
        OperationNodes nodes = operation.where(node -> node.isOnBothSides(MIN_SLOW_CALLS));
        if (nodes.nodes().isEmpty()) {
            return Optional.empty();
        }
        DurationChange change = new DurationChange(nodes, Measure.SELF, false);
        List<Times> slower = change.times.stream().filter(own -> areAllSlow(own, slow)).toList();
        if (slower.size() < change.times.size()) {
            return ofEveryCall(
                    nodes.where(node -> slower.stream().anyMatch(own -> own.node == node)), slow);
        }
        double after = change.medianNow();
        return change.difference(
                after,
                1,
                ReportNumbers.gap(change.before, after),
                "",
                nodes.nodes().getFirst().visits(CURRENT));
    }

    private static boolean areAllSlow(Times times, CallNode.Side slow) {
        double usual = slow == CURRENT ? times.usual : ReportNumbers.median(times.current);
        double fastest = Doubles.min(slow == CURRENT ? times.current : times.baseline);
        return isFarSlower(times.node, fastest, usual);
    }

    /** Returns whether a duration is longer than a restart explains. */
    static boolean isFarSlower(CallNode node, double millis, double usual) {
        Operation operation = node.operation();
        boolean isRemote = !operation.peer().isEmpty() && !operation.isEdge();
        double warmUp = isRemote ? CALL_WARM_UP_MILLIS : WARM_UP_MILLIS;
        return millis > Math.max(SLOW_FACTOR * usual, usual + warmUp);
    }

    private static Optional<Difference> find(
            OperationNodes operation, Measure measure, boolean needsProof) {
        Predicate<CallNode> hasTime =
                node ->
                        Iterables.any(
                                Iterables.concat(node.visits(CURRENT), node.visits(BASELINE)),
                                calls -> measure.of(calls) > 0);
        OperationNodes nodes =
                operation
                        .where(node -> node.isOnBothSides(1))
                        .where(node -> measure == Measure.SELF || hasTime.test(node));
        if (nodes.requests(CURRENT) < 2) {
            return Optional.empty();
        }
        DurationChange change = new DurationChange(nodes, measure, needsProof);
        return change.ofMedian().or(change::ofSlowCalls);
    }

    private double medianNow() {
        double[] shifts = times.stream().flatMapToDouble(DurationChange::shifts).toArray();
        return Math.max(0, before + ReportNumbers.median(shifts));
    }

    private Optional<Difference> ofMedian() {
        double after = medianNow();
        if (!ReportNumbers.differ(before, after, MIN_FACTOR) && !isLargeShareOfRequest(after)) {
            return Optional.empty();
        }
        RankSumStatistic ranks = new RankSumStatistic();
        times.forEach(own -> ranks.add(own.current, own.baseline));
        if (!isConfirmed(ranks, after - before)) {
            return Optional.empty();
        }
        List<NodeCalls> examples = nodes.nodes().getFirst().visits(CURRENT);
        return difference(after, 1, ReportNumbers.gap(before, after), "", examples);
    }

    private boolean isLargeShareOfRequest(double after) {
        if (measure != Measure.SELF) {
            return false;
        }
        double delta = Math.abs(after - before) * calls(BASELINE);
        return delta >= MIN_MILLIS && delta >= LARGE_SHARE_OF_REQUEST * nodes.requestMillis();
    }

    private static DoubleStream shifts(Times times) {
        return Arrays.stream(times.current).map(time -> time - times.usual);
    }

    private Optional<Difference> ofSlowCalls() {
        double[] limits = new double[times.size()];
        List<NodeCalls> slow = new ArrayList<>();
        double expected = 0;
        for (int n = 0; n < limits.length; n++) {
            Times own = times.get(n);
            // Derive the threshold for slow calls from the current and the baseline durations
            // together. One taken from the baseline alone would bias the test.
            limits[n] =
                    SLOW_FACTOR * ReportNumbers.median(Doubles.concat(own.baseline, own.current));
            expected += ReportNumbers.mean(above(limits[n], own.baseline)) * own.current.length;
            for (int i = 0; i < own.current.length; i++) {
                if (own.current[i] > limits[n]) {
                    slow.add(own.node.visits(CURRENT).get(i));
                }
            }
        }
        if (slow.size() < Math.max(MIN_SLOW_CALLS, 2 * expected)) {
            return Optional.empty();
        }
        RankSumStatistic test = new RankSumStatistic();
        for (int n = 0; n < limits.length; n++) {
            test.add(
                    above(limits[n], times.get(n).current),
                    above(limits[n], times.get(n).baseline));
        }
        double after = NodeCalls.typical(slow, measure::of).map(measure::of).orElseThrow();
        if (after < SLOW_FACTOR * before || !isConfirmed(test, 1)) {
            return Optional.empty();
        }
        double requests = nodes.requests(CURRENT);
        String when =
                " in %s of the requests (before: %s)"
                        .formatted(
                                ReportNumbers.percent(slow.size() / requests),
                                ReportNumbers.percent(expected / requests));
        double share = (slow.size() - expected) / requests;
        return difference(after, share, ReportNumbers.gap(expected, slow.size()), when, slow);
    }

    /**
     * Returns whether a change in duration is statistically significant. A rank test alone cannot
     * confirm a change in a few calls, however large, so the ratios of the durations may back it
     * up.
     */
    private boolean isConfirmed(RankSumStatistic test, double direction) {
        return test.confirms(direction, nodes.tests())
                || (test.suggests(direction)
                        && (!needsProof || ratios().confirms(direction, nodes.tests())));
    }

    private DurationRatioScore ratios() {
        DurationRatioScore ratios = new DurationRatioScore();
        times.forEach(own -> ratios.add(own.current, own.baseline));
        return ratios;
    }

    /**
     * Describes the change in duration; empty if it is below {@link #MIN_SHARE_OF_REQUEST} of a
     * request's duration, or below both {@link #MIN_MILLIS} and that duration.
     *
     * @param share the share of the requests that the change affects
     * @param clarity from 0 to 1; higher for a larger ratio, since a tenfold figure is more likely
     *     a fault than a doubled one
     */
    private Optional<Difference> difference(
            double after, double share, double clarity, String when, List<NodeCalls> examples) {
        double delta = (after - before) * calls(CURRENT) * share;
        if (Math.abs(delta) < Math.min(MIN_MILLIS, nodes.requestMillis())
                || nodes.shareOfRequest(delta) < MIN_SHARE_OF_REQUEST) {
            return Optional.empty();
        }
        double importance =
                nodes.shareOfRequest(delta)
                        * clarity
                        * nodes.reach(node -> node.totalRequests(CURRENT));
        return Optional.of(
                new Difference(
                        delta > 0 ? Difference.Kind.SLOWER : Difference.Kind.FASTER,
                        nodes.members(),
                        nodes.service(),
                        ReportNumbers.duration(before)
                                + " → "
                                + ReportNumbers.duration(after)
                                + where()
                                + when,
                        before,
                        after,
                        delta,
                        delta > 0 ? importance : importance * Difference.HARMLESS,
                        NodeCalls.typical(examples, measure::of)));
    }

    private double calls(CallNode.Side side) {
        return nodes.mean(node -> node.sum(side, NodeCalls::count) / node.requests(side));
    }

    private String where() {
        if (measure == Measure.QUEUED) {
            return " of waiting in the queue";
        }
        if (nodes.first().operation().isEdge()) {
            return " between the services";
        }
        return nodes.first().children().isEmpty() ? "" : " of self time";
    }

    /** Returns 1 for each duration above a limit, and 0 for the others. */
    private static double[] above(double limit, double[] durations) {
        double[] flags = new double[durations.length];
        for (int i = 0; i < flags.length; i++) {
            flags[i] = durations[i] > limit ? 1 : 0;
        }
        return flags;
    }
}
