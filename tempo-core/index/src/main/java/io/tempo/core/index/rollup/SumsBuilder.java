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

/** Makes the {@link Sums} of a group of blocks, each from the sums below it. For one thread. */
final class SumsBuilder {

    /** The members in a run, by level. Level 0 has all. */
    private static final List<Integer> RUN_LENGTHS = List.of(Integer.MAX_VALUE, 16, 4, 1);

    private static final ByteBuffer LEFT_OUT = ByteBuffer.allocate(0);

    private final List<IndexFile> blocks;
    private final long maxBytes;
    private final Map<Sums.Run, CoarseRollup> sums =
            new TreeMap<>(
                    Comparator.comparingInt(Sums.Run::level).thenComparingInt(Sums.Run::from));
    private int levels = RUN_LENGTHS.size();

    /**
     * Reads the blocks' rollups and adds them up.
     *
     * @param maxBytes of all sums, which stay in memory. Beyond it, the shortest runs get none
     * @param check throws if the work was cancelled
     */
    SumsBuilder(List<IndexFile> blocks, long maxBytes, Runnable check) throws IOException {
        this.blocks = blocks;
        this.maxBytes = Math.max(0, maxBytes);
        sum(new Sums.Run(0, 0, blocks.size()), check);
    }

    /** Empty if a member has no rollup, or the sum is too large. */
    private Optional<CoarseRollup> sum(Sums.Run run, Runnable check) throws IOException {
        check.run();
        if (run.to() - run.from() == 1) {
            return CoarseRollup.of(blocks.get(run.from()));
        }
        int length = RUN_LENGTHS.get(run.level() + 1);
        List<Optional<CoarseRollup>> parts = new ArrayList<>();
        for (int from = run.from(); from < run.to(); from += length) {
            int to = Math.min(run.to(), from + length);
            parts.add(sum(new Sums.Run(run.level() + 1, from, to), check));
        }
        if (parts.size() == 1) {
            return parts.getFirst();
        }
        if (parts.isEmpty() || parts.contains(Optional.<CoarseRollup>empty())) {
            return Optional.empty();
        }
        CoarseRollup sum = CoarseRollup.sum(parts.stream().map(Optional::orElseThrow).toList());
        if (run.level() < levels) {
            sums.put(run, sum);
        }
        while (bytes() > maxBytes) {
            levels--;
            sums.keySet().removeIf(each -> each.level() >= levels);
        }
        return Optional.of(sum).filter(_ -> sum.bytes() <= maxBytes);
    }

    /** The bytes of all sums before compression. */
    private long bytes() {
        return sums.values().stream().mapToLong(CoarseRollup::bytes).sum();
    }

    /** Writes the sums, and returns their runs. */
    List<Sums.Run> write(IndexWriter out) throws IOException {
        for (RollupSection section : RollupSection.ALL) {
            for (CoarseRollup sum : sums.values()) {
                ByteBuffer page = sum.sections().getOrDefault(section, LEFT_OUT);
                out.page(Sums.SECTIONS, RollupPart.content(page));
            }
        }
        for (CoarseRollup sum : sums.values()) {
            out.page(Sums.DIRECTORIES, RollupPart.content(sum.directory()));
        }
        return List.copyOf(sums.keySet());
    }
}
