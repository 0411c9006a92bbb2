/**
 * Excerpts: copies of the few traces of a row group that many queries read whole. A block is sorted
 * by trace id, so one trace in 200 already lies on most of its pages. The format is in {@code
 * docs/internals/index-format.md}.
 */
package io.tempo.core.index.copies;
