/**
 * Split traces: those with parts in several blocks or pieces of recent data. {@link
 * io.tempo.core.split.SplitFinder} finds them, and {@link io.tempo.core.split.TraceBatches} reads
 * them as tables of whole traces. Queries, redaction and retention share this; it knows no query.
 */
package io.tempo.core.split;
