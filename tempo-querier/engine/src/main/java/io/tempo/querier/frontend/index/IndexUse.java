package io.tempo.querier.frontend.index;

import java.util.Map;

/**
 * Counts how indexes helped with the stored blocks in a query's time range, for {@code explain}.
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
