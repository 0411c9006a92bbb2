package io.tempo.core.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.PeersConfig;

import org.junit.jupiter.api.Test;

import java.util.Arrays;
import java.util.BitSet;
import java.util.UUID;
import java.util.stream.IntStream;

class RendezvousHashTest {

    private static final int ITEMS = 80_000;

    /** Names of a StatefulSet differ in one character, and some trace ids count up. */
    private final long[] keys =
            IntStream.range(0, 8)
                    .mapToObj(i ->
                            new Member(
                                    UUID.randomUUID(),
                                    "tempo-" + i,
                                    "",
                                    PeersConfig.Log.values()[0],
                                    ""))
                    .mapToLong(RendezvousHash::key)
                    .toArray();

    @Test
    void membersOwnEqualShares() {
        int[] owned = new int[keys.length];
        for (int item = 0; item < ITEMS; item++) {
            owned[RendezvousHash.owner(item, keys, new BitSet())]++;
        }

        assertThat(Arrays.stream(owned).boxed())
                .allSatisfy(count -> assertThat(count).isBetween(9_500, 10_500));
    }

    @Test
    void aMemberThatLeavesMovesOnlyItsOwnItems() {
        BitSet third = new BitSet();
        third.set(2);
        int[] taken = new int[keys.length];
        for (int item = 0; item < ITEMS; item++) {
            int before = RendezvousHash.owner(item, keys, new BitSet());
            int after = RendezvousHash.owner(item, keys, third);
            if (before == 2) {
                taken[after]++;
            } else {
                assertThat(after).isEqualTo(before);
            }
        }

        assertThat(taken[2]).isZero();
        assertThat(Arrays.stream(taken).filter(count -> count > 1_000)).hasSize(keys.length - 1);
    }

    @Test
    void nobodyOwnsAnItemIfAllAreExcluded() {
        BitSet all = new BitSet();
        all.set(0, keys.length);

        assertThat(RendezvousHash.owner(1, keys, all)).isEqualTo(-1);
    }
}
