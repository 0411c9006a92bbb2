package io.tempo.core.block.merge;

import io.tempo.core.block.BlockReader;
import io.tempo.core.block.RowRange;
import io.tempo.core.model.TraceId;
import io.tempo.core.parquet.RowSizeEstimator;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Reports a trace that a merge would make too large. A trace is one row of a block, and a row is
 * written and read whole, so its fragments have to stay in separate blocks.
 *
 * @param bytes the estimated size of all its fragments in the inputs, decoded
 * @param blocks the inputs with its largest fragments; without them, the rest is within the limit
 */
public record OversizedTrace(TraceId id, long bytes, List<UUID> blocks) {

    /** Merging a large row takes up to so many times its size in memory. */
    static final int COPIES = 6;

    /** The largest trace that a merge has memory for. */
    public static final long MAX_BYTES = BlockMerger.DEFAULT_MEMORY_BYTES / COPIES;

    private record Part(UUID block, long bytes) {}

    public OversizedTrace {
        blocks = List.copyOf(blocks);
    }

    /**
     * Finds the largest trace above a limit, before anything is merged. Reads trace ids, span
     * counts, dictionaries and the large columns of strings.
     *
     * @throws DamagedInputException if an input cannot be read
     * @throws InterruptedIOException if the thread is interrupted
     */
    public static Optional<OversizedTrace> find(List<BlockReader> inputs, long maxBytes)
            throws IOException {
        // Smaller fragments add up to a quarter of the limit at most.
        long leastBytes = maxBytes / 4 / inputs.size();
        Map<TraceId, List<Part>> parts = new HashMap<>();
        for (BlockReader input : inputs) {
            for (int group = 0; group < input.rowGroupCount(); group++) {
                if (Thread.interrupted()) {
                    throw new InterruptedIOException("a merge was interrupted");
                }
                try {
                    addParts(input, group, leastBytes, parts);
                } catch (InterruptedIOException e) {
                    throw e;
                } catch (IOException e) {
                    throw new DamagedInputException(input.meta(), e);
                }
            }
        }
        return parts.entrySet().stream()
                .map(trace -> of(trace.getKey(), trace.getValue(), maxBytes))
                .filter(trace -> trace.bytes > maxBytes)
                .max(Comparator.comparingLong(OversizedTrace::bytes));
    }

    private static void addParts(
            BlockReader input, int group, long leastBytes, Map<TraceId, List<Part>> parts)
            throws IOException {
        RowRange range = input.range(group, 0, input.rows(group));
        RowSizeEstimator bytes =
                RowSizeEstimator.of(range.file, group, MergeInput.spans(range), leastBytes);
        long[] ids = null;
        for (int row = 0; row < range.rows(); row++) {
            if (bytes.atMost(row) > leastBytes) {
                ids = ids == null ? range.traceIds() : ids;
                parts.computeIfAbsent(
                                new TraceId(ids[2 * row], ids[2 * row + 1]), _ -> new ArrayList<>())
                        .add(new Part(input.meta().blockId(), bytes.atMost(row)));
            }
        }
    }

    private static OversizedTrace of(TraceId id, List<Part> parts, long maxBytes) {
        parts.sort(Comparator.comparingLong(Part::bytes));
        long bytes = 0;
        List<UUID> blocks = new ArrayList<>();
        for (Part part : parts) {
            bytes += part.bytes;
            if (bytes > maxBytes) {
                blocks.add(part.block);
            }
        }
        return new OversizedTrace(id, bytes, blocks);
    }
}
