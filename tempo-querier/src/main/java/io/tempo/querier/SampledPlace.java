package io.tempo.querier;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.TraceCopies;
import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.sample.StoredSample;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadGate;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.split.PartSource;
import io.tempo.core.split.Place;
import io.tempo.core.split.TraceBatches;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.querier.job.TraceSubset;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** A block whose traces are read from the copies in its sample. For one thread at a time. */
final class SampledPlace implements PartSource {

    /** More traces than this lie on most pages, so it does not pay to read all their columns. */
    private static final int MAX_KEPT = 128;

    private final BlockStore store;
    private final BlockMeta meta;
    private final BlockIndexReader index;
    private final TraceSubset.Copies copies;

    SampledPlace(
            BlockStore store, BlockMeta meta, BlockIndexReader index, TraceSubset.Copies copies) {
        this.store = store;
        this.meta = meta;
        this.index = index;
        this.copies = copies;
    }

    /** Recent data, of which only blocks have a sample. */
    static PartSource of(RecentPart part, TraceSubset.Copies copies) {
        return part instanceof BlockPart local && copies != TraceSubset.Copies.IGNORED
                ? new SampledPlace(
                        local.store(), local.meta(), BlockIndexReader.ofLocal(local), copies)
                : Place.of(part);
    }

    @Override
    public Bounds times() {
        return Place.timesOf(meta);
    }

    @Override
    public Optional<List<TraceTable>> parts(TraceIds ids, ReadGate gate) throws IOException {
        return fetch(ids, gate).decode();
    }

    @Override
    public Fetched fetch(TraceIds ids, ReadGate gate) throws IOException {
        StoredSample sample = index.sample(gate).orElse(null);
        if (sample == null) {
            List<TraceTable> tables = fromBlock(ids, gate);
            return () -> Optional.of(tables);
        }
        TraceIds members = ids.intersection(sample.members());
        TraceIds copied = members.filter(sample::hasCopy);
        if (copied.size() > 1 && sample.bytes(copied) > TraceBatches.MAX_BYTES) {
            return Optional::empty;
        }
        List<TraceTable> rest =
                fromBlock(
                        (copies == TraceSubset.Copies.FIRST ? ids : members)
                                .filter(id -> !copied.contains(id)),
                        gate);
        if (copied.isEmpty()) {
            return () -> Optional.of(rest);
        }
        Supplier<Optional<SpanTable>> fetched = index.fetch(sample, copied, gate);
        return () -> {
            Optional<SpanTable> table = fetched.get();
            List<TraceTable> tables =
                    new ArrayList<>(
                            table.isPresent() ? List.of(table.get()) : fromBlock(copied, gate));
            tables.addAll(rest);
            return Optional.of(tables);
        };
    }

    private List<TraceTable> fromBlock(TraceIds ids, ReadGate gate) throws IOException {
        // Most blocks have none of them, which their bloom filters tell.
        TraceIds present = ids.isEmpty() ? ids : Place.of(store, meta).among(ids);
        if (present.isEmpty()) {
            return List.of();
        }
        return ids.size() <= MAX_KEPT
                ? TraceCopies.tables(store.open(meta), present, gate)
                : store.open(meta).tables(present, gate);
    }
}
