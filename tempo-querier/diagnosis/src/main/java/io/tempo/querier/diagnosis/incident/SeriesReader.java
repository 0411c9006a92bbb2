package io.tempo.querier.diagnosis.incident;

import io.tempo.core.facts.RouteSeriesAccumulator;
import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.core.index.file.Cacheable;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.SlowestSeries;
import io.tempo.querier.diagnosis.incident.series.StepGrid;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.facts.plan.ReadBudget;

import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Set;
import java.util.stream.Stream;

/** Reads the time series of all routes for one request, and searches them. Not thread-safe. */
final class SeriesReader {

    /**
     * The spans of the last minute are costly to read, so they are read only if the queried range
     * itself includes them.
     */
    static final long RECENT_SECONDS = 60;

    private static final int HISTORY_STEP_SECONDS = 60;

    private final DiagnosisSession session;
    private final int stepSeconds;
    private final long rangeEnd;

    /** The series of the coarse steps; null until they are read. */
    private RouteSeriesAccumulator coarse;

    /** The result of the latest {@link #detect}, and this request's copy of its series. */
    private Search latest;

    private SeriesSet searched;

    /** All that a {@link Search} depends on besides the spans. No filter is part of it. */
    private record SearchKey(StepGrid grid, int arrivedStep, boolean isLong) {}

    /**
     * The anomalies among all traces, which requests share. Immutable.
     *
     * @param series only to be copied
     * @param anomalies those of each set of {@link SeriesSet#byEnvironment}
     */
    private record Search(
            SeriesSet series,
            List<ErrorPools.Pooled> anomalies,
            boolean skipsSeries,
            boolean isOverfull,
            long memoryBytes)
            implements Cacheable {}

    SeriesReader(DiagnosisSession session, int stepSeconds, long rangeEnd) {
        this.session = session;
        this.stepSeconds = stepSeconds;
        this.rangeEnd = rangeEnd;
    }

    /**
     * Finds the incidents among all traces. The grids of all calls must have the same coarse steps.
     *
     * @param arrivedSecond all spans before this second have arrived
     * @param isLong whether only the {@link SlowestSeries} are searched for slowdowns
     */
    List<DetectedIncident> detect(StepGrid grid, long arrivedSecond, boolean isLong)
            throws InterruptedException {
        SearchKey key = new SearchKey(grid, grid.stepOf(arrivedSecond), isLong);
        DiagnosisFilter time = timeOf(grid.firstSecond(), grid.second(grid.steps()));
        searched = null;
        long replaced = latest == null ? 0 : latest.memoryBytes;
        latest = session.sharedOfRoutes(key, time, replaced, Search.class, () -> search(key));
        searched = searched == null ? latest.series.copy(session::holdJoin) : searched;
        List<SeriesSet> environments = searched.byEnvironment();
        List<DetectedIncident> found = new ArrayList<>();
        for (int i = 0; i < environments.size(); i++) {
            found.addAll(
                    DetectedIncident.of(latest.anomalies.get(i), environments.get(i), rangeEnd));
        }
        return found;
    }

    private Search search(SearchKey key) throws InterruptedException {
        StepGrid grid = key.grid;
        if (coarse == null && grid.coarseSteps() > 0) {
            coarse = routes(grid.firstSecond(), grid.fineSecond(), StepGrid.COARSE_SECONDS);
        }
        RouteSeriesAccumulator fine =
                routes(grid.fineSecond(), grid.second(grid.steps()), stepSeconds);
        List<RouteSeriesAccumulator> lists = coarse == null ? List.of(fine) : List.of(coarse, fine);
        searched = of(grid, lists);
        Set<RouteSeriesKey> skipped = key.isLong ? SlowestSeries.beyondLimit(searched) : Set.of();
        List<ErrorPools.Pooled> anomalies = new ArrayList<>();
        for (SeriesSet one : searched.byEnvironment()) {
            anomalies.add(DetectedIncident.anomaliesIn(one, skipped, key.arrivedStep));
        }
        return new Search(
                searched.copy(_ -> {}),
                anomalies,
                !skipped.isEmpty(),
                fine.isOverfull(),
                lists.stream().mapToLong(RouteSeriesAccumulator::memoryBytes).sum());
    }

    /** Returns whether some series were not searched for slowdowns. */
    boolean skipsSeries() {
        return latest.skipsSeries;
    }

    /** Returns whether the series that were read leave no memory for those of a filter. */
    boolean isOverfull() {
        return latest.isOverfull;
    }

    SeriesSet of(StepGrid grid, RouteSeriesAccumulator list) {
        return of(grid, List.of(list));
    }

    private SeriesSet of(StepGrid grid, List<RouteSeriesAccumulator> lists) {
        Stream<SeriesSet.Term> terms = lists.stream().flatMap(SeriesSet::termsOf);
        return SeriesSet.of(grid, terms, session::holdJoin);
    }

    private RouteSeriesAccumulator routes(long start, long end, int step)
            throws InterruptedException {
        return session.routes(timeOf(start, end), step);
    }

    private DiagnosisFilter timeOf(long start, long end) {
        long first = Math.max(0, start);
        long last =
                Math.min(
                        end - 1,
                        Math.max(rangeEnd, session.now().getEpochSecond() - RECENT_SECONDS));
        return DiagnosisFilter.of("", first, Math.max(first, last));
    }

    /** Returns the day before each of some incidents, which is read on first use. */
    SeverityRules.History historyBefore(List<DetectedIncident> incidents) {
        LongSummaryStatistics starts =
                incidents.stream().mapToLong(DetectedIncident::start).summaryStatistics();
        return new SeverityRules.History() {
            private SeriesSet series;

            @Override
            public SeriesSet series() throws InterruptedException {
                if (series == null) {
                    series =
                            history(
                                    Math.max(0, starts.getMin() - SeverityRules.HISTORY_SECONDS),
                                    starts.getMax());
                }
                return series;
            }
        };
    }

    private SeriesSet history(long start, long end) throws InterruptedException {
        long points = searched.keys().size() * (end - start) / HISTORY_STEP_SECONDS;
        boolean isSmall =
                stepSeconds <= HISTORY_STEP_SECONDS && points <= ReadBudget.MAX_HISTORY_POINTS;
        if (!isSmall && start >= searched.grid().firstSecond()) {
            return searched;
        }
        int step =
                isSmall
                        ? HISTORY_STEP_SECONDS
                        : StepGrid.summedStepFor(Math.max(stepSeconds, StepGrid.COARSE_SECONDS));
        StepGrid grid = StepGrid.covering(start, end, step);
        return of(grid, routes(grid.firstSecond(), grid.second(grid.steps()), step));
    }
}
