package io.tempo.querier.diagnosis;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tempo.core.names.Services;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.tempopb.TraceCall;
import io.tempo.core.traceql.metrics.TimeAxis;

import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** Shortens the full names of services for a report, in the same way whichever traces it has. */
final class ServiceNames {

    private ServiceNames() {}

    /** Asks for all services of the selection's time only if some of these have a namespace. */
    static UnaryOperator<String> of(
            TraceSource source, Selection selection, Collection<WeightedTrace> traces)
            throws InterruptedException {
        Set<String> services =
                traces.stream()
                        .flatMap(one -> one.trace().details().calls().stream())
                        .map(TraceCall::getServiceName)
                        .collect(Collectors.toCollection(HashSet::new));
        traces.forEach(one -> services.add(one.name().service()));
        if (services.stream().anyMatch(Services::hasNamespace)) {
            long start = SECONDS.toNanos(selection.startSeconds());
            TimeAxis axis = TimeAxis.instant(start, start + SECONDS.toNanos(selection.seconds()));
            source.metrics("{ } | count_over_time() by (span:service)", axis, 0)
                    .series()
                    .forEach(one -> services.add(KeyValues.text(one.labels(), "span:service")));
        }
        return Services.shortener(services);
    }
}
