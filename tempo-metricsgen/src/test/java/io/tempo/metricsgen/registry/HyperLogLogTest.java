package io.tempo.metricsgen.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.SeededHash;

import org.junit.jupiter.api.Test;

class HyperLogLogTest {

    /**
     * Symbols get numbers in a row, so that is what is hashed. Three of ten in a register that is
     * taken is an accident of one in 70,000.
     */
    @Test
    void numbersInARowAreAsDistinctAsOthers() {
        HyperLogLog estimate = new HyperLogLog();
        int farOff = 0;
        for (int name = 0; name < 10_000; name++) {
            estimate.clear();
            for (int value = 0; value < 10; value++) {
                estimate.add(SeededHash.mix(SeededHash.mix(0, name), value));
            }
            farOff += estimate.estimate() < 8 ? 1 : 0;
        }

        assertThat(farOff).isLessThan(6);
    }

    @Test
    void manyAreCountedWithinSomePercent() {
        HyperLogLog estimate = new HyperLogLog();
        for (int round = 0; round < 2; round++) {
            for (int value = 0; value < 100_000; value++) {
                estimate.add(SeededHash.mix(1, value));
            }
        }

        assertThat(estimate.estimate()).isBetween(80_000L, 120_000L);
    }
}
