/**
 * The query-frontend: plans a query as jobs, queues them for queriers, and merges their results. It
 * does not depend on {@code querier.api}, which holds HTTP and the response formats.
 */
package io.tempo.querier.frontend;
