/**
 * Rows: compact summaries of each trace, each error and each span of a row group, which the
 * diagnosis counts instead of reading full spans. Rows are in the order of their block, so the
 * result of a filter is a set of row numbers. {@link io.tempo.core.index.facts.TableFacts} builds
 * the rows for an index, for a block without an index, and for spans in memory. The format is
 * described in {@code docs/internals/index-format.md}.
 */
package io.tempo.core.index.facts;
