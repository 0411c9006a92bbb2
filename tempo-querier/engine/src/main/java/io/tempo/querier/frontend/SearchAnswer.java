package io.tempo.querier.frontend;

import io.tempo.core.search.TraceMatch;
import io.tempo.querier.frontend.context.QueryWorkStats;

import java.util.List;
import java.util.Optional;

/**
 * The traces that match, in the order of the search.
 *
 * @param work what was done for it
 * @param moment for {@link io.tempo.querier.job.SearchTask#since}, to find what arrives later; 0 if
 *     that is not known
 * @param next the page after this one; empty if it is the last, or is not complete yet
 */
public record SearchAnswer(
        List<TraceMatch> traces, QueryWorkStats work, long moment, Optional<SearchPage> next) {}
