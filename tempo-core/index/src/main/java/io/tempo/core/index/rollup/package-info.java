/**
 * Rollups: the index part with span counts by group, time and duration, which give metrics queries
 * the same result as a scan.
 *
 * <p>A {@code RollupView} selects spans, and groups them by its <em>dimensions</em>. Its groups are
 * divided into <em>tiers</em>, such as root spans. Each tier's counts are stored in several {@code
 * RollupLayer}s of different resolution, as far as a size budget allows; a query reads the smallest
 * that is fine enough. {@link io.tempo.core.index.rollup.RollupPart} writes rollups, and {@link
 * io.tempo.core.index.rollup.RollupQuery} reads them. A day file keeps the pages of its blocks (its
 * <em>members</em>) separate, so it can answer for any subset of them.
 */
package io.tempo.core.index.rollup;
