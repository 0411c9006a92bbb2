package io.tempo.querier.diagnosis.map;

import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountSpec;
import io.tempo.querier.diagnosis.traces.FilteredTraces;

import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A time at the end of the queried range in which many requests to a service fail.
 *
 * @param service the full name of the service
 * @param startSeconds the start of the first time step that lies wholly in the outage
 * @param failed the number of requests that have failed since then
 * @param growth the number of requests during the outage, divided by the number in the earlier part
 *     of the range
 */
record Outage(String service, long startSeconds, double failed, double growth) {

    private static final double FAILING_SHARE = 0.1;

    /** The least number of failed requests, or of missing calls, that is not put down to chance. */
    private static final int EVIDENCE = 10;

    /** Limits the outages that are examined, since each one costs a query. */
    private static final int MAX_OUTAGES = 3;

    /**
     * Returns up to {@link #MAX_OUTAGES} outages, the worst first, that began in the queried time
     * range and still last at {@code settledSecond}. Later time steps are ignored.
     */
    static List<Outage> ongoingIn(FilteredTraces filteredTraces, long settledSecond)
            throws InterruptedException {
        CountSpec spec = filteredTraces.spec();
        if (!filteredTraces.marked().canShowAbsence() || settledSecond < spec.startSecond()) {
            return List.of();
        }
        int steps = (int) spec.stepOf(Math.min(settledSecond, spec.endSecond())) + 1;
        Map<String, double[]> requests = new HashMap<>();
        Map<String, double[]> failures = new HashMap<>();
        for (var entry : filteredTraces.operations().of(CountKey.Kind.ENTRY).entrySet()) {
            double[] counts = Arrays.copyOf(entry.getValue().bySteps((int) spec.steps()), steps);
            requests.merge(entry.getKey().service(), counts, Outage::sum);
            if (entry.getKey().outcome() == TraceOutcome.FAILED) {
                failures.merge(entry.getKey().service(), counts, Outage::sum);
            }
        }
        return failures.keySet().stream()
                .flatMap(service -> of(service, requests.get(service), failures.get(service), spec))
                .sorted(Comparator.comparingDouble(Outage::failed).reversed())
                .limit(MAX_OUTAGES)
                .toList();
    }

    private static Stream<Outage> of(
            String service, double[] requests, double[] failures, CountSpec spec) {
        int first = requests.length;
        for (int step = first - 1;
                step >= 0 && failures[step] >= FAILING_SHARE * requests[step];
                step--) {
            first = failures[step] > 0 ? step : first;
        }
        // Skip the first step, since calls may still have been made before the outage began in it.
        int from = Math.min(first + 1, requests.length);
        double failed = Arrays.stream(failures).skip(from).sum();
        double before = Arrays.stream(requests).limit(first).sum();
        long start = spec.startSecond() + from * spec.stepSeconds();
        double growth = Arrays.stream(requests).skip(from).sum() / before;
        return failed < EVIDENCE || before == 0
                ? Stream.empty()
                : Stream.of(new Outage(service, start, failed, growth));
    }

    /**
     * Returns whether it is significant that a connection of this service has had no calls during
     * the outage. That is so if its {@code callsBefore} calls before the outage, scaled by the
     * service's requests, predict at least {@link #EVIDENCE} calls.
     */
    boolean misses(long callsBefore) {
        return callsBefore * growth >= EVIDENCE;
    }

    private static double[] sum(double[] some, double[] more) {
        double[] sums = new double[some.length];
        Arrays.setAll(sums, step -> some[step] + more[step]);
        return sums;
    }
}
