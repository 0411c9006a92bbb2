/**
 * Finds and joins split traces, which have fragments in several blocks or pieces of recent data.
 * {@link io.tempo.core.split.SplitTraceFinder} finds them, and {@link
 * io.tempo.core.split.SplitTraceBatches} reads them as tables of whole traces. Queries, redaction
 * and retention share this package, which knows nothing of TraceQL.
 */
package io.tempo.core.split;
