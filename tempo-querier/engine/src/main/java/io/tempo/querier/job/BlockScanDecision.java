package io.tempo.querier.job;

import io.tempo.core.index.search.Stripes;

import java.util.BitSet;
import java.util.Map;

/**
 * Says whether a query must scan one block, and which of its row groups, according to the block's
 * index. An index job fills it in, and then hands it to the query. Not thread-safe.
 */
public final class BlockScanDecision {

    /** Why a block is scanned although the catalog lists an index of it. */
    public static final String UNUSABLE = "the index is missing, damaged or stale";

    /** Why a block is scanned of which no index is known. */
    public static final String NO_INDEX = "no index";

    /** Why a block with an index is scanned, unless a more specific reason is known. */
    public static final String MAY_MATCH = "the index cannot answer or exclude it";

    /** The approximate heap size of a choice, with its entry in a map. */
    public static final int BYTES = 250;

    /** Why the block is scanned, for {@code explain}. */
    public String scanReason;

    /** The part of the index that answered for some or all row groups; empty if none did. */
    public String answeredBy = "";

    /** The row groups that need a scan; null for all, if the block has no usable index. */
    public BitSet rowGroups;

    /** The number of row groups according to the index. */
    public int rowGroupCount;

    /** The stripes to scan, for the row groups that need not be read whole. */
    public Map<Integer, Stripes> stripes = Map.of();

    /** The duration of the longest trace in nanoseconds, for the row groups where it is known. */
    public Map<Integer, Long> longestNanos = Map.of();

    /** The remaining row groups have no data in the window after this time; unix nanoseconds. */
    public long endNanos = Long.MAX_VALUE;

    /** Whether the block's own index was read, as opposed to a day file. */
    public boolean usedOwnIndex;

    /** Whether the block's own index lists tags for which its day file had no room. */
    public boolean hasLostTags;

    /** Creates the choice to scan a whole block. */
    public BlockScanDecision(String scanReason) {
        this.scanReason = scanReason;
    }

    /** Returns whether the block has a usable index. */
    public boolean isIndexed() {
        return rowGroups != null;
    }

    /** Returns whether any row group needs a scan. */
    public boolean isScanned() {
        return rowGroups == null || !rowGroups.isEmpty();
    }

    /** Adds the result of a later job: only the row groups that both have left need a scan. */
    public void narrow(BlockScanDecision later) {
        if (!isIndexed() || (later.isIndexed() && !later.scanReason.equals(MAY_MATCH))) {
            scanReason = later.scanReason;
        } else if (!later.isIndexed()) {
            scanReason = UNUSABLE;
        }
        if (!later.isIndexed()) {
            return;
        }
        if (isIndexed()) {
            later.rowGroups.and(rowGroups);
        }
        rowGroups = later.rowGroups;
        rowGroupCount = later.rowGroupCount;
        answeredBy = later.answeredBy.isEmpty() ? answeredBy : later.answeredBy;
        stripes = later.stripes;
        longestNanos = later.longestNanos;
        endNanos = Math.min(endNanos, later.endNanos);
        usedOwnIndex |= later.usedOwnIndex;
        hasLostTags = later.hasLostTags;
    }
}
