package io.tempo.core.parquet;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Caches the positions of rows and values found in a page's levels, for the next page with the same
 * levels: columns of the same owners repeat alike, and most of them are defined alike. For the
 * columns of one range of rows; not thread-safe.
 */
public final class LevelPositionCache {

    /**
     * The cache's capacity, which exceeds the distinct levels of either kind among a trace's
     * columns.
     */
    private static final int MOST = 48;

    private final List<Rows> repetition = new ArrayList<>();
    private final List<Values> definition = new ArrayList<>();
    private final RepetitionLevelFrameCache frames = new RepetitionLevelFrameCache();

    /** Encoded levels. */
    private record Encoded(int max, byte[] bytes) {

        static Encoded of(ByteSource in, int max) {
            // A copy, so that the page's values are not kept.
            return new Encoded(max, Arrays.copyOfRange(in.bytes, in.at, in.end));
        }

        boolean isSame(ByteSource in, int maxLevel) {
            return max == maxLevel
                    && Arrays.equals(bytes, 0, bytes.length, in.bytes, in.at, in.end);
        }
    }

    /**
     * The positions of some rows in a page's levels.
     *
     * @param count entries of the page
     * @param found rows of the page
     * @param first the first entry of the rows
     * @param end the entry after their last
     * @param levels the repetition levels of these entries
     */
    record Rows(
            Encoded of, int count, int from, int to, int found, int first, int end, byte[] levels) {

        private boolean isFor(ByteSource in, int max, int entries, int fromRow, int toRow) {
            return count == entries && from == fromRow && to == toRow && of.isSame(in, max);
        }
    }

    /**
     * The range of values that some entries of a page have.
     *
     * @param from the first entry
     * @param to the entry after the last
     * @param first the first value, counted in the page
     * @param end the value after their last
     * @param levels the definition levels of these entries
     */
    record Values(Encoded of, int from, int to, int first, int end, byte[] levels) {

        private boolean isFor(ByteSource in, int max, int fromEntry, int toEntry) {
            return from == fromEntry && to == toEntry && of.isSame(in, max);
        }
    }

    RepetitionLevelFrameCache frames() {
        return frames;
    }

    /**
     * Finds rows {@code [from, to)} of a page.
     *
     * @param in encoded repetition levels
     * @param max above 0
     * @param count entries of the page
     */
    Rows rows(ByteSource in, int max, int count, int from, int to) throws MalformedException {
        for (Rows seen : repetition) {
            if (seen.isFor(in, max, count, from, to)) {
                return seen;
            }
        }
        Encoded encoded = Encoded.of(in, max);
        byte[] levels = decode(in, max, count);
        if (count > 0 && levels[0] != 0) {
            throw new MalformedException("the page begins within a row");
        }
        int first = LevelArrays.position(levels, 0, from);
        int end = LevelArrays.position(levels, first, to - from);
        Rows rows =
                new Rows(
                        encoded,
                        count,
                        from,
                        to,
                        LevelArrays.count(levels, 0, count, 0),
                        first,
                        end,
                        Arrays.copyOfRange(levels, first, end));
        if (repetition.size() < MOST) {
            repetition.add(rows);
        }
        return rows;
    }

    /**
     * Finds the values of entries {@code [from, to)} of a page.
     *
     * @param in encoded definition levels
     * @param max above 0
     */
    Values values(ByteSource in, int max, int from, int to) throws MalformedException {
        for (Values seen : definition) {
            if (seen.isFor(in, max, from, to)) {
                return seen;
            }
        }
        Encoded encoded = Encoded.of(in, max);
        byte[] levels = decode(in, max, to);
        int first = LevelArrays.count(levels, 0, from, max);
        Values values =
                new Values(
                        encoded,
                        from,
                        to,
                        first,
                        first + LevelArrays.count(levels, from, to, max),
                        Arrays.copyOfRange(levels, from, to));
        if (definition.size() < MOST) {
            definition.add(values);
        }
        return values;
    }

    private static byte[] decode(ByteSource in, int max, int count) throws MalformedException {
        byte[] levels = new byte[count];
        RleDecoder.decode(in, LevelArrays.width(max), max, levels, 0, count);
        return levels;
    }
}
