package io.tempo.querier.facts.job;

import io.tempo.core.facts.SummedFacts;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.file.Cacheable;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.IndexTask;

import java.util.BitSet;
import java.util.List;

/**
 * Adds up the sums that day files store. A sum counts only if all its blocks are in the job's
 * scope.
 *
 * @param files the day files, in the order in which they are preferred where they overlap
 * @param wanted only sums that include one of this many first blocks are read
 */
public record SumTask(SumsQuery<?> query, List<IndexEntry> files, int wanted)
        implements IndexTask.OfPlugin<SumTask.Result> {

    /**
     * The answer of one job.
     *
     * @param terms have the type of the section's pages, and must not be modified
     * @param blocks the positions in the job's scope of the blocks that the terms include
     */
    public record Result(SummedFacts<?> section, List<? extends Cacheable> terms, BitSet blocks)
            implements Answer.OfPlugin {
        @Override
        public long memoryBytes() {
            return terms.stream().mapToLong(Cacheable::memoryBytes).sum();
        }
    }
}
