package io.tempo.querier.facts.scan;

import io.tempo.core.jobs.RowsMessages;
import io.tempo.core.search.TraceOrder;

import java.util.Arrays;

/**
 * A Bloom filter of 64-bit keys. All bits of a key are in one word, so a lookup touches a single
 * cache line. The false positive rate is about 1 in 200. Thread-safe once it is filled.
 */
public final class KeyBloomFilter {
    /** A filter that contains no key. */
    public static final KeyBloomFilter NONE = new KeyBloomFilter(0);

    /** A filter that contains every key. */
    public static final KeyBloomFilter ALL = new KeyBloomFilter(new long[] {-1});

    private static final int KEYS_PER_WORD = 3;

    private final long[] words;

    /** Creates an empty filter that is sized for the given number of keys. */
    public KeyBloomFilter(int keys) {
        this(new long[Math.ceilDiv(keys, KEYS_PER_WORD)]);
    }

    private KeyBloomFilter(long[] words) {
        this.words = words;
    }

    public void add(long key) {
        long hash = TraceOrder.mix(key);
        words[wordOf(hash)] |= bitsOf(hash);
    }

    public boolean mayHave(long key) {
        long hash = TraceOrder.mix(key);
        return words.length > 0 && (words[wordOf(hash)] & bitsOf(hash)) == bitsOf(hash);
    }

    /** Returns whether the filter was sized for no keys, and so contains none. */
    public boolean isEmpty() {
        return words.length == 0;
    }

    private int wordOf(long hash) {
        return (int) (((hash >>> Integer.SIZE) * words.length) >>> Integer.SIZE);
    }

    private static long bitsOf(long hash) {
        return 1L << hash | 1L << (hash >>> 6) | 1L << (hash >>> 12) | 1L << (hash >>> 18);
    }

    public long memoryBytes() {
        return (long) Long.BYTES * words.length;
    }

    public RowsMessages.BloomFilter toMessage() {
        RowsMessages.BloomFilter.Builder message = RowsMessages.BloomFilter.newBuilder();
        Arrays.stream(words).forEach(message::addWords);
        return message.build();
    }

    public static KeyBloomFilter of(RowsMessages.BloomFilter message) {
        long[] words = new long[message.getWordsCount()];
        Arrays.setAll(words, message::getWords);
        return new KeyBloomFilter(words);
    }
}
