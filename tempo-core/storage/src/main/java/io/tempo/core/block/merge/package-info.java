/**
 * Merges blocks into one, for compaction, retention and redaction. Fragments of a trace are joined,
 * and unchanged row groups are copied without decoding.
 *
 * <p>The backend decides which blocks are merged.
 */
package io.tempo.core.block.merge;
