package io.tempo.querier.diagnosis.changes;

import io.tempo.core.index.tracerows.HashIndex;
import io.tempo.core.index.tracerows.PackedColumns;
import io.tempo.querier.diagnosis.count.FindSpanIds;
import io.tempo.querier.diagnosis.count.OrphanSpans;
import io.tempo.querier.diagnosis.count.TraceRange;
import io.tempo.querier.diagnosis.population.Population;
import io.tempo.querier.frontend.DiagnosisQueries;
import io.tempo.querier.job.SourceFragments;

import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reads the full ids of the spans that findings show as examples, because the span summaries in a
 * block's index hold only shortened ids.
 */
final class ExampleSpans {
    private final Map<Long, Long> ids = new HashMap<>();

    /**
     * Reads the full id of one span for each of the given {@link Visit}s. Those in which an error
     * began are skipped, since they already have a full id.
     */
    void read(Population population, List<Visit> visits) throws InterruptedException {
        List<Visit> unknown = visits.stream().filter(visit -> !visit.isOrigin()).toList();
        if (unknown.isEmpty()) {
            return;
        }
        DiagnosisQueries queries = population.session().queries();
        Set<Object> sources =
                queries
                        .sourcesOf(
                                unknown.stream()
                                        .flatMap(one -> one.request().sources().stream())
                                        .toList())
                        .stream()
                        .map(SourceFragments::key)
                        .collect(Collectors.toSet());
        TraceRange extent = population.choice().extent();
        queries.ask(
                new FindSpanIds(
                        extent,
                        HashIndex.of(unknown.stream().mapToLong(visit -> visit.request().key())),
                        HashIndex.of(unknown.stream().mapToLong(ExampleSpans::keyOf))),
                population.range().rowGroups(extent, true).stream()
                        .filter(scope -> sources.contains(scope.key()))
                        .toList(),
                (_, answer) -> {
                    PackedColumns list = answer.list();
                    for (int row = 0; row < list.rows(); row++) {
                        ids.put(list.get(FindSpanIds.KEY, row), list.get(FindSpanIds.ID, row));
                    }
                });
    }

    private static long keyOf(Visit visit) {
        return OrphanSpans.keyOf(visit.request().key(), (int) visit.calls().getSpanID());
    }

    /**
     * Returns the trace id and span id for a {@link Visit} that was passed to {@link #read}; empty
     * if its block could not be read.
     */
    Optional<ChangeReport.Example> of(Visit visit) {
        return Optional.ofNullable(
                        visit.isOrigin()
                                ? Long.valueOf(visit.calls().getSpanID())
                                : ids.get(keyOf(visit)))
                .map(
                        id ->
                                new ChangeReport.Example(
                                        visit.trace().toHex(), HexFormat.of().toHexDigits(id)));
    }
}
