package io.tempo.core.facts;

import com.google.common.math.DoubleMath;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.columns.IntSort;
import io.tempo.core.counts.CountKey;
import io.tempo.core.search.TraceOrder;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Reduces the number of route series by giving rare routes, dependencies, errors and versions one
 * common name. This is needed because an application that puts user input into span names creates
 * series without limit. Names other than those of services are kept until {@link #keepFewer} is
 * called.
 *
 * <p>The names in each key are hashed once. Trying a smaller number of names then compares only
 * integers. Not thread-safe.
 */
final class RareNameMerger {

    private static final int MOST_KEPT = 4096;

    /** Services are merged only beyond this number, which means that their names contain IDs. */
    static final int MAX_SERVICES = 10_000;

    /**
     * How many services stay separate after such a merge. This leaves room for the names of their
     * routes.
     */
    private static final int KEPT_SERVICES = 2000;

    private static final String OTHER_SERVICES = "(other services)";

    private final List<RouteSeries> all;

    /** The keys of all series, in the order of {@link #all}. */
    private final List<RouteSeriesKey> keys = new ArrayList<>();

    private final Field<Route> routes;
    private final Field<String> peers;
    private final Field<String> otherServices;
    private final Field<String> operations;
    private final Field<String> errors;
    private final Field<Deployment> deployments;
    private final Field<Double> adjustedCounts;

    /** How many values of each field are kept; -1 for all. */
    private int kept = -1;

    private int fieldCount;

    private record Route(String service, String name) {
        Route other() {
            return name.isEmpty() ? this : new Route(service, CountKey.OTHER_OPERATIONS);
        }
    }

    /**
     * The series that remain after renaming.
     *
     * @param numbers for each original series, the index of its new key
     */
    record Renamed(List<RouteSeriesKey> keys, int[] numbers) {}

    RareNameMerger(List<RouteSeries> all) {
        this.all = all;
        all.forEach(one -> keys.addAll(one.keys()));
        if (keys.size() > MAX_SERVICES) {
            mergeRareServices();
        }
        routes = new Field<>(key -> new Route(key.service(), key.route()), Route::other);
        peers = new Field<>(RouteSeriesKey::peer, _ -> "");
        otherServices = new Field<>(RouteSeriesKey::otherService, service -> service);
        operations = new Field<>(RouteSeriesKey::operation, _ -> "");
        errors = new Field<>(RouteSeriesKey::error, _ -> "");
        deployments = new Field<>(RouteSeriesKey::deployment, _ -> Deployment.UNKNOWN);
        // Adaptive sampling produces any number of rates, so round rare ones to a power of two.
        adjustedCounts =
                new Field<>(
                        RouteSeriesKey::adjustedCount,
                        count -> Math.pow(2, Math.rint(DoubleMath.log2(count))));
    }

    private void mergeRareServices() {
        Field<String> own = new Field<>(RouteSeriesKey::service, _ -> OTHER_SERVICES);
        Field<String> others =
                new Field<>(
                        RouteSeriesKey::otherService, name -> name.isEmpty() ? "" : OTHER_SERVICES);
        if (Math.max(own.ranked.length, others.ranked.length) <= MAX_SERVICES) {
            return;
        }
        long[] requests = requestsOfSeries();
        for (Field<String> field : List.of(own, others)) {
            field.rank(requests);
            field.keep(KEPT_SERVICES);
        }
        for (int series = 0; series < keys.size(); series++) {
            RouteSeriesKey key = keys.get(series);
            keys.set(
                    series,
                    new RouteSeriesKey(
                            own.valueOf(series),
                            key.route(),
                            key.kind(),
                            key.peer(),
                            others.valueOf(series),
                            key.operation(),
                            key.error(),
                            key.deployment(),
                            key.adjustedCount(),
                            key.isProbe()));
        }
    }

    private long[] requestsOfSeries() {
        return all.stream()
                .flatMapToLong(
                        one -> IntStream.range(0, one.keys().size()).mapToLong(one::requests))
                .toArray();
    }

    /**
     * Halves the number of routes, dependencies and other names that are kept apart. Returns false
     * if only one of each is left.
     */
    boolean keepFewer() {
        List<Field<?>> replaceable =
                List.of(routes, peers, operations, errors, deployments, adjustedCounts);
        if (kept < 0) {
            long[] requests = requestsOfSeries();
            replaceable.forEach(field -> field.rank(requests));
            kept =
                    Math.min(
                            MOST_KEPT,
                            replaceable.stream()
                                    .mapToInt(field -> field.ranked.length)
                                    .max()
                                    .orElse(0));
        }
        if (kept <= 1) {
            return false;
        }
        kept /= 2;
        replaceable.forEach(field -> field.keep(kept));
        return true;
    }

    /** Renames all series; empty if more than {@code maxKeys} remain. */
    Optional<Renamed> rename(int maxKeys) {
        Field<?>[] fields = {
            routes, peers, otherServices, operations, errors, deployments, adjustedCounts
        };
        HashIndex distinct = new HashIndex(Math.min(maxKeys, keys.size()));
        IntStream.Builder firsts = IntStream.builder();
        int[] numbers = new int[keys.size()];
        for (int series = 0; series < numbers.length; series++) {
            long hash =
                    2L * keys.get(series).kind().ordinal() + (keys.get(series).isProbe() ? 1 : 0);
            for (Field<?> field : fields) {
                hash += field.hashOf(series);
            }
            int known = distinct.size();
            numbers[series] = distinct.add(hash);
            if (distinct.size() > maxKeys) {
                return Optional.empty();
            }
            if (numbers[series] == known) {
                firsts.add(series);
            }
        }
        return Optional.of(new Renamed(firsts.build().mapToObj(this::keyOf).toList(), numbers));
    }

    private RouteSeriesKey keyOf(int series) {
        RouteSeriesKey key = keys.get(series);
        return kept < 0
                ? key
                : new RouteSeriesKey(
                        key.service(),
                        routes.valueOf(series).name(),
                        key.kind(),
                        peers.valueOf(series),
                        key.otherService(),
                        operations.valueOf(series),
                        errors.valueOf(series),
                        deployments.valueOf(series),
                        adjustedCounts.valueOf(series),
                        key.isProbe());
    }

    /** The values of one field of the keys, such as the route, each with an id. */
    private final class Field<T> {
        private final long salt = TraceOrder.mix(++fieldCount);
        private final UnaryOperator<T> common;
        private final List<T> values = new ArrayList<>();
        private final Map<T, Integer> ids = new HashMap<>();

        /** For each series, the id of its original value. */
        private final int[] originals;

        /** For the id of each original value, the id of the value that stands for it. */
        private final int[] replacements;

        /**
         * For the id of each original value, a hash of its replacement. The hashes of all fields
         * are independent, so their sum is a hash of the key.
         */
        private final long[] hashes;

        /** The ids of the original values, those with the most requests first. */
        private final int[] ranked;

        Field(Function<RouteSeriesKey, T> field, UnaryOperator<T> common) {
            this.common = common;
            originals = new int[keys.size()];
            T previous = null;
            for (int series = 0; series < originals.length; series++) {
                // The series of one request follow each other, and share most values.
                T value = field.apply(keys.get(series));
                originals[series] = value.equals(previous) ? originals[series - 1] : intern(value);
                previous = value;
            }
            replacements = IntStream.range(0, values.size()).toArray();
            ranked = replacements.clone();
            hashes =
                    Arrays.stream(replacements)
                            .mapToLong(id -> TraceOrder.mix(salt + id))
                            .toArray();
        }

        private int intern(T value) {
            Integer id = ids.get(value);
            if (id == null) {
                id = values.size();
                ids.put(value, id);
                values.add(value);
            }
            return id;
        }

        void rank(long[] requestsOfSeries) {
            long[] totals = new long[ranked.length];
            for (int series = 0; series < originals.length; series++) {
                totals[originals[series]] += requestsOfSeries[series];
            }
            new IntSort((a, b) -> Long.compare(totals[b], totals[a]))
                    .sort(ranked, 0, ranked.length);
        }

        /** Replaces all values but the {@code count} most frequent ones. */
        void keep(int count) {
            for (int rank = count; rank < ranked.length; rank++) {
                int id = ranked[rank];
                if (replacements[id] == id) {
                    replacements[id] = intern(common.apply(values.get(id)));
                    hashes[id] = TraceOrder.mix(salt + replacements[id]);
                }
            }
        }

        long hashOf(int series) {
            return hashes[originals[series]];
        }

        T valueOf(int series) {
            return values.get(replacements[originals[series]]);
        }
    }
}
