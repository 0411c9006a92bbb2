package io.tempo.querier.frontend;

/**
 * From how much of the data a sample is drawn.
 *
 * @param minShare from 0 to {@code maxShare}
 * @param maxShare above 0, at most 1
 * @param isOfAllBlocks whether each block gives its share, so that no short time is missed;
 *     otherwise some of many small blocks stand for all
 */
public record SampleExtent(double minShare, double maxShare, boolean isOfAllBlocks) {}
