/**
 * What the API and the query-frontend tell each other about one query: its caller, its deadline,
 * and the work that it took.
 */
package io.tempo.querier.frontend.context;
