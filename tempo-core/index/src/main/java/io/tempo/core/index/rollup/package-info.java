/**
 * The rollup part of an index: spans counted by group, time and duration, from which metrics
 * queries get the answer of a scan.
 *
 * <p>A {@code RollupView} says which spans are grouped by which fields. The counts of each of its
 * tiers are stored in several {@code Layer}s of different resolution, as far as a size budget
 * allows; a query reads the smallest that is fine enough. {@link
 * io.tempo.core.index.rollup.RollupPart} writes rollups, {@link
 * io.tempo.core.index.rollup.RollupQuery} reads them. A day file has the pages of its blocks side
 * by side, so it serves any subset of them.
 */
package io.tempo.core.index.rollup;
