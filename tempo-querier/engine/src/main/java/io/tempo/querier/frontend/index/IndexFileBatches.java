package io.tempo.querier.frontend.index;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexEntry;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongToIntFunction;

/**
 * Divides index files among jobs. All files of a job prefer the same querier, so each file is
 * cached by one querier whatever the time range of the query is. Not thread-safe.
 */
public final class IndexFileBatches {

    /** A job reads its files in parallel, so these limits bound its memory rather than its time. */
    private static final int MAX_DAY_FILES = 16;

    private static final int MAX_OWN_INDEXES = 256;
    private static final int MAX_BLOCKS = 4096;

    private final LongToIntFunction preferredQueriers;
    private final Map<Integer, Batch> open = new HashMap<>();
    private final List<Batch> all = new ArrayList<>();

    /** The files and blocks of one job. */
    public static final class Batch {
        public final List<IndexEntry> files = new ArrayList<>();
        public final List<BlockMeta> blocks = new ArrayList<>();
        private int dayFiles;
        private int ownIndexes;

        private boolean isFull() {
            return dayFiles >= MAX_DAY_FILES
                    || ownIndexes >= MAX_OWN_INDEXES
                    || blocks.size() >= MAX_BLOCKS;
        }
    }

    public IndexFileBatches(LongToIntFunction preferredQueriers) {
        this.preferredQueriers = preferredQueriers;
    }

    /**
     * Adds files that one job must read together.
     *
     * @param files day files, a block's own index, or none if the querier has to look for that
     */
    public void add(long affinity, List<IndexEntry> files, List<BlockMeta> blocks) {
        int querier = preferredQueriers.applyAsInt(affinity);
        Batch batch = open.get(querier);
        if (batch == null || batch.isFull()) {
            batch = new Batch();
            open.put(querier, batch);
            all.add(batch);
        }
        batch.files.addAll(files);
        batch.blocks.addAll(blocks);
        if (!files.isEmpty() && files.getFirst().isDayFile()) {
            batch.dayFiles += files.size();
        } else {
            batch.ownIndexes++;
        }
    }

    public List<Batch> all() {
        return all;
    }
}
