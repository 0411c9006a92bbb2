package io.tempo.metricsgen.series;

import io.tempo.core.model.ByteRanges;
import io.tempo.core.model.SeededHash;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.LongPredicate;

/**
 * Names and values of labels, in UTF-8, each once and with a number. Number 0 is the empty text.
 *
 * <p>A text keeps its number until {@link #keepOnly} removes it; only then may the number get
 * another text, and {@link #generation} changes. Looking up a known text costs a hash over its
 * bytes and usually one comparison; nothing is allocated. Not thread-safe.
 */
public final class SymbolTable {

    private static final int LARGEST_ARRAY = Integer.MAX_VALUE - 16;

    private byte[] bytes = new byte[1024];
    private int used;
    private int[] offsets = new int[64];

    /** The length of each text; -1 for an unused number. */
    private int[] lengths = new int[64];

    private int size;
    private int[] free = new int[0];
    private int freeCount;

    /** Open addressing. Low half: number + 1 (0 = free). High half: hash. */
    private long[] table = new long[256];

    private int generation;

    /** Creates a table that contains only the empty text. */
    public SymbolTable() {
        intern(bytes, 0, 0);
    }

    /** The number of a text, which is assigned if the text is new. */
    public int intern(byte[] source, int offset, int length) {
        return intern(source, offset, length, _ -> true);
    }

    /**
     * Interns a text, and returns its number; -1 if it is new and there is no room for it.
     *
     * @param mayGrow is asked with the heap bytes that the table would grow by
     */
    public int intern(byte[] source, int offset, int length, LongPredicate mayGrow) {
        int hash = SeededHash.of(source, offset, length);
        int mask = table.length - 1;
        int slot = hash & mask;
        while (true) {
            long entry = table[slot];
            if (entry == 0) {
                long growth = growth(length);
                return growth == 0 || mayGrow.test(growth)
                        ? add(source, offset, length, hash, slot)
                        : -1;
            }
            if ((int) (entry >>> 32) == hash && is((int) entry - 1, source, offset, length)) {
                return (int) entry - 1;
            }
            slot = slot + 1 & mask;
        }
    }

    /** The number of a text, which is assigned if the text is new. */
    public int intern(String text) {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        return intern(utf8, 0, utf8.length);
    }

    /** Numbers are below this; some may have no text. */
    public int size() {
        return size;
    }

    /** Returns a text's length in bytes. */
    public int length(int number) {
        return lengths[number];
    }

    /**
     * Copies a text.
     *
     * @return the offset in {@code target} after the text
     */
    public int copy(int number, byte[] target, int at) {
        int length = lengths[number];
        System.arraycopy(bytes, offsets[number], target, at, length);
        return at + length;
    }

    /** A text as a string. */
    public String text(int number) {
        return new String(bytes, offsets[number], lengths[number], StandardCharsets.UTF_8);
    }

    /** The order of two texts, byte by byte, unsigned: that of the labels of a series. */
    public int compare(int a, int b) {
        return Arrays.compareUnsigned(
                bytes,
                offsets[a],
                offsets[a] + lengths[a],
                bytes,
                offsets[b],
                offsets[b] + lengths[b]);
    }

    /**
     * Removes all other texts, and frees their memory. The empty text stays.
     *
     * @param numbers the numbers of the texts that are still in use
     */
    public void keepOnly(BitSet numbers) {
        byte[] kept = new byte[Math.max(1024, keptBytes(numbers))];
        int end = 0;
        int count = 0;
        int last = 0;
        for (int number = 0; number < size; number++) {
            if (number > 0 && !numbers.get(number)) {
                lengths[number] = -1;
            } else if (lengths[number] >= 0) {
                System.arraycopy(bytes, offsets[number], kept, end, lengths[number]);
                offsets[number] = end;
                end += lengths[number];
                count++;
                last = number;
            }
        }
        bytes = kept;
        used = end;
        rehash(tableSize(count));
        size = last + 1;
        offsets = Arrays.copyOf(offsets, Math.max(64, size + size / 4));
        lengths = Arrays.copyOf(lengths, offsets.length);
        free = new int[size - count];
        freeCount = 0;
        for (int number = last; number > 0; number--) {
            if (lengths[number] < 0) {
                free[freeCount++] = number;
            }
        }
        generation++;
    }

    /** Changes with each call of {@link #keepOnly}. */
    public int generation() {
        return generation;
    }

    /** Heap bytes held. */
    public long memoryBytes() {
        return bytes.length
                + 4L * (offsets.length + lengths.length + free.length)
                + 8L * table.length;
    }

    private boolean is(int number, byte[] source, int offset, int length) {
        int from = offsets[number];
        return lengths[number] == length && ByteRanges.equal(bytes, from, source, offset, length);
    }

    /** Returns by how much {@link #add} would increase {@link #memoryBytes}. */
    private long growth(int length) {
        long needed = (long) used + length;
        int texts = size - freeCount + 1;
        return (needed > bytes.length ? Math.max(bytes.length, needed - bytes.length) : 0)
                + (freeCount == 0 && size == offsets.length ? 8L * size : 0)
                + (texts * 2 > table.length ? 8L * (tableSize(texts) - table.length) : 0);
    }

    private int add(byte[] source, int offset, int length, int hash, int slot) {
        if (length > LARGEST_ARRAY - used) {
            throw new IllegalStateException("the labels of a tenant's series exceed 2 GiB");
        }
        if (used + length > bytes.length) {
            long wanted = Math.max(bytes.length * 2L, (long) used + length);
            bytes = Arrays.copyOf(bytes, (int) Math.min(wanted, LARGEST_ARRAY));
        }
        int number;
        if (freeCount > 0) {
            number = free[--freeCount];
        } else {
            if (size == offsets.length) {
                offsets = Arrays.copyOf(offsets, size * 2);
                lengths = Arrays.copyOf(lengths, size * 2);
            }
            number = size++;
        }
        System.arraycopy(source, offset, bytes, used, length);
        offsets[number] = used;
        lengths[number] = length;
        used += length;
        table[slot] = (long) hash << 32 | number + 1;
        int texts = size - freeCount;
        if (texts * 2 > table.length) {
            rehash(tableSize(texts));
        }
        return number;
    }

    private int keptBytes(BitSet numbers) {
        int sum = 0;
        for (int i = numbers.nextSetBit(0); i >= 0 && i < size; i = numbers.nextSetBit(i + 1)) {
            sum += Math.max(0, lengths[i]);
        }
        return sum;
    }

    /** A power of two that leaves at least three quarters free. */
    private static int tableSize(int texts) {
        return Math.max(256, Integer.highestOneBit(texts) * 8);
    }

    private void rehash(int capacity) {
        long[] larger = new long[capacity];
        int mask = capacity - 1;
        for (long entry : table) {
            if (entry != 0 && lengths[(int) entry - 1] >= 0) {
                int slot = (int) (entry >>> 32) & mask;
                while (larger[slot] != 0) {
                    slot = slot + 1 & mask;
                }
                larger[slot] = entry;
            }
        }
        table = larger;
    }
}
