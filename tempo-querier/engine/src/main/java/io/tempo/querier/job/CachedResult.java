package io.tempo.querier.job;

import io.tempo.core.columns.Bounds;
import io.tempo.core.traceql.metrics.PartialSeries;
import io.tempo.core.traceql.metrics.TimeAxis;

import java.util.List;
import java.util.Optional;

/**
 * The cached result of a job. It also decides whether the result is valid for the same query with
 * another time range. Immutable.
 */
public final class CachedResult {

    private final long startNanos;
    private final long endNanos;
    private final Optional<Bounds> starts;
    private final long floorNanos;
    private final JobWorkStats work;
    private final Content content;

    private sealed interface Content {}

    /** An answer that merging does not change. */
    private record Shared(Answer answer) implements Content {}

    /**
     * Series are encoded: that leaves out the empty intervals, and lets them move to a new axis.
     */
    // The array is never compared, and never changed.
    @SuppressWarnings("ArrayRecordComponent")
    private record EncodedSeries(byte[] bytes, TimeAxis axis) implements Content {}

    /**
     * Keeps a result that has not been merged yet.
     *
     * @param floorNanos the highest {@link io.tempo.querier.job.JobControl#floorNanos} of its job
     */
    public CachedResult(Task<?> task, JobResult result, long floorNanos) {
        this.startNanos = task instanceof Task.OfTables<?> scan ? scan.startNanos() : 0;
        this.endNanos = task instanceof Task.OfTables<?> scan ? scan.endNanos() : 0;
        this.starts = result.starts();
        this.floorNanos = floorNanos;
        JobWorkStats done = result.work();
        this.work =
                new JobWorkStats(done.traces(), done.spans(), 0, done.rowGroups(), 0, List.of());
        this.content =
                task instanceof SeriesTask series
                        ? new EncodedSeries(
                                series.answerOf(result).series().toBytes(),
                                series.plan().request().axis())
                        : new Shared(result.answer());
    }

    /** Whether a task has no window or the same one, or both windows hold all of the job's data. */
    public boolean holdsFor(Task<?> asked) {
        if (!(asked instanceof Task.OfTables<?> task)
                || (task.startNanos() == startNanos && task.endNanos() == endNanos)) {
            return true;
        }
        // A metrics query leaves out the first nanosecond of its window.
        long from = Math.max(startNanos, task.startNanos()) + 1;
        long to = Math.min(endNanos, task.endNanos());
        if (starts.isEmpty() || !starts.get().isWithin(from, to)) {
            return false;
        }
        return !(content instanceof EncodedSeries series)
                || ((SeriesTask) task).plan().canReuse(series.axis, starts.get());
    }

    /** A search's answer may lack traces that rank below this; 0 if it lacks none. */
    public long floorNanos() {
        return floorNanos;
    }

    /** The result for a task that it {@linkplain #holdsFor holds for}. */
    public JobResult resultFor(Task<?> task) {
        Answer answer =
                switch (content) {
                    case Shared shared -> shared.answer;
                    case EncodedSeries series ->
                            new Answer.Series(
                                    PartialSeries.fromBytes(
                                            ((SeriesTask) task).plan(), series.bytes, series.axis));
                };
        return new JobResult(answer, work, starts);
    }

    /** Heap bytes of the answer, roughly. */
    public long memoryBytes() {
        return switch (content) {
            case EncodedSeries series -> series.bytes.length;
            case Shared shared -> shared.answer.memoryBytes();
        };
    }
}
