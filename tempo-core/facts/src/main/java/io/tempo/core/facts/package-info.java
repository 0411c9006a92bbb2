/**
 * Facts are a few numbers for each trace, error and span of a row group. The diagnosis counts them
 * instead of reading full spans. They are in the order of their block, so the result of a filter is
 * a set of row numbers. {@link io.tempo.core.facts.TableFacts} builds the facts for an index, for a
 * block without an index, and for spans in memory. The format is described in {@code
 * docs/internals/index-format.md}.
 */
package io.tempo.core.facts;
