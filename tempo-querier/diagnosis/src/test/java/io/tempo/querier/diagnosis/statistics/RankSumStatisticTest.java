package io.tempo.querier.diagnosis.statistics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import org.junit.jupiter.api.Test;

import java.util.Arrays;

class RankSumStatisticTest {

    @Test
    void oneStratumIsTheTestOfMannAndWhitney() {
        // U = 9 of 9 pairs, with the mean 4.5 and the variance 3 * 3 * 7 / 12.
        assertThat(
                        new RankSumStatistic()
                                .add(new double[] {4, 9, 5}, new double[] {3, 1, 2})
                                .score())
                .isCloseTo(4.5 / Math.sqrt(5.25), within(1e-9));
    }

    @Test
    void flagsGiveTheTestOfMantelAndHaenszel() {
        // 30 where 20 are expected, with the hypergeometric variance.
        assertThat(new RankSumStatistic().add(flags(30, 100), flags(10, 100)).score())
                .isCloseTo(
                        10 / Math.sqrt(100.0 * 100 * 40 * 160 / (200 * 200 * 199)), within(1e-9));
    }

    @Test
    void aDifferentMixOfStrataIsNoDifference() {
        RankSumStatistic test =
                new RankSumStatistic()
                        .add(flags(90, 100), flags(9, 10))
                        .add(flags(1, 10), flags(10, 100));
        assertThat(test.score()).isCloseTo(0, within(1e-9));
    }

    /** Values of 0 or 1. */
    private static double[] flags(int set, int count) {
        double[] flags = new double[count];
        Arrays.fill(flags, 0, set, 1);
        return flags;
    }
}
