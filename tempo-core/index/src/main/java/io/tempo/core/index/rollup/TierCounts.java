package io.tempo.core.index.rollup;

import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Counts the spans of one tier's groups within a memory limit. Spans are buffered, sorted, and
 * encoded as runs. They are kept in the finest layer until that grows too large, then in its
 * {@linkplain RollupLayer#substitutes substitutes}. Not thread-safe.
 */
final class TierCounts {

    /** Heap bytes per buffered span, including spare array capacity. */
    private static final int SPAN_BYTES = 12;

    private static final int RUN_BYTES = 24;

    private final long maxBufferBytes;
    private final long maxBytes;
    private final GroupCounts.Coarsener coarsener;
    private List<GroupCounts> buffers = new ArrayList<>();
    private long bufferedBytes;
    private boolean hasSpilled;
    private List<Runs> kept = List.of(new Runs(RollupLayer.SECOND_SKETCHES));

    /** The counts of one layer. Each group has a list of encoded runs, whose sum is its counts. */
    private final class Runs {
        final RollupLayer layer;
        final List<List<byte[]>> byGroup = new ArrayList<>();
        long bytes;

        Runs(RollupLayer layer) {
            this.layer = layer;
        }

        List<byte[]> of(int group) {
            while (byGroup.size() <= group) {
                byGroup.add(new ArrayList<>(1));
            }
            return byGroup.get(group);
        }

        void add(int group, GroupCounts sorted, RollupLayer itsLayer) {
            byte[] run = coarsener.convert(sorted, itsLayer, layer).encode();
            of(group).add(run);
            bytes += run.length + RUN_BYTES;
        }

        /** Replaces the content of {@code counts} with a group's decoded runs. */
        GroupCounts merged(int group, GroupCounts counts) throws IOException {
            counts.clear();
            for (byte[] run : byGroup.get(group)) {
                counts.add(ByteBuffer.wrap(run));
            }
            if (byGroup.get(group).size() > 1) {
                counts.sort();
            }
            return counts;
        }

        /** Converts these counts to a layer that this one covers, with one run for each group. */
        Runs in(RollupLayer other) throws IOException {
            Runs runs = new Runs(other);
            GroupCounts decoded = new GroupCounts();
            for (int group = 0; group < byGroup.size(); group++) {
                runs.add(group, merged(group, decoded), layer);
            }
            return runs;
        }
    }

    /**
     * Creates empty counts.
     *
     * @param maxBytes the memory limit of each layer
     */
    TierCounts(long maxBufferBytes, long maxBytes, GroupCounts.Coarsener coarsener) {
        this.maxBufferBytes = maxBufferBytes;
        this.maxBytes = maxBytes;
        this.coarsener = coarsener;
    }

    /** Adds a span. New groups must have consecutive IDs. */
    void add(int group, long startNanos, long durationNanos) throws IOException {
        if (group == buffers.size()) {
            buffers.add(null);
        }
        if (buffers.get(group) == null) {
            buffers.set(group, new GroupCounts());
        }
        buffers.get(group)
                .add(
                        (startNanos - 1) / RollupLayer.SECOND_NANOS,
                        DurationPrecision.bin(durationNanos),
                        1);
        bufferedBytes += SPAN_BYTES;
        if (bufferedBytes > maxBufferBytes) {
            spill();
        }
    }

    /** Renumbers the groups, and merges those that get the same ID. */
    void renumber(int[] numbers, int groups) {
        List<GroupCounts> merged = new ArrayList<>(Collections.nCopies(groups, null));
        for (int group = 0; group < buffers.size(); group++) {
            GroupCounts buffer = buffers.get(group);
            if (merged.get(numbers[group]) == null) {
                merged.set(numbers[group], buffer);
            } else if (buffer != null) {
                merged.get(numbers[group]).add(buffer);
            }
        }
        buffers = merged;
        for (Runs runs : kept) {
            List<List<byte[]>> before = List.copyOf(runs.byGroup);
            runs.byGroup.clear();
            for (int group = 0; group < before.size(); group++) {
                runs.of(numbers[group]).addAll(before.get(group));
            }
        }
    }

    private void spill() throws IOException {
        for (int group = 0; group < buffers.size(); group++) {
            GroupCounts buffer = buffers.set(group, null);
            if (buffer != null) {
                buffer.sort();
                for (Runs runs : kept) {
                    runs.add(group, buffer, RollupLayer.SECOND_SKETCHES);
                }
            }
        }
        bufferedBytes = 0;
        hasSpilled = true;
        List<Runs> fitting = new ArrayList<>();
        for (Runs runs : kept) {
            shrink(runs, fitting);
        }
        kept = fitting;
    }

    private void shrink(Runs runs, List<Runs> fitting) throws IOException {
        if (runs.bytes <= maxBytes) {
            fitting.add(runs);
            return;
        }
        Runs merged = runs.in(runs.layer);
        // Require some headroom, or each later spill would merge all runs again.
        if (merged.bytes <= maxBytes * 3 / 4) {
            fitting.add(merged);
            return;
        }
        for (RollupLayer substitute : runs.layer.substitutes()) {
            shrink(merged.in(substitute), fitting);
        }
    }

    /**
     * Encodes the wanted layers that can be derived from the retained ones. Do not add spans
     * afterwards.
     *
     * @param maxPageBytes larger pages are omitted
     */
    Map<RollupLayer, byte[]> pages(List<RollupLayer> wanted, long maxPageBytes) throws IOException {
        if (hasSpilled) {
            spill();
        } else if (bufferedBytes > 0) {
            buffers.forEach(GroupCounts::sort);
            bufferedBytes = 0;
        }
        Map<RollupLayer, byte[]> pages = new EnumMap<>(RollupLayer.class);
        GroupCounts decoded = new GroupCounts();
        for (Runs runs : kept) {
            Map<RollupLayer, PageOutput> open = new EnumMap<>(RollupLayer.class);
            wanted.stream()
                    .filter(layer -> runs.layer.covers(layer) && !pages.containsKey(layer))
                    .forEach(layer -> open.put(layer, new PageOutput()));
            for (int group = 0; group < buffers.size() && !open.isEmpty(); group++) {
                GroupCounts counts = hasSpilled ? runs.merged(group, decoded) : buffers.get(group);
                open.forEach((layer, page) ->
                        page.writeBytes(coarsener.convert(counts, runs.layer, layer).encode()));
                open.values().removeIf(page -> page.size() > maxPageBytes);
            }
            open.forEach((layer, page) -> pages.put(layer, page.toByteArray()));
        }
        return pages;
    }
}
