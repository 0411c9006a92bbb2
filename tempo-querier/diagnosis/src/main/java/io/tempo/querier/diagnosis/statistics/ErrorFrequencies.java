package io.tempo.querier.diagnosis.statistics;

import com.google.common.collect.Maps;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * How many requests had one error, now and in a baseline, which is an earlier time or another
 * version. Every report takes its verdict on an error from {@link #trend}, so that no error is
 * judged by the others of its operation.
 *
 * @param count the requests with the error, out of {@code requests}
 * @param baselineCount the requests with the error, out of {@code baselineRequests}
 * @param storedShare the fraction of the counted errors that were read, from 0 to 1. Those that are
 *     inferred from sampling weights are no evidence
 */
public record ErrorFrequencies(
        double count,
        double requests,
        double baselineCount,
        double baselineRequests,
        double storedShare) {
    private static final double MIN_GROWTH = 2;

    /** The log-likelihood ratio from which an increase is not chance. */
    private static final double SIGNIFICANT = 7;

    private static final int MIN_BASELINE_REQUESTS = 5;

    /** Creates counts that are not scaled up. */
    public ErrorFrequencies(
            double count, double requests, double baselineCount, double baselineRequests) {
        this(count, requests, baselineCount, baselineRequests, 1);
    }

    /**
     * Returns the verdict. An error is much more frequent if its rate has doubled, or has gone half
     * of the way to 100%. Significance is decided by a G-test.
     */
    public Trend trend() {
        if (baselineRequests < MIN_BASELINE_REQUESTS) {
            return Trend.UNCLEAR;
        }
        // An error may be counted although its request is not.
        double all = Math.max(1, Math.max(count, requests));
        double allBefore = Math.max(baselineCount, baselineRequests);
        double rate = count / all;
        double usual = baselineCount / allBefore;
        if (rate <= usual || rate < Math.min(MIN_GROWTH * usual, (1 + usual) / 2)) {
            return usual > 0 ? Trend.USUAL : Trend.UNCLEAR;
        }
        double pooled = (count + baselineCount) / (all + allBefore);
        double ratio =
                divergence(count, all, pooled) + divergence(baselineCount, allBefore, pooled);
        if (storedShare * ratio < SIGNIFICANT) {
            return Trend.UNCLEAR;
        }
        return usual > 0 ? Trend.GROWING : Trend.NEW;
    }

    /**
     * Returns the errors that have increased among those of the same requests. The errors that are
     * too rare for a verdict, such as the many messages of one fault, are judged together: those
     * that the baseline lacks, and those that it has.
     */
    public static <K> Set<K> increased(Map<K, ErrorFrequencies> errors) {
        Set<K> increased =
                new HashSet<>(Maps.filterValues(errors, one -> one.trend().isIncrease()).keySet());
        for (boolean isKnown : List.of(false, true)) {
            Map<K, ErrorFrequencies> unclear =
                    Maps.filterValues(
                            errors,
                            one ->
                                    one.count > 0
                                            && (one.baselineCount > 0) == isKnown
                                            && one.trend() == Trend.UNCLEAR);
            unclear.values().stream()
                    .reduce(ErrorFrequencies::plus)
                    .filter(sum -> sum.trend().isIncrease())
                    .ifPresent(_ -> increased.addAll(unclear.keySet()));
        }
        return increased;
    }

    /** Adds the occurrences of another error in the same requests. */
    public ErrorFrequencies plus(ErrorFrequencies other) {
        return new ErrorFrequencies(
                count + other.count,
                requests,
                baselineCount + other.baselineCount,
                baselineRequests,
                Math.min(storedShare, other.storedShare));
    }

    /**
     * Returns the log-likelihood ratio of the observed share of some requests, {@code part} of
     * {@code all}, against the expected share.
     */
    public static double divergence(double part, double all, double expected) {
        double rest = Math.max(0, all - part);
        return (part == 0 ? 0 : part * Math.log(part / (all * expected)))
                + (rest == 0 ? 0 : rest * Math.log(rest / (all * (1 - expected))));
    }
}
