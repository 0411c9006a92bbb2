package io.tempo.backend.worker;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.JobTraceFilter;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.job.TraceIdListFile;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.merge.DropFilter;
import io.tempo.core.files.FileFailure;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Runs one {@link BlockJob.Search}. A search of whole traces also reads the neighbouring blocks, so
 * one damaged block would fail the jobs of all its neighbours. The search therefore goes on without
 * such blocks, and reports them. Not thread-safe.
 */
final class BlockSearch {

    /**
     * The most unreadable blocks that are skipped. With more, the store itself is probably failing.
     */
    private static final int MAX_UNREADABLE = 16;

    /**
     * Creates the filter that evaluates the inputs' traces with their fragments in other blocks.
     */
    interface Filters {
        DropFilter with(List<BlockMeta> others) throws IOException;
    }

    private final BlockStore store;
    private final BlockJob job;
    private final List<BlockReader> inputs;
    private final JobTraceFilter traces;
    private final Filters filters;

    private final List<BlockMeta> readable = new ArrayList<>();
    private final List<BlockMeta> unreadable = new ArrayList<>();

    /** The filter with all {@link #readable} blocks. */
    private DropFilter filter;

    /** Why the first {@link #unreadable} block could not be read. */
    private String reason = "";

    BlockSearch(
            BlockStore store,
            BlockJob job,
            List<BlockReader> inputs,
            JobTraceFilter traces,
            Filters filters) {
        this.store = store;
        this.job = job;
        this.inputs = inputs;
        this.traces = traces;
        this.filters = filters;
    }

    /** Writes the list of matching traces, unless it is empty. */
    BlockJobResult run(List<BlockMeta> others) throws IOException {
        // Distant blocks are reached only through nearer ones, so these must be tried first.
        include(
                others.stream()
                        .sorted(Comparator.comparingDouble(BlockJob.distanceFrom(job.inputs())))
                        .toList());
        List<TraceId> found = new ArrayList<>();
        for (BlockReader input : inputs) {
            try {
                BlockRewriter.count(
                        input,
                        table -> {
                            BitSet matching = filter.dropped(table);
                            matching.stream().mapToObj(table::traceId).forEach(found::add);
                            return matching;
                        });
            } catch (IOException e) {
                return BlockRewriter.failure(
                        e,
                        new BlockJobResult.Damaged(
                                input.meta().blockId(), FileFailure.describe(e)));
            }
        }
        if (!unreadable.isEmpty()
                && traces instanceof RedactionSelector selector
                && selector.relatesSpans()) {
            found.removeIf(this::mayHaveUnreadableFragment);
        }
        if (!found.isEmpty()) {
            TraceIdListFile.write(store.objects(), job.tenant(), job.output(), found);
        }
        return unreadable.isEmpty()
                ? new BlockJobResult.Unchanged(found.size())
                : new BlockJobResult.PartlySearched(
                        found.size(), unreadable.stream().map(BlockMeta::blockId).toList(), reason);
    }

    /**
     * Adds blocks to the filter. Columns are decoded lazily, so a failure does not tell which block
     * is damaged, and bisection finds it.
     */
    private void include(List<BlockMeta> blocks) throws IOException {
        try {
            filter = filters.with(Stream.concat(readable.stream(), blocks.stream()).toList());
            readable.addAll(blocks);
        } catch (IOException | UncheckedIOException e) {
            if (BlockRewriter.isInterrupt(e)) {
                throw new InterruptedIOException("a search for traces was interrupted");
            }
            if (blocks.isEmpty() || unreadable.size() == MAX_UNREADABLE) {
                throw e;
            }
            if (filter == null) {
                checkInputs();
            }
            if (blocks.size() > 1) {
                include(blocks.subList(0, blocks.size() / 2));
                include(blocks.subList(blocks.size() / 2, blocks.size()));
            } else {
                reason = unreadable.isEmpty() ? FileFailure.describe(e) : reason;
                unreadable.add(blocks.getFirst());
            }
        }
    }

    /**
     * Checks the inputs first. A damaged input fails with every neighbour, and must not make these
     * look damaged.
     */
    private void checkInputs() throws IOException {
        filter = filters.with(List.of());
        for (BlockReader input : inputs) {
            BlockRewriter.count(input, filter);
        }
    }

    private boolean mayHaveUnreadableFragment(TraceId trace) {
        try {
            for (BlockMeta block : unreadable) {
                if (store.mayContain(block, trace)) {
                    return true;
                }
            }
            return false;
        } catch (IOException bloomFilterIsDamagedToo) {
            return true;
        }
    }
}
