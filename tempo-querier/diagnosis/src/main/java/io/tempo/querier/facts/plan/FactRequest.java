package io.tempo.querier.facts.plan;

import io.tempo.core.index.search.IndexPredicate;
import io.tempo.querier.facts.scan.ReadWindow;

import java.util.Optional;

/**
 * Describes to the {@link FactPlanner} which traces a diagnosis wants to count.
 *
 * @param time the time range; only its first and last second matter
 * @param filter a condition that some fragment of each wanted trace meets; empty if all traces are
 *     wanted
 * @param relatesSpans whether the filter can be decided only on whole traces
 * @param limit the size of the sample, if blocks have to be sampled
 */
public record FactRequest(
        ReadWindow time,
        Optional<IndexPredicate> filter,
        boolean relatesSpans,
        SampleLimit limit) {}
