package io.tempo.querier.diagnosis.incident;

import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.errors.ErrorImpact;
import io.tempo.querier.diagnosis.errors.ErrorReport;

import java.util.List;

/**
 * What went wrong in a time range. Shares are from 0 to 1, and durations in milliseconds.
 *
 * @param incidents the ongoing ones first, the worst first; then those that ended last
 * @param stepMs the precision of starts and ends
 * @param changes the comparison of the first incident, with values; may be null
 */
public record IncidentReport(
        List<Incident> incidents, long stepMs, ChangeReport changes, List<String> warnings) {

    /**
     * One fault, and the harm that it did.
     *
     * @param id as in {@link IncidentId}
     * @param kind errors, slower, more_calls or fewer_calls; or failing, if most requests have
     *     failed for as long as was looked back, so that there is no figure before
     * @param service the one that is most likely at fault, or that calls the dependency which is;
     *     "" if all services are silent
     * @param title the cause in a few words
     * @param harm the requests that were hit and their routes, in words
     * @param figure {@code before} and {@code inside} in words
     * @param text these three in one line
     * @param startUnixMs may be before the time range
     * @param endUnixMs may be after it; of an ongoing one, the end of the time range
     * @param before by kind: the share of requests with the error, the time that a request spends
     *     there, its calls, or the requests a minute; likewise {@code inside}
     * @param requests those that had the error or were slow; of a silence, those that still came
     * @param routes the root operations of these requests, the most frequent first
     * @param cause the group of errors; null for other kinds
     * @param shared what the failed or slow calls have in common
     * @param release the version of the affected spans, if that was new; may be null
     * @param consequences up to three other changes that belong to the same fault
     * @param query TraceQL for the spans of the operation
     * @param example one of the affected spans; may be null
     * @param compared the times for which {@code /api/changes} has the details; null if it is
     *     failing
     */
    public record Incident(
            String id,
            String kind,
            String service,
            String operation,
            String title,
            String harm,
            String figure,
            String text,
            long startUnixMs,
            long endUnixMs,
            boolean ongoing,
            double before,
            double inside,
            long requests,
            boolean estimated,
            List<ErrorReport.Root> routes,
            Cause cause,
            List<ErrorImpact.Field> shared,
            Release release,
            List<String> consequences,
            String query,
            ChangeReport.Example example,
            Comparison compared) {}

    /**
     * The error behind an incident.
     *
     * @param group its id in {@code /api/errors}
     */
    public record Cause(String group, String exceptionType, String message) {}

    /** A version, and the one that ran just before it. */
    public record Release(String version, String previous, long startUnixMs) {}

    /** The parameters of {@code /api/changes} with these names, in unix seconds. */
    public record Comparison(long start, long end, long baselineStart, long baselineEnd) {}
}
