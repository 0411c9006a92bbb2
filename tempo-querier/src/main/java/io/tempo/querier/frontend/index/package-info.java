/**
 * Asks index files before a query is planned: which row groups can match, and what summaries and
 * rollups answer without a job. Knows nothing of the queue or of how results are merged.
 */
package io.tempo.querier.frontend.index;
