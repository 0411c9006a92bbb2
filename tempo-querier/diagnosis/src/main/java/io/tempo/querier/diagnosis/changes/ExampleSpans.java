package io.tempo.querier.diagnosis.changes;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.facts.PackedColumns;
import io.tempo.core.split.SourceId;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.FindSpanIds;
import io.tempo.querier.facts.OrphanSpans;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.frontend.Subqueries;
import io.tempo.querier.job.SourceSlice;

import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reads the full ids of the spans that findings show as examples, because the span facts in a
 * block's index hold only shortened ids.
 */
final class ExampleSpans {
    private final Map<Long, Long> ids = new HashMap<>();

    /**
     * Reads the full id of one span for each of the given {@link NodeCalls}s. Those in which an
     * error began are skipped, since they already have a full id.
     */
    void read(FilteredTraces filteredTraces, List<NodeCalls> visits) throws InterruptedException {
        List<NodeCalls> unknown = visits.stream().filter(calls -> !calls.isOrigin()).toList();
        if (unknown.isEmpty()) {
            return;
        }
        Subqueries queries = filteredTraces.session().queries();
        Set<SourceId> sources =
                queries
                        .sourcesOf(
                                unknown.stream()
                                        .flatMap(one -> one.request().sources().stream())
                                        .toList())
                        .stream()
                        .map(SourceSlice::id)
                        .collect(Collectors.toSet());
        ReadWindow window = filteredTraces.selectedTraces().window();
        filteredTraces
                .session()
                .facts()
                .ask(
                        new FindSpanIds(
                                window,
                                HashIndex.of(
                                        unknown.stream().mapToLong(calls -> calls.request().key())),
                                HashIndex.of(unknown.stream().mapToLong(ExampleSpans::keyOf))),
                        filteredTraces.reader().rowGroupsNear(window).stream()
                                .filter(scope -> sources.contains(scope.id()))
                                .toList(),
                        (_, answer) -> {
                            PackedColumns list = answer.list();
                            for (int row = 0; row < list.rows(); row++) {
                                ids.put(
                                        list.get(FindSpanIds.KEY, row),
                                        list.get(FindSpanIds.ID, row));
                            }
                        });
    }

    private static long keyOf(NodeCalls calls) {
        return OrphanSpans.keyOf(calls.request().key(), (int) calls.calls().getSpanID());
    }

    /**
     * Returns the trace id and span id for a {@link NodeCalls} that was passed to {@link #read};
     * empty if its block could not be read.
     */
    Optional<ChangeReport.Example> of(NodeCalls calls) {
        return Optional.ofNullable(
                        calls.isOrigin()
                                ? Long.valueOf(calls.calls().getSpanID())
                                : ids.get(keyOf(calls)))
                .map(id ->
                        new ChangeReport.Example(
                                calls.trace().toHex(), HexFormat.of().toHexDigits(id)));
    }
}
