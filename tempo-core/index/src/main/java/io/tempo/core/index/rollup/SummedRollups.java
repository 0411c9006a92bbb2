package io.tempo.core.index.rollup;

import com.google.common.collect.Maps;

import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Lists the summed rollups in a group of large blocks. A sum is an ordinary rollup, with only
 * coarse layers, of a <em>run</em> of consecutive blocks. Runs are nested, so a query uses the
 * longest possible, and reads individual blocks' rollups only near step boundaries. Immutable.
 *
 * @param runs sorted by level, the cheapest to read first
 * @param hasAllSections false if some sections of the blocks' own rollups did not fit into the file
 */
record SummedRollups(List<Run> runs, boolean hasAllSections) implements Cacheable {
    static final String PART = "rollup.sums.2";
    static final String DIRECTORIES = "rollup.sum-directories.2";
    static final String SECTIONS = "rollup.sum-sections.2";

    private static final Map<RollupSection, Integer> ORDER =
            Maps.toMap(CoarseRollup.SUMMED, CoarseRollup.SUMMED::indexOf);

    /** The blocks {@code [from, to)} of a sum. Runs of one level do not overlap. */
    record Run(int level, int from, int to) {
        boolean isWithin(BitSet members) {
            return members.nextClearBit(from) >= to;
        }

        boolean overlaps(BitSet members) {
            return members.previousSetBit(to - 1) >= from;
        }
    }

    static boolean areIn(IndexFile file) {
        return file.pageCount(PART) > 0;
    }

    static SummedRollups of(IndexFile file) throws IOException {
        return areIn(file)
                ? file.decoded(
                        PART, 0, SummedRollups.class, page -> decode(page, file.members().size()))
                : new SummedRollups(List.of(), true);
    }

    RollupReader rollups(IndexFile file) {
        return new RollupReader(file, DIRECTORIES, SECTIONS, ORDER, runs.size());
    }

    int levels() {
        return runs.isEmpty() ? 0 : runs.getLast().level + 1;
    }

    /** Returns the indexes of the sums at one level whose ranges of blocks match a predicate. */
    BitSet matching(int level, Predicate<Run> test) {
        BitSet numbers = new BitSet();
        for (int s = 0; s < runs.size(); s++) {
            numbers.set(s, runs.get(s).level == level && test.test(runs.get(s)));
        }
        return numbers;
    }

    byte[] encode() {
        PageOutput out = new PageOutput();
        out.writeVarint(hasAllSections ? 1 : 0);
        out.writeVarint(runs.size());
        for (Run run : runs) {
            out.writeVarint(run.level);
            out.writeVarint(run.from);
            out.writeVarint(run.to - run.from);
        }
        return out.toByteArray();
    }

    private static SummedRollups decode(ByteBuffer page, int members) throws IOException {
        PageInput in = new PageInput(page);
        boolean hasAllSections = in.readVarint(1) == 1;
        List<Run> runs = new ArrayList<>();
        for (int count = in.readCount(); count > 0; count--) {
            int level = in.readVarint(Byte.MAX_VALUE);
            int from = in.readVarint(members);
            runs.add(new Run(level, from, from + in.readVarint(members - from)));
        }
        return new SummedRollups(List.copyOf(runs), hasAllSections);
    }

    @Override
    public long memoryBytes() {
        return 32L * runs.size();
    }
}
