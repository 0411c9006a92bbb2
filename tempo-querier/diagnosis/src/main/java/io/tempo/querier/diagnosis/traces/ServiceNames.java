package io.tempo.querier.diagnosis.traces;

import io.tempo.core.counts.CountKey.Kind;
import io.tempo.core.counts.CountTable;
import io.tempo.core.names.ServiceNamer;
import io.tempo.querier.diagnosis.DiagnosisFilter;

import java.util.HashSet;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Shortens the full names of services for a report. A service gets the same short name in every
 * report, regardless of which traces the report covers.
 */
public final class ServiceNames {
    private ServiceNames() {}

    /**
     * Returns a function that shortens service names. If any of the {@code named} services has a
     * namespace, it first looks up all services of the time range, so that short names are
     * unambiguous.
     */
    public static UnaryOperator<String> of(FilteredTraces filteredTraces, Set<String> named)
            throws InterruptedException {
        Set<String> services = new HashSet<>(named);
        if (services.stream().anyMatch(ServiceNamer::hasNamespace)) {
            DiagnosisFilter range = filteredTraces.filter();
            CountTable all = filteredTraces.sums(range.countSpec(range.seconds(), Kind.ENTRY));
            all.tallies().keySet().forEach(entry -> services.add(entry.service()));
        }
        return ServiceNamer.shortener(services);
    }
}
