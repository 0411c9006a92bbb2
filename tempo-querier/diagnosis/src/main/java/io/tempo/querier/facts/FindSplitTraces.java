package io.tempo.querier.facts;

import io.tempo.core.facts.PackedColumns;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A {@link JoinQuery} that finds the traces that may be split, and returns them as Bloom filters.
 *
 * @param maxRows the most orphans (spans whose parent is missing) to list. If the sources have
 *     more, only their number is returned
 */
public record FindSplitTraces(ListOrphans ofSources, long maxRows)
        implements JoinQuery<FindSplitTraces.Result> {

    /** Heap bytes of a listed row, and of its share of the filters. */
    public static final long ROW_BYTES = 30;

    /**
     * The traces that may be split.
     *
     * @param rows how many rows the sources have listed
     * @param orphans empty if these were too many
     */
    public record Result(long rows, Optional<OrphanSpans> orphans) implements JoinResult {
        @Override
        public long memoryBytes() {
            return orphans.map(OrphanSpans::memoryBytes).orElse(0L);
        }
    }

    @Override
    public Reducer<Result> begin() {
        return new Reducer<>() {
            private final List<PackedColumns> lists = new ArrayList<>();
            private long rows;

            @Override
            public long add(int source, long salt, FactResult result) {
                rows += result.list().rows();
                if (rows > maxRows) {
                    return 0;
                }
                lists.add(result.list());
                return ROW_BYTES * result.list().rows();
            }

            @Override
            public Result finish() {
                return new Result(
                        rows,
                        rows > maxRows ? Optional.empty() : Optional.of(OrphanSpans.of(lists)));
            }
        };
    }
}
