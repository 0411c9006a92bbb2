package io.tempo.querier.frontend;

import io.tempo.core.traceql.metrics.PartialSeries;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.frontend.index.BlockSelection;
import io.tempo.querier.frontend.index.RollupAnswers;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SeriesTask;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Adds up the series of a metrics query, in order, since sums of floats depend on it. */
final class SeriesMerger implements Merger {

    /** Jobs to begin with; their results show how many fit in memory. */
    private static final int FIRST_JOBS = 32;

    private final QuerySession session;
    private final SeriesTask task;
    private final int maxSeries;
    private final PartialSeries all;

    /** The answer has at most {@code maxSeries} series; 0 for no limit. */
    SeriesMerger(QuerySession session, SeriesTask task, int maxSeries) {
        this.session = session;
        this.task = task;
        this.maxSeries = maxSeries;
        this.all = task.plan().empty(session::hold);
    }

    /** Asks the rollups, and scans what they cannot answer. */
    MetricsAnswer answer(PartialAnswers<MetricsAnswer> partial) throws InterruptedException {
        BlockSelection selection = session.selector().open(session.blocks(), task);
        Optional<SplitTraces> split =
                task.needsWholeTraces()
                        ? Optional.of(new SplitTraces(session, task))
                        : Optional.empty();
        List<PlannedJob> jobs = new ArrayList<>();
        if (split.isPresent()) {
            jobs.addAll(split.get().findAll());
            selection.exclude(task.condition());
            selection.withSplitTraces(split.get().blocks());
        }
        RollupAnswers.add(task.plan(), selection, all);
        selection.exclude(task.condition());
        var config = session.config().metrics();
        for (PlannedJob scan : session.newestFirst(task, selection, config.targetBytesPerJob())) {
            split.map(traces -> traces.without(scan)).orElse(Stream.of(scan)).forEach(jobs::add);
        }
        jobs.sort(PlannedJob.NEWEST_FIRST);
        session.run(
                jobs,
                this,
                config.concurrentJobs(),
                run -> partial.changed(() -> finish(firstIntervalAfter(run.completeFromNanos()))));
        return finish(0);
    }

    @Override
    public void merge(PlannedJob job, JobResult result) {
        all.add(task.answerOf(result).series());
    }

    @Override
    public long memoryBytes() {
        return all.memoryBytes();
    }

    @Override
    public RampUp rampUp(List<PlannedJob> jobs) {
        return RampUp.ofStored(FIRST_JOBS, () -> 0);
    }

    private MetricsAnswer finish(int fromInterval) {
        List<Series> series = task.plan().finish(all);
        boolean truncated = maxSeries > 0 && series.size() >= maxSeries;
        List<Series> shown = truncated ? List.copyOf(series.subList(0, maxSeries)) : series;
        long samples = shown.stream().mapToLong(Series::sampleCount).sum();
        session.hold(all.memoryBytes() + samples * Series.SAMPLE_BYTES);
        return new MetricsAnswer(
                task.plan().request().axis(),
                shown,
                fromInterval,
                truncated,
                all.warnings(),
                session.work());
    }

    /** The first interval all of which is after a time. */
    private int firstIntervalAfter(long nanos) {
        TimeAxis axis = task.plan().request().axis();
        if (nanos < axis.startNanos()) {
            return 0;
        }
        int interval = axis.interval(nanos);
        return interval < 0 ? axis.intervals() : interval + 1;
    }
}
