package io.tempo.backend.worker;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.time.Duration;

class LowPriorityThrottleTest {

    private static final long HUGE = 1L << 40;

    private double load = 0.9;
    private boolean hasQueries = true;
    private Duration paused = Duration.ZERO;
    private final LowPriorityThrottle priority =
            new LowPriorityThrottle(
                    () -> load,
                    () -> hasQueries,
                    time -> {
                        paused = paused.plus(time);
                        return false;
                    });

    private Duration pauseOfJob(long bytes) {
        paused = Duration.ZERO;
        priority.ofJob(bytes).run();
        return paused;
    }

    @Test
    void aJobPausesOnlyWhileOthersNeedItsProcessorAndALargerOneLonger() {
        assertThat(pauseOfJob(0)).hasSeconds(1);
        assertThat(pauseOfJob(40 << 20)).hasSeconds(11);
        load = 0.3;
        assertThat(pauseOfJob(0)).hasSeconds(1);
        hasQueries = false;
        assertThat(pauseOfJob(HUGE)).isZero();
    }

    @Test
    void withoutQueriesOnlyABurstMayPass() {
        hasQueries = false;
        assertThat(pauseOfJob(HUGE)).hasSeconds(5);
        assertThat(pauseOfJob(HUGE)).isZero();
        priority.wasIdle(Duration.ofSeconds(1));
        assertThat(pauseOfJob(HUGE)).hasSeconds(5);
    }

    @Test
    void aWorkerPausesNoLongerThanItHasBeenIdle() {
        assertThat(pauseOfJob(HUGE)).hasMinutes(2);
        assertThat(pauseOfJob(HUGE)).isZero();
        priority.wasIdle(Duration.ofSeconds(7));
        assertThat(pauseOfJob(HUGE)).hasSeconds(7);
        priority.wasIdle(Duration.ofDays(1));
        assertThat(pauseOfJob(HUGE)).hasMinutes(2);
    }
}
