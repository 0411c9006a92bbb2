/**
 * The query-frontend: plans a query as jobs, queues them for queriers, and merges their results. It
 * does not depend on {@code querier.api}, which holds HTTP and the response formats.
 *
 * <p>The main groups of classes, each with the one to read first:
 *
 * <ul>
 *   <li>A query: {@code QueryFrontend}, with {@code QuerySession} and {@code TenantSources}.
 *   <li>Planning and running jobs: {@code QueryRun}, with {@code JobPlanner} and {@code
 *       ResultCache}.
 *   <li>Merging results: {@code ResultMerger}, with {@code SearchMerger}, {@code SeriesMerger} and
 *       {@code TagMerger}.
 *   <li>A trace by its id: {@code TraceLookup}. Traces in several sources are found and joined by
 *       the package below, {@code split}.
 *   <li>Reports that combine several queries: {@code Subqueries}.
 * </ul>
 */
package io.tempo.querier.frontend;
