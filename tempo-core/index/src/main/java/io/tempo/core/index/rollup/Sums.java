package io.tempo.core.index.rollup;

import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.file.Weighed;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Lists the summed rollups of a group of large blocks. A sum is an ordinary rollup of a run of
 * members, with only the coarse layers. Runs are nested, so a query takes the longest that it can
 * use, and single members only around the edges of its steps. Immutable.
 *
 * @param runs those of level 0 first, then those of level 1, and so on
 * @param hasAllSections false if the file had no room for some sections of its members' rollups
 */
record Sums(List<Run> runs, boolean hasAllSections) implements Weighed {
    static final String PART = "rollup.sums.1";
    static final String DIRECTORIES = "rollup.sum-directories.1";
    static final String SECTIONS = "rollup.sum-sections.1";

    /** The members of a sum, from one to before another. Runs of one level do not overlap. */
    record Run(int level, int from, int to) {
        boolean isWithin(BitSet members) {
            return members.nextClearBit(from) >= to;
        }
    }

    static boolean areIn(IndexFile file) {
        return file.pageCount(PART) > 0;
    }

    static Sums of(IndexFile file) throws IOException {
        return areIn(file)
                ? file.decoded(PART, 0, Sums.class, page -> decode(page, file.members().size()))
                : new Sums(List.of(), true);
    }

    Rollups rollups(IndexFile file) {
        return new Rollups(file, DIRECTORIES, SECTIONS, runs.size());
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

    private static Sums decode(ByteBuffer page, int members) throws IOException {
        PageInput in = new PageInput(page);
        boolean hasAllSections = in.readVarint(1) == 1;
        List<Run> runs = new ArrayList<>();
        for (int count = in.readCount(); count > 0; count--) {
            int level = in.readVarint(members);
            int from = in.readVarint(members);
            runs.add(new Run(level, from, from + in.readVarint(members - from)));
        }
        return new Sums(List.copyOf(runs), hasAllSections);
    }

    @Override
    public long memoryBytes() {
        return 32L * runs.size();
    }
}
