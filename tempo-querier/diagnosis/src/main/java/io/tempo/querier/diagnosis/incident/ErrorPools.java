package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.Multimaps;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import com.google.common.math.Quantiles;

import io.tempo.core.index.facts.SeriesKey;
import io.tempo.querier.diagnosis.incident.series.CallGraph;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.TimeSeries;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Recognizes a fault that is spread over many errors, such as one whose message names a product.
 * Each of its errors is too rare to show when the fault began and ended, so their anomalies seem to
 * be unrelated. A <em>pool</em> is the anomaly of their sum, which has the fault's true times. Not
 * thread-safe.
 */
final class ErrorPools {

    /** A pool needs this many unusual errors. */
    static final int LEAST_ERRORS = 3;

    /** An error that is this many times as frequent as the median one is left out of a pool. */
    private static final int OUTLIER_FACTOR = 10;

    /** The log-likelihood ratio that sets an error apart from its pool, before multiple testing. */
    static final double SIGNIFICANT = 7;

    /** So many similar bursts of different errors are one fault whose message changes over time. */
    private static final int MANY_BURSTS = 8;

    private static final int DISPERSION_PERIODS = 8;

    /** Above this {@link #dispersion}, errors are confined to a short time within one fault too. */
    private static final double BURSTY = 2;

    /** How often a pool is halved into separate faults; more parts are one fault that changes. */
    private static final int MAX_SPLITS = 2;

    private static final Comparator<Anomaly> WORST_FIRST =
            Comparator.comparingDouble(pool -> -pool.harm());

    private final SeriesSet series;
    private final CallGraph graph;
    private final ErrorRates rates;
    private final Set<String> errorsWithAnomaly;
    private final List<Anomaly> pools = new ArrayList<>();
    private final IdentityHashMap<Anomaly, Anomaly> poolOfMember = new IdentityHashMap<>();

    /** Finds the pools around the anomalies of single errors. */
    ErrorPools(SeriesSet series, CallGraph graph, ErrorRates rates, List<Anomaly> anomalies) {
        this.series = series;
        this.graph = graph;
        this.rates = rates;
        List<Anomaly> singles =
                anomalies.stream()
                        .filter(one -> one.kind() == Anomaly.Kind.FAILURES)
                        .filter(one -> one.scope() == Anomaly.Scope.SINGLE)
                        .toList();
        errorsWithAnomaly =
                singles.stream()
                        .filter(Anomaly::isHarmful)
                        .map(one -> one.subject().error())
                        .collect(Collectors.toSet());
        Multimaps.asMap(Multimaps.index(singles, one -> subjectOf(one.subject())))
                .forEach(this::addPools);
    }

    List<Anomaly> all() {
        return pools;
    }

    /** Returns the pool whose fault an anomaly is a part of, if there is one. */
    Optional<Anomaly> poolOf(Anomaly anomaly) {
        return Optional.ofNullable(poolOfMember.get(anomaly));
    }

    /** The errors of a pool have one service and dependency, and so one culprit. */
    private static SeriesKey subjectOf(SeriesKey error) {
        return subjectOf(error, Anomaly.Scope.POOL_MARK + error.service());
    }

    private static SeriesKey subjectOf(SeriesKey error, String name) {
        return new SeriesKey(
                        error.service(),
                        "",
                        SeriesKey.Kind.FAILURES,
                        error.peer(),
                        "",
                        "",
                        name,
                        error.deployment(),
                        1,
                        error.isProbe())
                .pooled();
    }

    private void addPools(SeriesKey subject, List<Anomaly> singles) {
        List<SeriesKey> keys = failingErrorsOf(subject);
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
        for (Anomaly pool : found) {
            Set<SeriesKey> errors = unusualErrorsOf(pool);
            if (errors.size() >= LEAST_ERRORS) {
                pools.add(pool);
                addMembers(pool, errors, withoutOtherFaults(singles, pool, found));
            }
        }
        series.forgetRoutes();
    }

    /** Errors that never fail a request, such as refusals, make incidents of their own. */
    private List<SeriesKey> failingErrorsOf(SeriesKey subject) {
        List<SeriesKey> keys =
                series.keysOf(
                        subject.service(),
                        key -> key.kind().isError() && subjectOf(key).equals(subject));
        Set<String> failing =
                keys.stream()
                        .filter(key -> key.kind() == SeriesKey.Kind.FAILURES)
                        .map(SeriesKey::error)
                        .collect(Collectors.toSet());
        return keys.stream().filter(key -> failing.contains(key.error())).toList();
    }

