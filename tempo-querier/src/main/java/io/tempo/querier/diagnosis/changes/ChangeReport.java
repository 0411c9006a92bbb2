package io.tempo.querier.diagnosis.changes;

import io.tempo.querier.diagnosis.SampleSize;
import io.tempo.querier.diagnosis.errors.ErrorImpact;

import java.util.List;

/**
 * What differs between two selections of traces. Durations are in milliseconds, shares from 0 to 1.
 *
 * @param findings the most important first; none if nothing changed
 * @param attributes values that are more frequent on the current side, in the operations of the
 *     first findings and those above them
 * @param values of the leading operations; empty unless they were asked for
 * @param tree the call trees of both sides as one, depth first
 */
public record ChangeReport(
        List<Finding> findings,
        int omittedFindings,
        List<ErrorImpact.Field> attributes,
        List<OperationValues> values,
        Side current,
        Side baseline,
        List<Node> tree,
        int omittedNodes,
        List<String> warnings) {

    /**
     * A change of one operation.
     *
     * @param service the one that is most likely at fault
     * @param peer the host or service that the operation calls, or ""
     * @param caller the service that calls the operation, or ""
     * @param kind slower, faster, errors, fewer_errors, more_calls or fewer_calls
     * @param before by kind: self time of a call, share of calls that fail, or calls per call of
     *     the parent (for a root, per minute)
     * @param message of a finding about errors, that of its example; else ""
     * @param deltaMs the change of time for a request that reaches the operation
     * @param nodes ids in the tree
     * @param query TraceQL for its spans
     * @param example null if the side has no such span; likewise {@code baselineExample}
     * @param shared of the first findings, what the slow or failed calls have in common, against
     *     the operation's other calls
     * @param usual whether the operation was as slow or failed as often before, so that the query
     *     only selects such requests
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
            double deltaMs,
            List<Integer> nodes,
            String query,
            Example example,
            Example baselineExample,
            List<ErrorImpact.Field> shared,
            boolean usual) {}

    public record Example(String traceID, String spanID) {}

    /**
     * One of the two selections.
     *
     * @param storedTraces as the total of the sample, without the weights of sampling thresholds
     * @param medianMs of the roots; likewise {@code p95Ms}
     * @param typicalTraceID of median duration among the requests that succeeded; "" if none did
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
            String typicalTraceID) {}

    /**
     * An operation on one path from a root.
     *
     * @param parent null for a root
     * @param current null if the side has no such call; likewise {@code baseline}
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
     * A node on one side. Calls and times are means per request of the node's root.
     *
     * @param requests the examined traces that have the node
     * @param errorShare of its calls
     */
    public record Stats(
            int requests, double calls, double selfMs, double totalMs, double errorShare) {}
}
