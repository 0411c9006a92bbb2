/**
 * The values that the API and the query-frontend exchange about one query: its caller, its
 * deadline, and the work that it took.
 */
package io.tempo.querier.frontend.context;
