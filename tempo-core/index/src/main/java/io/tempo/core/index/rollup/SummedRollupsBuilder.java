package io.tempo.core.index.rollup;

import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexWriter;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Builds the {@link SummedRollups} of a group of blocks bottom-up. Each run length has two levels:
 * the sums {@linkplain CoarseRollup#byService by service}, then those with all dimensions. Not
 * thread-safe.
 */
final class SummedRollupsBuilder {

    /** The number of blocks per run at each depth. The top run covers all blocks. */
    private static final List<Integer> RUN_LENGTHS = List.of(Integer.MAX_VALUE, 16, 4, 1);

    /** A sum by service is kept only if it is at most this fraction of the full sum's size. */
    private static final double MAX_SHARE_BY_SERVICE = 0.7;

    private static final ByteBuffer LEFT_OUT = ByteBuffer.allocate(0);

    private final List<IndexFile> blocks;
    private final long maxBytes;
    private final Runnable check;
    private final Map<SummedRollups.Run, CoarseRollup> sums =
            new TreeMap<>(
                    Comparator.comparingInt(SummedRollups.Run::level)
                            .thenComparingInt(SummedRollups.Run::from));
    private int levels = 2 * RUN_LENGTHS.size();

    /**
     * Reads the blocks' rollups and sums them.
     *
     * @param maxBytes the limit for all sums, which stay in memory. Above it, the shortest runs are
     *     dropped
     * @param check throws if the work was cancelled
     */
    SummedRollupsBuilder(List<IndexFile> blocks, long maxBytes, Runnable check) throws IOException {
        this.blocks = blocks;
        this.maxBytes = maxBytes;
        this.check = check;
        if (maxBytes > 0 && !blocks.isEmpty()) {
            sum(0, 0, blocks.size());
        }
    }

    /** Sums the blocks {@code [from, to)}; empty if one has no rollup, or the sum is too large. */
    private Optional<CoarseRollup> sum(int depth, int from, int to) throws IOException {
        check.run();
        boolean isMember = depth == RUN_LENGTHS.size() - 1;
        if (!isMember && to - from <= RUN_LENGTHS.get(depth + 1)) {
            return sum(depth + 1, from, to);
        }
        Optional<CoarseRollup> sum =
                isMember ? CoarseRollup.of(blocks.get(from)) : sumOfParts(depth, from, to);
        if (sum.isPresent() && 2 * depth < levels) {
            CoarseRollup byService = sum.get().byService();
            if (byService.bytes() <= MAX_SHARE_BY_SERVICE * sum.get().bytes()) {
                keep(new SummedRollups.Run(2 * depth, from, to), byService);
            }
            if (!isMember) {
                keep(new SummedRollups.Run(2 * depth + 1, from, to), sum.get());
            }
        }
        return sum.filter(rollup -> rollup.bytes() <= maxBytes);
    }

    private Optional<CoarseRollup> sumOfParts(int depth, int from, int to) throws IOException {
        int length = RUN_LENGTHS.get(depth + 1);
        List<Optional<CoarseRollup>> parts = new ArrayList<>();
        for (int first = from; first < to; first += length) {
            parts.add(sum(depth + 1, first, Math.min(to, first + length)));
        }
        return parts.stream().allMatch(Optional::isPresent)
                ? Optional.of(CoarseRollup.sum(parts.stream().map(Optional::orElseThrow).toList()))
                : Optional.empty();
    }

    private void keep(SummedRollups.Run run, CoarseRollup sum) {
        if (run.level() < levels) {
            sums.put(run, sum);
        }
        while (bytes() > maxBytes) {
            levels--;
            sums.keySet().removeIf(each -> each.level() >= levels);
        }
    }

    /** The bytes of all sums before compression. */
    private long bytes() {
        return sums.values().stream().mapToLong(CoarseRollup::bytes).sum();
    }

    /** Writes the sums, and returns their runs. */
    List<SummedRollups.Run> write(IndexWriter out) throws IOException {
        for (RollupSection section : CoarseRollup.SUMMED) {
            for (CoarseRollup sum : sums.values()) {
                ByteBuffer page = sum.sections().getOrDefault(section, LEFT_OUT);
                out.page(SummedRollups.SECTIONS, RollupPart.content(page));
            }
        }
        for (CoarseRollup sum : sums.values()) {
            out.page(SummedRollups.DIRECTORIES, RollupPart.content(sum.directory()));
        }
        return List.copyOf(sums.keySet());
    }
}
