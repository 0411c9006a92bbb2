package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.concurrent.TimeUnit;

final class BrokerConnectivityTest {

    private long seconds;
    private final BrokerConnectivity contact =
            new BrokerConnectivity("kafka:9092", () -> TimeUnit.SECONDS.toNanos(seconds));

    private void failAfter(int delay) {
        seconds += delay;
        contact.failed("timed out");
    }

    @Test
    void isLostAfterTenSecondsOfFailuresUntilTheNextResponse() {
        failAfter(2);
        failAfter(9);
        assertThat(contact.problem()).isEmpty();
        failAfter(1);
        assertThat(contact.problem()).contains("timed out");
        contact.responded();
        assertThat(contact.problem()).isEmpty();
    }

    @Test
    void singleFailuresDoNotCountEvenAfterAPause() {
        for (int i = 0; i < 3; i++) {
            contact.responded();
            failAfter(600);
            assertThat(contact.problem()).isEmpty();
        }
    }
}
