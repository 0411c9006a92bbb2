package io.tempo.querier.diagnosis.incident.series;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Maps;
import com.google.common.collect.Multimaps;

import io.tempo.core.facts.Deployment;
import io.tempo.core.facts.RouteSeries;
import io.tempo.core.facts.RouteSeriesAccumulator;
import io.tempo.core.facts.RouteSeriesKey;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * All time series of routes within a {@link StepGrid}, with methods to look them up and add them
 * up. Not thread-safe.
 */
public final class SeriesSet {

    private final StepGrid grid;

    /**
     * The time series as blocks have stored them. Series that differ only in the service's version
     * and environment, or in their sampling weight, are listed under one key. The keys are sorted,
     * so that the order does not depend on how the traces are stored.
     */
    private final Map<RouteSeriesKey, List<Term>> terms;

    private final Map<RouteSeriesKey, List<RouteSeriesKey>> ofAllRoutes;
    private final Map<String, List<RouteSeriesKey>> byService;
    private final Map<String, ListMultimap<String, RouteSeriesKey>> byServiceAndRoute =
            new HashMap<>();
    private final Map<List<String>, TimeSeries> traffic = new HashMap<>();
    private final Map<String, SeriesSet> environments = new HashMap<>();
    private final StreamingRoutes streams;

    /** For a service and a GraphQL operation, the route that serves the operation. */
    private final Map<List<String>, String> endpoints = new HashMap<>();

    private final LongConsumer memory;
    private long trafficBytes;
    private CallGraph graph;

    /** The set of which this is one environment; null if it has all. */
    private final SeriesSet whole;

    private final String environment;

    /**
     * One stored series.
     *
     * @param cells visits its counts, whose steps last {@code stepSeconds}
     */
    public record Term(
            RouteSeriesKey key, long stepSeconds, Consumer<RouteSeries.CellVisitor> cells) {
        private Term ofAnyLifetime() {
            return key.lifetime() == RouteSeriesKey.Lifetime.SHORT
                    ? this
                    : new Term(key.withLifetime(RouteSeriesKey.Lifetime.SHORT), stepSeconds, cells);
        }

        private int highestBucket() {
            int[] highest = {0};
            cells.accept((_, bucket, _, _, _) -> highest[0] = Math.max(highest[0], bucket));
            return highest[0];
        }
    }

    /**
     * Indexes time series by their keys. The regular ends of {@link StreamingRoutes} are left out.
     *
     * @param memory is told how many bytes the {@link TimeSeries} that are built from this set
     *     currently take, and throws if the query may not use that much memory
     */
    public static SeriesSet of(StepGrid grid, Stream<Term> terms, LongConsumer memory) {
        List<Term> all = terms.toList();
        StreamingRoutes streams = new StreamingRoutes(grid, all);
        return new SeriesSet(grid, indexed(all, streams), streams, memory, null, null);
    }

    private SeriesSet(
            StepGrid grid,
            Map<RouteSeriesKey, List<Term>> terms,
            StreamingRoutes streams,
            LongConsumer memory,
            SeriesSet whole,
            String environment) {
        this.grid = grid;
        this.terms = terms;
        this.streams = streams;
        this.memory = memory;
        this.whole = whole;
        this.environment = environment;
        ofAllRoutes = Multimaps.asMap(Multimaps.index(terms.keySet(), RouteSeriesKey::ofAllRoutes));
        byService = Multimaps.asMap(Multimaps.index(terms.keySet(), RouteSeriesKey::service));
        for (RouteSeriesKey key : terms.keySet()) {
            if (key.kind() == RouteSeriesKey.Kind.REQUESTS && !key.operation().isEmpty()) {
                endpoints.putIfAbsent(List.of(key.service(), key.route()), key.operation());
            }
        }
    }

    /**
     * Returns the same series without this set's caches, for another thread. Any thread may call
     * this on a set of all environments.
     *
     * @param memory as for {@link #of(TimeGrid, Stream, LongConsumer)}
     */
    public SeriesSet copy(LongConsumer memory) {
        return new SeriesSet(grid, terms, streams, memory, null, null);
    }

    public static Stream<Term> termsOf(RouteSeriesAccumulator list) {
        return list.terms().stream().flatMap(SeriesSet::termsOf);
    }

    private static Stream<Term> termsOf(RouteSeries series) {
        return IntStream.range(0, series.keys().size())
                .mapToObj(number ->
                        new Term(
                                series.keys().get(number),
                                series.stepSeconds(),
                                visitor -> series.forEach(number, visitor)));
    }

