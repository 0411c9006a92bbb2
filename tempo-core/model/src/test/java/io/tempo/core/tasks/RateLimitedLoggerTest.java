package io.tempo.core.tasks;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.slf4j.event.EventRecordingLogger;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.SubstituteLogger;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicLong;

class RateLimitedLoggerTest {

    private final Deque<SubstituteLoggingEvent> logged = new ArrayDeque<>();
    private final AtomicLong nanos = new AtomicLong();
    private final RateLimitedLogger warnings =
            new RateLimitedLogger(
                    new EventRecordingLogger(new SubstituteLogger("test", logged, false), logged),
                    nanos::get);

    private void advance(int seconds) {
        nanos.addAndGet(Duration.ofSeconds(seconds).toNanos());
    }

    @Test
    void aSubjectIsLoggedOnceAMinute() {
        warnings.warn("shop", "refused");
        advance(59);
        warnings.warn("shop", "refused");
        warnings.warn("bank", "refused");
        assertThat(logged).hasSize(2);

        advance(1);
        warnings.warn("shop", "refused");
        assertThat(logged).hasSize(3);
    }

    @Test
    void thousandsOfSubjectsDoNotFloodTheLog() {
        for (int tenant = 0; tenant < 5_000; tenant++) {
            warnings.warn(tenant, "refused");
        }
        assertThat(logged).hasSize(RateLimitedLogger.MAX_SUBJECTS + 1);
        assertThat(logged.getLast().getMessage()).contains("not logged");

        advance(60);
        warnings.warn(4_999, "refused");
        assertThat(logged.getLast().getMessage()).startsWith("refused");
    }
}
