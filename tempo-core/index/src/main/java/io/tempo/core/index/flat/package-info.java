/**
 * Flat tables: the index part with one row per span and one column per low-cardinality field.
 * Queries that count individual spans read it instead of the block's nested columns.
 *
 * <p>Each row group has its own table. Its rows are sorted ({@code FlatRowOrder}) and split into
 * <em>chunks</em>. A column has one page of numbers per chunk; most numbers are dictionary
 * <em>codes</em>. Trace-level fields stay in the block, where they are already flat. For attributes
 * with too many values, {@code ValueLists} name the traces of each rare value. {@code
 * docs/internals/index-format.md} has the layout.
 */
package io.tempo.core.index.flat;
