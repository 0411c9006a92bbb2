package io.tempo.querier.diagnosis.incident;

import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.errors.ErrorImpact;
import io.tempo.querier.diagnosis.errors.ErrorReport;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The cause, the impact and the examples of an incident. Each kind of anomaly has a class that
 * finds these, such as {@link ErrorDescriber}, and returns them to the {@link IncidentDescriber}.
 *
 * @param cause the anomaly that gives the incident its title
 * @param measured the anomaly whose values before and during the incident are shown to users
 * @param error null unless the incident is about errors
 */
record Findings(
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
        Map<List<String>, Long> sums =
                roots.collect(
                        Collectors.groupingBy(
                                root -> List.of(root.service(), root.operation()),
                                Collectors.summingLong(ErrorReport.Root::requests)));
        return sums.entrySet().stream()
                .map(
                        sum ->
                                new ErrorReport.Root(
                                        sum.getKey().getFirst(),
                                        sum.getKey().getLast(),
                                        sum.getValue()))
                .sorted(
                        Comparator.comparingLong((ErrorReport.Root root) -> -root.requests())
                                .thenComparing(ErrorReport.Root::operation)
                                .thenComparing(ErrorReport.Root::service))
                .toList();
    }
}
