package io.tempo.querier.diagnosis;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multiset;

import io.tempo.core.census.Census;
import io.tempo.core.census.CensusPlan;
import io.tempo.core.census.CensusTaker;
import io.tempo.core.census.Stratum;
import io.tempo.core.census.Stratum.Kind;
import io.tempo.core.census.Tally;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Says when the errors of each group happened, and whether they are new or growing. */
final class ErrorTimeline {

    /** An error is new if the chance of so late a first one is below e to the minus this: 0.1%. */
    private static final double SURPRISE = 7;

    private static final double MIN_GROWTH = 2;

    /** Of the requests, the last ones tell whether an error goes on. */
    private static final int LAST_PART = 10;

    private final Population population;
    private final boolean withTrends;
    private final Census earlier;
    private final ListMultimap<Stratum, Tally> storedErrors = ArrayListMultimap.create();

    /** All stored requests in each step, and in as long a time before the first. */
    private final double[] requests;

    private final double earlierRequests;
    private final Map<Stratum, Long> earlierErrors = new HashMap<>();

    /**
     * For trends it counts the time before, of all traces: their stored census does not depend on
     * the query.
     */
    ErrorTimeline(Population population, boolean withTrends) throws InterruptedException {
        this.population = population;
        Selection before = population.selection().before(population.selection().seconds());
        CensusPlan plan = before.plan(before.seconds(), Map.of(Kind.TRACE, 0, Kind.ERROR, 0));
        earlier =
                withTrends ? population.source().census(plan, Optional.empty()) : new Census(plan);
        this.withTrends = withTrends;
        requests = traces(population.storedCensus());
        earlierRequests = traces(earlier)[0];
        population
                .storedCensus()
                .of(Kind.ERROR)
                .forEach((error, tally) -> storedErrors.put(error.errorOnly(), tally));
        for (var error : earlier.of(Kind.ERROR).entrySet()) {
            earlierErrors.merge(error.getKey().errorOnly(), error.getValue().count(), Long::sum);
        }
    }

    /** The traces and errors of the time before; none without trends. */
    Census earlier() {
        return earlier;
    }

    private static double[] traces(Census census) {
        return census.traces().bySteps((int) census.plan().steps());
    }

    ErrorReport.Group describe(ErrorGroup group) {
        double[] counts = new double[requests.length];
        double[] stored = new double[requests.length];
        Multiset<Sample.Drawn> matches = HashMultiset.create();
        group.occurrences().forEach(one -> matches.add(one.drawn()));
        for (ErrorGroup.Occurrence one : group.occurrences()) {
            boolean areAll =
                    population.isCounted()
                            || matches.count(one.drawn()) == one.drawn().members().size();
            double[] shares = shares(one, areAll);
            for (int step = 0; step < counts.length; step++) {
                counts[step] += shares[step] * one.weight();
                stored[step] += shares[step] * one.request().stored();
            }
        }
        return group.describe(
                population.selection(),
                Arrays.stream(counts).mapToObj(Math::round).toList(),
                withTrends ? trend(group, stored) : "");
    }

    /** A sample has too few traces of most errors, so their counts in all traces decide then. */
    private String trend(ErrorGroup group, double[] ofSelection) {
        List<Stratum> keys = group.strata().stream().map(Stratum::errorOnly).distinct().toList();
        double[] counts = population.isCounted() ? ofSelection : storedCounts(keys);
        double earlier = keys.stream().mapToLong(key -> earlierErrors.getOrDefault(key, 0L)).sum();
        return unlessOver(trend(counts, earlier), counts);
    }

    private double[] storedCounts(List<Stratum> keys) {
        double[] counts = new double[requests.length];
        for (Stratum key : keys) {
            for (Tally tally : storedErrors.get(key)) {
                double[] more = tally.bySteps(counts.length);
                Arrays.setAll(counts, step -> counts[step] + more[step]);
            }
        }
        return counts;
    }

    /**
     * When the errors happened that one stands for.
     *
     * @param areAll whether the selection has all of its stratum, as far as the sample shows
     */
    private double[] shares(ErrorGroup.Occurrence one, boolean areAll) {
        Tally tally = one.drawn().tally();
        if (areAll && !one.drawn().isComplete()) {
            return Arrays.stream(tally.bySteps(requests.length))
                    .map(count -> count / (double) tally.count())
                    .toArray();
        }
        long start = one.error().getStartTimeUnixNano();
        long second = CensusTaker.secondOf(start, one.error().getEndTimeUnixNano() - start);
        double[] shares = new double[requests.length];
        shares[(int) population.census().plan().stepOf(second)] = 1;
        return shares;
    }

    /** An error can be more frequent in the range than before it, and yet be over. */
    private String unlessOver(String trend, double[] counts) {
        double all = Arrays.stream(requests).sum();
        double lastRequests = 0;
        double lastErrors = 0;
        for (int step = counts.length - 1; step >= 0 && lastRequests < all / LAST_PART; step--) {
            lastRequests += requests[step];
            lastErrors += counts[step];
        }
        double expected = Arrays.stream(counts).sum() * lastRequests / all;
        return trend.equals("growing") && expected >= 1 && lastErrors < expected / MIN_GROWTH
                ? "peaked"
                : trend;
    }

    private String trend(double[] counts, double earlier) {
        int first = (int) Arrays.stream(counts).takeWhile(count -> count == 0).count();
        if (first == counts.length) {
            // The census has too many errors to tell this one apart.
            return "";
        }
        double since = Math.max(1, Arrays.stream(requests).skip(first).sum());
        double quiet = Arrays.stream(requests).limit(first).sum();

        if (earlier == 0) {
            return beginsAbruptly(counts, first, quiet + earlierRequests) ? "new" : "";
        }
        if (quiet >= since && beginsAbruptly(counts, first, quiet)) {
            return "growing";
        }
        double stored = Arrays.stream(counts).sum();
        double traffic = since / (quiet + earlierRequests);
        return stored >= MIN_GROWTH * traffic * earlier
                        && stored >= RankScore.MIN_EVENTS
                        && RankScore.growth(stored, earlier, traffic) >= RankScore.significant(1)
                ? "growing"
                : "";
    }

    /**
     * Whether so many requests without the error, before its first step, are unlikely to be chance.
     * They are compared with only as many after it, since a later burst says nothing about them.
     */
    private boolean beginsAbruptly(double[] counts, int first, double quiet) {
        int last = first;
        double after = requests[first];
        while (after < quiet && last + 1 < requests.length) {
            after += requests[++last];
        }
        double seen = Arrays.stream(counts, first, last + 1).sum();
        return seen * Math.log1p(quiet / Math.max(1, after)) >= SURPRISE;
    }
}
