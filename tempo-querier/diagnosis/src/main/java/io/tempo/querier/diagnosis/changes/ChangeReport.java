package io.tempo.querier.diagnosis.changes;

import io.tempo.querier.diagnosis.SampleSize;
import io.tempo.querier.diagnosis.errors.ErrorImpact;

import java.util.List;

/**
 * The differences between the current traces and a baseline, as {@code /api/changes} returns them.
 * Durations are in milliseconds, and shares are from 0 to 1.
 *
 * @param findings the most important first; empty if nothing changed
 * @param errors between two runs, the errors that are new and then those that are gone
 * @param runs the runs that the server selected; otherwise null
 * @param attributes the attribute values that are more frequent in the current traces than in the
 *     baseline. Only the operations of the top three findings and their ancestors are examined
 * @param values the attribute values in the operations of the top three findings; empty unless they
 *     were requested
 * @param attributePlan null if attributes were read. Otherwise {@code attributes}, {@code values}
 *     and {@link Finding#shared} are empty, and this is the {@link AttributeComparisonPlan} for
 *     reading them
 * @param tree the merged call tree of both samples, in depth-first order
 */
public record ChangeReport(
        List<Finding> findings,
        int omittedFindings,
        List<ChangedError> errors,
        AppRuns runs,
        List<ErrorImpact.Field> attributes,
        List<OperationValues> values,
        String attributePlan,
        Side current,
        Side baseline,
        List<Node> tree,
        int omittedNodes,
        List<String> warnings) {

    /**
     * A change of one operation.
     *
     * @param service the service that is most likely at fault
     * @param peer the host or service that the operation calls, or ""
     * @param caller the service that calls the operation, or ""
     * @param kind slower, faster, errors, fewer_errors, more_calls or fewer_calls
     * @param message for a finding about errors, the error message of its example; otherwise ""
     * @param before the figure in the baseline. Depending on the kind, it is the self time of a
     *     call, the share of calls that fail, or the calls per call of the parent (for a root, per
     *     minute)
     * @param after the figure in the current traces
     * @param further the less important changes of the same operation, which {@code text} also
     *     names
     * @param deltaMs the change in duration for a request that reaches the operation
     * @param nodes the ids of the operation's nodes in the tree
     * @param query TraceQL that finds the operation's spans
     * @param example a span from the current traces; null if there is none
     * @param baselineExample a span from the baseline; null if there is none
     * @param shared the attribute values that distinguish the slow or failed calls from the
     *     operation's other calls; only for the top three findings
     * @param usual whether the operation was just as slow, or had each of its errors just as often,
     *     earlier, so that the difference comes only from what the filter selects. False between
     *     versions
     */
    public record Finding(
            String service,
            String operation,
            String peer,
            String caller,
            String kind,
            String text,
            String message,
            double before,
            double after,
            List<Change> further,
            double deltaMs,
            List<Integer> nodes,
            String query,
            Example example,
            Example baselineExample,
            List<ErrorImpact.Field> shared,
            boolean usual) {}

    /** One figure of an operation that has changed, with the meanings of a {@link Finding}'s. */
    public record Change(String kind, double before, double after) {}

    /**
     * An error that only one of two runs has.
     *
     * @param kind new or gone
     * @param text the counts in words, such as "0 of 40 → 2 of 40 requests"
     * @param before the requests with the error in the previous run
     * @param after those in the newest run
     * @param inFindings whether a finding says the same
     * @param query TraceQL that finds the spans with the error
     * @param example null if there is none
     */
    public record ChangedError(
            String kind,
            String service,
            String operation,
            String message,
            String text,
            long before,
            long after,
            boolean inFindings,
            String query,
            Example example) {}

    /** An example span, given by its hexadecimal ids. */
    public record Example(String traceID, String spanID) {}

    /**
     * A summary of the current traces or of the baseline.
     *
     * @param storedTraces the number of stored traces that the sample represents, not scaled up for
     *     sampling before storage
     * @param medianMs the median duration of the requests
     * @param p95Ms the 95th percentile of these durations
     * @param typicalTraceID a successful request of median duration; "" if none succeeded
     * @param empty whether there are no traces, or a run lacks the requests or jobs that the other
     *     has
     */
    public record Side(
            String query,
            long startUnixMs,
            long endUnixMs,
            SampleSize sample,
            long storedTraces,
            double failedShare,
            double medianMs,
            double p95Ms,
            String typicalTraceID,
            boolean empty) {}

    /**
     * A node of the merged call tree: an operation at one path from a root.
     *
     * @param parent the id of the parent node; null for a root
     * @param current null if the current traces have no such call
     * @param baseline null if the baseline has no such call
     * @param deltaMs the change of {@link Stats#selfMs}
     */
    public record Node(
            int id,
            Integer parent,
            int depth,
            String service,
            String operation,
            String peer,
            Stats current,
            Stats baseline,
            double deltaMs) {}

    /**
     * The calls and times of a node of the call tree, in the current traces or in the baseline.
     * Calls and times are averages per request to the node's root.
     *
     * @param requests the number of sampled traces that contain the node
     * @param errorShare the share of the node's calls that have an error
     */
    public record Stats(
            int requests, double calls, double selfMs, double totalMs, double errorShare) {}
}
