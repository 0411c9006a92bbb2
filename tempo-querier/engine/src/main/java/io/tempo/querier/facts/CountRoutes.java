package io.tempo.querier.facts;

import io.tempo.core.index.facts.RouteCounter;
import io.tempo.core.index.facts.RouteSeries;
import io.tempo.core.index.facts.SeriesList;
import io.tempo.core.index.facts.TraceFacts;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.SelectedTraces;

import java.io.IOException;
import java.util.BitSet;
import java.util.List;

/**
 * A query that returns, for each route such as "GET /cart", the time series of its requests, errors
 * and durations in the selected traces. Without a filter, it returns the series that were
 * precomputed for each block. Precomputed series may extend beyond the time range, and can be used
 * only by a job that covers a whole block.
 *
 * @param stepSeconds a multiple of {@code RouteSeries.STEP_SECONDS}
 */
public record CountRoutes(SelectedTraces selectedTraces, int stepSeconds) implements FactQuery {

    @Override
    public ReadWindow window() {
        return selectedTraces.window();
    }

    @Override
    public void answer(FactSource source, FactResult.Builder answer) throws IOException {
        SeriesList routes = answer.routes(stepSeconds);
        if (selectedTraces.filter().isEmpty()) {
            source.addRoutes(routes);
            return;
        }
        SelectedTraces.Rows rows = selectedTraces.select(source);
        if (selectedTraces.splitWeight() == 1) {
            // Two passes would decompress every chunk twice.
            rows.whole().or(rows.fragments());
            rows.fragments().clear();
        }
        for (BitSet some : List.of(rows.whole(), rows.fragments())) {
            if (!some.isEmpty()) {
                double weight =
                        some.intersects(rows.fragments()) ? selectedTraces.splitWeight() : 1;
                count(source, rows.traces(), some, weight / window().share(), routes);
            }
        }
    }

    /** Only the list can fold rare routes, so it gets the counts whenever they are large. */
    private static void count(
            FactSource source, TraceFacts traces, BitSet rows, double weight, SeriesList routes)
            throws IOException {
        RouteCounter[] counter = {new RouteCounter(traces, weight)};
        source.readSpans(
                rows,
                RouteCounter.PAGES,
                (row, chunk, from, to) -> {
                    if (counter[0].memoryBytes() > FactResult.MAX_COUNT_BYTES / 2) {
                        RouteSeries full = counter[0].series();
                        counter[0] = new RouteCounter(traces, weight);
                        routes.add(full);
                    }
                    counter[0].visit(row, chunk, from, to);
                });
        routes.add(counter[0].series());
    }
}
