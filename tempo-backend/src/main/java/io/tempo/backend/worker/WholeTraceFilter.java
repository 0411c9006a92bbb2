package io.tempo.backend.worker;

import io.tempo.backend.job.TraceChoice;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.merge.DropFilter;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.split.JoinedTable;
import io.tempo.core.split.Place;
import io.tempo.core.split.SplitFinder;
import io.tempo.core.split.TraceBatches;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Applies a filter to whole traces. The traces that a job's blocks share with each other or with
 * their neighbours are judged in advance, with all their parts. For one thread.
 */
final class WholeTraceFilter implements DropFilter {
    private final DropFilter filter;
    private final TraceIds split;
    private final TraceIds chosen;

    private WholeTraceFilter(DropFilter filter, TraceIds split, TraceIds chosen) {
        this.filter = filter;
        this.split = split;
        this.chosen = chosen;
    }

    /**
     * Judges the split traces of some blocks.
     *
     * @param filter the filter of {@code traces}
     * @param others blocks that may have other parts of them
     * @param maxTraceBytes heap bytes that one trace may take
     * @throws IOException if a block cannot be read or a trace is too large, since a trace is never
     *     judged by a part
     */
    static DropFilter of(
            TraceChoice traces,
            DropFilter filter,
            BlockStore store,
            List<BlockMeta> inputs,
            List<BlockMeta> others,
            long maxTraceBytes)
            throws IOException {
        List<Place> places =
                Stream.concat(inputs.stream(), others.stream())
                        .map(block -> Place.of(store, block))
                        .toList();
        BooleanSupplier interrupted = Thread.currentThread()::isInterrupted;
        try {
            SplitFinder.Found found =
                    SplitFinder.find(places, inputs.size(), Long.MAX_VALUE, interrupted);
            if (!found.failures().isEmpty()) {
                Exception first = found.failures().getFirst();
                throw new IOException(
                        "looking for other parts of its traces failed: " + first.getMessage(),
                        first);
            }
            Judge judge = new Judge(traces, filter, maxTraceBytes, new TraceIds.Builder());
            new TraceBatches(
                            TraceBatches.shares(places, found.byPlace()),
                            maxTraceBytes,
                            interrupted)
                    .forEach(judge);
            return new WholeTraceFilter(
                    filter, TraceIds.union(found.byPlace()), judge.chosen.build());
        } catch (CancellationException e) {
            throw new InterruptedIOException(e.getMessage());
        }
    }

    @Override
    public BitSet dropped(TraceTable table) throws IOException {
        BitSet dropped = filter.dropped(table);
        for (int trace = 0; !split.isEmpty() && trace < table.traceCount(); trace++) {
            TraceId id = table.traceId(trace);
            if (split.contains(id)) {
                dropped.set(trace, chosen.contains(id));
            }
        }
        return dropped;
    }

    private record Judge(
            TraceChoice traces, DropFilter filter, long maxTraceBytes, TraceIds.Builder chosen)
            implements TraceBatches.Visitor {
        @Override
        public boolean needsAttributes() {
            return traces.readsAllAttributes();
        }

        @Override
        public void visit(JoinedTable batch, long bytes) throws IOException {
            filter.dropped(batch).stream().mapToObj(batch::traceId).forEach(chosen::add);
        }

        @Override
        public void tooLarge(TraceId trace) throws IOException {
            throw new IOException(
                    "the query needs all spans of trace %s, which take more than %d MiB; raise the backend-worker's heap (-Xmx), or redact this trace by its id, without a time range"
                            .formatted(trace.toHex(), maxTraceBytes >> 20));
        }
    }
}
