/**
 * The flat table of an index: one row for each span, with the fields that have few values. Queries
 * that count single spans read it in place of the block's nested columns.
 *
 * <p>Each row group has its own table. Its rows are sorted ({@code FlatOrder}) and cut into
 * <em>chunks</em>. A column has one page of numbers for each chunk; most numbers are <em>codes</em>
 * of a dictionary. Fields of traces stay in the block, where they are flat already. {@code
 * docs/internals/index-format.md} has the layout.
 */
package io.tempo.core.index.flat;
