package io.tempo.core.split;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.parquet.ParquetFile;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Reads trace fragments from a block. Each of its row groups is one run of trace IDs. */
record BlockFragmentSource(BlockStore store, BlockMeta meta) implements FragmentSource {
    /**
     * Up to this many traces are looked up one by one, because the block's bloom filters then
     * mostly exclude them without a read of any ids.
     */
    private static final int FEW_TRACES = 256;

    @Override
    public Bounds times() {
        return FragmentSource.timesOf(meta);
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
    public TraceIdFingerprints fingerprints(int run) throws IOException {
        ParquetFile file = store.open(meta).file();
        TraceIdFingerprints known =
                file.kept(ColumnCache.Kind.TRACE_FINGERPRINTS, run, TraceIdFingerprints.class);
        if (known == null) {
            known = new TraceIdFingerprints(ids(run));
            file.keep(ColumnCache.Kind.TRACE_FINGERPRINTS, run, known, known.memoryBytes());
        }
        return known;
    }

    @Override
    public TraceIds among(TraceIds wanted) throws IOException {
        if (wanted.size() > FEW_TRACES) {
            return FragmentSource.super.among(wanted);
        }
        TraceIds.Builder found = new TraceIds.Builder();
        for (int i = 0; i < wanted.size(); i++) {
            if (store.open(meta).contains(wanted.get(i))) {
                found.add(wanted.get(i));
            }
        }
        return found.build();
    }

    SharedTraces shared() throws IOException {
        return Objects.requireNonNullElse(
                store.open(meta).file().kept(ColumnCache.Kind.SHARED_TRACES, 0, SharedTraces.class),
                SharedTraces.UNKNOWN);
    }

    void remember(SharedTraces shared) throws IOException {
        store.open(meta)
                .file()
                .keep(ColumnCache.Kind.SHARED_TRACES, 0, shared, shared.memoryBytes());
    }

    @Override
    public Optional<List<TraceTable>> fragments(TraceIds ids, ReadThrottle gate)
            throws IOException {
        return Optional.of(store.open(meta).tables(ids, gate));
    }
}
