package io.tempo.querier.index;

import io.tempo.core.index.search.IndexSearch;
import io.tempo.core.search.TagNames;
import io.tempo.core.search.TagValues;
import io.tempo.querier.index.IndexFileSelection.Narrowing;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TagNamesTask;
import io.tempo.querier.job.TagValuesTask;
import io.tempo.querier.job.Task;

import java.util.BitSet;
import java.util.function.LongConsumer;

/**
 * Takes tag names and values from the summaries in index files. A summary lists the tags of each
 * row group, so a row group that lies wholly in the time range need not be scanned. A row group at
 * the edge of the range is scanned only if its summary has a tag that has not been found elsewhere.
 */
final class IndexedTags {

    private static final String SUMMARY = "summary";

    private IndexedTags() {}

    /** Returns the tags that indexes have, and takes those row groups out of the selection. */
    static Answer collect(
            IndexFileSelection selection, Task.OfTables<?> task, LongConsumer heldBytes)
            throws InterruptedException {
        selection.exclude(task.condition());
        if (task instanceof TagNamesTask ofNames) {
            TagNames names = ofNames.collector();
            names.reportMemoryTo(heldBytes);
            collect(selection, ofNames.filter(), (search, some) -> search.collect(some, names));
            selection.noteLostTags(IndexSearch::withLostNames);
            return new Answer.Names(names.names());
        }
        TagValuesTask ofValues = (TagValuesTask) task;
        TagValues values = ofValues.collector();
        values.reportMemoryTo(heldBytes);
        collect(selection, ofValues.filter(), (search, some) -> search.collect(some, values));
        selection.noteLostTags((search, some) -> search.withLostValues(some, values));
        return new Answer.Values(values.values());
    }

    private static void collect(
            IndexFileSelection selection, SpanFilter filter, Narrowing collected)
            throws InterruptedException {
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
    }

    /** Excludes the row groups that have only known tags from the selection. */
    static void excludeKnown(
            IndexFileSelection selection,
            Task.OfTables<?> task,
            Answer known,
            LongConsumer heldBytes)
            throws InterruptedException {
        if (task instanceof TagNamesTask ofNames) {
            TagNames names = ofNames.collector();
            names.reportMemoryTo(heldBytes);
            names.addAll(((Answer.Names) known).names());
            selection.narrow(null, (search, some) -> search.withOtherThan(some, names));
        } else {
            TagValues values = ((TagValuesTask) task).collector();
            values.reportMemoryTo(heldBytes);
            values.addAll(((Answer.Values) known).values());
            selection.narrow(null, (search, some) -> search.withOtherThan(some, values));
        }
    }
}
