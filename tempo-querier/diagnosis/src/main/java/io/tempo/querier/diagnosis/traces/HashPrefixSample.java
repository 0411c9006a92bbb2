package io.tempo.querier.diagnosis.traces;

import io.tempo.core.model.HashRange;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.job.SourceSlice;

import java.util.List;

/**
 * Selects the traces whose ID hash is below some value. These traces are a uniform sample of any
 * time range. With Kafka they lie in the blocks of a few partitions, so the other blocks need not
 * be read.
 *
 * @param share the selected fraction of all hashes; above 0, and at most 1
 */
record HashPrefixSample(double share) {

    static final HashPrefixSample ALL = new HashPrefixSample(1);

    private static final double HASHES = HashRange.ALL.max() + 1.0;

    /** Returns the shortest prefix of at least a share that ends where a block's range does. */
    static HashPrefixSample atLeast(double share, List<SourceSlice> sources) {
        return new HashPrefixSample(
                sources.stream()
                        .flatMap(source -> source.stored().stream())
                        .filter(block -> block.totalObjects() >= ReadBudget.MIN_PARTITION_TRACES)
                        .mapToDouble(block -> (double) (block.hashRange().max() + 1) / HASHES)
                        .filter(end -> end >= share && end <= ReadBudget.MAX_PARTITION_SHARE)
                        .min()
                        .orElse(1));
    }

    /** Returns the expected share of a source's traces that are in this prefix. */
    double shareOf(SourceSlice source) {
        HashRange range = source.hashRange();
        double inside = share * HASHES - (double) range.min();
        return Math.clamp(inside / (double) (range.max() - range.min() + 1), 0, 1);
    }
}
