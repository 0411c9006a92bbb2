package io.tempo.querier.diagnosis.statistics;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.Random;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

class DurationRatioScoreTest {

    @Test
    void theThresholdIsThatOfAModeratedTTest() {
        // The logarithms 1, 2, 3 have the variance (2 + 2) / (2 + 2) with the prior, and the sum of
        // four residuals 4 + 16 / 3 times that. The score must reach 3.502 + 1.5.
        double[] baseline = millis(1, 2, 3);
        double least = 2 + 5.002 * Math.sqrt(4 + 16.0 / 3) / 4;

        assertThat(new DurationRatioScore().add(equal(least + 0.01), baseline).confirms(1, 1))
                .isTrue();
        assertThat(new DurationRatioScore().add(equal(least - 0.01), baseline).confirms(1, 1))
                .isFalse();
        assertThat(new DurationRatioScore().add(equal(least + 0.01), baseline).confirms(-1, 1))
                .isFalse();
    }

    @Test
    void oneOutlierIsNoChange() {
        assertThat(
                        new DurationRatioScore()
                                .add(millis(2, 2, 2, 40), millis(1, 2, 3))
                                .confirms(1, 1))
                .isFalse();
    }

    @Test
    void twoSidesOfOneDistributionRarelyDiffer() {
        Random random = new Random(1);
        long findings =
                IntStream.range(0, 5000)
                        .mapToObj(_ ->
                                new DurationRatioScore()
                                        .add(heavyTailed(random), heavyTailed(random)))
                        .filter(score -> score.confirms(1, 1) || score.confirms(-1, 1))
                        .count();

        assertThat(findings).isLessThan(10);
    }

    private static double[] heavyTailed(Random random) {
        return DoubleStream.generate(() -> 20 * Math.exp(random.nextExponential()))
                .limit(3 + random.nextInt(40))
                .toArray();
    }

    private static double[] equal(double logarithm) {
        return millis(logarithm, logarithm, logarithm, logarithm);
    }

    private static double[] millis(double... logarithms) {
        return DoubleStream.of(logarithms).map(Math::expm1).toArray();
    }
}
