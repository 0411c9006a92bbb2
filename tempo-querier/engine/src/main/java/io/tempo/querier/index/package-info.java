/**
 * Runs index jobs: reads index files to find which row groups can match, and what summaries,
 * rollups and the sums of day files answer without a scan. Start with {@link
 * io.tempo.querier.index.IndexRun}.
 */
package io.tempo.querier.index;
