package io.tempo.querier.job;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * The statistics of one job, or of all jobs of a query, such as the bytes read and the read errors.
 *
 * @param traces traces looked at
 * @param spans spans looked at
 * @param bytes bytes read from blocks
 * @param rowGroups row groups and live parts looked at
 * @param nanos time that queriers worked on it
 * @param unreadable messages about data that could not be read
 * @param gone blocks among that data of which an object was not there: they may have been deleted
 *     since they were listed
 * @param steps how often each way of reading a row group was chosen, and each reason to run again
 *     occurred; in words, for {@code explain}
 */
public record JobWorkStats(
        long traces,
        long spans,
        long bytes,
        int rowGroups,
        long nanos,
        List<String> unreadable,
        List<UUID> gone,
        Map<String, Integer> steps) {

    /** The step of a row group that was read from an index. */
    public static final String FLAT_TABLE = "answered from the flat table";

    /** The step of a job on a replica whose recent spans another replica may have too. */
    public static final String POSSIBLE_DUPLICATES = "met recent spans that may be stored twice";

    /** Statistics in which all counts are zero. */
    public static final JobWorkStats NONE = new JobWorkStats(0, 0, 0, 0, 0, List.of());

    public JobWorkStats {
        unreadable = List.copyOf(unreadable);
        gone = List.copyOf(gone);
        steps = Map.copyOf(steps);
    }

    /** Work that found every block whole or damaged. */
    public JobWorkStats(
            long traces,
            long spans,
            long bytes,
            int rowGroups,
            long nanos,
            List<String> unreadable) {
        this(traces, spans, bytes, rowGroups, nanos, unreadable, List.of(), Map.of());
    }

    /**
     * Adds two sets of statistics. The result keeps only this one's {@code unreadable} and {@code
     * gone}.
     */
    public JobWorkStats plus(JobWorkStats other) {
        return new JobWorkStats(
                traces + other.traces,
                spans + other.spans,
                bytes + other.bytes,
                rowGroups + other.rowGroups,
                nanos + other.nanos,
                unreadable,
                gone,
                sum(steps, other.steps));
    }

    /** Returns a copy with these messages about unreadable data. */
    public JobWorkStats withUnreadable(List<String> messages) {
        return new JobWorkStats(traces, spans, bytes, rowGroups, nanos, messages, gone, steps);
    }

    /** Returns a copy with further steps counted. */
    public JobWorkStats plusSteps(Map<String, Integer> more) {
        return new JobWorkStats(
                traces, spans, bytes, rowGroups, nanos, unreadable, gone, sum(steps, more));
    }

    /** Returns a copy that records that some work was repeated, and why. */
    public JobWorkStats ranAgain(String reason) {
        return plusSteps(Map.of("ran again: " + reason, 1));
    }

    private static Map<String, Integer> sum(Map<String, Integer> a, Map<String, Integer> b) {
        Map<String, Integer> sum = new HashMap<>(a);
        b.forEach((step, count) -> sum.merge(step, count, Integer::sum));
        return sum;
    }

    /** The row groups that were read from an index. */
    public int flatTables() {
        return steps.getOrDefault(FLAT_TABLE, 0);
    }

    
}
