package io.tempo.querier.diagnosis.incident;

import io.tempo.core.index.facts.SeriesList;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.TimeGrid;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.plan.ReadBudget;

import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.stream.Stream;

/** Reads the time series of all routes for one request. Not thread-safe. */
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
    private SeriesList coarse;

    /** The result of the latest {@link #read}. */
    private SeriesSet searched;

    private boolean isOverfull;

    SeriesReader(DiagnosisSession session, int stepSeconds, long rangeEnd) {
        this.session = session;
        this.stepSeconds = stepSeconds;
        this.rangeEnd = rangeEnd;
    }

    /** Reads the series of a grid. The grids of all calls must have the same coarse steps. */
    SeriesSet read(TimeGrid grid) throws InterruptedException {
        if (coarse == null && grid.coarseSteps() > 0) {
            coarse = routes(grid.firstSecond(), grid.fineSecond(), TimeGrid.COARSE_SECONDS);
        }
        SeriesList fine = routes(grid.fineSecond(), grid.second(grid.steps()), stepSeconds);
        isOverfull = fine.isOverfull();
        searched = of(grid, coarse == null ? List.of(fine) : List.of(coarse, fine));
        return searched;
    }

    /** Returns whether the series that were read leave no memory for those of a filter. */
    boolean isOverfull() {
        return isOverfull;
    }

    SeriesSet of(TimeGrid grid, SeriesList list) {
        return of(grid, List.of(list));
    }

    private SeriesSet of(TimeGrid grid, List<SeriesList> lists) {
        Stream<SeriesSet.Term> terms = lists.stream().flatMap(SeriesSet::termsOf);
        return SeriesSet.of(grid, terms, session::holdJoin);
    }

    private SeriesList routes(long start, long end, int step) throws InterruptedException {
        long first = Math.max(0, start);
        long last =
                Math.min(
                        end - 1,
                        Math.max(rangeEnd, session.now().getEpochSecond() - RECENT_SECONDS));
        return session.routes(DiagnosisFilter.of("", first, Math.max(first, last)), step);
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
                        : TimeGrid.summedStepFor(Math.max(stepSeconds, TimeGrid.COARSE_SECONDS));
        TimeGrid grid = TimeGrid.covering(start, end, step);
        return of(grid, routes(grid.firstSecond(), grid.second(grid.steps()), step));
    }
}
