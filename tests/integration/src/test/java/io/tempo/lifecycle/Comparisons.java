package io.tempo.lifecycle;

import static io.tempo.lifecycle.Mismatch.require;

import static java.util.stream.Collectors.toSet;

import io.tempo.simulation.Client.Response;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Compares results with those that follow from the {@link VisibleSpans}. They must be equal, except
 * for estimates and for <em>open</em> traces. A trace is open if a warning explains the absence of
 * one of its spans, in the result or in the scan, or if a clock that was behind may have split it.
 */
final class Comparisons {

    /** How far a marked estimate may be from the true count. */
    private static final double TOLERANCE = 0.25;

    private final Model model;
    private final VisibleSpans visible;

    /** Cached, because a warning is explained by a search of all objects. */
    private final Map<Warnings, Set<ModelTrace>> openTraces = new HashMap<>();

    Comparisons(Model model, VisibleSpans visible) {
        this.model = model;
        this.visible = visible;
    }

    /** Compares lists of trace IDs or of span values, including their order. */
    void checkList(
            String what, List<Response> responses, List<String> found, List<String> expected) {
        Set<String> open = openIds(responses);
        List<String> certain = found.stream().filter(id -> !open.contains(id)).toList();
        require(
                certain.equals(expected.stream().filter(id -> !open.contains(id)).toList()),
                what,
                "extra %s, missing %s; found %s, expected %s; %s %s",
                certain.stream().filter(id -> !expected.contains(id)).toList(),
                expected.stream().filter(id -> !found.contains(id) && !open.contains(id)).toList(),
                found,
                expected,
                responses.getLast().request(),
                Warnings.of(responses));
    }

    /** An estimate must be close. Another count must be exact, apart from what warnings explain. */
    void checkCount(String what, Response response, double count, List<ModelSpan> expected) {
        Warnings warnings = visible.warningsOf(List.of(response));
        Set<ModelTrace> open = openTraces(warnings);
        double least = expected.stream().filter(span -> !open.contains(span.trace)).count();
        double most = 0;
        Set<ModelSpan> possible = new HashSet<>(expected);
        for (ModelTrace trace : open) {
            if (trace.spans.stream().anyMatch(visible::isUnknown)) {
                possible.addAll(trace.spans);
            }
        }
        for (ModelSpan span : possible) {
            most += warnings.mostCopies(model, span);
        }
        if (Warnings.isSample(response) || !response.json().path("estimated").isEmpty()) {
            least = Math.floor(least * (1 - TOLERANCE));
            most = Math.ceil(most * (1 + TOLERANCE));
        }
        require(
                least <= count && count <= most,
                what,
                "%.1f, expected %.0f to %.0f; %s",
                count,
                least,
                most,
                response);
    }

    /** The IDs of the open traces, and the values of their spans that may be visible. */
    Set<String> openIds(List<Response> responses) {
        Set<String> ids = new HashSet<>();
        for (ModelTrace trace : openTraces(visible.warningsOf(responses))) {
            ids.add(trace.id);
            trace.spans.stream()
                    .filter(span -> !model.oracle.mustBeHidden(span))
                    .forEach(span -> ids.add(span.value));
        }
        return ids;
    }

    private Set<ModelTrace> openTraces(Warnings warnings) {
        return openTraces.computeIfAbsent(warnings, this::findOpenTraces);
    }

    private Set<ModelTrace> findOpenTraces(Warnings warnings) {
        Predicate<ModelSpan> mayLack = warnings.explainAbsence(model).or(visible::isUnknown);
        WrongClocks clocks = model.oracle.wrongClocks;
        return visible.all.stream()
                .filter(span -> mayLack.test(span) || clocks.mayHaveSeparated(span.trace))
                .filter(span -> !model.oracle.mustBeHidden(span))
                .map(span -> span.trace)
                .collect(toSet());
    }
}
