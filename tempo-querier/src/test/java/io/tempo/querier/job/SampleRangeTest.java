package io.tempo.querier.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Arrays;
import java.util.Random;
import java.util.stream.IntStream;

class SampleRangeTest {
    private static final int TRACES = 40_000;
    private static final SampleRange TENTH = new SampleRange(0, 0.1);
    private final Random random = new Random(1);

    /** The low half numbers the traces in the order of their time. */
    private TraceId id(String kind, int number) {
        long high =
                switch (kind) {
                    case "random" -> random.nextLong();
                    case "positive" -> random.nextLong() >>> 1;
                    case "time" -> (1_800_000_000L + number / 10) << 32 | random.nextInt(1 << 30);
                    case "thinned" -> random.nextLong() / 10;
                    default -> 0;
                };
        return new TraceId(high, number);
    }

    @ParameterizedTest
    @CsvSource({
        "random, random",
        "positive, positive",
        "time, time",
        "short, short",
        "random, time",
        "random, short",
        "random, thinned"
    })
    void eachSenderAndEachTimeHasItsShare(String even, String odd) {
        TraceIds ids =
                TraceIds.of(
                        IntStream.range(0, TRACES)
                                .mapToObj(n -> id(n % 2 == 0 ? even : odd, n))
                                .toList());
        int[] counts = new int[4];
        for (int row : TENTH.rows(TRACES, 1)) {
            int number = (int) ids.get(row).low();
            counts[number % 2 + (number < TRACES / 2 ? 0 : 2)]++;
        }

        assertThat(Arrays.stream(counts)).allMatch(count -> Math.abs(count - TRACES / 40) < 120);
        assertThat(new SampleRange(0.1, 1).rows(TRACES, 1))
                .hasSize(TRACES - Arrays.stream(counts).sum());
    }

    @Test
    void aSampleIsRunsOfNeighbouringRows() {
        int[] rows = TENTH.rows(TRACES, 1);
        assertThat(IntStream.range(1, rows.length).filter(i -> rows[i] != rows[i - 1] + 1).count())
                .isLessThan(rows.length / 32);
    }

    @Test
    void eachRowOfASmallBlockHasTheSameChance() {
        int[] drawn = new int[7];
        for (int block = 0; block < 5000; block++) {
            for (int row : TENTH.rows(drawn.length, block)) {
                drawn[row]++;
            }
        }
        assertThat(Arrays.stream(drawn)).allMatch(count -> Math.abs(count - 500) < 75);
    }
}
