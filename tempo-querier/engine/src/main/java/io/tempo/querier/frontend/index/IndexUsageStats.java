package io.tempo.querier.frontend.index;

import java.util.Map;

/**
 * Counts how indexes helped with the stored blocks in a query's time range, for {@code explain}.
 *
 * @param dayFiles the number of day files (merged indexes) that were read
 * @param blockIndexes the number of single blocks' indexes that were read
 * @param answered for each part of the index, the number of blocks whose result it supplied without
 *     a scan
 * @param excluded the number of blocks that cannot match the query
 * @param excludedRowGroups the number of row groups that were skipped within the scanned blocks
 * @param scanned for each reason for a scan, the number of blocks that were scanned
 */
public record IndexUsageStats(
        int dayFiles,
        int blockIndexes,
        Map<String, Integer> answered,
        int excluded,
        int excludedRowGroups,
        Map<String, Integer> scanned) {}
