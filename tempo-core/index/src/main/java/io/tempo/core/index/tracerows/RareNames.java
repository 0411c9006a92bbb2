package io.tempo.core.index.tracerows;

import com.google.common.math.DoubleMath;

import io.tempo.core.counts.Stratum;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.IntPredicate;

/**
 * Reduces the number of route series by giving rare routes, dependencies, errors and versions one
 * common name. This is needed because an application that puts user input into span names creates
 * series without limit. All names are kept until {@link #keepFewer} is called. Not thread-safe.
 */
final class RareNames {

    private static final int MOST_KEPT = 4096;

    private static final List<Function<SeriesKey, Object>> FIELDS =
            List.of(
                    key -> List.of(key.service(), key.route()),
                    SeriesKey::peer,
                    SeriesKey::operation,
                    SeriesKey::error,
                    SeriesKey::deployment,
                    SeriesKey::adjustedCount);

    private final List<RouteSeries> all;

    /**
     * For each of {@link #FIELDS}, such as the route, the rank of each value: 0 for the value with
     * the most requests.
     */
    private final List<Map<Object, Integer>> ranks = new ArrayList<>();

    private int kept;

    RareNames(List<RouteSeries> all) {
        this.all = all;
    }

    /**
     * Halves the number of routes, dependencies and other names that are kept apart. Returns false
     * if only one of each is left.
     */
    boolean keepFewer() {
        if (ranks.isEmpty()) {
            FIELDS.forEach(field -> ranks.add(ranksOf(field)));
            kept = Math.min(MOST_KEPT, ranks.stream().mapToInt(Map::size).max().orElse(0));
        }
        if (kept <= 1) {
            return false;
        }
        kept /= 2;
        return true;
    }

    private Map<Object, Integer> ranksOf(Function<SeriesKey, Object> field) {
        Map<Object, long[]> totals = new LinkedHashMap<>();
        for (RouteSeries one : all) {
            for (int series = 0; series < one.keys().size(); series++) {
                long[] total =
                        totals.computeIfAbsent(
                                field.apply(one.keys().get(series)), _ -> new long[1]);
                one.forEach(series, (_, _, requests, _, _) -> total[0] += requests);
            }
        }
        Map<Object, Integer> found = new HashMap<>();
        totals.entrySet().stream()
                .sorted(Comparator.comparingLong(total -> -total.getValue()[0]))
                .forEach(total -> found.put(total.getKey(), found.size()));
        return found;
    }

    SeriesKey replace(SeriesKey key) {
        if (ranks.isEmpty()) {
            return key;
        }
        IntPredicate isKept = field -> ranks.get(field).get(FIELDS.get(field).apply(key)) < kept;
        return new SeriesKey(
                key.service(),
                isKept.test(0) || key.route().isEmpty() ? key.route() : Stratum.OTHER_OPERATIONS,
                key.kind(),
                isKept.test(1) ? key.peer() : "",
                key.otherService(),
                isKept.test(2) ? key.operation() : "",
                isKept.test(3) ? key.error() : "",
                isKept.test(4) ? key.deployment() : Deployment.UNKNOWN,
                // Adaptive sampling produces any number of rates, so round rare ones to a power of
                // two.
                isKept.test(5)
                        ? key.adjustedCount()
                        : Math.pow(2, Math.rint(DoubleMath.log2(key.adjustedCount()))));
    }
}
