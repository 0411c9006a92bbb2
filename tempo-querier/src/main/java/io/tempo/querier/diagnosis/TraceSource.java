package io.tempo.querier.diagnosis;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.model.TraceId;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.frontend.MetricsAnswer;
import io.tempo.querier.frontend.SampleAnswer;
import io.tempo.querier.frontend.SampleExtent;

import java.time.Instant;

/**
 * The traces that one caller may read. Calls block, and fail as those of the frontend do.
 * Thread-safe.
 */
public interface TraceSource {

    /**
     * A search with all its hints.
     *
     * @param spans the most spans of each span set
     */
    record Search(Selection selection, int traces, int spans) {}

    /** Runs a search in random order on as much data as it needs. */
    SampleAnswer sample(Search search, SampleExtent extent) throws InterruptedException;

    /** Runs a metrics query, and gives up to so many series. */
    MetricsAnswer metrics(String query, TimeAxis axis, int maxSeries) throws InterruptedException;

    /** The time at which the question was asked. */
    Instant now();

    /** A trace in the time range of a selection; of a large one, its oldest spans. */
    TracesData trace(TraceId id, Selection range) throws InterruptedException;
}
