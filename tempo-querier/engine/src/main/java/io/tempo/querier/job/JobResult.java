package io.tempo.querier.job;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.Bounds;
import io.tempo.core.model.TraceIds;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The result of a query job: its answer and its statistics.
 *
 * @param work the job's statistics
 * @param starts holds the start times of all traces and spans of the tables that were looked at, in
 *     unix nanoseconds; empty if unknown. Any window around it selects all of them
 * @param sections of the span log that a live-store has not left out, by the ids of their blocks;
 *     empty if it has not said which
 */
public record JobResult(
        Answer answer, JobWorkStats work, Optional<Bounds> starts, Optional<List<UUID>> sections) {

    /** Creates a result without a list of sections. */
    public JobResult(Answer answer, JobWorkStats work, Optional<Bounds> starts) {
        this(answer, work, starts, Optional.empty());
    }

    /** Creates a result without the time range of its data. */
    public JobResult(Answer answer, JobWorkStats work) {
        this(answer, work, Optional.empty());
    }

    /** A result without data, with the reasons why some is missing. */
    public static JobResult empty(Job job, JobControl control, String... unreadable) {
        Answer answer =
                switch (job.task()) {
                    case Task.OfTables<?> task -> task.begin(control, () -> TraceIds.NONE).answer();
                    case Task.OfParts<?> task -> task.nothing();
                    case PluginTask<?> task -> task.emptyAnswer();
                    case IndexTask<?> task -> throw new IllegalArgumentException("an index job reads no recent data");
                    case Task.FindTraces task -> new Answer.Places(List.of());
                    case Task.ReadTrace _, Task.ReadTraces _ ->
                            new Answer.Spans(
                                    TracesData.getDefaultInstance(), Optional.empty(), false);
                    case Task.ReadOutline task ->
                            new Answer.Outline(new TraceOutline(), Optional.empty());
                };
        return new JobResult(answer, JobWorkStats.NONE.withUnreadable(List.of(unreadable)))
                .withSections(List.of());
    }

    /** Returns a copy with other statistics. */
    public JobResult withWork(JobWorkStats other) {
        return new JobResult(answer, other, starts, sections);
    }

    public JobResult withSections(List<UUID> blocks) {
        return new JobResult(answer, work, starts, Optional.of(blocks));
    }
}
