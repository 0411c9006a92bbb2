package io.tempo.querier;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.columns.Bounds;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.RecentPartitions;
import io.tempo.core.recent.RecentPartitions.NotOwnedException;
import io.tempo.core.recent.RecentView;
import io.tempo.core.recent.SegmentSlice;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.split.FragmentSource;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.ExcludedStoredBlocks;
import io.tempo.querier.job.IndexTask;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.JobTooLargeException;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.PluginTask;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceSubset;

import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Runs query jobs on the recent data of the Kafka partitions that this live-store consumes.
 * Thread-safe.
 */
public final class PartitionJobRunner {

    /** About what a span takes in a block. */
    private static final long SPAN_BYTES = 80;

    /** Under load there is always some lag, which must not make every trace a partial one. */
    private static final Duration USUAL_LAG = Duration.ofSeconds(5);

    private final RecentPartitions recent;
    private final int processors;
    private final boolean failOnHighLag;
    private final Clock clock;
    private final ScanScheduler scheduler;
    private final Counter lagged;

    /**
     * Creates a runner.
     *
     * @param processors how many jobs run at a time
     * @param failOnHighLag whether an answer says so if it may lack spans that have been
     *     acknowledged and not read yet
     * @param scheduler the scheduler that all jobs of the process share
     */
    public PartitionJobRunner(
            RecentPartitions recent,
            int processors,
            boolean failOnHighLag,
            Clock clock,
            ScanScheduler scheduler,
            MeterRegistry metrics) {
        this.recent = recent;
        this.processors = processors;
        this.failOnHighLag = failOnHighLag;
        this.clock = clock;
        this.scheduler = scheduler;
        this.lagged = metrics.counter("tempo_live_store_lagged_requests");
    }

    /**
     * The result of a job, with the live-store's lag.
     *
     * @param result says what may be missing if the live-store is too far behind
     * @param lag the live-store's lag, if that matters for the result; zero otherwise
     * @param older blocks in the result that are too old for the job to have named them as stored
     */
    public record Outcome(JobResult result, Duration lag, List<UUID> older) {}

    /**
     * Runs a job; see {@link io.tempo.querier.job.JobRunner#run}.
     *
     * @throws NotOwnedException if a partition is not one of this process'
     * @throws JobTooLargeException if its partitions have too much data to share it
     * @throws IllegalArgumentException if the job is not about a partition
     */
    public Outcome run(Job job, JobControl control) throws NotOwnedException {
        if (!(job.scope() instanceof JobScope.Partitions scope)) {
            throw new IllegalArgumentException("a live-store job must name partitions");
        }
        try (PartitionViews views = PartitionViews.open(recent, job.tenant(), scope)) {
            ExcludedStoredBlocks.Naming naming = scope.stored().naming();
            if (naming == ExcludedStoredBlocks.Naming.NOT_YET && !views.sections().isEmpty()) {
                JobResult list = JobResult.empty(job, control);
                return new Outcome(list.withSections(views.sections()), Duration.ZERO, List.of());
            }
            JobResult result = scheduler.run(job, control, running -> run(job, views, running));
            List<String> unreadable = new ArrayList<>(result.work().unreadable());
            unreadable.addAll(views.missing());
            Duration lag = isTooOld(job.task(), views.lag()) ? views.lag() : Duration.ZERO;
            if (!lag.isZero()) {
                lagged.increment();
                String cause = views.isCutOff() ? ", and gets no response from Kafka" : "";
                unreadable.add(scope.name() + ": its live-store " + words(lag) + cause);
            }
            List<UUID> older =
                    views.parts().stream()
                            .filter(part -> part.endNanos() < scope.stored().sinceNanos())
                            .map(RecentPart::blockId)
                            .toList();
            result = new JobResult(result.answer(), result.work().withUnreadable(unreadable));
            if (views.parts().stream().anyMatch(RecentPart::hasPossibleDuplicates)) {
                result =
                        result.withWork(
                                result.work()
                                        .plusSteps(Map.of(JobWorkStats.POSSIBLE_DUPLICATES, 1)));
            }
            if (naming != ExcludedStoredBlocks.Naming.ALL) {
                result = result.withSections(views.sections());
            }
            return new Outcome(result, lag, older);
        }
    }

