package io.tempo.querier.diagnosis.population;

import io.tempo.core.cause.Outcome;
import io.tempo.core.counts.Stratum;
import io.tempo.core.counts.Tally;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.querier.diagnosis.Operation;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The spans of each operation, and its failed ones, with those that sampling has dropped. Spans are
 * counted exactly however traces are split. Immutable.
 */
public final class OperationCounts {

    /** Those of an operation that have an error, or those that have none. */
    private record Spans(String service, String operation, boolean failed) {}

    private final Map<Spans, Double> counts = new HashMap<>();
    private final Set<String> uncounted = new HashSet<>();
    private final Map<Spans, Double> origins = new HashMap<>();
    private final boolean areOriginsLumped;

    /** Without the services of which the census does not tell all operations apart. */
    public OperationCounts(Population population) throws InterruptedException {
        population.operations().tallies().forEach(this::add);
        counts.keySet().removeIf(spans -> !tellsApart(spans.service));
        population
                .errors()
                .tallies()
                .forEach(
                        (key, tally) -> {
                            TraceCause error = tally.fields();
                            origins.merge(
                                    new Spans(error.getServiceName(), error.getName(), true),
                                    tally.requests().value(),
                                    Double::sum);
                        });
        areOriginsLumped = population.errors().isCut();
    }

    private void add(Stratum stratum, Tally tally) {
        Spans spans =
                new Spans(
                        stratum.service(),
                        stratum.operation(),
                        stratum.outcome() != Outcome.NO_ERRORS);
        double count = (double) tally.count() * stratum.adjustedCount();
        counts.merge(spans, count, Double::sum);
        if (stratum.operation().equals(Stratum.OTHER_OPERATIONS)) {
            uncounted.add(stratum.service());
        }
    }

    public boolean tellsApart(String service) {
        return !uncounted.contains(service) && !uncounted.contains("");
    }

    private double of(Spans spans) {
        return counts.getOrDefault(spans, 0.0);
    }

    /** 0 if they were not counted. */
    public double spansOf(Operation operation) {
        return of(new Spans(operation.service(), operation.name(), false)) + failuresOf(operation);
    }

    public double failuresOf(Operation operation) {
        return of(new Spans(operation.service(), operation.name(), true));
    }

    /**
     * The traces in which an error began there; its failures if the errors are too many to tell
     * apart.
     */
    public double originsOf(Operation operation) {
        return areOriginsLumped
                ? failuresOf(operation)
                : origins.getOrDefault(new Spans(operation.service(), operation.name(), true), 0.0);
    }
}
