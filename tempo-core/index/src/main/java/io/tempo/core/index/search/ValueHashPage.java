package io.tempo.core.index.search;

import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Encodes and reads a page of sorted value hashes. The page is a Golomb-coded set (Putze, Sanders
 * and Singler, 2007): it has the gaps between the hashes in Rice code, each followed by its row
 * group and its stripe. An instance reads one page from its beginning, and is not thread-safe.
 */
final class ValueHashPage {
    /** Zeros at the end of a page, so that eight bytes can be read at any bit. */
    private static final int PADDING = Long.BYTES;

    /** A read of eight bytes gives at least this many valid bits, wherever in a byte it begins. */
    private static final int WINDOW_BITS = 56;

    private final ByteBuffer bits;
    private final long endBit;
    private final int riceBits;
    private final int rowGroupBits;
    private final int stripeBits;
    private final int firstRowGroup;
    private long position;
    private long hash;
    private int left;

    /** A page that is kept in the cache. */
    record Encoded(ByteBuffer bytes) implements Cacheable {
        @Override
        public long memoryBytes() {
            return bytes.capacity();
        }
    }

    ValueHashPage(ByteBuffer page) throws IOException {
        PageInput in = new PageInput(page);
        left = in.readVarint(Integer.MAX_VALUE);
        hash = in.readVarint();
        riceBits = in.readVarint(ValueIndex.HASH_BITS);
        firstRowGroup = in.readVarint(IndexFile.MAX_ROW_GROUPS);
        rowGroupBits = in.readVarint(ValueIndex.ROW_GROUP_BITS);
        stripeBits = in.readVarint(ValueIndex.STRIPE_BITS);
        bits =
                page.slice(page.limit() - in.remaining(), in.remaining())
                        .order(ByteOrder.LITTLE_ENDIAN);
        endBit = (long) Byte.SIZE * (bits.limit() - PADDING);
    }

    /** The next value hash; {@link ValueIndex#END} after the last. */
    long next() throws IOException {
        if (left == 0) {
            return ValueIndex.END;
        }
        left--;
        long quotient = 0;
        int zeros;
        while ((zeros = Long.numberOfTrailingZeros(window())) >= WINDOW_BITS) {
            quotient += WINDOW_BITS;
            position += WINDOW_BITS;
        }
        position += zeros + 1;
        long rest = window();
        position += riceBits + rowGroupBits + stripeBits;
        hash += (quotient + zeros) << riceBits | (rest & mask(riceBits));
        long place = rest >>> riceBits;
        return ValueIndex.of(
                hash,
                firstRowGroup + (int) (place & mask(rowGroupBits)),
                (int) (place >>> rowGroupBits & mask(stripeBits)));
    }

    private long window() throws IOException {
        if (position > endBit) {
            throw new IOException("a page of the value index ends early");
        }
        return bits.getLong((int) (position >>> 3)) >>> (position & 7);
    }

    /** Encodes a range of a sorted list. */
    static byte[] encode(ValueHashList valueHashes, int from, int to) {
        int count = to - from;
        long hash = count == 0 ? 0 : ValueIndex.hashOf(valueHashes.get(from));
        long range = count == 0 ? 0 : ValueIndex.hashOf(valueHashes.get(to - 1)) - hash;
        int riceBits = Math.max(0, ValueHashList.bitLength(range / Math.max(1, count)) - 1);
        int firstRowGroup = count == 0 ? 0 : Integer.MAX_VALUE;
        int lastRowGroup = 0;
        int lastStripe = 0;
        for (int i = from; i < to; i++) {
            firstRowGroup = Math.min(firstRowGroup, ValueIndex.rowGroupOf(valueHashes.get(i)));
            lastRowGroup = Math.max(lastRowGroup, ValueIndex.rowGroupOf(valueHashes.get(i)));
            lastStripe = Math.max(lastStripe, ValueIndex.stripeOf(valueHashes.get(i)));
        }
        int stripeBits = ValueHashList.bitLength(lastStripe);
        int rowGroupBits = ValueHashList.bitLength(lastRowGroup - firstRowGroup);
        int fixedBits = 1 + riceBits + rowGroupBits + stripeBits;
        long maxBits = (long) count * fixedBits + (range >>> riceBits);
        ByteBuffer bits =
                ByteBuffer.allocate(Math.toIntExact(maxBits / Byte.SIZE + 1 + PADDING))
                        .order(ByteOrder.LITTLE_ENDIAN);
        long position = 0;
        for (int i = from; i < to; i++) {
            long valueHash = valueHashes.get(i);
            long gap = ValueIndex.hashOf(valueHash) - hash;
            hash += gap;
            position += gap >>> riceBits;
            long rowGroup = (long) ValueIndex.rowGroupOf(valueHash) - firstRowGroup;
            long place = (long) ValueIndex.stripeOf(valueHash) << rowGroupBits | rowGroup;
            long code = (place << riceBits | (gap & mask(riceBits))) << 1 | 1;
            int at = (int) (position >>> 3);
            // Only the first of these bytes can have bits already.
            bits.putLong(at, (bits.get(at) & 0xFF) | code << (position & 7));
            position += fixedBits;
        }
        PageOutput out = new PageOutput();
        out.writeVarint(count);
        out.writeVarint(hash - range);
        out.writeVarint(riceBits);
        out.writeVarint(firstRowGroup);
        out.writeVarint(rowGroupBits);
        out.writeVarint(stripeBits);
        out.writeRaw(Arrays.copyOf(bits.array(), (int) Math.ceilDiv(position, 8) + PADDING));
        return out.toByteArray();
    }

    private static long mask(int bits) {
        return (1L << bits) - 1;
    }
}
