package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import com.google.common.math.Quantiles;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.TimeSeries;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds faults that spread over many rare errors of a service, none of which stands out by itself.
 * It adds up these errors into a {@linkplain ErrorPools pool}, and searches the sum for anomalies.
 * If some errors begin or end at other times than the rest, it splits the pool into one for each
 * fault. Not thread-safe.
 */
final class PoolSearch {

    /** An error that is this many times as frequent as the median one is left out of a pool. */
    private static final int OUTLIER_FACTOR = 10;

    /**
     * Above this {@link ErrorRates#dispersion}, errors come in bursts, so different start times do
     * not show different faults.
     */
    private static final double BURSTY = 2;

    /**
     * How often a pool is split in two. With more parts, it counts as one fault whose errors
     * change.
     */
    private static final int MAX_SPLITS = 2;

    private static final Comparator<Anomaly> WORST_FIRST =
            Comparator.comparingDouble(pool -> -pool.harm());

    private final SeriesSet series;

    private final ErrorRates rates;
    private final Set<String> errorsWithAnomaly;

    /** Prepares a search around the anomalies of single errors. */
    PoolSearch(SeriesSet series, ErrorRates rates, List<Anomaly> singles) {
        this.series = series;

        this.rates = rates;
        errorsWithAnomaly =
                singles.stream()
                        .filter(Anomaly::isHarmful)
                        .map(one -> one.subject().error())
                        .collect(Collectors.toSet());
    }

    /**
     * Returns the key of an error's pool. A pool has one service and dependency, and so one root
     * cause.
     */
    static RouteSeriesKey subjectOf(RouteSeriesKey error) {
        return subjectOf(error, Anomaly.Scope.POOL_MARK + error.service());
    }

    private static RouteSeriesKey subjectOf(RouteSeriesKey error, String name) {
        return new RouteSeriesKey(
                        error.service(),
                        "",
                        RouteSeriesKey.Kind.FAILURES,
                        error.peer(),
                        "",
                        "",
                        name,
                        error.deployment(),
                        1,
                        error.isProbe())
                .pooled();
    }

    /** Returns a subject's pools in the times of the harmful {@code singles}, the worst first. */
    List<Anomaly> poolsOf(RouteSeriesKey subject, List<Anomaly> singles) {
        List<RouteSeriesKey> keys = failingErrorsOf(subject);
        RangeSet<Integer> times = TreeRangeSet.create();
        singles.stream()
                .filter(Anomaly::isHarmful)
                .forEach(one -> times.add(Range.closedOpen(one.from(), one.to())));
        List<Anomaly> found = new ArrayList<>();
        for (Range<Integer> time : times.asRanges()) {
            poolsIn(subject, keys, time.lowerEndpoint(), time.upperEndpoint()).stream()
                    .filter(pool -> !found.contains(pool))
                    .forEach(found::add);
        }
        found.sort(WORST_FIRST);
        return found;
    }

    /** Errors that never fail a request, such as refusals, make incidents of their own. */
    private List<RouteSeriesKey> failingErrorsOf(RouteSeriesKey subject) {
        List<RouteSeriesKey> keys =
                series.keysOf(
                        subject.service(),
                        key -> key.kind().isError() && subjectOf(key).equals(subject));
        Set<String> failing =
                keys.stream()
                        .filter(key -> key.kind() == RouteSeriesKey.Kind.FAILURES)
                        .map(RouteSeriesKey::error)
                        .collect(Collectors.toSet());
        return keys.stream().filter(key -> failing.contains(key.error())).toList();
    }

    /** Searches the sum of the errors that do not stand out between two steps. */
    private List<Anomaly> poolsIn(
            RouteSeriesKey subject, List<RouteSeriesKey> keys, int from, int to) {
        Map<String, Double> counts = new HashMap<>();
        for (RouteSeriesKey key : keys) {
            counts.computeIfAbsent(
                    key.error(), error -> rates.of(key.service(), error).stored(from, to));
        }
        counts.values().removeIf(count -> count == 0);
        if (counts.size() < ErrorPools.LEAST_ERRORS) {
            return List.of();
        }
        double most = OUTLIER_FACTOR * Quantiles.median().compute(counts.values());
        Predicate<RouteSeriesKey> isSimilar = key -> counts.getOrDefault(key.error(), 0.0) <= most;
        List<RouteSeriesKey> similar = keys.stream().filter(isSimilar).toList();
        List<Anomaly> rough = detect(subject, similar, from, to);
        if (rough.isEmpty()) {
            return rough;
        }
        // The service's usual errors blur the start and the end. Of an operation with many rare
        // messages some always seem new, so only their sum tells whether they are usual.
        Anomaly worst = rough.getFirst();
        Map<Boolean, Set<String>> noisyByUsual =
                similar.stream()
                        .map(RouteSeriesKey::operation)
                        .distinct()
                        .filter(operation -> rates.hadManyErrors(operation, worst))
                        .collect(
                                Collectors.partitioningBy(
                                        operation -> rates.failsAsUsual(operation, worst),
                                        Collectors.toSet()));
        List<RouteSeriesKey> unusual =
                keys.stream()
                        // Without an anomaly of its own, a frequent error would count nowhere.
                        .filter(key ->
                                isSimilar.test(key) || !errorsWithAnomaly.contains(key.error()))
                        .filter(key -> !rates.isUsual(key.error(), worst))
                        .filter(key -> !noisyByUsual.get(true).contains(key.operation()))
                        .toList();
        List<Anomaly> whole = unusual.equals(similar) ? rough : detect(subject, unusual, from, to);
        return split(unusual, whole, noisyByUsual.get(false), MAX_SPLITS).orElse(whole);
    }

