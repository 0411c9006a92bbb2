package io.tempo.querier;

import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.split.FragmentSource;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.SplitJobException;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceColumns;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The recent data that a live-store or an instance has of some partitions.
 *
 * @param range only the ids in it are listed
 * @param liveStores runs jobs on partitions
 * @param unreadable takes what they could not read
 */
record RemoteFragmentSource(
        TenantId tenant,
        Scope.Partitions partitions,
        Bounds times,
        HashRange range,
        JobRunner liveStores,
        JobControl control,
        ReadErrors unreadable)
        implements FragmentSource {

    @Override
    public TraceIds ids(int run) {
        return TraceIds.union(
                ask(new Task.ListRecent(Optional.of(range), false)).stream()
                        .flatMap(ids -> ids.bySource().stream())
                        .toList());
    }

    @Override
    public Optional<List<TraceTable>> fragments(TraceIds ids, ReadThrottle throttle) {
        List<TraceTable> tables = new ArrayList<>();
        for (Answer.Spans answer : ask(new Task.ReadRecent(ids))) {
            if (answer.next().isPresent()) {
                return Optional.empty();
            }
            throttle.beforeDecode(answer.memoryBytes());
            tables.add(new SpanTable(TraceColumns.of(answer.spans())));
        }
        return Optional.of(tables);
    }

    private <A extends Answer> List<A> ask(Task.OfRecent<A> task) {
        PlannedJob all = PlannedJob.of(new Job.Recent(tenant, task, partitions));
        try {
            return List.of(task.answerOf(run(all)));
        } catch (SplitJobException moved) {
            return all.split(1).stream().map(this::run).map(task::answerOf).toList();
        }
    }

    private JobResult run(PlannedJob job) {
        JobResult result = liveStores.run(job.job(), control);
        unreadable.add(result.work());
        return result;
    }
}
