package io.tempo.querier.diagnosis.errors;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.counts.CountHistogram;
import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountKey.Kind;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.statistics.ErrorFrequencies;
import io.tempo.querier.diagnosis.statistics.Trend;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.ErrorCounts;

import java.util.Arrays;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Finds the trend of an error group (new, growing or peaked) by comparing the queried range with an
 * equally long time before it.
 */
final class ErrorTimeline {

    /** A growing error has peaked if its rate has fallen by this factor. */
    private static final double MIN_DECLINE = 2;

    /** The last tenth of the requests shows whether an error is still going on. */
    private static final int LAST_PART = 10;

    private final boolean withTrends;
    private final ErrorCounts errors;

    /**
     * The stored requests in each step of the range. {@code earlierRequests} counts those in an
     * equally long time before it.
     */
    private final double[] requests;

    private final double earlierRequests;
    private final Map<CountKey, CountHistogram> earlierErrors;

    /**
     * The errors of all traces in the range, if the groups are from a sample of blocks; else null.
     * An error that the first sampled blocks lack by chance would otherwise seem new.
     */
    private final Map<CountKey, CountHistogram> errorsOfAll;

    /**
     * The hashes of errors that had so many different messages before the range that the blocks'
     * counts do not keep them apart.
     */
    private final Set<Long> lumpedErrors = new HashSet<>();

    private final Set<String> lumpedServices = new HashSet<>();

    /**
     * Prepares to find the trends of the errors in some traces. If {@code withTrends} is set, it
     * reads the precomputed counts of all traces in the range and before it, ignoring the filter.
     */
    ErrorTimeline(FilteredTraces filteredTraces, boolean withTrends) throws InterruptedException {
        this.withTrends = withTrends;
        errors = filteredTraces.errors();
        DiagnosisFilter before = filteredTraces.filter().before(filteredTraces.filter().seconds());
        CountSpec ofBefore = before.countSpec(before.seconds(), Kind.TRACE, Kind.ERROR);
        boolean isSampled =
                filteredTraces.marked().hasGaps() && !filteredTraces.filter().isEverything();
        CountSpec ofRange =
                isSampled
                        ? filteredTraces.spec().of(Kind.TRACE, Kind.ERROR)
                        : filteredTraces.spec().of(Kind.TRACE);
        CountTable earlier =
                withTrends ? filteredTraces.session().sums(ofBefore) : new CountTable(ofBefore);
        CountTable inRange =
                withTrends ? filteredTraces.session().sums(ofRange) : new CountTable(ofRange);
        requests = inRange.tracesBySteps();
        errorsOfAll = isSampled ? inRange.of(Kind.ERROR) : null;
        earlierRequests = earlier.tracesBySteps()[0];
        earlierErrors = earlier.of(Kind.ERROR);
        for (CountKey error : earlierErrors.keySet()) {
            if (error.operation().equals(CountKey.OTHER_OPERATIONS)) {
                lumpedServices.add(error.service());
            } else if (error.message() == 0) {
                lumpedErrors.add(error.error());
            }
        }
    }

    /** Returns the trend of a group: "new", "growing", "peaked", or "" if it has none. */
    String trendOf(ErrorGroup group) {
        if (group.isFolded()) {
            return "";
        }
        double earlier = 0;
        for (ErrorKey key : withTrends ? group.members() : Set.<ErrorKey>of()) {
            CountKey error = CountKey.of(key);
            CountHistogram known = earlierErrors.get(error);
            if (known == null
                    && (lumpedErrors.contains(error.error())
                            || lumpedServices.contains(error.service())
                            || lumpedServices.contains(""))) {
                // The time before had too many distinct errors to count this one separately, so its
                // trend is unknown.
                return "";
            }
            earlier += known == null ? 0 : (double) known.count();
        }
        double[] counts = countsOf(group);
        if (!withTrends || Arrays.stream(counts).sum() == 0) {
            return "";
        }
        // The steps of a folded error have gaps, which show neither its beginning nor its end.
        if (errorsOfAll == null && errors.isFolded(group.key())) {
            return trend(counts, 0, earlier);
        }
        int first = (int) Arrays.stream(counts).takeWhile(count -> count == 0).count();
        return unlessOver(trend(counts, first, earlier), counts);
    }

    private double[] countsOf(ErrorGroup group) {
        if (errorsOfAll == null) {
            return group.tally().storedBySteps(requests.length);
        }
        double[] counts = new double[requests.length];
        for (ErrorKey key : group.members()) {
            errorsOfAll
                    .getOrDefault(CountKey.of(key), new CountHistogram())
                    .cells()
                    .forEach((step, _, more) -> counts[(int) step] += (double) more);
        }
        return counts;
    }

    /**
     * Turns the trend "growing" into "peaked" if the error has become rare again by the end of the
     * range.
     */
    private String unlessOver(String trend, double[] counts) {
        double all = Arrays.stream(requests).sum();
        double lastRequests = 0;
        double lastErrors = 0;
        for (int step = counts.length - 1; step >= 0 && lastRequests < all / LAST_PART; step--) {
            lastRequests += requests[step];
            lastErrors += counts[step];
        }
        double expected = Arrays.stream(counts).sum() * lastRequests / all;
        return trend.equals("growing") && expected >= 1 && lastErrors < expected / MIN_DECLINE
                ? "peaked"
                : trend;
    }

    private String trend(double[] counts, int first, double earlier) {
        double since = Math.max(1, Arrays.stream(requests).skip(first).sum());
        double quiet = Arrays.stream(requests).limit(first).sum();

        if (earlier == 0) {
            return beginsAbruptly(counts, first, quiet + earlierRequests) ? "new" : "";
        }
        if (quiet >= since && beginsAbruptly(counts, first, quiet)) {
            return "growing";
        }
        double stored = Arrays.stream(counts).sum();
        Trend trend = new ErrorFrequencies(stored, since, earlier, quiet + earlierRequests).trend();
        return trend == Trend.GROWING ? "growing" : "";
    }

    /**
     * Returns whether an error, which first occurs in the time step {@code first}, was absent from
     * the {@code quiet} requests before it by more than chance. They are compared with only about
     * as many requests after that step, since a later burst says nothing about them.
     */
    private boolean beginsAbruptly(double[] counts, int first, double quiet) {
        int last = first;
        double after = requests[first];
        while (after < quiet && last + 1 < requests.length) {
            after += requests[++last];
        }
        double seen = Arrays.stream(counts, first, last + 1).sum();
        return new ErrorFrequencies(seen, after, 0, quiet).trend() == Trend.NEW;
    }
}
