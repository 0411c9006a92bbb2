package io.tempo.core.parquet;

import java.util.Arrays;
import java.util.BitSet;

/** Reads the RLE/bit-packed hybrid; see {@link RleEncoder}. */
final class RleDecoder {

    private RleDecoder() {}

    /**
     * Decodes levels; {@code width} from 0 to 8.
     *
     * @throws MalformedException if the input ends before {@code count} levels, or one is larger
     *     than {@code max}
     */
    static void decode(ByteSource in, int width, int max, byte[] out, int at, int count)
            throws MalformedException {
        int i = at;
        int end = at + count;
        while (i < end) {
            long header = header(in);
            int n = (int) Math.min(length(header), end - i);
            if ((header & 1) == 0) {
                int level = width == 0 ? 0 : in.nextByte();
                if (level > max) {
                    throw new MalformedException("level " + level + ", expected at most " + max);
                }
                Arrays.fill(out, i, i + n, (byte) level);
            } else {
                int from = packedGroups(in, header, width, n);
                BitPacking.unpack(in.bytes, from, width, out, i, n);
                if (max != (1 << width) - 1) {
                    checkLevels(out, i, n, max);
                }
            }
            i += n;
        }
    }

    private static void checkLevels(byte[] levels, int from, int count, int max)
            throws MalformedException {
        if (!LevelArrays.anyLarger(levels, from, from + count, max)) {
            return;
        }
        int largest = 0;
        for (int i = from; i < from + count; i++) {
            largest = Math.max(largest, levels[i] & 0xFF);
        }
        throw new MalformedException("level " + largest + ", expected at most " + max);
    }

    /**
     * Decodes ids; {@code width} from 0 to 32. Ids are not checked.
     *
     * @throws MalformedException if the input ends before {@code count} ids
     */
    static void decode(ByteSource in, int width, int[] out, int at, int count)
            throws MalformedException {
        decode(in, width, 0, count, out, at);
    }

    /** Decodes the IDs {@code [from, to)}, and skips those before them. */
    static void decode(ByteSource in, int width, int from, int to, int[] out, int at)
            throws MalformedException {
        int end = 0;
        for (int begin = 0; begin < to; begin = end) {
            long header = header(in);
            end = (int) Math.min(begin + length(header), to);
            int first = Math.max(begin, from);
            int n = end - first;
            int i = at + first - from;
            if ((header & 1) == 0) {
                int id = repeatedId(in, width);
                if (n > 0) {
                    Arrays.fill(out, i, i + n, id);
                }
            } else {
                int packed = packedGroups(in, header, width, end - begin);
                if (n > 0) {
                    unpack(in, packed, width, first - begin, out, i, n);
                }
            }
        }
    }

    /**
     * Whether any id up to the end of the input is wanted. The padding of the last group counts as ids.
     *
     * @param most no fewer than the input has ids
     */
    static boolean hasAny(ByteSource in, int width, int most, BitSet wanted) throws MalformedException {
        int[] ids = {};
        int least = wanted.nextSetBit(0);
        int greatest = wanted.length() - 1;
        for (long seen = 0; seen < most && in.remaining() > 0; ) {
            long header = header(in);
            boolean isRun = (header & 1) == 0 || width == 0;
            int count = isRun ? 1 : (int) Math.min(Math.min(length(header), most), 8L * in.remaining() / width);
            ids = ids.length < count ? new int[count] : ids;
            if (isRun) {
                ids[0] = repeatedId(in, width);
            } else {
                BitPacking.unpack(in.bytes, packedGroups(in, header, width, count), width, ids, 0, count);
            }
            for (int i = 0; i < count; i++) {
                int id = ids[i];
                // One comparison, since half of the ids may be below the wanted ones.
                boolean isInRange = Integer.compareUnsigned(id - least, greatest - least) <= 0;
                if (id < 0 || (isInRange && wanted.get(id))) {
                    return true;
                }
            }
            seen += length(header);
        }
        return false;
    }

    private static int repeatedId(ByteSource in, int width) throws MalformedException {
        int id = 0;
        for (int shift = 0; shift < width; shift += 8) {
            id |= in.nextByte() << shift;
        }
        return id;
    }

    /** Unpacks ids behind {@code skipped} others; eight take whole bytes. */
    private static void unpack(
            ByteSource in, int packed, int width, int skipped, int[] out, int at, int count) {
        int group = packed + skipped / 8 * width;
        int before = skipped % 8;
        if (before == 0) {
            BitPacking.unpack(in.bytes, group, width, out, at, count);
        } else {
            int[] groups = new int[before + count];
            BitPacking.unpack(in.bytes, group, width, groups, 0, groups.length);
            System.arraycopy(groups, before, out, at, count);
        }
    }

    private static long header(ByteSource in) throws MalformedException {
        long header = in.varint();
        if (header < 2 || header > 0xFFFFFFFFL) {
            throw new MalformedException("the header of a run is " + header);
        }
        return header;
    }

    /** Returns how many numbers the run or the bit-packed groups after a header have. */
    private static long length(long header) {
        return (header & 1) == 0 ? header >>> 1 : (header >>> 1) * 8;
    }

    /**
     * Passes over bit-packed groups, of which {@code wanted} numbers are wanted, and answers where
     * they begin. Some writers leave out the bytes of the last group that nobody needs.
     */
    private static int packedGroups(ByteSource in, long header, int width, int wanted)
            throws MalformedException {
        in.require(BitPacking.bytes(wanted, width));
        int from = in.at;
        in.at += (int) Math.min((header >>> 1) * width, in.remaining());
        return from;
    }
}
