package io.tempo.benchmarks;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Records the spans that the {@link MarketplaceTraffic} has sent, by the second in which each
 * starts, to check query results against. Ranges are in Unix seconds and, like the steps of a
 * metrics query, include only their end. Thread-safe.
 */
final class MarketplaceGroundTruth {

    /** The sums that are kept, each by a label. */
    enum Sum {
        SPANS,
        ROOTS_BY_NAME,
        FAILED_ROOTS_BY_CAUSE,
        SERVERS_BY_SERVICE,
        FAILED_SERVERS_BY_POD,
        EXCEPTIONS_BY_TYPE,
        ROOTS_BY_OUTCOME,
        /** Server and consumer spans. */
        ENTRIES,
        CALLS_BY_EDGE,
        FAILED_CALLS_BY_EDGE,
        CALLED_BY_CHECKOUT,
        SLOW_QUERIES_BY_STATEMENT,
        PRICING_SECONDS_BY_VERSION,
        CART_TOTAL_BY_ZONE
    }

    /** A checkout, with the number of its spans before the queue. */
    record Order(String traceId, String number, String requestId, int spans) {}

    private record Measured(long second, String service, double seconds) {}

    private final long firstSecond;
    private final Map<Sum, Map<String, double[]>> sums = new EnumMap<>(Sum.class);
    private final List<Measured> ofMerchant = new ArrayList<>();
    private final NavigableMap<Long, Order> orders = new TreeMap<>();
    private final NavigableMap<Long, String> failedBookings = new TreeMap<>();

    MarketplaceGroundTruth(long firstSecond) {
        this.firstSecond = firstSecond;
    }

    private static long second(long nanos) {
        return Math.ceilDiv(nanos, 1_000_000_000L);
    }

    synchronized void add(Sum sum, String label, long startNanos, double value) {
        Map<String, double[]> labels = sums.computeIfAbsent(sum, _ -> new HashMap<>());
        int index = (int) (second(startNanos) - firstSecond);
        double[] seconds = labels.computeIfAbsent(label, _ -> new double[0]);
        if (index >= seconds.length) {
            seconds = Arrays.copyOf(seconds, index + 600);
            labels.put(label, seconds);
        }
        seconds[index] += value;
    }

    /** The sum over all labels. */
    double total(Sum sum, long start, long end) {
        return sums(sum, start, end).values().stream().mapToDouble(value -> value).sum();
    }

    synchronized void addOfMerchant(String service, long startNanos, long endNanos) {
        ofMerchant.add(new Measured(second(startNanos), service, (endNanos - startNanos) / 1e9));
    }

    synchronized void addOrder(long startNanos, Order order) {
        orders.put(second(startNanos), order);
    }

    synchronized void addFailedBooking(long startNanos, String traceId) {
        failedBookings.put(second(startNanos), traceId);
    }

    /** The labels whose sum is not 0. */
    synchronized Map<String, Double> sums(Sum sum, long start, long end) {
        Map<String, Double> found = new TreeMap<>();
        sums.getOrDefault(sum, Map.of())
                .forEach((label, seconds) -> {
                    int from = Math.clamp(start + 1 - firstSecond, 0, seconds.length);
                    int to = Math.clamp(end + 1 - firstSecond, from, seconds.length);
                    found.put(label, Arrays.stream(seconds, from, to).sum());
                });
        found.values().removeIf(value -> value == 0);
        return found;
    }

    /**
     * The durations of {@link MarketplaceTraffic#MERCHANT}'s spans in seconds, ascending, by
     * service.
     */
    synchronized Map<String, List<Double>> merchantDurations(long start, long end) {
        return ofMerchant.stream()
                .filter(span -> span.second > start && span.second <= end)
                .sorted(Comparator.comparingDouble(Measured::seconds))
                .collect(
                        Collectors.groupingBy(
                                Measured::service,
                                Collectors.mapping(Measured::seconds, Collectors.toList())));
    }

    /** A checkout of that second, or the next one after it. */
    synchronized Order orderAt(long second) {
        return orders.ceilingEntry(second).getValue();
    }

    /** The ids of the traces that failed in the service "ledger". */
    synchronized Set<String> failedBookings(long start, long end) {
        return Set.copyOf(failedBookings.subMap(start, false, end, true).values());
    }
}
