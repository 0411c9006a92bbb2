package io.tempo.querier.frontend;

import io.tempo.core.search.TraceMatch;
import io.tempo.querier.frontend.context.QueryWorkStats;

import java.util.List;
import java.util.Optional;

/**
 * The result of a search: the matching traces, in the search's order.
 *
 * @param work the statistics of the query's jobs
 * @param moment for {@link io.tempo.querier.job.SearchTask#since}, to find what arrives later; 0 if
 *     that is not known
 * @param next the page after this one; empty if it is the last, or is not complete yet
 */
public record SearchAnswer(
        List<TraceMatch> traces, QueryWorkStats work, long moment, Optional<SearchPage> next) {}
