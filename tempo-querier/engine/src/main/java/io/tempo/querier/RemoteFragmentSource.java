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
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.JobTooLargeException;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceColumns;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads trace ids and fragments from the recent data of another process, which is a live-store or a
 * replica.
 *
 * @param range only the trace ids in this hash range are listed
 * @param liveStores runs jobs on partitions
 * @param unreadable receives the descriptions of data that the other process could not read
 */
record RemoteFragmentSource(
        TenantId tenant,
        JobScope.Partitions partitions,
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
        } catch (JobTooLargeException moved) {
            return all.split(1).stream().map(this::run).map(task::answerOf).toList();
        }
    }

    private JobResult run(PlannedJob job) {
        JobResult result = liveStores.run(job.job(), control);
        unreadable.add(result.work());
        return result;
    }
}
