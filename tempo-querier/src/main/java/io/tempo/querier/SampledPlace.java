package io.tempo.querier;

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
import io.tempo.querier.job.TraceSubset;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** A block whose traces are read from the copies in its sample. For one thread at a time. */
final class SampledPlace implements PartSource {

    private final Place block;
    private final BlockIndexReader index;
    private final TraceSubset.Copies copies;

    SampledPlace(Place block, BlockIndexReader index, TraceSubset.Copies copies) {
        this.block = block;
        this.index = index;
        this.copies = copies;
    }

    /** Recent data, of which only blocks have a sample. */
    static PartSource of(RecentPart part, TraceSubset.Copies copies) {
        return part instanceof BlockPart local && copies != TraceSubset.Copies.IGNORED
                ? new SampledPlace(Place.of(part), BlockIndexReader.ofLocal(local), copies)
                : Place.of(part);
    }

    @Override
    public Bounds times() {
        return block.times();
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
        TraceIds present = ids.isEmpty() ? ids : block.among(ids);
        return present.isEmpty() ? List.of() : block.parts(present, gate).orElseThrow();
    }
}
