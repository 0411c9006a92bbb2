package io.tempo.querier.diagnosis;

import io.tempo.core.cause.Outcome;
import io.tempo.core.census.Census;
import io.tempo.core.census.Stratum;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The spans of each operation, and its failed ones, with those that sampling has dropped. Spans are
 * counted exactly however traces are split. Immutable.
 */
final class OperationCounts {

    /** Those of an operation that have an error, or those that have none. */
    record Spans(String service, String operation, boolean failed) {}

    private final Map<Spans, Double> counts = new HashMap<>();

    /** Without the services of which the census does not tell all operations apart. */
    OperationCounts(Census census) {
        Set<String> uncounted = new HashSet<>();
        for (Stratum one : census.tallies().keySet()) {
            if (one.kind() != Stratum.Kind.ENTRY && one.kind() != Stratum.Kind.INNER) {
                continue;
            }
            if (one.operation().equals(Stratum.OTHER_OPERATIONS)) {
                uncounted.add(one.service());
            } else {
                boolean failed = one.outcome() != Outcome.NO_ERRORS;
                double spans = (double) census.tallies().get(one).count() * one.adjustedCount();
                counts.merge(new Spans(one.service(), one.operation(), failed), spans, Double::sum);
            }
        }
        counts.keySet()
                .removeIf(spans -> uncounted.contains(spans.service) || uncounted.contains(""));
    }

    /** 0 if they were not counted; likewise in the other methods. */
    double of(Spans spans) {
        return counts.getOrDefault(spans, 0.0);
    }

    double spansOf(Operation operation) {
        return of(new Spans(operation.service(), operation.name(), false)) + failuresOf(operation);
    }

    double failuresOf(Operation operation) {
        return of(new Spans(operation.service(), operation.name(), true));
    }
}
