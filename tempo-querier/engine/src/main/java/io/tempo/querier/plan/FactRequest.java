package io.tempo.querier.plan;

import io.tempo.core.index.search.IndexPredicate;
import io.tempo.querier.facts.scan.ReadWindow;

import java.util.Optional;

/**
 * The traces that the diagnosis wants to count.
 *
 * @param time only its first and last second matter
 * @param filter what some fragment of each wanted trace meets; empty if all traces are wanted
 * @param relatesSpans whether the filter can be decided only on whole traces
 * @param limit applies if blocks are sampled
 */
public record FactRequest(
        ReadWindow time,
        Optional<IndexPredicate> filter,
        boolean relatesSpans,
        SampleLimit limit) {}
