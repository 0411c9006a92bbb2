package io.tempo.querier.diagnosis;

import io.tempo.core.census.Stratum;
import io.tempo.core.census.Stratum.Kind;
import io.tempo.core.census.Tally;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.names.Operations;
import io.tempo.core.names.Services;
import io.tempo.querier.diagnosis.ErrorGroup.Occurrence;

import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The errors that the sample of a query lacks, because they are frequent only in other traces.
 *
 * @param population the traces that have them
 */
record MissedErrors(Population population, List<Occurrence> all) {

    private static final int MAX_OPERATIONS = 100;

    /** Searches the operations of the errors that are counted, but not among the sampled ones. */
    static MissedErrors beside(List<Occurrence> sampled, Population population)
            throws InterruptedException {
        if (population.hasAllErrors()) {
            return new MissedErrors(population, List.of());
        }
        Set<Stratum> known = new HashSet<>();
        Set<Operation> failing = new HashSet<>();
        for (Occurrence one : sampled) {
            known.add(one.drawn().stratum().errorOnly());
            Stream.concat(Stream.of(one.error()), one.error().getChainList().stream())
                    .forEach(
                            span ->
                                    failing.add(
                                            new Operation(span.getServiceName(), span.getName())));
        }
        Map<Stratum, Tally> missing = new HashMap<>(population.storedCensus().of(Kind.ERROR));
        missing.keySet().removeIf(error -> known.contains(error.errorOnly()));
        if (!population.isRare()) {
            population.matches().of(Kind.ERROR).stream()
                    .filter(Sample.Drawn::isComplete)
                    .forEach(one -> missing.remove(one.stratum()));
        }
        List<Operation> operations =
                missing.keySet().stream()
                        .sorted(
                                Comparator.comparingDouble(
                                        error ->
                                                -Allocation.harm(error)
                                                        * (double) missing.get(error).count()))
                        .map(error -> new Operation(error.service(), error.operation()))
                        .distinct()
                        .toList();
        // In an operation that fails anyway, a search would find the known errors.
        List<Operation> searched =
                operations.stream()
                        .filter(one -> !failing.contains(one))
                        .limit(MAX_OPERATIONS)
                        .toList();
        if (searched.size() < operations.size()) {
            population.lacksLookups();
        }
        if (searched.isEmpty()) {
            return new MissedErrors(population, List.of());
        }
        // Flat tables narrow the search by the outcome and the service.
        String filter =
                "{ %s && %s && %s }"
                        .formatted(
                                SpanOutcome.ANY_ERROR,
                                Selection.anyOf(searched, one -> Services.condition(one.service())),
                                Selection.anyOf(
                                        searched,
                                        one -> Operations.condition(one.service(), one.name())));
        Population found =
                population.foundBy(List.of(population.selection().spans(filter)), Kind.ERROR);
        return new MissedErrors(
                found,
                new Occurrences(found)
                        .all().stream()
                                .filter(one -> !known.contains(one.drawn().stratum().errorOnly()))
                                .map(
                                        one ->
                                                new Occurrence(
                                                        one.request(),
                                                        one.error(),
                                                        one.drawn(),
                                                        false))
                                .toList());
    }
}
