package io.tempo.querier.frontend.index;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.search.IndexSearch;
import io.tempo.core.search.TagNames;
import io.tempo.core.search.TagValues;
import io.tempo.querier.frontend.index.BlockSelection.Narrowing;
import io.tempo.querier.job.SpanFilter;

import java.util.BitSet;
import java.util.List;
import java.util.Set;

/**
 * Takes tag names and values from summaries. A summary answers for the row groups that lie wholly
 * in the window. Of the others, only those need a scan that have something which was not found yet.
 */
public final class IndexedTags {
    private static final String SUMMARY = "summary";

    /** The most blocks whose own index is asked for the values that their day file lacks. */
    private static final int MAX_OWN_INDEXES = 500;

    private IndexedTags() {}

    /** Adds the names that indexes have, and takes those row groups out of the selection. */
    public static void collect(BlockSelection selection, SpanFilter filter, TagNames names)
            throws InterruptedException {
        collect(
                selection,
                filter,
                (search, rowGroups) -> search.collect(rowGroups, names),
                (search, rowGroups) -> search.withOtherThan(rowGroups, names),
                IndexSearch::withLostNames,
                Integer.MAX_VALUE);
    }

    /** Adds the tag values that indexes have, and takes those row groups out of the selection. */
    public static void collect(BlockSelection selection, SpanFilter filter, TagValues values)
            throws InterruptedException {
        collect(
                selection,
                filter,
                (search, rowGroups) -> search.collect(rowGroups, values),
                (search, rowGroups) -> search.withOtherThan(rowGroups, values),
                (search, rowGroups) -> search.withLostValues(rowGroups, values),
                MAX_OWN_INDEXES);
    }

    private static void collect(
            BlockSelection selection,
            SpanFilter filter,
            Narrowing collected,
            Narrowing withOthers,
            Narrowing lost,
            int maxOwnIndexes)
            throws InterruptedException {
        List<IndexedBlocks> lacking = selection.inDayFiles(lost);
        Set<BlockMeta> asked = IndexedBlocks.spread(lacking, maxOwnIndexes);
        selection.useOwnIndexes(IndexedBlocks.only(lacking, asked::contains));
        // A summary does not know which spans have which values.
        if (filter == SpanFilter.ALL) {
            selection.narrow(
                    SUMMARY,
                    (search, rowGroups) -> {
                        BitSet within = search.withTagsWithin(rowGroups, selection.window());
                        BitSet left = (BitSet) rowGroups.clone();
                        left.andNot(collected.apply(search, within));
                        return left;
                    });
        }
        selection.narrow(null, withOthers);
    }
}
