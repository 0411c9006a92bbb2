package io.tempo.querier.diagnosis.incident;

import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.errors.ErrorImpact;
import io.tempo.querier.diagnosis.errors.ErrorReport;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/**
 * The cause, the impact and the examples of an incident. Each kind of anomaly has a class that
 * finds these, such as {@link ErrorDescriber}, and returns them to the {@link IncidentDescriber}.
 *
 * @param cause the anomaly that gives the incident its title
 * @param measured the anomaly whose values before and during the incident are shown to users
 * @param error null unless the incident is about errors
 */
record IncidentFindings(
        IncidentKind kind,
        Anomaly cause,
        Anomaly measured,
        String title,
        String harm,
        IncidentReport.Cause error,
        Spans spans,
        Requests requests) {

    /**
     * The affected spans.
     *
     * @param query TraceQL for all spans of the operation, or for those of the error
     * @param affectedQuery TraceQL for the failed or slow spans only
     * @param example may be null
     */
    record Spans(
            String operation,
            String query,
            String affectedQuery,
            ChangeReport.Example example,
            List<ErrorImpact.Field> shared) {}

    /** The affected requests, with their root operations and the times of the first and last. */
    record Requests(
            long count,
            boolean isEstimate,
            List<ErrorReport.Root> routes,
            long firstUnixMs,
            long lastUnixMs) {}

    /** Adds up the requests of equal root operations, and returns the most frequent first. */
    static List<ErrorReport.Root> mostFirst(Stream<ErrorReport.Root> roots) {
        BinaryOperator<ErrorReport.Root> plus =
                (a, b) ->
                        new ErrorReport.Root(
                                a.service(), a.operation(), a.requests() + b.requests());
        Map<List<String>, ErrorReport.Root> sums = new HashMap<>();
        roots.forEach(root -> sums.merge(List.of(root.service(), root.operation()), root, plus));
        return sums.values().stream()
                .sorted(
                        Comparator.comparingLong((ErrorReport.Root root) -> -root.requests())
                                .thenComparing(ErrorReport.Root::operation)
                                .thenComparing(ErrorReport.Root::service))
                .toList();
    }
}
