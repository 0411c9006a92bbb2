package io.tempo.querier.diagnosis.errors;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.counts.CountPlan;
import io.tempo.core.counts.CountTable;
import io.tempo.core.counts.Stratum;
import io.tempo.core.counts.Stratum.Kind;
import io.tempo.core.counts.Tally;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.diagnosis.population.Population;
import io.tempo.querier.diagnosis.statistics.RankScore;

import java.util.Arrays;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Says whether the errors of a group are new or growing. */
final class ErrorTimeline {

    /** An error is new if the chance of so late a first one is below e to the minus this: 0.1%. */
    private static final double SURPRISE = 7;

    private static final double MIN_GROWTH = 2;

    /** Of the requests, the last ones tell whether an error goes on. */
    private static final int LAST_PART = 10;

    private final boolean withTrends;

    /** All stored requests in each step, and in as long a time before the first. */
    private final double[] requests;

    private final double earlierRequests;
    private final Map<Stratum, Tally> earlierErrors;

    /** The errors whose messages were too many for the sums of blocks, by their hash. */
    private final Set<Long> lumpedErrors = new HashSet<>();

    private final Set<String> lumpedServices = new HashSet<>();

    /** For trends it takes the sums that blocks have stored of all traces, whatever the query. */
    ErrorTimeline(Population population, boolean withTrends) throws InterruptedException {
        this.withTrends = withTrends;
        Selection before = population.selection().before(population.selection().seconds());
        CountPlan ofBefore = before.plan(before.seconds(), Kind.TRACE, Kind.ERROR);
        CountPlan ofRange = population.plan().of(Kind.TRACE);
        CountTable earlier =
                withTrends ? population.session().sums(ofBefore) : new CountTable(ofBefore);
        requests =
                (withTrends ? population.session().sums(ofRange) : new CountTable(ofRange))
                        .tracesBySteps();
        earlierRequests = earlier.tracesBySteps()[0];
        earlierErrors = earlier.of(Kind.ERROR);
        for (Stratum error : earlierErrors.keySet()) {
            if (error.operation().equals(Stratum.OTHER_OPERATIONS)) {
                lumpedServices.add(error.service());
            } else if (error.message() == 0) {
                lumpedErrors.add(error.error());
            }
        }
    }

    /** "new", "growing", "peaked" or "". */
    String trendOf(ErrorGroup group) {
        double earlier = 0;
        for (ErrorKey key : withTrends ? group.members() : Set.<ErrorKey>of()) {
            Stratum error = Stratum.of(key);
            Tally known = earlierErrors.get(error);
            if (known == null
                    && (lumpedErrors.contains(error.error())
                            || lumpedServices.contains(error.service())
                            || lumpedServices.contains(""))) {
                // The time before has too many errors to tell this one apart.
                return "";
            }
            earlier += known == null ? 0 : (double) known.count();
        }
        double[] counts = group.tally().storedBySteps(requests.length);
        return withTrends ? unlessOver(trend(counts, earlier), counts) : "";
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
