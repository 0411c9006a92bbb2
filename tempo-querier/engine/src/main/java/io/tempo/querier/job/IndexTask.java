package io.tempo.querier.job;

import io.tempo.core.index.IndexEntry;

import java.util.List;

/**
 * Reads the index files of the blocks in a {@link JobScope.Places}. A file that cannot be read
 * never fails the job: its blocks are reported as needing a scan. Immutable.
 *
 * @param <A> the type of its answer
 */
public sealed interface IndexTask<A extends Answer> extends Task<A> {

    /** The files that the catalog lists for the blocks, so that the querier need not read it. */
    List<IndexEntry> files();

    /**
     * Finds the row groups that need a scan, and what the indexes answer in place of the others.
     */
    record Select(IndexQuery query, List<IndexEntry> files)
            implements IndexTask<Answer.Selection> {}

    /** An index task that a {@link QueryPlugin} defines. */
    non-sealed interface OfPlugin<A extends Answer> extends IndexTask<A> {}
}
