package io.tempo.lifecycle;

import static io.tempo.lifecycle.Mismatch.require;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.simulation.Client.Response;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Compares the counts of {@code /api/requests} and {@code /api/errors} with the visible spans. */
final class DiagnosisChecks {

    private static final List<String> OUTCOMES =
            List.of(
                    "failedRequests",
                    "refusedRequests",
                    "cancelledRequests",
                    "handledRequests",
                    "undecidedRequests",
                    "backgroundTraces");

    private final Model model;
    private final Queries queries;
    private final VisibleSpans visible;
    private final Comparisons comparisons;

    DiagnosisChecks(Model model, Queries queries, VisibleSpans visible, Comparisons comparisons) {
        this.model = model;
        this.queries = queries;
        this.visible = visible;
        this.comparisons = comparisons;
    }

    /** The top span of a fragment can count as a request, if its root is missing or far away. */
    void checkRequests(long start) {
        Response response = queries.requests(start);
        List<ModelSpan> roots =
                visible.throughSecond(start, queries.nowSecond, span -> span.parent == null);
        int orphans =
                copies(visible.throughSecond(start, queries.nowSecond, s -> !isWhole(s.trace)));
        double count = response.json().path("requests").asDouble();
        double extra = Math.clamp(count - roots.size(), 0, orphans);
        comparisons.checkCount("requests", response, count - extra, roots);
    }

    /** No root fails, so each trace with an error is a request that has handled it. */
    void checkErrors(long start) {
        Response response = queries.errors(start);
        Set<String> shown = new HashSet<>(comparisons.openIds(List.of(response)));
        visible.all.stream().filter(visible::contains).forEach(span -> shown.add(span.value));
        for (String value : StoredValues.valuesIn(response.json().toString())) {
            require(shown.contains(value), "error groups", "%s is hidden: %s", value, response);
        }
        double total = OUTCOMES.stream().mapToDouble(o -> response.json().path(o).asDouble()).sum();
        compareErrors(
                "traces with errors",
                response,
                total,
                start,
                span -> span.isError || hasRecord(span),
                this::isWhole);
        for (String service : List.of("cart", "stock")) {
            double count = 0;
            for (JsonNode group : response.json().path("groups")) {
                if (group.path("service").asText().equals(service)
                        && group.path("exceptionType").asText().isEmpty()) {
                    count += group.path("requests").asDouble();
                }
            }
            // An error with a log record is in another group, and a failed parent may only have
            // passed its child's error on. Traces with either are uncertain.
            compareErrors(
                    "errors of " + service,
                    response,
                    count,
                    start,
                    span -> span.isError && span.service.equals(service),
                    trace ->
                            isWhole(trace)
                                    && trace.spans.stream()
                                            .noneMatch(s -> hasRecord(s) || isBelowError(s)));
        }
    }

    private static boolean isBelowError(ModelSpan span) {
        return span.isError
                && Stream.iterate(span.parent, Objects::nonNull, s -> s.parent)
                        .anyMatch(s -> s.isError);
    }

    private boolean hasRecord(ModelSpan span) {
        return span.trace.spans.stream()
                .anyMatch(s -> s.isLogRecord && span.equals(s.parent) && visible.contains(s));
    }

    /** A certain trace with an error counts once. In other traces, each error may count or not. */
    private void compareErrors(
            String what,
            Response response,
            double count,
            long start,
            Predicate<ModelSpan> isError,
            Predicate<ModelTrace> isCertain) {
        Map<ModelTrace, ModelSpan> oneOfEach = new HashMap<>();
        visible.throughSecond(start, queries.nowSecond, isError.and(s -> isCertain.test(s.trace)))
                .forEach(s -> oneOfEach.put(s.trace, s));
        int uncertain =
                copies(
                        visible.throughSecond(
                                start,
                                queries.nowSecond,
                                isError.and(s -> !isCertain.test(s.trace))));
        double extra = Math.clamp(count - oneOfEach.size(), 0, uncertain);
        comparisons.checkCount(what, response, count - extra, List.copyOf(oneOfEach.values()));
        model.coverage.addIf(count > 0, Mechanism.COUNTED_ERRORS);
    }

    /** Whether the diagnosis sees a trace as one tree, in which each span is stored once. */
    private boolean isWhole(ModelTrace trace) {
        return !trace.isScattered
                && !model.oracle.wrongClocks.mayHaveSeparated(trace)
                && trace.spans.stream()
                        .filter(visible::containsSpan)
                        .allMatch(s ->
                                s.repeats == 0 && (s.parent == null || visible.contains(s.parent)));
    }

    private static int copies(List<ModelSpan> spans) {
        return spans.stream().mapToInt(span -> span.copies + span.repeats).sum();
    }
}
