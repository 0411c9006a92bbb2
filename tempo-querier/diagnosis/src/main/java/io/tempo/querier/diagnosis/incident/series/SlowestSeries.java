package io.tempo.querier.diagnosis.incident.series;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.facts.plan.ReadBudget;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Chooses which series of a long range are searched for slowdowns. That search takes about 20 µs
 * for each step with requests, or a minute for thousands of series over two weeks. So the series
 * are ranked by the extra waiting time in their worst time step, and only the top ones are
 * searched. Slowdowns are ranked by extra waiting time too.
 */
public final class SlowestSeries {

    private record Ranked(RouteSeriesKey key, double addedMillis, int steps) {}

    private SlowestSeries() {}

    /** Returns the series of durations that are not to be searched; none if all can be. */
    public static Set<RouteSeriesKey> beyondLimit(SeriesSet series) {
        List<Ranked> ranked = new ArrayList<>();
        for (RouteSeriesKey key : series.keys()) {
            if (key.kind().hasBuckets()) {
                ranked.add(rank(key, series.of(key), series.grid().steps()));
            }
        }
        ranked.sort(Comparator.comparingDouble(Ranked::addedMillis).reversed());
        Set<RouteSeriesKey> skipped = new HashSet<>();
        long steps = 0;
        for (Ranked one : ranked) {
            steps += one.steps;
            if (steps > ReadBudget.SLOWDOWN_STEPS) {
                skipped.add(one.key);
            }
        }
        return skipped;
    }

    private static Ranked rank(RouteSeriesKey key, TimeSeries times, int steps) {
        double meanMillis = times.between(0, steps).meanMillis();
        double added = 0;
        int withRequests = 0;
        for (int step = 0; step < steps; step++) {
            RequestSums own = times.between(step, step + 1);
            if (own.stored() > 0) {
                withRequests++;
                added = Math.max(added, own.millis() - own.requests() * meanMillis);
            }
        }
        return new Ranked(key, added, withRequests);
    }
}
