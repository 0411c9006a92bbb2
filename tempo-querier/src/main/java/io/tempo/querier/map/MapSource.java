package io.tempo.querier.map;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.querier.diagnosis.Selection;

import java.util.List;

/** The queries of one map. Calls block, and fail as those of the frontend do. */
public interface MapSource {
    /** Runs a metrics query, with one value for its whole range. */
    List<Series> measure(Selection query) throws InterruptedException;

    /** The newest traces of a search, each with one of its matching spans. */
    List<TraceMatch> search(Selection query, int limit) throws InterruptedException;

    /** A trace in the time range of a selection; of a large one, its oldest spans. */
    TracesData trace(TraceId id, Selection range) throws InterruptedException;

    /** What was incomplete in the answers so far. */
    List<String> warnings();
}
