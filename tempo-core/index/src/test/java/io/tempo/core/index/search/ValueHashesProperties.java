package io.tempo.core.index.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.model.TraceId;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;

final class ValueHashesProperties {
    @Property(tries = 200)
    void areSortedEncodedAndReadBack(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        // Narrow ranges give duplicates, and an outlier gives a long gap.
        long hashes = 1L << random.nextInt(ValueIndex.HASH_BITS + 1);
        int rowGroups = 1 << random.nextInt(ValueIndex.ROW_GROUP_BITS + 1);
        int stripes = 1 << random.nextInt(ValueIndex.STRIPE_BITS + 1);
        ValueHashList list = new ValueHashList();
        TreeSet<Long> expected = new TreeSet<>();
        for (int count = random.nextInt(1500); count > 0; count--) {
            long hash =
                    random.nextInt(500) == 0
                            ? (1L << ValueIndex.HASH_BITS) - 1
                            : random.nextLong(hashes);
            long valueHash =
                    ValueIndex.of(hash, random.nextInt(rowGroups), random.nextInt(stripes));
            list.add(valueHash);
            expected.add(valueHash);
        }
        list.sortDistinct(0);
        byte[] page = ValueHashPage.encode(list, 0, list.size());
        assertThat(read(ByteBuffer.wrap(page))).isEqualTo(List.copyOf(expected));
        if (page.length > 30) {
            assertThatThrownBy(() -> read(ByteBuffer.wrap(page, 0, page.length - 16)))
                    .isInstanceOf(IOException.class);
        }
    }

    private static List<Long> read(ByteBuffer bytes) throws IOException {
        ValueHashPage page = new ValueHashPage(bytes);
        List<Long> valueHashes = new ArrayList<>();
        for (long valueHash = page.next(); valueHash != ValueIndex.END; valueHash = page.next()) {
            valueHashes.add(valueHash);
        }
        return valueHashes;
    }

    /** Stored value hashes are useless, and wrong, if a hash ever changes. */
    @Example
    void hashesAreThoseOfTheFormat() {
        // XXH64 of "abc" with the seed 0, from the reference implementation.
        assertThat(ValueIndex.hash("abc".getBytes(StandardCharsets.UTF_8), 0, 3))
                .isEqualTo(0x44BC2CF5AD770999L >>> 33);
        assertThat(ValueIndex.hash(-0.0)).isEqualTo(ValueIndex.hash(0.0));
        assertThat(
                        List.of(
                                ValueIndex.hash(200.0),
                                ValueIndex.hash(true),
                                ValueIndex.hash(new TraceId(1, 2))))
                .containsExactly(1670330087L, 1511183952L, 1189851044L);
    }

    @Property(tries = 200)
    void timeRangesCoverAllThatWasAdded(@ForAll long seed) {
        Random random = new Random(seed);
        TimeRanges ranges = new TimeRanges();
        List<long[]> added = new ArrayList<>();
        long spread = 1L << random.nextInt(30, 63);
        for (int count = random.nextInt(100); count > 0; count--) {
            long from = random.nextLong(spread);
            long to = from + random.nextLong(1L << random.nextInt(50));
            ranges.add(from, to);
            added.add(new long[] {from, to});
        }
        for (long[] range : added) {
            assertThat(ranges.lastEndWithin(range[0], range[0])).isGreaterThanOrEqualTo(range[1]);
            assertThat(ranges.lastEndWithin(range[1], range[1])).isGreaterThanOrEqualTo(range[1]);
        }
    }
}
