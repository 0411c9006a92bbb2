package io.tempo.blockbuilder;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.MutableClock;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicBoolean;

final class ForeignCommitDetectorTest {

    private final MutableClock clock = new MutableClock(Instant.parse("2026-01-01T00:00:00Z"));
    private final AtomicBoolean isCommitted = new AtomicBoolean(true);
    private final ForeignCommitDetector watch = new ForeignCommitDetector(clock, isCommitted::get);

    @ParameterizedTest
    @ValueSource(longs = {10, -10})
    void kafkaIsAskedOnlyAfterAPauseOrAChangeOfTheClock(long seconds) {
        assertThat(watch.hasFired()).isFalse();

        clock.advance(Duration.ofSeconds(seconds));

        assertThat(watch.hasFired()).isTrue();
    }

    /** Blocks were left out once it fired, so their section must not be committed. */
    @Test
    void aWatchStaysFiredIfTheCommitIsTakenBack() {
        clock.advance(Duration.ofSeconds(10));
        assertThat(watch.hasFired()).isTrue();

        isCommitted.set(false);
        clock.advance(Duration.ofSeconds(10));

        assertThat(watch.hasFired()).isTrue();
    }
}
