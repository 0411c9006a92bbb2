package io.tempo.junit;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The spans that have arrived since a test began. Tempo keeps no arrival times, and exporters that
 * outlive a test cannot change their tenant, so this remembers the spans that were there before.
 */
final class TestScope {

    private final Connection connection;

    /** Span ids by trace id. */
    private final Map<String, Set<String>> earlier;

    /** Begins now. */
    TestScope(Connection connection) {
        this.connection = connection;
        this.earlier = connection.spanIds();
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
                .forEach(
                        (id, spanCount) -> {
                            Set<String> old = earlier.get(id);
                            if (old == null
                                    || (spanCount > old.size() && newSpansMatch(id, query))) {
                                ids.add(id);
                            }
                        });
        return ids;
    }

    /** For a trace that began before the test: runs the query again, on its new spans alone. */
    private boolean newSpansMatch(String traceId, String query) {
        String isNew =
                trace(traceId).spans().stream()
                        .map(Span::id)
                        .collect(Collectors.joining("|", "span:id =~ \"", "\""));
        return connection.search(QueryText.restrict(query, isNew)).containsKey(traceId);
    }

    Trace trace(String id) {
        Set<String> old = earlier.getOrDefault(id, Set.of());
        return new Trace(
                id,
                connection.spans(id).stream().filter(span -> !old.contains(span.id())).toList());
    }
}
