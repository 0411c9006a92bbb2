package io.tempo.querier;

import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.split.FragmentSource;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.SourceSlice;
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
        SourceSlice share,
        HashRange range,
        JobRunner liveStores,
        JobControl control,
        ReadErrors unreadable)
        implements FragmentSource {
    @Override
    public Bounds times() {
        return share.times();
    }

    @Override
    public TraceIds ids(int run) {
        return TraceIds.union(
                ask(new Task.ListRecent(Optional.of(range), false)).stream()
                        .flatMap(ids -> ids.bySource().stream())
                        .toList());
    }

    @Override
    public Optional<List<TraceTable>> fragments(TraceIds ids, ReadThrottle gate) {
        List<TraceTable> tables = new ArrayList<>();
        for (Answer.Spans answer : ask(new Task.ReadRecent(ids))) {
            if (answer.next().isPresent()) {
                return Optional.empty();
            }
            gate.beforeDecode(answer.memoryBytes());
            tables.add(new SpanTable(TraceColumns.of(answer.spans())));
        }
        return Optional.of(tables);
    }

    private <A extends Answer> List<A> ask(Task<A> task) {
        PlannedJob all = PlannedJob.of((Scope.Partitions) share.source(), share.tenant(), task);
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
