package io.tempo.querier.frontend;

import io.tempo.core.block.BlockMeta;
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
import java.util.stream.Stream;

/** Adds up the series of a metrics query, in order, since sums of floats depend on it. */
final class SeriesMerger implements Merger {

    /** Jobs to begin with; their results show how many fit in memory. */
    private static final int FIRST_JOBS = 32;

    /**
     * Rollups count the parts of split traces. Up to so many bytes of blocks are scanned instead.
     */
    private static final long MAX_SCANNED_BYTES = 4L << 30;

    /** Likewise, for a query that allows an estimate. */
    private static final long MAX_ESTIMATE_BYTES = 512 << 20;

    private final QuerySession session;
    private final SeriesTask task;
    private final int maxSeries;
    private final PartialSeries all;
    private final List<String> warnings = new ArrayList<>();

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
        session.run(
                task.needsWholeTraces() ? wholeTraceJobs(selection) : scans(selection),
                this,
                session.config().metrics().concurrentJobs(),
                run -> partial.changed(() -> finish(firstIntervalAfter(run.completeFromNanos()))));
        return finish(0);
    }

    /** The jobs for what the indexes leave. */
    private List<PlannedJob> scans(BlockSelection selection) throws InterruptedException {
        addRollups(selection);
        selection.exclude(task.condition());
        return session
                .newestFirst(task, selection, session.config().metrics().targetBytesPerJob())
                .stream()
                .map(job -> job.with(job.job().subset().within(task.subset())))
                .toList();
    }

    private void addRollups(BlockSelection selection) throws InterruptedException {
        if (task.subset().isAll()) {
            RollupAnswers.add(task.plan(), selection, all);
        }
    }

    private List<PlannedJob> wholeTraceJobs(BlockSelection selection) throws InterruptedException {
        long bytes =
                session.blocks().stream()
                        .filter(selection::isIndexed)
                        .mapToLong(BlockMeta::size)
                        .sum();
        long limit = task.allowsEstimate() ? MAX_ESTIMATE_BYTES : MAX_SCANNED_BYTES;
        if (bytes > limit) {
            addRollups(selection);
            if (selection.hasAnswers()) {
                warnings.add(
                        "in over %d MiB of blocks, traces that are split between blocks count part by part; a shorter time range is exact"
                                .formatted(limit >> 20));
            }
        }
        SplitTraces split = new SplitTraces(session, task, block -> !selection.isScanned(block));
        List<PlannedJob> ofAll = split.findAll();
        List<PlannedJob> joins = task.subset().isAll() ? ofAll : split.joins(_ -> task.subset());
        selection.exclude(task.condition());
        selection.withSplitTraces(split.blocks());
        return Stream.concat(joins.stream(), scans(selection).stream().flatMap(split::without))
                .sorted(PlannedJob.NEWEST_FIRST)
                .toList();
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
                Stream.concat(warnings.stream(), all.warnings().stream()).toList(),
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
