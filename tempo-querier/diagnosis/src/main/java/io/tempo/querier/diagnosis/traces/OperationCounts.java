package io.tempo.querier.diagnosis.traces;

import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.counts.CountHistogram;
import io.tempo.core.counts.CountKey;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.querier.diagnosis.Operation;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The number of spans and of failed spans for each operation in a set of traces. The numbers
 * include an estimate of the spans that an SDK or a collector dropped by sampling. Each span counts
 * once, even if its trace is stored in several blocks. Immutable.
 */
public final class OperationCounts {

    /** Identifies either the failed spans of an operation or its other spans. */
    private record Spans(String service, String operation, boolean failed) {}

    private final Map<Spans, Double> counts = new HashMap<>();
    private final Set<String> uncounted = new HashSet<>();
    private final Map<Spans, Double> origins = new HashMap<>();
    private final boolean areOriginsLumped;

    /**
     * Counts the operations in some traces. Services with too many operations to count separately
     * are left out.
     */
    public OperationCounts(FilteredTraces filteredTraces) throws InterruptedException {
        filteredTraces.operations().tallies().forEach(this::add);
        counts.keySet().removeIf(spans -> !tellsApart(spans.service));
        filteredTraces
                .errors()
                .tallies()
                .forEach((key, tally) -> {
                    TraceCause error = tally.fields();
                    origins.merge(
                            new Spans(error.getServiceName(), error.getName(), true),
                            tally.requests().value(),
                            Double::sum);
                });
        areOriginsLumped = filteredTraces.errors().isCut();
    }

    private void add(CountKey stratum, CountHistogram histogram) {
        Spans spans =
                new Spans(
                        stratum.service(),
                        stratum.operation(),
                        stratum.outcome() != TraceOutcome.NO_ERRORS);
        double count = (double) histogram.count() * stratum.adjustedCount();
        counts.merge(spans, count, Double::sum);
        if (stratum.operation().equals(CountKey.OTHER_OPERATIONS)) {
            uncounted.add(stratum.service());
        }
    }

    /**
     * Returns whether each operation of the service was counted separately, and none under {@link
     * CountKey#OTHER_OPERATIONS}.
     */
    public boolean tellsApart(String service) {
        return !uncounted.contains(service) && !uncounted.contains("");
    }

    private double of(Spans spans) {
        return counts.getOrDefault(spans, 0.0);
    }

    /**
     * Returns the number of spans of an operation; 0 if its service has too many operations to
     * count separately.
     */
    public double spansOf(Operation operation) {
        return of(new Spans(operation.service(), operation.name(), false)) + failuresOf(operation);
    }

    /**
     * Returns the number of an operation's spans that have an error; 0 if its service has too many
     * operations to count separately.
     */
    public double failuresOf(Operation operation) {
        return of(new Spans(operation.service(), operation.name(), true));
    }

    /**
     * Returns the number of traces in which an error began in the operation. If there were too many
     * distinct errors to count separately, it returns the operation's failed spans instead.
     */
    public double originsOf(Operation operation) {
        return areOriginsLumped
                ? failuresOf(operation)
                : origins.getOrDefault(new Spans(operation.service(), operation.name(), true), 0.0);
    }
}
