package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.Maps;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.incident.series.AnomalyPeriod;
import io.tempo.querier.diagnosis.incident.series.BadRequestRate;
import io.tempo.querier.diagnosis.incident.series.RequestSums;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.StepGrid;
import io.tempo.querier.diagnosis.incident.series.TimeSeries;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds the times in which a rare route, such as a scheduled job, failed several times in a row
 * after it used to succeed. {@link ChangePointSearch} misses such failures, because its baseline of
 * one hour has too few runs, and because it treats the pause between two runs as the end of an
 * anomaly. This class extends its baseline into the past until it has enough runs.
 */
final class FailureStreaks {

    private static final int LEAST_FAILURES = 3;

    /** A route is rare if its runs are this far apart on average. Closer failures are retries. */
    private static final int LEAST_INTERVAL_SECONDS = 55;

    private static final int BASELINE_RUNS = 30;

    /** At the baseline's error rate, a streak must be at most this likely. */
    private static final double CHANCE = 0.002;

    private final StepGrid grid;
    private final SeriesSet series;
    private final List<RouteSeriesKey> keys;
    private final TimeSeries requests;
    private final TimeSeries failures;

    private FailureStreaks(SeriesSet series, List<RouteSeriesKey> keys) {
        this.series = series;
        this.keys = keys;
        grid = series.grid();
        requests = series.requestsTo(keys.getFirst());
        failures = series.sum(keys);
    }

    /** Returns the streaks in the given series, which are all failures of one route. */
    static List<ErrorAnomaly> in(SeriesSet series, List<RouteSeriesKey> keys) {
        StepGrid grid = series.grid();
        double runs = series.requestsTo(keys.getFirst()).stored(0, grid.steps());
        return runs * LEAST_INTERVAL_SECONDS > (double) grid.seconds(0, grid.steps())
                ? List.of()
                : new FailureStreaks(series, keys).find();
    }

    private List<ErrorAnomaly> find() {
        List<ErrorAnomaly> found = new ArrayList<>();
        if (failures.stored(0, grid.steps()) < LEAST_FAILURES) {
            return found;
        }
        double[] successes = successes();
        int from = -1;
        int to = -1;
        int failingSteps = 0;
        for (int step = 0; step <= grid.steps(); step++) {
            boolean isEnd = step == grid.steps();
            boolean succeeds = !isEnd && successes[step] > 0;
            if (from >= 0 && (isEnd || succeeds)) {
                if (failingSteps >= LEAST_FAILURES) {
                    examine(from, to, failingSteps, successes, !isEnd).ifPresent(found::add);
                }
                from = -1;
                failingSteps = 0;
            }
            if (!isEnd && !succeeds && failures.stored(step, step + 1) > 0) {
                from = from < 0 ? step : from;
                to = step + 1;
                failingSteps++;
            }
        }
        return found;
    }

    /**
     * Returns the successful runs of each step. A run and its error are counted at the times of
     * different spans, so each failure is assigned to the nearest run within its duration.
     */
    private double[] successes() {
        double[] left = new double[grid.steps()];
        for (int step = 0; step < left.length; step++) {
            left[step] = requests.stored(step, step + 1);
        }
        for (int step = 0; step < left.length; step++) {
            RequestSums failed = failures.between(step, step + 1);
            double open = failed.stored();
            double reach = 1 + failed.meanMillis() / 1000 / grid.stepSeconds();
            for (int distance = 0;
                    open > 0 && distance <= Math.min(reach, left.length);
                    distance++) {
                open -= take(left, step - distance, open);
                open -= take(left, step + distance, open);
            }
        }
        return left;
    }

    private static double take(double[] left, int step, double most) {
        if (step < 0 || step >= left.length) {
            return 0;
        }
        double taken = Math.min(most, left[step]);
        left[step] -= taken;
        return taken;
    }

    private Optional<ErrorAnomaly> examine(
            int from, int to, int failingSteps, double[] successes, boolean isOver) {
        int first = from;
        double succeeded = 0;
        while (first > 0 && succeeded + failures.stored(first, from) < BASELINE_RUNS) {
            succeeded += successes[--first];
        }
        BadRequestRate before =
                new BadRequestRate(requests.between(first, from), failures.between(first, from));
        double usual = (before.bad().stored() + 0.5) / (succeeded + before.bad().stored() + 1);
        RequestSums failed = failures.between(from, to);
        long interval = grid.seconds(from, to - 1) / (failingSteps - 1);
        if (interval < LEAST_INTERVAL_SECONDS
                || usual >= 0.5
                || Math.pow(usual, failingSteps) > CHANCE) {
            return Optional.empty();
        }
        List<RouteSeriesKey> seen =
                keys.stream().filter(key -> series.of(key).stored(from, to) > 0).toList();
        RouteSeriesKey any = seen.getFirst();
        // The streak goes on at least until the next run is due and has ended.
        int slack = (int) (3 * interval / 2 / grid.stepSeconds());
        return Optional.of(
                new ErrorAnomaly(
                        seen.size() == 1
                                ? any
                                : RouteSeriesKey.of(any.service(), any.route(), any.kind()),
                        new AnomalyPeriod(grid, from, to, isOver, slack),
                        Maps.toMap(seen, _ -> 0),
                        true,
                        true,
                        failed.requests() * (1 - before.value()),
                        before,
                        new BadRequestRate(failed, failed)));
    }
}
