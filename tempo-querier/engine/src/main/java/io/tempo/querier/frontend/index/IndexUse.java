package io.tempo.querier.frontend.index;

import java.util.Map;

/**
 * What indexes did for the stored blocks in the window of a query.
 *
 * @param dayFiles day files that were asked
 * @param blockIndexes indexes of single blocks that were asked
 * @param answered blocks that needed no job, by the part of the index that answered for them
 * @param excluded blocks that cannot have anything for the query
 * @param excludedRowGroups row groups that were left out of blocks that were scanned
 * @param scanned blocks that got jobs, by the reason
 */
public record IndexUse(
        int dayFiles,
        int blockIndexes,
        Map<String, Integer> answered,
        int excluded,
        int excludedRowGroups,
        Map<String, Integer> scanned) {}
