package io.tempo.querier.job;

import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.index.search.IndexSearch.Window;

/** Describes what a job with an {@link IndexTask.Select} looks up in index files. Immutable. */
public sealed interface IndexQuery {

    /**
     * Excludes the row groups that have nothing in a window, or where a condition cannot hold.
     *
     * @param findsStripes whether to narrow the remaining row groups down to stripes of rows
     * @param findsDurations whether to report the longest trace of each remaining row group
     */
    record Match(
            Window window, IndexPredicate predicate, boolean findsStripes, boolean findsDurations)
            implements IndexQuery {

        /** Creates a query that only excludes row groups. */
        public Match(Window window, IndexPredicate predicate) {
            this(window, predicate, false, false);
        }
    }

    /**
     * Answers a metrics query from rollups.
     *
     * @param acceptsAnyExemplars false to leave a block to a scan if it has too few exemplars
     */
    record Rollups(SeriesTask task, boolean acceptsAnyExemplars) implements IndexQuery {}

    /**
     * Excludes what cannot match a {@link TagNamesTask} or {@link TagValuesTask}, and collects the
     * tags that summaries list.
     */
    record Tags(Task.OfTables<?> task) implements IndexQuery {}

    /** Excludes the row groups that have no tags besides those that are known already. */
    record OtherTags(Task.OfTables<?> task, Answer known) implements IndexQuery {}
}
