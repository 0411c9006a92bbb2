package io.tempo.querier.diagnosis;

import io.tempo.core.census.Census;
import io.tempo.core.census.CensusPlan;
import io.tempo.core.census.Stratum.Kind;
import io.tempo.core.names.Services;
import io.tempo.core.tempopb.TraceCall;

import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** Shortens the full names of services for a report, in the same way whichever traces it has. */
final class ServiceNames {

    private ServiceNames() {}

    /** Asks for all services of the selection's time only if some of these have a namespace. */
    static UnaryOperator<String> of(Population population, Collection<WeightedTrace> traces)
            throws InterruptedException {
        Set<String> services =
                traces.stream()
                        .flatMap(one -> one.calls().stream())
                        .map(TraceCall::getServiceName)
                        .collect(Collectors.toCollection(HashSet::new));
        traces.forEach(one -> services.add(one.name().service()));
        if (services.stream().anyMatch(Services::hasNamespace)) {
            Census census = population.storedCensus();
            if (!census.plan().counts(Kind.ENTRY)) {
                Selection range = population.selection();
                CensusPlan plan = range.plan(range.seconds(), Map.of(Kind.ENTRY, 0));
                census = population.source().census(plan, Optional.empty());
            }
            census.of(Kind.ENTRY).keySet().forEach(entry -> services.add(entry.service()));
        }
        return Services.shortener(services);
    }
}
