package io.tempo.core.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.stream.IntStream;

class BackoffConfigTest {

    @Test
    void waitsTwiceAsLongEachTime() {
        BackoffConfig backoff = new BackoffConfig(Duration.ofSeconds(1), Duration.ofSeconds(5));
        assertThat(IntStream.rangeClosed(1, 5).mapToObj(backoff::after))
                .extracting(Duration::toSeconds)
                .containsExactly(1L, 2L, 4L, 5L, 5L);
        assertThat(backoff.after(Integer.MAX_VALUE)).hasSeconds(5);
    }

    @Test
    void theLongestWaitCountsWhereItIsShorterThanTheFirst() {
        assertThat(new BackoffConfig(Duration.ofSeconds(9), Duration.ofSeconds(2)).after(1))
                .hasSeconds(2);
    }

    @Test
    void neverDoesNotWaitAtAll() {
        BackoffConfig none = new BackoffConfig(Duration.ZERO, Duration.ZERO);
        assertThat(none.after(1)).isPositive();
        assertThat(none.after(70)).isPositive();
        Duration ages = Duration.ofMillis(Long.MAX_VALUE);
        assertThat(new BackoffConfig(ages, ages).after(70)).isEqualTo(ages);
    }
}
