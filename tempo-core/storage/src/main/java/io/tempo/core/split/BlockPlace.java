package io.tempo.core.split;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadGate;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** A block, whose runs of ids are its row groups. */
record BlockPlace(BlockStore store, BlockMeta meta) implements Place {
    @Override
    public Bounds times() {
        return Place.timesOf(meta);
    }

    @Override
    public int runs() throws IOException {
        return store.open(meta).rowGroupCount();
    }

    @Override
    public TraceIds ids(int run) throws IOException {
        return store.open(meta).traceIds(run);
    }

    @Override
    public Optional<List<TraceTable>> parts(TraceIds ids, ReadGate gate) throws IOException {
        return Optional.of(store.open(meta).tables(ids, gate));
    }
}
