package io.tempo.core.ingest.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.metrics.Metrics;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.Map;
import java.util.function.DoubleSupplier;

final class AdaptiveRequestTimeoutTest {

    private static final Duration CONFIGURED = Duration.ofSeconds(10);

    private final Metrics metrics = new Metrics();
    private final AdaptiveRequestTimeout timeout = new AdaptiveRequestTimeout(CONFIGURED, 0);
    private long seconds;
    private double bytes;
    private double responses;

    @BeforeEach
    void addOneSlowAndOneBusyConnection() {
        add("node-1", "incoming-byte-total", () -> bytes);
        add("node-1", "response-total", () -> responses);
        add("node-2", "incoming-byte-total", () -> seconds * 1e6);
        add("node-2", "response-total", () -> seconds);
    }

    private void add(String node, String name, DoubleSupplier value) {
        metrics.addMetric(
                metrics.metricName(name, "consumer-node-metrics", Map.of("node-id", node)),
                (_, _) -> value.getAsDouble());
    }

    @AfterEach
    void close() {
        metrics.close();
    }

    /** Polls once a second; returns how often the timeout has changed. */
    private int run(int duration, int bytesPerSecond, int responsesPerSecond) {
        int changes = 0;
        for (int i = 0; i < duration; i++) {
            seconds++;
            bytes += bytesPerSecond;
            responses += responsesPerSecond;
            changes += timeout.update(metrics.metrics(), seconds * 1_000_000_000) ? 1 : 0;
        }
        return changes;
    }

    @Test
    void growsBeforeItAbortsAResponseThatIsStillArriving() {
        assertThat(run(8, 1_000, 0)).isOne();
        assertThat(timeout.current()).hasSeconds(30);
        run(1, 100, 1);
        assertThat(run(20, 1_000, 0)).isOne();
        assertThat(timeout.current()).hasSeconds(90);
    }

    @Test
    void returnsOnlyWhenTheLinkHasBeenFastForTenMinutes() {
        run(8, 1_000, 0);
        for (int fetch = 0; fetch < 100; fetch++) {
            assertThat(run(1, 100, 1) + run(12, 1_000, 0)).isZero();
        }
        assertThat(run(601, 1_000, 1)).isOne();
        assertThat(timeout.current()).isEqualTo(CONFIGURED);
    }

    @Test
    void ignoresIdleBusyAndDeadConnections() {
        assertThat(run(60, 0, 0) + run(2, 1_000, 0) + run(60, 1_000_000, 5)).isZero();
        assertThat(run(2, 1_000, 0) + run(60, 0, 0)).as("dead within a response").isZero();
    }

    @Test
    void ignoresTheTimeInWhichTheConsumerIsNotPolled() {
        run(1, 1_000, 0);
        seconds += 300;
        assertThat(run(2, 1_000, 0)).isZero();
    }
}
