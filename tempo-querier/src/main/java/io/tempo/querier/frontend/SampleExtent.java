package io.tempo.querier.frontend;

/**
 * From how much of the data a sample is drawn.
 *
 * @param minShare from 0 to {@code maxShare}
 * @param maxShare above 0, at most 1
 * @param expectedTraces about how many traces match in all of the data, which saves rounds; 0 if
 *     that is not known
 */
public record SampleExtent(double minShare, double maxShare, double expectedTraces) {}
