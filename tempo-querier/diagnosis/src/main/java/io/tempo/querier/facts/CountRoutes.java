package io.tempo.querier.facts;

import io.tempo.core.facts.RouteCounter;
import io.tempo.core.facts.RouteSeriesAccumulator;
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
        RouteSeriesAccumulator routes = answer.routes(stepSeconds);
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
                RouteCounter counter =
                        new RouteCounter(rows.traces(), weight / window().share(), routes);
                source.readSpans(some, RouteCounter.PAGES, counter);
                counter.flush();
            }
        }
    }
}