    /** Searches the sum of the errors that do not stand out between two steps. */
    private List<Anomaly> poolsIn(SeriesKey subject, List<SeriesKey> keys, int from, int to) {
        Map<String, Double> counts = new HashMap<>();
        for (SeriesKey key : keys) {
            counts.computeIfAbsent(
                    key.error(), error -> rates.of(key.service(), error).stored(from, to));
        }
        counts.values().removeIf(count -> count == 0);
        if (counts.size() < LEAST_ERRORS) {
            return List.of();
        }
        double most = OUTLIER_FACTOR * Quantiles.median().compute(counts.values());
        Predicate<SeriesKey> isSimilar = key -> counts.getOrDefault(key.error(), 0.0) <= most;
        List<SeriesKey> similar = keys.stream().filter(isSimilar).toList();
        List<Anomaly> rough = detect(subject, similar, from, to);
        if (rough.isEmpty()) {
            return rough;
        }
        // The service's usual errors blur the start and the end. Of an operation with many rare
        // messages some always seem new, so only their sum tells whether they are usual.
        Anomaly worst = rough.getFirst();
        Map<Boolean, Set<String>> noisyByUsual =
                similar.stream()
                        .map(SeriesKey::operation)
                        .distinct()
                        .filter(operation -> rates.hadManyErrors(operation, worst))
                        .collect(
                                Collectors.partitioningBy(
                                        operation -> rates.failsAsUsual(operation, worst),
                                        Collectors.toSet()));
        List<SeriesKey> unusual =
                keys.stream()
                        // Without an anomaly of its own, a frequent error would count nowhere.
                        .filter(
                                key ->
                                        isSimilar.test(key)
                                                || !errorsWithAnomaly.contains(key.error()))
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
            List<SeriesKey> keys, List<Anomaly> whole, Set<String> noisy, int splits) {
        if (whole.isEmpty() || unusualErrorsOf(whole.getFirst()).size() < LEAST_ERRORS) {
            return Optional.empty();
        }
        Anomaly pool =
                whole.stream()
                        .filter(one -> one.subject().route().isEmpty())
                        .findFirst()
                        .orElse(whole.getFirst());
        // Operations come first, since a rare error of the other fault can fall into the window.
        Set<SeriesKey> operations = ConfinedErrors.among(keys, pool, series, SeriesKey::operation);
        boolean byMessage =
                operations.isEmpty()
                        && keys.stream().noneMatch(key -> noisy.contains(key.operation()));
        Set<SeriesKey> confined =
                byMessage ? ConfinedErrors.among(keys, pool, series, SeriesKey::error) : operations;
        if (confined.isEmpty() || splits == 0) {
            return Optional.of(whole).filter(_ -> confined.isEmpty());
        }
        List<Anomaly> parts = new ArrayList<>();
        List<Anomaly> halves = new ArrayList<>();
        for (boolean isConfined : List.of(false, true)) {
            List<SeriesKey> some =
                    keys.stream().filter(key -> confined.contains(key) == isConfined).toList();
            SeriesKey subject =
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
                        && (dispersion(Collections.min(parts, WORST_FIRST)) > BURSTY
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
        TimeSeries all = series.sum(pool.buckets().keySet());
        TimeSeries requests = series.requestsTo(pool.subject());
        double rateOutside =
                (all.stored(pool.from(), pool.to()) - all.stored(from, to))
                        / Math.max(
                                1,
                                requests.stored(pool.from(), pool.to())
                                        - requests.stored(from, to));
        double smaller =
                Math.min(
                        series.sum(one.buckets().keySet()).stored(from, to),
                        series.sum(other.buckets().keySet()).stored(from, to));
        return all.stored(from, to) - rateOutside * requests.stored(from, to) < smaller / 2;
    }

    private static List<Anomaly> withoutOtherFaults(
            List<Anomaly> singles, Anomaly pool, List<Anomaly> all) {
        Set<SeriesKey> others =
                all.stream()
                        .filter(other -> other.overlaps(pool) && !other.hasSubjectOf(pool))
                        .flatMap(other -> other.buckets().keySet().stream())
                        .filter(key -> !pool.buckets().containsKey(key))
                        .collect(Collectors.toSet());
        return singles.stream().filter(one -> !others.containsAll(one.buckets().keySet())).toList();
    }

    private List<Anomaly> detect(SeriesKey subject, List<SeriesKey> keys, int from, int to) {
        return AnomalyDetector.inSum(series, graph, subject, keys).stream()
                .filter(pool -> pool.isHarmful() && pool.kind() == Anomaly.Kind.FAILURES)
                .filter(pool -> pool.from() < to && from < pool.to())
                .sorted(WORST_FIRST)
                .toList();
    }

    /** Returns one key, without a route, for each error that is unusual in a pool's time. */
    private Set<SeriesKey> unusualErrorsOf(Anomaly pool) {
        return pool.buckets().keySet().stream()
                .filter(key -> series.sum(List.of(key)).stored(pool.from(), pool.to()) > 0)
                .map(key -> key.ofAllRoutes().as(SeriesKey.Kind.FAILURES))
                .distinct()
                .filter(key -> !rates.isUsual(key.error(), pool))
                .collect(Collectors.toSet());
    }

    private void addMembers(Anomaly pool, Set<SeriesKey> errors, List<Anomaly> singles) {
        Map<String, Long> byOperation =
                errors.stream()
                        .collect(
                                Collectors.groupingBy(SeriesKey::operation, Collectors.counting()));
        List<Anomaly> candidates =
                singles.stream()
                        .filter(one -> !poolOfMember.containsKey(one) && one.overlaps(pool))
                        .filter(
                                one ->
                                        byOperation.size() >= LEAST_ERRORS
                                                || byOperation.getOrDefault(
                                                                one.subject().operation(), 0L)
                                                        >= LEAST_ERRORS)
                        .filter(one -> isMostlyWithin(one, pool))
                        .toList();
        TimeSeries all = series.sum(pool.buckets().keySet());
        // Each error was searched for its most unusual period, which chance alone makes unusual.
        double steps = pool.to() - pool.from();
        double significant = SIGNIFICANT + Math.log(errors.size() * steps * steps);
        double dispersion = errors.size() < MANY_BURSTS ? 1 : dispersion(pool);
        List<Anomaly> bursts = new ArrayList<>();
        for (Anomaly one : candidates) {
            // A large burst may be a separate fault, however much the other errors vary.
            boolean isSmall = MANY_BURSTS * one.harm() < pool.harm();
            if (concentration(one, pool, all) < significant * (isSmall ? dispersion : 1)) {
                poolOfMember.put(one, pool);
            } else {
                bursts.add(one);
            }
        }
        for (Anomaly burst : bursts) {
            long similar =
                    bursts.stream()
                            .filter(other -> 3 * other.harm() >= burst.harm())
                            .map(other -> other.subject().error())
                            .distinct()
                            .limit(MANY_BURSTS)
                            .count();
            if (similar == MANY_BURSTS) {
                poolOfMember.put(burst, pool);
            }
        }
    }

    /**
     * Returns the factor by which a pool's errors vary more over time than independent failures do,
     * as with retries. It is the median of Pearson's chi-squared per degree of freedom, and at
     * least 1.
     */
    private double dispersion(Anomaly pool) {
        TimeSeries all = series.sum(pool.buckets().keySet());
        int stride = Math.ceilDiv(pool.to() - pool.from(), DISPERSION_PERIODS);
        List<Double> factors = new ArrayList<>();
        for (SeriesKey key : unusualErrorsOf(pool)) {
            TimeSeries error = rates.of(key.service(), key.error());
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

    /** The start and the end of a rare error are too vague to be compared with those of a pool. */
    private boolean isMostlyWithin(Anomaly single, Anomaly pool) {
        TimeSeries errors = series.sum(single.buckets().keySet());
        return (single.subject().route().equals(pool.subject().route())
                        || pool.subject().route().isEmpty())
                && 3
                                * errors.stored(
                                        Math.max(single.from(), pool.from()),
                                        Math.min(single.to(), pool.to()))
                        >= 2 * errors.stored(single.from(), single.to());
    }

    /**
     * Returns the log-likelihood ratio for an error being concentrated in its anomaly's time,
     * against being spread over the pool's time as the pool's failures are.
     */
    private double concentration(Anomaly single, Anomaly pool, TimeSeries all) {
        int from = Math.max(single.from(), pool.from());
        int to = Math.min(single.to(), pool.to());
        TimeSeries errors = series.sum(single.buckets().keySet());
        double inside = errors.stored(from, to);
        double total = errors.stored(pool.from(), pool.to());
        double expected = all.stored(from, to) / all.stored(pool.from(), pool.to());
        return inside <= expected * total
                ? 0
                : ChangePointSearch.divergence(inside, total, expected);
    }
}
