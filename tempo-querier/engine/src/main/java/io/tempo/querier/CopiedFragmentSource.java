package io.tempo.querier;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.copies.TraceCopyFile;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ParquetFile;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.split.FragmentReader;
import io.tempo.core.split.FragmentSource;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Reads the fragments of split traces from one block. The block's index may have compact copies of
 * these fragments, which are cheaper to read. A fragment without a copy is read from the block
 * itself. The copies that one join reads may take a sixth of the memory pool. Not thread-safe.
 */
final class CopiedFragmentSource implements FragmentReader {

    private final BlockStore store;
    private final BlockMeta meta;
    private final BlockIndexReader index;
    private final Semaphore spareBytes;
    private int heldBytes;

    /**
     * Creates the source for one block of a job.
     *
     * @param spareBytes for the copy files of all blocks of the job. A few scattered traces can
     *     touch all copy files of many blocks; those beyond this limit are read from the blocks
     */
    CopiedFragmentSource(
            BlockStore store, BlockMeta meta, BlockIndexReader index, Semaphore spareBytes) {
        this.store = store;
        this.meta = meta;
        this.index = index;
        this.spareBytes = spareBytes;
    }

    @Override
    public Bounds times() {
        return FragmentSource.timesOf(meta);
    }

    @Override
    public Optional<List<TraceTable>> fragments(TraceIds ids, ReadThrottle throttle)
            throws IOException {
        BlockReader block = store.open(meta);
        List<TraceTable> tables = new ArrayList<>();
        TraceIds.Builder found = new TraceIds.Builder();
        for (ParquetFile copy : index.fetch(claimCopyFiles(ids, throttle), throttle)) {
            block.table(copy, throttle).only(ids).ifPresent(tables::add);
        }
        for (TraceTable table : tables) {
            IntStream.range(0, table.traceCount()).mapToObj(table::traceId).forEach(found::add);
        }
        tables.addAll(block.tables(ids.filter(Predicate.not(found.build()::contains)), throttle));
        return Optional.of(tables);
    }

    /** The copy files for a batch, which replace those of the previous batch. */
    private List<TraceCopyFile> claimCopyFiles(TraceIds ids, ReadThrottle throttle) {
        spareBytes.release(heldBytes);
        heldBytes = 0;
        List<TraceCopyFile> claimed = new ArrayList<>();
        for (TraceCopyFile copyFile : index.copyFiles(throttle)) {
            if (copyFile.mayHaveAny(ids) && spareBytes.tryAcquire(copyFile.bytes())) {
                heldBytes += copyFile.bytes();
                claimed.add(copyFile);
            }
        }
        return claimed;
    }
}
