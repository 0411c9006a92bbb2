package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.Maps;
import com.google.common.collect.Multimaps;

import io.tempo.core.index.tracerows.Deployment;
import io.tempo.core.index.tracerows.RouteSeries;
import io.tempo.core.index.tracerows.SeriesKey;
import io.tempo.core.index.tracerows.SeriesList;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * All time series of routes within a {@link TimeGrid}, with methods to look them up and add them
 * up. Not thread-safe.
 */
final class SeriesSet {

    private final TimeGrid grid;

    /**
     * The time series as blocks have stored them. Series that differ only in the service's version
     * and environment, or in their sampling weight, are listed under one key. The keys are sorted,
     * so that the order does not depend on how the traces are stored.
     */
    private final Map<SeriesKey, List<Term>> terms;

    private final Map<SeriesKey, List<SeriesKey>> ofAllRoutes;
    private final Map<String, List<SeriesKey>> byService;
    private final Map<List<String>, TimeSeries> traffic = new HashMap<>();
    private final LongConsumer memory;
    private long trafficBytes;

    /** One stored series, given by its number in a {@link RouteSeries}. */
    private record Term(RouteSeries series, int number) {
        SeriesKey key() {
            return series.keys().get(number);
        }
    }

    /**
     * Indexes the time series of a list by their keys.
     *
     * @param memory is told how many bytes the {@link TimeSeries} that are built from this set
     *     currently take, and throws if the query may not use that much memory
     */
    SeriesSet(TimeGrid grid, SeriesList list, LongConsumer memory) {
        this.memory = memory;
        this.grid = grid;
        Map<SeriesKey, List<Term>> found = new HashMap<>();
        for (RouteSeries one : list.terms()) {
            for (int number = 0; number < one.keys().size(); number++) {
                found.computeIfAbsent(one.keys().get(number).pooled(), _ -> new ArrayList<>())
                        .add(new Term(one, number));
            }
        }
        terms = new LinkedHashMap<>();
        new TreeMap<>(Maps.uniqueIndex(found.keySet(), SeriesKey::text))
                .values()
                .forEach(key -> terms.put(key, found.get(key)));
        ofAllRoutes = Multimaps.asMap(Multimaps.index(terms.keySet(), SeriesKey::ofAllRoutes));
        byService = Multimaps.asMap(Multimaps.index(terms.keySet(), SeriesKey::service));
    }

    TimeGrid grid() {
        return grid;
    }

    /**
     * Returns the keys of all time series. One key covers all versions and environments of its
     * service, and all sampling weights.
     */
    Set<SeriesKey> keys() {
        return terms.keySet();
    }

    /**
     * Groups the keys of the time series that measure the same thing in different routes, such as a
     * service's time in one database. The key of each group has "" as its route.
     */
    Map<SeriesKey, List<SeriesKey>> ofAllRoutes() {
        return ofAllRoutes;
    }

    Set<String> services() {
        return byService.keySet();
    }

    List<SeriesKey> keysOf(String service, Predicate<SeriesKey> test) {
        return byService.getOrDefault(service, List.of()).stream().filter(test).toList();
    }

    /** Adds up the time series with the given {@link #keys}, over all versions and environments. */
    TimeSeries sum(Collection<SeriesKey> keys) {
        return sum(keys, _ -> true);
    }

    /**
     * Adds up the time series with the given {@link #keys}, over the versions and environments that
     * pass a test.
     */
    TimeSeries sum(Collection<SeriesKey> keys, Predicate<Deployment> test) {
        List<Term> some = termsOf(keys).filter(term -> test.test(term.key().deployment())).toList();
        return new TimeSeries(
                grid.steps(), consumer -> some.forEach(term -> visit(term, consumer)));
    }

    private Stream<Term> termsOf(Collection<SeriesKey> keys) {
        return keys.stream().flatMap(key -> terms.getOrDefault(key, List.of()).stream());
    }

    private void visit(Term term, TimeSeries.Consumer consumer) {
        double weight = term.key().adjustedCount();
        long stored = term.series.stepSeconds();
        term.series.forEach(
                term.number,
                (step, bucket, requests, calls, micros) -> {
                    long second = step * stored - grid.firstSecond();
                    if (second >= 0 && second < (long) grid.steps() * grid.stepSeconds()) {
                        consumer.accept(
                                (int) (second / grid.stepSeconds()),
                                bucket,
                                weight,
                                requests,
                                calls,
                                micros);
                    }
                });
    }

    /**
     * Returns the combinations of environment and version that occur in the time series with the
     * given keys, in sorted order.
     */
    List<Deployment> deploymentsOf(Collection<SeriesKey> keys) {
        return termsOf(keys)
                .map(term -> term.key().deployment())
                .distinct()
                .sorted(
                        Comparator.comparing(Deployment::environment)
                                .thenComparing(Deployment::version))
                .toList();
    }

    /**
     * Returns the requests to a route, or to all routes of the service if {@code route} is "". The
     * result is cached.
     */
    TimeSeries requestsTo(String service, String route) {
        return traffic.computeIfAbsent(
                List.of(service, route),
                _ ->
                        keptSum(
                                keysOf(
                                        service,
                                        key ->
                                                key.kind().isTraffic()
                                                        && (route.isEmpty()
                                                                || key.route().equals(route)))));
    }

    /** Returns the requests to all services. The result is cached. */
    TimeSeries allRequests() {
        return traffic.computeIfAbsent(
                List.of(),
                _ -> keptSum(keys().stream().filter(key -> key.kind().isTraffic()).toList()));
    }

    private TimeSeries keptSum(Collection<SeriesKey> keys) {
        TimeSeries sum = sum(keys);
        trafficBytes += sum.memoryBytes();
        hold(0);
        return sum;
    }

    /**
     * Reports that the caller holds {@code bytes} of {@link TimeSeries}, on top of those that this
     * set caches. Throws if the query may not use that much memory.
     */
    void hold(long bytes) {
        memory.accept(trafficBytes + bytes);
    }

    /** Frees the series of single routes that {@link #requestsTo} has cached. */
    void forgetRoutes() {
        if (traffic.keySet().removeIf(key -> !key.isEmpty() && !key.getLast().isEmpty())) {
            trafficBytes = traffic.values().stream().mapToLong(TimeSeries::memoryBytes).sum();
        }
    }
}