    /**
     * Returns the pools of each fault among some errors, which are {@code whole} if there is only
     * one. Returns none unless each fault has several errors that begin and end together.
     *
     * @param noisy the operations with many usual errors, which must not become a fault of their
     *     own
     */
    private Optional<List<Anomaly>> split(
            List<RouteSeriesKey> keys, List<Anomaly> whole, Set<String> noisy, int splits) {
        if (whole.isEmpty()
                || rates.unusualErrorsOf(whole.getFirst()).size() < ErrorPools.LEAST_ERRORS) {
            return Optional.empty();
        }
        Anomaly pool =
                whole.stream()
                        .filter(one -> one.subject().route().isEmpty())
                        .findFirst()
                        .orElse(whole.getFirst());
        // Operations come first, since a rare error of the other fault can fall into the window.
        Set<RouteSeriesKey> operations =
                ConfinedErrors.among(keys, pool, series, RouteSeriesKey::operation);
        boolean byMessage =
                operations.isEmpty()
                        && keys.stream().noneMatch(key -> noisy.contains(key.operation()));
        Set<RouteSeriesKey> confined =
                byMessage
                        ? ConfinedErrors.among(keys, pool, series, RouteSeriesKey::error)
                        : operations;
        if (confined.isEmpty() || splits == 0) {
            return Optional.of(whole).filter(_ -> confined.isEmpty());
        }
        List<Anomaly> parts = new ArrayList<>();
        List<Anomaly> halves = new ArrayList<>();
        for (boolean isConfined : List.of(false, true)) {
            List<RouteSeriesKey> some =
                    keys.stream().filter(key -> confined.contains(key) == isConfined).toList();
            RouteSeriesKey subject =
                    subjectOf(
                            pool.subject(),
                            pool.subject().error() + (isConfined ? "/" + splits : ""));
            List<Anomaly> half = detect(subject, some, pool.from(), pool.to());
            Optional<List<Anomaly>> part = split(some, half, noisy, splits - 1);
            if (part.isEmpty()) {
                return part;
            }
            parts.addAll(part.get());
            halves.add(half.getFirst());
        }
        return byMessage
                        && (rates.dispersion(Collections.min(parts, WORST_FIRST)) > BURSTY
                                || replaceEachOther(halves.getFirst(), halves.getLast(), pool))
                ? Optional.empty()
                : Optional.of(parts);
    }

    /**
     * Returns whether the error rate fails to rise while two parts of a pool overlap. Separate
     * faults add up, whereas one fault's new messages replace its earlier ones.
     */
    private boolean replaceEachOther(Anomaly one, Anomaly other, Anomaly pool) {
        int from = Math.max(one.from(), other.from());
        int to = Math.min(one.to(), other.to());
        if (to - from <= 1) {
            // Consecutive faults can share a step.
            return false;
        }
        TimeSeries all = series.sum(pool.keys());
        TimeSeries requests = series.requestsTo(pool.subject());
        double rateOutside =
                (all.stored(pool.from(), pool.to()) - all.stored(from, to))
                        / Math.max(
                                1,
                                requests.stored(pool.from(), pool.to())
                                        - requests.stored(from, to));
        double smaller =
                Math.min(
                        series.sum(one.keys()).stored(from, to),
                        series.sum(other.keys()).stored(from, to));
        return all.stored(from, to) - rateOutside * requests.stored(from, to) < smaller / 2;
    }

    private List<Anomaly> detect(
            RouteSeriesKey subject, List<RouteSeriesKey> keys, int from, int to) {
        return AnomalyDetector.inSum(series, subject, keys).stream()
                .filter(pool -> pool.isHarmful() && pool.kind() == Anomaly.Kind.FAILURES)
                .filter(pool -> pool.from() < to && from < pool.to())
                .sorted(WORST_FIRST)
                .toList();
    }
}
