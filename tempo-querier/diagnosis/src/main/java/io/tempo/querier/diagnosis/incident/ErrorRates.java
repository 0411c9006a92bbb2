package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multimaps;
import com.google.common.math.Quantiles;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.incident.series.ErrorSignal;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.StepGrid;
import io.tempo.querier.diagnosis.incident.series.TimeSeries;
import io.tempo.querier.diagnosis.statistics.Trend;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;

/** Looks up single errors, which may be too rare for an anomaly, in series. Not thread-safe. */
final class ErrorRates {

    /** Errors explain an anomaly if they make up this share of its extra failures. */
    private static final double EXPLAINED_SHARE = 0.8;

    private static final int MANY_ERRORS = 8;

    private static final int DISPERSION_PERIODS = 8;

    private final SeriesSet series;
    private final Map<String, ListMultimap<String, RouteSeriesKey>> keysByService = new HashMap<>();
    private final Map<String, ListMultimap<String, RouteSeriesKey>> keysByOperation =
            new HashMap<>();

    ErrorRates(SeriesSet series) {
        this.series = series;
    }

    /** Returns the requests with an error in all routes, whatever their outcome. */
    TimeSeries of(String service, String error) {
        return series.sum(keysByService.computeIfAbsent(service, this::keysOf).get(error));
    }

    private ListMultimap<String, RouteSeriesKey> keysOf(String service) {
        return Multimaps.index(
                series.keysOf(service, key -> key.kind().isError()), RouteSeriesKey::error);
    }

    /**
     * Returns whether an error of an anomaly's service was about as frequent in the hour before the
     * anomaly as during it.
     */
    boolean isUsual(String error, Anomaly anomaly) {
        return isUsual(anomaly.subject().service(), error, anomaly);
    }

    /** Works like {@link #isUsual(String, Anomaly)}, for an error of any service. */
    boolean isUsual(String service, String error, Anomaly anomaly) {
        return isUsual(service, of(service, error), anomaly);
    }

    /**
     * Returns whether an operation has had many different errors in the hour before an anomaly. Its
     * usual errors are then too rare to be told from a fault's new ones.
     */
    boolean hadManyErrors(String operation, Anomaly anomaly) {
        return countsBefore(operation, anomaly).limit(MANY_ERRORS).count() == MANY_ERRORS;
    }

    /**
     * Returns whether an operation is likely to have usual errors that the hour before an anomaly
     * has not shown: it had many, or one that occurred only once (the Good-Turing estimate).
     */
    boolean hadRareErrors(String operation, Anomaly anomaly) {
        return hadManyErrors(operation, anomaly)
                || countsBefore(operation, anomaly).anyMatch(count -> count == 1);
    }

    private DoubleStream countsBefore(String operation, Anomaly anomaly) {
        return keysIn(operation, anomaly).stream()
                .map(RouteSeriesKey::error)
                .distinct()
                .map(error -> of(anomaly.subject().service(), error))
                .mapToDouble(
                        errors -> errors.stored(anomaly.from() - StepGrid.USUAL, anomaly.from()))
                .filter(count -> count > 0);
    }

    /** Works like {@link #isUsual(String, Anomaly)}, for the sum of an operation's errors. */
    boolean failsAsUsual(String operation, Anomaly anomaly) {
        return isUsual(
                anomaly.subject().service(), series.sum(keysIn(operation, anomaly)), anomaly);
    }

    private List<RouteSeriesKey> keysIn(String operation, Anomaly anomaly) {
        return keysByOperation
                .computeIfAbsent(
                        anomaly.subject().service(),
                        service ->
                                Multimaps.index(
                                        keysOf(service).values(), RouteSeriesKey::operation))
                .get(operation);
    }

    private boolean isUsual(String service, TimeSeries errors, Anomaly anomaly) {
        TimeSeries requests =
                series.requestsTo(
                        RouteSeriesKey.of(service, "", RouteSeriesKey.Kind.FAILURES)
                                .ofProbes(anomaly.subject().isProbe()));
        ErrorSignal signal = new ErrorSignal(List.of(), errors, requests);
        return signal.occurrences(anomaly.from(), anomaly.period()).trend() == Trend.USUAL;
    }

    /** Returns one key, without a route, for each error that is unusual in a pool's time. */
    Set<RouteSeriesKey> unusualErrorsOf(Anomaly pool) {
        return pool.keys().stream()
                .filter(key -> series.of(key).stored(pool.from(), pool.to()) > 0)
                .map(key -> key.ofAllRoutes().as(RouteSeriesKey.Kind.FAILURES))
                .distinct()
                .filter(key -> !isUsual(key.error(), pool))
                .collect(Collectors.toSet());
    }

    /**
     * Returns the factor by which a pool's errors vary more over time than independent failures do,
     * as with retries. It is the median of Pearson's chi-squared per degree of freedom, and at
     * least 1.
     */
    double dispersion(Anomaly pool) {
        TimeSeries all = series.sum(pool.keys());
        int stride = Math.ceilDiv(pool.to() - pool.from(), DISPERSION_PERIODS);
        List<Double> factors = new ArrayList<>();
        for (RouteSeriesKey key : unusualErrorsOf(pool)) {
            TimeSeries error = of(key.service(), key.error());
            double share =
                    error.stored(pool.from(), pool.to()) / all.stored(pool.from(), pool.to());
            double chiSquared = 0;
            for (int from = pool.from(); from < pool.to(); from += stride) {
                int to = Math.min(from + stride, pool.to());
                double expected = share * all.stored(from, to);
                chiSquared +=
                        expected > 0
                                ? Math.pow(error.stored(from, to) - expected, 2) / expected
                                : 0;
            }
            factors.add(chiSquared / (DISPERSION_PERIODS - 1));
        }
        return factors.isEmpty() ? 1 : Math.max(1, Quantiles.median().compute(factors));
    }

    /** Returns whether some of the errors that an anomaly adds up cause nearly all of its harm. */
    boolean explain(Predicate<String> errors, Anomaly sum) {
        TimeSeries part =
                series.sum(sum.keys().stream().filter(key -> errors.test(key.error())).toList());
        return part.between(sum.from(), sum.to()).requests() >= EXPLAINED_SHARE * sum.harm();
    }
}
