package io.tempo.junit;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The spans of one test: those that were not there when it began, and did not start during an
 * earlier test. Exporters send late, outlive a test, and cannot change their tenant.
 */
final class TestScope {

    private final TempoConnection connection;

    /** The IDs of the spans that existed before the test, by trace ID. */
    private final Map<String, Set<String>> earlier;

    /** When the test began, truncated to milliseconds like the clocks of some SDKs. */
    private final Instant began;

    /** Creates the scope of a test that begins now. */
    TestScope(TempoConnection connection) {
        this.connection = connection;
        this.earlier = connection.spanIds();
        this.began = Instant.now().truncatedTo(ChronoUnit.MILLIS);
    }

    /**
     * The ids of the traces that match, newest first.
     *
     * @throws IllegalArgumentException if Tempo rejects the query
     */
    List<String> search(String query) {
        List<String> ids = new ArrayList<>();
        connection
                .search(query)
                .forEach((id, found) -> {
                    Set<String> old = earlier.get(id);
                    if ((old == null && !found.start().isBefore(began))
                            || ((old == null || found.spanCount() > old.size())
                                    && ownSpansMatch(id, found, query))) {
                        ids.add(id);
                    }
                });
        return ids;
    }

    /** Runs the query again on only the test's spans of a trace that began before the test. */
    private boolean ownSpansMatch(String traceId, TempoConnection.Found found, String query) {
        List<Span> own = trace(traceId).spans();
        if (own.isEmpty() || own.size() >= found.spanCount()) {
            return !own.isEmpty();
        }
        String isOwn =
                own.stream().map(Span::id).collect(Collectors.joining("|", "span:id =~ \"", "\""));
        return connection.search(QueryFilters.restrict(query, isOwn)).containsKey(traceId);
    }

    /** The number of matching traces that arrived during this test and are of an earlier one. */
    long lateTraces(String query) {
        List<String> own = search(query);
        return connection.search(query).keySet().stream()
                .filter(id -> !earlier.containsKey(id) && !own.contains(id))
                .count();
    }

    /**
     * Times before the first test are made up, or from a clock that is behind: such spans count.
     */
    private boolean startedInEarlierTest(Span span) {
        return span.start().isBefore(began) && span.start().isAfter(connection.created());
    }

    Trace trace(String id) {
        Set<String> old = earlier.getOrDefault(id, Set.of());
        return new Trace(
                id,
                connection.spans(id).stream()
                        .filter(span -> !old.contains(span.id()) && !startedInEarlierTest(span))
                        .toList());
    }
}
