package io.tempo.querier.frontend;

import io.tempo.core.search.TraceMatch;

import java.util.List;

/**
 * The traces that match, in the order of the search.
 *
 * @param work what was done for it
 * @param moment for {@link io.tempo.querier.job.SearchTask#since}, to find what arrives later; 0 if
 *     that is not known
 */
public record SearchAnswer(List<TraceMatch> traces, QueryWork work, long moment) {}
