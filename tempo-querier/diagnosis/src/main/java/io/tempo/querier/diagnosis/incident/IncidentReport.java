package io.tempo.querier.diagnosis.incident;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.errors.ErrorImpact;
import io.tempo.querier.diagnosis.errors.ErrorReport;

import java.util.List;

/**
 * The incidents of a time range, as {@code /api/incidents} returns them. Shares are from 0 to 1,
 * and durations are in milliseconds.
 *
 * @param incidents the ongoing incidents in order of decreasing severity, followed by the ended
 *     ones from newest to oldest
 * @param stepMs the precision of starts and ends
 * @param changes the comparison of the first incident with its baseline, including attribute
 *     values; may be null
 */
public record IncidentReport(
        List<Incident> incidents, long stepMs, ChangeReport changes, List<String> warnings) {

    /**
     * One fault, and the harm that it did. In JSON, the fields of {@code description}, {@code time}
     * and {@code impact} are those of the incident itself.
     *
     * @param id see {@link IncidentId}
     * @param environment "" if the affected services state none
     * @param service the service that is most likely at fault, or that calls the dependency at
     *     fault; "" if all services are silent
     * @param cause the error group behind the incident; null unless it is about errors
     * @param shared the attribute values that the failed or slow calls have in common
     * @param release the version of the affected spans, if that version was new; may be null
     * @param consequences up to three other changes that belong to the same fault
     * @param query TraceQL that finds the spans of the operation
     * @param affectedQuery TraceQL that finds the failed or slow spans, in the incident's
     *     environment
     * @param example one of the affected spans; may be null
     * @param compared the time ranges to pass to {@code /api/changes} for details; null for the
     *     kind {@link IncidentKind#FAILING}
     * @param chart null unless it was asked for
     */
    public record Incident(
            String id,
            IncidentKind kind,
            Severity severity,
            String environment,
            String service,
            String operation,
            @JsonUnwrapped Description description,
            @JsonUnwrapped Time time,
            @JsonUnwrapped Impact impact,
            Cause cause,
            List<ErrorImpact.Field> shared,
            Release release,
            List<String> consequences,
            String query,
            String affectedQuery,
            ChangeReport.Example example,
            Comparison compared,
            @JsonInclude(JsonInclude.Include.NON_NULL) Chart chart) {}

    /**
     * An incident in words.
     *
     * @param title the cause in a few words
     * @param harm the affected requests and their routes
     * @param figure the most telling number before and during the incident, such as "5 ms → 104 ms"
     * @param text the title, the harm and the figure in one line
     */
    public record Description(String title, String harm, String figure, String text) {}

    /**
     * When an incident happened.
     *
     * @param startUnixMs may be before the queried time range
     * @param endUnixMs may be after the queried time range; for an ongoing incident, the end of
     *     that range
     * @param becameBaseline whether the fault has lasted for a day. Its end is then no recovery
     * @param withoutTraffic whether it ended only because its routes have had too few requests
     *     since to show a recovery
     * @param occurrences how often the fault has occurred in close succession, including this time
     * @param firstStartUnixMs the start of the first of these occurrences
     */
    public record Time(
            long startUnixMs,
            long endUnixMs,
            boolean ongoing,
            boolean becameBaseline,
            boolean withoutTraffic,
            int occurrences,
            long firstStartUnixMs) {}

    /**
     * An incident's figure before, during and after it.
     *
     * @param unit {@code share}, {@code ms}, {@code calls} or {@code perMinute}
     * @param values one for each step; null where there were no requests
     */
    public record Chart(
            String title, String unit, long startUnixMs, long stepMs, List<Double> values) {}

    /**
     * The harm of an incident in numbers.
     *
     * @param before the most telling number, in the hour before. Depending on the kind, it is the
     *     share of requests with the error, the time that a request spends in the slow place, the
     *     calls of a request, or the requests a minute
     * @param inside the same number during the incident
     * @param requests the requests that failed, or else had the error or were slow; if traffic
     *     stopped, the requests that still arrived
     * @param estimated whether {@code requests} or {@code inside} is an estimate. The texts of the
     *     {@link Description} say "about" before it
     * @param routes the root operations of these requests, the most frequent first
     */
    public record Impact(
            double before,
            double inside,
            long requests,
            boolean estimated,
            List<ErrorReport.Root> routes) {}

    /**
     * The error behind an incident.
     *
     * @param group the id of the error's group in {@code /api/errors}
     * @param groups the ids of all groups of the incident, beginning with that one
     */
    public record Cause(String group, String exceptionType, String message, List<String> groups) {}

    /**
     * A newly deployed version, with the version that ran just before it and the time of its first
     * request.
     */
    public record Release(String version, String previous, long startUnixMs) {}

    /**
     * The time ranges of an incident and of the healthy time to compare it with, in Unix seconds.
     * The fields are the parameters of {@code /api/changes} with the same names.
     */
    public record Comparison(long start, long end, long baselineStart, long baselineEnd) {}
}
