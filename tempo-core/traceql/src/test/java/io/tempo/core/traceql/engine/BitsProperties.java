package io.tempo.core.traceql.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.ValueType;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

import java.util.Random;
import java.util.stream.IntStream;

/** Operations on words of bits agree with a loop over single ones. */
class BitsProperties {

    private static Bits some(Random random, int size) {
        Bits bits = Bits.none(size);
        int oneIn = 1 << random.nextInt(8);
        IntStream.range(0, size).filter(_ -> random.nextInt(oneIn) == 0).forEach(bits::set);
        return bits;
    }

    @Property(tries = 300)
    void theNextBitOfARangeThatMayEndBehindAll(
            @ForAll long seed, @ForAll @IntRange(max = 300) int size) {
        Random random = new Random(seed);
        Bits bits = some(random, size);
        int to = random.nextInt(size + 70);
        int from = random.nextInt(to + 1);
        int first =
                IntStream.range(from, Math.min(to, size)).filter(bits::get).findFirst().orElse(to);
        assertThat(bits.next(from, to)).isEqualTo(first);
        assertThat(bits.any(from, to)).isEqualTo(first < to);
    }

    @Property(tries = 300)
    void numbersInARange(@ForAll long seed, @ForAll long low, @ForAll long high) {
        Random random = new Random(seed);
        long[] edges = {low, high, 0, Long.MAX_VALUE, random.nextLong()};
        long[] column =
                random.ints(67, 0, edges.length)
                        .mapToLong(i -> edges[i] + random.nextInt(-1, 2))
                        .toArray();
        long expected = 0;
        for (int i = 0; i < 64; i++) {
            expected |= column[3 + i] >= low && column[3 + i] <= high ? 1L << i : 0;
        }
        assertThat(ColumnMasks.within(column, 3, low, high)).isEqualTo(expected);
    }

    @Property(tries = 300)
    void ownersWithAndWithoutAValue(@ForAll long seed, @ForAll @IntRange(max = 300) int size) {
        Random random = new Random(seed);
        Bits present = some(random, size);
        Bits absent = present.copy();
        Bits expectedPresent = present.copy();
        Bits expectedAbsent = present.copy();
        byte[] types = new byte[size];
        for (int i = 0; i < size; i++) {
            types[i] = (byte) (random.nextInt(2) * random.nextInt(ValueType.OTHER + 1));
            (types[i] == ValueType.NIL ? expectedPresent : expectedAbsent).clear(i);
        }
        ColumnMasks.retainPresent(present, types);
        ColumnMasks.retainAbsent(absent, types);
        assertThat(present.words).isEqualTo(expectedPresent.words);
        assertThat(absent.words).isEqualTo(expectedAbsent.words);
    }
}