    private JobResult run(Job job, PartitionViews views, JobResources control) {
        return switch (job) {
            case Job.Scan(_, SearchTask search, _, _) -> {
                JobResult result = search(job, search, views, control);
                List<TraceMatch> found = ((Answer.Traces) result.answer()).traces();
                yield new JobResult(
                        new Answer.Traces(found, views.moment(), List.of()), result.work());
            }
            case Job.Scan scan -> visit(job, scan.task(), views.parts(), views, control);
            case Job.PluginScan scan -> {
                Function<LivePart, List<SegmentSlice>> slices =
                        live -> live.slices(scan.task().queryStartNanos(), views.completeNanos());
                yield RunnerPlugin.INSTANCE
                        .get()
                        .scan(
                                scan,
                                control,
                                scheduler,
                                run -> views.parts().forEach(part -> run.visit(part, slices)));
            }
            case Job.Recent asked ->
                    new FragmentJobRun(control, new ReadErrors())
                            .ofRecent(job.tenant(), asked.task(), views.parts());
            case Job.PluginJoin _, Job.Index _, Job.FindSplit _ ->
                    throw new AssertionError("their scopes are no partitions");
            case Job.Lookup(_, Task.OfTraces<?> traces, _) ->
                    TraceLookupJobRun.of(
                            traces, control, scheduler, run -> views.parts().forEach(run::visit));
        };
    }

    private JobResult search(
            Job job, SearchTask search, PartitionViews views, JobResources control) {
        if (search.since() == 0) {
            return visit(job, search, views.parts(), views, control);
        }
        RecentView.Arrivals arrivals = views.since(search.since());
        return visit(job, search.among(arrivals.traces()), arrivals.parts(), views, control);
    }

    private JobResult visit(
            Job job,
            Task.OfTables<?> task,
            List<RecentPart> parts,
            PartitionViews views,
            JobResources control) {
        List<RecentPart> wanted = new ArrayList<>();
        long bytes = 0;
        for (RecentPart part : parts) {
            if (part.startNanos() <= task.endNanos() && part.endNanos() >= task.startNanos()) {
                wanted.add(part);
                bytes += bytes(part);
            }
        }
        int asked = job.scope().partitionCount();
        int share =
                PartitionsPerJobPolicy.partitions(
                        asked, bytes, recent.partitionCount(), processors);
        if (share < asked) {
            throw new JobTooLargeException(
                    "the partitions have about " + bytes + " bytes to scan", share);
        }
        if (task instanceof SeriesTask series
                && task.usesIndex()
                && job.subset().equals(TraceSubset.ALL)) {
            Function<RecentPart, JobResult> scan =
                    part ->
                            ScanJobRun.of(
                                    task, job.subset(), control, scheduler, run -> run.visit(part));
            return scheduler.localSeries().of(series, wanted, control, scan);
        }
        Bounds window = new Bounds(task.startNanos(), task.endNanos());
        boolean joins =
                job.subset().joinsRecent()
                        && parts.stream()
                                .anyMatch(p ->
                                        FragmentSource.areNear(
                                                FragmentSource.of(p).times(), window));
        return ScanJobRun.of(
                task,
                job.subset(),
                control,
                scheduler,
                joins
                        ? run -> run.visitWhole(wanted, views.parts())
                        : run -> wanted.forEach(run::visit));
    }

    private static long bytes(RecentPart part) {
        return switch (part) {
            case LivePart live -> live.spanCount() * SPAN_BYTES;
            case BlockPart block -> block.meta().size();
        };
    }

    /** Whether what the live-store has not read yet may be of the time that is asked for. */
    private boolean isTooOld(Task<?> task, Duration lag) {
        if (!failOnHighLag || lag.isZero()) {
            return false;
        }
        return switch (task) {
            case Task.OfTables<?> tables -> {
                long endMillis = TimeUnit.NANOSECONDS.toMillis(tables.endNanos());
                yield clock.millis() - lag.toMillis() < endMillis;
            }
            case PluginTask.Scan<?> scan ->
                    clock.millis() - lag.toMillis() < 1000 * scan.endSecond();
            case Task.OfTraces<?> traces -> lag.compareTo(USUAL_LAG) > 0;
            // The scan of the same query reports the lag.
            case Task.OfParts<?> _, PluginTask.Join<?> _, IndexTask<?> _ -> false;
        };
    }

    private static String words(Duration lag) {
        if (lag.compareTo(RecentPartitions.KEPT_AT_MOST) > 0) {
            return "has not read it yet";
        }
        return lag.compareTo(Duration.ofSeconds(1)) < 0
                ? "is " + lag.toMillis() + " ms behind"
                : "is " + lag.toSeconds() + " s behind";
    }
}
