package io.tempo.querier.diagnosis.errors;

import io.tempo.querier.diagnosis.SampleSize;

import java.util.List;

/**
 * The errors in a selection of traces. All counts are of traces.
 *
 * @param failedRequests this and the next four: by {@link io.tempo.core.cause.Outcome}
 * @param backgroundTraces lone calls and connections with errors, which are no requests
 * @param incompleteRequests those that are in no group, because the span in which their error began
 *     has not arrived
 * @param estimated whether some of these figures come from the sample
 * @param groups new and growing ones first, then those that make requests fail, then the most
 *     frequent; noise last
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
     * Errors that began in one operation, with the same type, code, host and masked message.
     *
     * @param message masked where the messages differ
     * @param waitingFor of a time-out, the operation that it most often waited for; else ""
     * @param failed failed requests of which it is the cause; likewise {@code refused} and {@code
     *     cancelled}
     * @param handled requests that got over it
     * @param undecided the other requests that have it
     * @param background traces with it that are no requests
     * @param noise whether it has only those, or is the group of the refusals without a route
     * @param estimated whether its numbers of requests come from the sample
     * @param examinedTraces if these are fewer than its requests, its messages and roots are
     *     estimates
     * @param trend "new", "growing", "peaked" or ""
     * @param counts requests in each step of the report
     * @param firstUnixMs when its first span ended; likewise {@code lastUnixMs}
     * @param query TraceQL that finds its spans
     * @param examples the newest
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
            List<Example> examples) {}

    public record Message(String text, long count) {}

    /** The operation at the root of some requests. */
    public record Root(String service, String operation, long requests) {}

    public record Example(String traceID, String spanID, long startUnixMs, String message) {}
}
