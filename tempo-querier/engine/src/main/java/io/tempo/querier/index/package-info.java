/**
 * Runs index jobs. These read index files to find the row groups that can match a query. Where
 * possible, they also compute results from the indexes' precomputed data, without a scan. Start
 * with {@link io.tempo.querier.index.IndexJobRun}.
 */
package io.tempo.querier.index;
