package io.tempo.querier.diagnosis.errors;

import com.fasterxml.jackson.annotation.JsonIgnore;

import io.tempo.querier.diagnosis.SampleSize;

import java.util.List;

/**
 * The errors in the traces that a filter selects, as {@code /api/errors} returns them. All counts
 * are numbers of traces.
 *
 * @param failedRequests the requests that failed. The next four fields count the requests that had
 *     an error but did not fail, with one field for each such {@link
 *     io.tempo.core.cause.TraceOutcome}
 * @param backgroundTraces the traces that have errors but are not requests, such as a trace that
 *     consists of one outgoing call or connection
 * @param incompleteRequests requests that are in no group, because the span in which their error
 *     began has not arrived
 * @param estimated whether some of these figures are estimates
 * @param groups the error groups. New and growing groups come first, then those that fail requests,
 *     then the most frequent ones. Groups that count as noise come last
 */
public record ErrorReport(
        long failedRequests,
        long refusedRequests,
        long handledRequests,
        long undecidedRequests,
        long cancelledRequests,
        long backgroundTraces,
        long incompleteRequests,
        boolean estimated,
        SampleSize sample,
        long startUnixMs,
        long stepMs,
        List<Group> groups,
        int omittedGroups,
        List<String> warnings) {

    /**
     * Errors that began in one operation, with the same type, code, host and message, apart from
     * ids and numbers.
     *
     * @param message the message, with placeholders if the messages differ
     * @param waitingFor for a time-out, the operation that it most often waited for; otherwise ""
     * @param failed the failed requests that this error caused. {@code refused} and {@code
     *     cancelled} count the other outcomes that it caused
     * @param handled the requests that recovered from the error
     * @param undecided the remaining requests that have the error
     * @param background the traces with the error that are not requests
     * @param noise whether the group has only background traces, or collects the requests refused
     *     for lack of a route
     * @param estimated whether the request counts are estimates
     * @param examinedTraces if this is less than {@code requests}, the counts of messages and roots
     *     are estimates
     * @param trend "new", "growing", "peaked" or ""
     * @param counts the requests in each time step of the report
     * @param firstUnixMs when the first span with the error ended
     * @param lastUnixMs when the last span with the error ended
     * @param query TraceQL that finds the spans with the error
     * @param omittedRoots how many root operations {@code roots} leaves out; a lower bound if
     *     {@code examinedTraces} is less than {@code requests}
     * @param failedRoots as {@code roots}, of only the requests that the error failed
     * @param examples the newest occurrences, those that failed their request first
     */
    public record Group(
            String id,
            String service,
            String operation,
            String exceptionType,
            String code,
            String peer,
            String message,
            String waitingFor,
            List<Message> messages,
            long requests,
            long failed,
            long refused,
            long handled,
            long undecided,
            long cancelled,
            long background,
            boolean noise,
            boolean estimated,
            int examinedTraces,
            String trend,
            List<Long> counts,
            long firstUnixMs,
            long lastUnixMs,
            String query,
            List<Root> roots,
            int omittedRoots,
            @JsonIgnore List<Root> failedRoots,
            List<Example> examples) {}

    /** An error message as it was sent, and the number of requests that have it. */
    public record Message(String text, long count) {}

    /** A root operation, and the number of affected requests that began with it. */
    public record Root(String service, String operation, long requests) {}

    /** One span that has the error. */
    public record Example(String traceID, String spanID, long startUnixMs, String message) {}
}
