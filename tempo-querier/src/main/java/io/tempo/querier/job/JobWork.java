package io.tempo.querier.job;

import io.tempo.core.traceql.engine.SearchStats;

import java.util.List;
import java.util.UUID;

/**
 * What was done for the answer to a job, or to all jobs of a query.
 *
 * @param traces traces looked at
 * @param spans spans looked at
 * @param bytes bytes read from blocks
 * @param rowGroups row groups and live parts looked at
 * @param nanos time that queriers worked on it
 * @param unreadable what is wrong with data that could not be read
 * @param gone blocks among that data of which an object was not there: they may have been deleted
 *     since they were listed
 * @param flatTables those of the row groups that were read from an index
 */
public record JobWork(
        long traces,
        long spans,
        long bytes,
        int rowGroups,
        long nanos,
        List<String> unreadable,
        List<UUID> gone,
        int flatTables) {

    /** Nothing done. */
    public static final JobWork NONE = new JobWork(0, 0, 0, 0, 0, List.of());

    public JobWork {
        unreadable = List.copyOf(unreadable);
        gone = List.copyOf(gone);
    }

    /** Work that found every block whole or damaged. */
    public JobWork(
            long traces,
            long spans,
            long bytes,
            int rowGroups,
            long nanos,
            List<String> unreadable) {
        this(traces, spans, bytes, rowGroups, nanos, unreadable, List.of(), 0);
    }

    /** Both together; of {@code unreadable} and {@code gone}, this one's. */
    public JobWork plus(JobWork other) {
        return new JobWork(
                traces + other.traces,
                spans + other.spans,
                bytes + other.bytes,
                rowGroups + other.rowGroups,
                nanos + other.nanos,
                unreadable,
                gone,
                flatTables + other.flatTables);
    }

    /** The same work, and what could not be read. */
    public JobWork withUnreadable(List<String> messages) {
        return new JobWork(traces, spans, bytes, rowGroups, nanos, messages, gone, flatTables);
    }

    /** The same work, with so many of its row groups read from an index. */
    public JobWork withFlatTables(int count) {
        return new JobWork(traces, spans, bytes, rowGroups, nanos, unreadable, gone, count);
    }

    /** What the counters of a finished job say. */
    public static JobWork of(
            SearchStats stats,
            int rowGroups,
            long nanos,
            List<String> unreadable,
            List<UUID> gone) {
        return new JobWork(
                stats.inspectedTraces(),
                stats.inspectedSpans(),
                stats.inspectedBytes(),
                rowGroups,
                nanos,
                unreadable,
                gone,
                0);
    }
}
