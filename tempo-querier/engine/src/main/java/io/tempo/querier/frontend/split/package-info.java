/**
 * Finds the split traces of a query, which have fragments in several sources, and plans the jobs
 * that join them. Read {@code SplitTraces} first. The package reaches the running query only
 * through {@code SplitContext}, and so knows nothing of the queue or of how results are merged.
 */
package io.tempo.querier.frontend.split;
