/**
 * Trace copies are copies of the few traces of a row group that many queries read whole: split
 * traces, and traces with errors. A block is sorted by trace id, so reading one trace in 200
 * already touches most of its pages, while a copy file takes one read. The format is in {@code
 * docs/internals/index-format.md}.
 */
package io.tempo.core.index.copies;
