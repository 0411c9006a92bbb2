package io.tempo.core.split;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadThrottle;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Reads split traces as tables of whole traces. A batch is a range of ids, so a page is read once
 * for all traces in it. The batches depend only on the data, not on the memory that is free. Not
 * thread-safe.
 */
public final class SplitTraceBatches {
    /** The most heap bytes that a batch of more than one trace may take. */
    public static final long MAX_BYTES = 48 << 20;

    /**
     * The times of traces are assumed to take at most this fraction (1/n) of the bytes of their
     * spans. A batch whose times alone could exceed {@link #MAX_BYTES} is divided before they are
     * read.
     */
    private static final int TIMES_PART = 16;

    /** A source, and the traces of which it has a fragment. */
    public record Share(FragmentReader source, TraceIds traces) {}

    /** Receives the batches, in the order of their IDs. */
    public interface Visitor {
        /** Whether the visitor reads all attributes, and not only some columns. */
        boolean needsAttributes();

        /**
         * Called before each batch, when the previous batch is no longer in use. Returns the gate
         * for the reads of the next batch.
         */
        default ReadThrottle nextBatch() {
            return ReadThrottle.OPEN;
        }

        /** Chooses traces by their ids and times, before any spans are read. */
        default IntPredicate wanted(TraceTable traces) {
            return _ -> true;
        }

        /** Receives a batch, whose columns need about {@code bytes} of heap. */
        void visit(JoinedTable traces, long bytes) throws IOException;

        /** Receives a trace that exceeds the size limit, and is in no batch. */
        void tooLarge(TraceId trace) throws IOException;
    }

    private final List<Share> shares;
    private final long maxTraceBytes;
    private final BooleanSupplier cancelled;

    /**
     * Prepares the batches; reads nothing.
     *
     * @param maxTraceBytes heap bytes that a single trace may take
     */
    public SplitTraceBatches(List<Share> shares, long maxTraceBytes, BooleanSupplier cancelled) {
        // Fragments are joined in the order of their arrival.
        this.shares =
                shares.stream()
                        .sorted(Comparator.comparingLong(share -> share.source.times().max()))
                        .toList();
        this.maxTraceBytes = maxTraceBytes;
        this.cancelled = cancelled;
    }

    /** Pairs each source with its traces; both lists have the same order. */
    public static List<Share> shares(
            List<? extends FragmentReader> sources, List<TraceIds> traces) {
        return IntStream.range(0, sources.size())
                .mapToObj(i -> new Share(sources.get(i), traces.get(i)))
                .toList();
    }

    /**
     * Visits all batches.
     *
     * @throws CancellationException once {@code cancelled} is true
     * @throws IOException if a source cannot be read
     */
    public void forEach(Visitor visitor) throws IOException {
        try {
            visit(TraceIds.union(shares.stream().map(Share::traces).toList()), false, visitor);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** The traces of a batch that was too large, to be visited in pieces. */
    private record Division(TraceIds traces, boolean areWanted, long pieces) {}

    private void visit(TraceIds traces, boolean areWanted, Visitor visitor) throws IOException {
        Division division = traces.isEmpty() ? null : visitOrDivide(traces, areWanted, visitor);
        if (division == null) {
            return;
        }
        if (traces.size() == 1) {
            visitor.tooLarge(traces.get(0));
            return;
        }
        int count = division.traces.size();
        long pieces = Math.min(division.pieces, count);
        for (long i = 0; i < pieces; i++) {
            visit(
                    division.traces.slice(
                            (int) (count * i / pieces), (int) (count * (i + 1) / pieces)),
                    division.areWanted,
                    visitor);
        }
    }

    /**
     * Visits some traces as one batch and returns null, or returns how to divide them if they are
     * too large.
     */
    private Division visitOrDivide(TraceIds traces, boolean areWanted, Visitor visitor)
            throws IOException {
        if (cancelled.getAsBoolean()) {
            throw new CancellationException("reading split traces was cancelled");
        }
        boolean isSingle = traces.size() == 1;
        JoinedTable all = open(traces, new ParallelFragmentReads(visitor.nextBatch())).orElse(null);
        if (all == null || (!isSingle && all.memoryBytes(false) / TIMES_PART > MAX_BYTES)) {
            return new Division(traces, areWanted, 2);
        }
        JoinedTable table = areWanted ? all : all.where(visitor.wanted(all));
        long limit = isSingle ? maxTraceBytes : Math.min(MAX_BYTES, maxTraceBytes);
        long bytes = table.memoryBytes(visitor.needsAttributes());
        if (bytes <= limit || isSingle) {
            // The first estimate assumes average traces, and split traces tend to be large.
            bytes = table.measuredBytes(visitor.needsAttributes());
        }
        if (bytes > limit) {
            // The pieces get some spare room, so that uneven ones are not divided again.
            return new Division(
                    JoinedTable.idsOf(table), true, Math.ceilDiv(bytes + bytes / 4, limit));
        }
        if (table.traceCount() > 0) {
            visitor.visit(table, bytes);
        }
        return null;
    }

    private Optional<JoinedTable> open(TraceIds range, ParallelFragmentReads reads)
            throws IOException {
        NavigableMap<Integer, FragmentReader.Fetched> fetched = new ConcurrentSkipListMap<>();
        reads.round(
                IntStream.range(0, shares.size()).boxed().toList(),
                i -> {
                    TraceIds ids =
                            shares.get(i)
                                    .traces
                                    .between(range.get(0), range.last())
                                    .intersection(range);
                    if (!ids.isEmpty()) {
                        fetched.put(i, shares.get(i).source.fetch(ids, reads));
                    }
                });
        List<TraceTable> fragments = new ArrayList<>();
        while (!fetched.isEmpty()) {
            Optional<List<TraceTable>> own = fetched.pollFirstEntry().getValue().decode();
            if (own.isEmpty()) {
                return Optional.empty();
            }
            fragments.addAll(own.get());
        }
        return Optional.of(new JoinedTable(fragments, reads));
    }
}
