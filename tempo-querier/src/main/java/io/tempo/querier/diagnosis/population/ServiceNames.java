package io.tempo.querier.diagnosis.population;

import io.tempo.core.counts.CountTable;
import io.tempo.core.counts.Stratum.Kind;
import io.tempo.core.names.Services;
import io.tempo.querier.diagnosis.Selection;

import java.util.HashSet;
import java.util.Set;
import java.util.function.UnaryOperator;

/** Shortens the full names of services for a report, in the same way whichever traces it has. */
public final class ServiceNames {
    private ServiceNames() {}

    /** Asks for all services of the selection's time only if some of these have a namespace. */
    public static UnaryOperator<String> of(Population population, Set<String> named)
            throws InterruptedException {
        Set<String> services = new HashSet<>(named);
        if (services.stream().anyMatch(Services::hasNamespace)) {
            Selection range = population.selection();
            CountTable all = population.session().sums(range.plan(range.seconds(), Kind.ENTRY));
            all.tallies().keySet().forEach(entry -> services.add(entry.service()));
        }
        return Services.shortener(services);
    }
}
