package io.tempo.querier.diagnosis;

import com.google.common.collect.Multiset;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/** Says when the errors of each group happened, and whether they are new or growing. */
final class ErrorTimeline {

    /** An error is new if the chance of so late a first one is below e to the minus this: 0.1%. */
    private static final double SURPRISE = 7;

    private static final double MIN_GROWTH = 2;

    private final Selection selection;
    private final long stepSeconds;
    private final SpanCounts errors;
    private final SpanCounts earlierErrors;

    /** All requests in each step, and in as long a time before the first. */
    private final double[] requests;

    private final double earlierRequests;

    /** The spans that the sample stands for, by stratum and step. */
    private final Map<Stratum, double[]> drawn = new HashMap<>();

    /**
     * Counts the time before, of all traces: indexes answer that whatever the query.
     *
     * @param errors of the selection in these steps; none if the traces are all there are
     */
    ErrorTimeline(
            TraceSource source,
            Selection selection,
            long stepSeconds,
            SpanCounts errors,
            List<WeightedTrace> traces)
            throws InterruptedException {
        this.selection = selection;
        this.stepSeconds = stepSeconds;
        this.errors = errors;
        Selection all = selection.everything();
        Selection before = all.before(all.seconds());
        Both<double[]> roots =
                Both.atOnce(
                        () ->
                                SpanCounts.overTime(
                                        source, all, SpanCounts.ROOTS, false, stepSeconds),
                        () ->
                                SpanCounts.overTime(
                                        source, before, SpanCounts.ROOTS, false, before.seconds()));
        requests = roots.first();
        earlierRequests = roots.second()[0];
        earlierErrors =
                earlierRequests == 0
                        ? SpanCounts.NONE
                        : SpanCounts.ofErrors(source, before, before.seconds());
        for (WeightedTrace trace : traces) {
            int step = step(Figures.unixMillis(trace.trace().startNanos()));
            for (Multiset.Entry<Stratum> spans : Stratum.in(trace.trace()).entrySet()) {
                if (errors.steps().containsKey(spans.getElement())) {
                    drawn.computeIfAbsent(spans.getElement(), _ -> new double[requests.length])[
                                    step] +=
                            spans.getCount() * trace.weight();
                }
            }
        }
    }

    private int step(long unixMillis) {
        return Math.clamp(
                (unixMillis / 1000 - selection.startSeconds()) / stepSeconds,
                0,
                requests.length - 1);
    }

    ErrorReport.Group describe(ErrorGroup group) {
        boolean isExact =
                group.requests() == group.occurrences().size()
                        || !drawn.containsKey(group.stratum());
        double[] counts =
                isExact ? histogram(group, ErrorGroup.Occurrence::startMillis) : fromCounts(group);
        return group.describe(
                selection,
                Arrays.stream(counts).mapToObj(Math::round).toList(),
                trend(group, counts));
    }

    private double[] histogram(ErrorGroup group, ToLongFunction<ErrorGroup.Occurrence> millis) {
        double[] counts = new double[requests.length];
        group.occurrences().forEach(one -> counts[step(millis.applyAsLong(one))] += one.weight());
        return counts;
    }

    /**
     * The counted errors of the operation, times the group's share in the nearest step that was
     * drawn.
     */
    private double[] fromCounts(ErrorGroup group) {
        double[] own = histogram(group, one -> Figures.unixMillis(one.trace().startNanos()));
        double[] all = drawn.get(group.stratum());
        int[] known = IntStream.range(0, all.length).filter(step -> all[step] > 0).toArray();
        double[] counts = errors.steps().get(group.stratum()).clone();
        for (int step = 0, nearest = 0; step < counts.length; step++) {
            if (nearest + 1 < known.length && known[nearest + 1] - step < step - known[nearest]) {
                nearest++;
            }
            counts[step] *= own[known[nearest]] / all[known[nearest]];
        }
        double sum = Arrays.stream(counts).sum();
        double total = group.requests();
        return sum == 0 ? own : Arrays.stream(counts).map(count -> count * total / sum).toArray();
    }

    private String trend(ErrorGroup group, double[] counts) {
        int first = (int) Arrays.stream(counts).takeWhile(count -> count == 0).count();
        double since = Math.max(1, Arrays.stream(requests).skip(first).sum());
        double quiet = Arrays.stream(requests).limit(first).sum();
        double earlier = earlierErrors.of(group.stratum());
        double stored =
                group.occurrences().stream()
                        .mapToDouble(one -> one.weight() / one.trace().details().adjustedCount())
                        .sum();
        if (earlier == 0) {
            return beginsAbruptly(group, first, quiet + earlierRequests) ? "new" : "";
        }
        // The earlier errors of the operation may be of other groups.
        if (quiet >= since && beginsAbruptly(group, first, quiet)) {
            return "growing";
        }
        double traffic = since / (quiet + earlierRequests);
        return stored >= MIN_GROWTH * traffic * earlier
                        && stored >= RankTest.MIN_EVENTS
                        && RankTest.growth(stored, earlier, traffic) >= RankTest.significant(1)
                ? "growing"
                : "";
    }

    /**
     * Whether so many requests without the error, before its first step, are unlikely to be chance.
     * They are compared with only as many after it, since a later burst says nothing about them.
     */
    private boolean beginsAbruptly(ErrorGroup group, int first, double quiet) {
        int last = first;
        double after = requests[first];
        while (after < quiet && last + 1 < requests.length) {
            after += requests[++last];
        }
        int end = last;
        long seen =
                group.occurrences().stream().filter(one -> step(one.startMillis()) <= end).count();
        return seen * Math.log1p(quiet / Math.max(1, after)) >= SURPRISE;
    }
}
