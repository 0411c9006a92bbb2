/**
 * The queries that the diagnosis runs on {@linkplain io.tempo.core.facts facts}, and the classes
 * that add up their results. Facts are a few numbers for each trace, error and span, which a
 * block's index stores. A job runs one {@link io.tempo.querier.facts.FactQuery} on the row groups
 * of one source: a block, segment or partition.
 *
 * <p>A job counts unsplit traces itself. A split trace has fragments in several sources. The
 * fragments are found by {@link io.tempo.querier.facts.ListOrphans}, fetched by {@link
 * io.tempo.querier.facts.ReadFragments}, and joined by {@link
 * io.tempo.querier.facts.join.FragmentJoin}, without reading the full spans. A trace is identified
 * by its <em>key</em>, a hash of its id and its tenant. This package does not schedule jobs or
 * access storage itself.
 */
package io.tempo.querier.facts;
