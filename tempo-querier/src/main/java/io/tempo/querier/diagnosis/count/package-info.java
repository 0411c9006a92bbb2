/**
 * The questions that pages ask of {@linkplain io.tempo.core.index.tracerows rows}, and how their
 * answers add up. A job answers one {@link io.tempo.querier.diagnosis.count.RowsQuery} for the row
 * groups of its place.
 *
 * <p>A job counts whole traces itself. The parts of split traces are found by {@link
 * io.tempo.querier.diagnosis.count.ListOrphans}, fetched by {@link
 * io.tempo.querier.diagnosis.count.ReadFragments}, and put together in the query-frontend by {@link
 * io.tempo.querier.diagnosis.count.FragmentJoin}, without reading a span. Traces are named by their
 * <em>key</em>, a hash of their id and their tenant. Nothing here knows jobs or storage.
 */
package io.tempo.querier.diagnosis.count;
