package io.tempo.querier.incident;

import io.tempo.querier.diagnosis.ChangeReport;
import io.tempo.querier.diagnosis.ErrorImpact;

import java.util.List;

/**
 * What went wrong in a time range. Shares are from 0 to 1, and durations in milliseconds.
 *
 * @param incidents the ongoing ones first, then those that ended last; the worst first within each
 * @param stepMs the precision of starts and ends
 * @param changes the comparison of the first incident, with values; may be null
 */
public record IncidentReport(
        List<Incident> incidents, long stepMs, ChangeReport changes, List<String> warnings) {

    /**
     * A period in which one operation differed from the time before.
     *
     * @param kind errors, slower, more_calls or fewer_calls; or failing, if most calls have failed
     *     for as long as was looked back, so that there is no figure before
     * @param service the one that is most likely at fault
     * @param text the operation and its figures in one line
     * @param startUnixMs may be before the time range
     * @param endUnixMs of an ongoing one, the end of the time range
     * @param before as in {@link ChangeReport.Finding}; likewise {@code inside}
     * @param requests those that had the error, or else reached the operation in the period
     * @param cause the group of errors; null for other kinds
     * @param shared what the failed or slow calls have in common
     * @param release a version of the service that appeared at the start; null if none did
     * @param consequences the texts of the findings that follow from this one
     * @param query TraceQL for the spans of the operation
     * @param example a span with the error of the cause, if there is one; may be null
     * @param compared the times for which {@code /api/changes} has these figures; null if it is
     *     failing
     */
    public record Incident(
            String kind,
            String service,
            String operation,
            String text,
            long startUnixMs,
            long endUnixMs,
            boolean ongoing,
            double before,
            double inside,
            long requests,
            boolean estimated,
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

    public record Release(String version, String previous, long startUnixMs) {}

    /** The parameters of {@code /api/changes} with these names, in unix seconds. */
    public record Comparison(long start, long end, long baselineStart, long baselineEnd) {}
}