    private static Map<RouteSeriesKey, List<Term>> indexed(
            List<Term> all, StreamingRoutes streams) {
        RareOperations rare = new RareOperations(all);
        Map<RouteSeriesKey, List<Term>> found =
                all.stream()
                        .filter(term -> !streams.isRegularEnd(term.key))
                        .map(Term::ofAnyLifetime)
                        .collect(Collectors.groupingBy(term -> rare.pooled(term.key)));
        Map<RouteSeriesKey, List<Term>> sorted = new LinkedHashMap<>();
        new TreeMap<>(Maps.uniqueIndex(found.keySet(), RouteSeriesKey::text))
                .values()
                .forEach(key -> sorted.put(key, found.get(key)));
        return sorted;
    }

    /**
     * Returns a set for each environment if a service runs in several. Otherwise it returns only
     * this set, since services that call each other may not all state their environment.
     */
    public List<SeriesSet> byEnvironment() {
        boolean isShared =
                byService.values().stream().anyMatch(keys -> environmentsOf(keys).size() > 1);
        return isShared ? environmentsOf(keys()).stream().map(this::in).toList() : List.of(this);
    }

    private Set<String> environmentsOf(Collection<RouteSeriesKey> keys) {
        return termsOf(keys)
                .map(term -> term.key.deployment().environment())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the series of this set that are in the environment of another, if that has one. */
    public SeriesSet like(SeriesSet other) {
        return other.environment().map(this::in).orElse(this);
    }

    private SeriesSet in(String name) {
        return environments.computeIfAbsent(
                name,
                _ -> {
                    Map<RouteSeriesKey, List<Term>> own = new LinkedHashMap<>();
                    terms.forEach((key, all) -> {
                        for (Term term : all) {
                            if (term.key.deployment().environment().equals(name)) {
                                own.computeIfAbsent(key, _ -> new ArrayList<>()).add(term);
                            }
                        }
                    });
                    return new SeriesSet(grid, own, streams, memory, this, name);
                });
    }

    /** Returns the environment to which this set is limited; empty if it has all. */
    public Optional<String> environment() {
        return Optional.ofNullable(environment);
    }

    public SeriesSet ofAllEnvironments() {
        return whole == null ? this : whole;
    }

    public CallGraph graph() {
        if (graph == null) {
            graph = new CallGraph(this);
        }
        return graph;
    }

    public StepGrid grid() {
        return grid;
    }

    /**
     * Returns the keys of all time series. One key covers all versions and environments of its
     * service, and all sampling weights.
     */
    public Set<RouteSeriesKey> keys() {
        return terms.keySet();
    }

    /**
     * Groups the keys of the time series that measure the same thing in different routes, such as a
     * service's time in one database. The key of each group has "" as its route.
     */
    public Map<RouteSeriesKey, List<RouteSeriesKey>> ofAllRoutes() {
        return ofAllRoutes;
    }

    /** Returns whether a series belongs to a stream, whose time says nothing about its speed. */
    public boolean isStream(RouteSeriesKey key) {
        return streams.isStream(key);
    }

    /**
     * Returns the route, such as {@code POST /graphql}, that serves the GraphQL operation of a
     * series; for other series, their own route.
     */
    public String endpointOf(RouteSeriesKey key) {
        return endpoints.isEmpty()
                ? key.route()
                : endpoints.getOrDefault(List.of(key.service(), key.route()), key.route());
    }

    /**
     * Returns whether a series counts requests to a route, where "" stands for all routes. Those of
     * a GraphQL operation also belong to the route that serves it.
     */
    public boolean isInRoute(RouteSeriesKey key, String route) {
        return route.isEmpty() || key.route().equals(route) || endpointOf(key).equals(route);
    }

    public Set<String> services() {
        return byService.keySet();
    }

    public List<RouteSeriesKey> keysOf(String service, Predicate<RouteSeriesKey> test) {
        return byService.getOrDefault(service, List.of()).stream().filter(test).toList();
    }

    /**
     * As {@link #keysOf(String, Predicate)}, among those that are {@linkplain #isInRoute in a
     * route}.
     */
    public List<RouteSeriesKey> keysOf(
            String service, String route, Predicate<RouteSeriesKey> test) {
        return route.isEmpty()
                ? keysOf(service, test)
                : byServiceAndRoute.computeIfAbsent(service, this::byRoute).get(route).stream()
                        .filter(test)
                        .toList();
    }

    private ListMultimap<String, RouteSeriesKey> byRoute(String service) {
        ListMultimap<String, RouteSeriesKey> routes = ArrayListMultimap.create();
        for (RouteSeriesKey key : keysOf(service, _ -> true)) {
            routes.put(key.route(), key);
            if (!endpointOf(key).equals(key.route())) {
                routes.put(endpointOf(key), key);
            }
        }
        return routes;
    }

    public TimeSeries of(RouteSeriesKey key) {
        return sum(List.of(key));
    }

    /** Adds up the time series with the given {@link #keys}, over all versions and environments. */
    public TimeSeries sum(Collection<RouteSeriesKey> keys) {
        return sum(keys, _ -> true);
    }

    /**
     * Adds up the time series with the given {@link #keys}, over the versions and environments that
     * pass a test.
     */
    public TimeSeries sum(Collection<RouteSeriesKey> keys, Predicate<Deployment> test) {
        TimeSeries.Builder sum = new TimeSeries.Builder(grid.steps());
        for (RouteSeriesKey key : keys) {
            for (Term term : terms.getOrDefault(key, List.of())) {
                if (test.test(term.key.deployment())) {
                    add(term, 0, sum);
                }
            }
        }
        return sum.build();
    }

    /**
     * Returns whether a series with one of the given {@link #keys} has a request in a duration
     * bucket or a higher one, even outside the grid. This is much cheaper than their {@link #sum}.
     */
    public boolean reaches(Collection<RouteSeriesKey> keys, int bucket) {
        return termsOf(keys).anyMatch(term -> term.highestBucket() >= bucket);
    }

    private Stream<Term> termsOf(Collection<RouteSeriesKey> keys) {
        return keys.stream().flatMap(key -> terms.getOrDefault(key, List.of()).stream());
    }

    /**
     * Adds up time series whose duration buckets are shifted, so that the given bucket of each
     * becomes the bucket {@code aligned}.
     */
    public TimeSeries sumAligned(Map<RouteSeriesKey, Integer> buckets, int aligned) {
        Map<RouteSeriesKey, Integer> stored = byStoredKey(buckets);
        TimeSeries.Builder sum = new TimeSeries.Builder(grid.steps());
        termsOf(buckets.keySet())
                .forEach(term -> add(term, aligned - stored.get(term.key.pooled()), sum));
        return sum.build();
    }

    /**
     * Returns the given buckets under the keys that blocks have for their series. These differ for
     * {@link RareOperations}.
     */
    public Map<RouteSeriesKey, Integer> byStoredKey(Map<RouteSeriesKey, Integer> buckets) {
        Map<RouteSeriesKey, Integer> stored = new HashMap<>(buckets);
        buckets.forEach((key, bucket) ->
                termsOf(List.of(key)).forEach(term -> stored.put(term.key.pooled(), bucket)));
        return stored;
    }

    private void add(Term term, int shift, TimeSeries.Builder sum) {
        double weight = term.key.adjustedCount();
        term.cells.accept((stored, bucket, requests, calls, micros) -> {
            int step = grid.stepOf(stored * term.stepSeconds);
            if (step >= 0 && step < grid.steps()) {
                int shifted = Math.clamp(bucket + shift, 0, RouteSeries.BUCKETS - 1);
                sum.add(step, shifted, weight, requests, calls, micros);
            }
        });
    }

    /**
     * Returns the combinations of environment and version that occur in the time series with the
     * given keys, in sorted order.
     */
    public List<Deployment> deploymentsOf(Collection<RouteSeriesKey> keys) {
        return termsOf(keys)
                .map(term -> term.key().deployment())
                .distinct()
                .sorted(
                        Comparator.comparing(Deployment::environment)
                                .thenComparing(Deployment::version))
                .toList();
    }

    /**
     * Returns the requests to the route of a key, or to all routes of its service if its route is
     * "". They are those of probes or of users, as the key's are. The result is cached.
     */
    public TimeSeries requestsTo(RouteSeriesKey subject) {
        String service = subject.service();
        String route = subject.route();
        return traffic.computeIfAbsent(
                List.of(service, Boolean.toString(subject.isProbe()), route),
                _ ->
                        keptSum(
                                keysOf(
                                        service,
                                        route,
                                        key ->
                                                key.kind().isTraffic()
                                                        && key.isProbe() == subject.isProbe())));
    }

    /** Returns the requests to all services. The result is cached. */
    public TimeSeries allRequests() {
        return traffic.computeIfAbsent(
                List.of(),
                _ -> keptSum(keys().stream().filter(key -> key.kind().isTraffic()).toList()));
    }

    private TimeSeries keptSum(Collection<RouteSeriesKey> keys) {
        TimeSeries sum = sum(keys);
        trafficBytes += sum.memoryBytes();
        hold(0);
        return sum;
    }

    /**
     * Reports that the caller holds {@code bytes} of {@link TimeSeries}, on top of those that this
     * set caches. Throws if the query may not use that much memory.
     */
    public void hold(long bytes) {
        memory.accept(trafficBytes + bytes);
    }

    /** Frees the series of single routes that {@link #requestsTo} has cached. */
    public void forgetRoutes() {
        if (traffic.keySet().removeIf(key -> !key.isEmpty() && !key.getLast().isEmpty())) {
            trafficBytes = traffic.values().stream().mapToLong(TimeSeries::memoryBytes).sum();
        }
    }
}
