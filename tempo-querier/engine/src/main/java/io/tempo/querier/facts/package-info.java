/**
 * The queries that the diagnosis runs over {@linkplain io.tempo.core.index.facts rows} (the
 * per-trace, per-error and per-span summaries in a block's index), and the classes that add up
 * their results. A job runs one {@link io.tempo.querier.facts.FactQuery} on the row groups of one
 * source: a block, segment or partition.
 *
 * <p>A job counts unsplit traces itself. A split trace has fragments in several sources. These are
 * found by {@link io.tempo.querier.facts.ListOrphans}, fetched by {@link
 * io.tempo.querier.facts.ReadFragments}, and put together in the query-frontend by {@link
 * io.tempo.querier.facts.join.FragmentJoin}, without reading the full spans. A trace is identified
 * by its <em>key</em>, a hash of its id and its tenant. This package does not schedule jobs or
 * access storage itself.
 */
package io.tempo.querier.facts;
