package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TenantId;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.Set;

/** A Kafka receiver's successor stores each record that waited, and no other. */
class KafkaReceiverRestartTest {

    private static final String TOPIC = "otlp";
    private static final String KEYS = "topic: otlp, initial_offset: earliest";
    private static final Duration A_WHILE = Duration.ofSeconds(30);
    private static final TenantId BANK = new TenantId("bank");
    private static final TenantId SHOP = new TenantId("shop");

    private final ReceiverKit kit = new ReceiverKit();

    @BeforeEach
    void createTopic() throws Exception {
        kit.create(TOPIC, 1);
    }

    @Test
    void recordsBehindAThrottledTenantAreStoredOnceAcrossAKill() throws Exception {
        kit.sink.throttled = Set.of(BANK);
        kit.send(TOPIC, 0, BANK);
        int behind = kit.send(TOPIC, 0, SHOP);
        SteppedKafkaReceiver first = kit.start(KEYS);
        kit.run(A_WHILE, first);
        assertThat(kit.stored()).containsExactly(behind);

        first.kill();
        kit.sink.throttled = Set.of();
        kit.run(A_WHILE, kit.start(KEYS));

        assertThat(kit.stored()).isEqualTo(kit.sent);
        assertThat(kit.committed(TOPIC, 0).offset()).isEqualTo(2);
    }
}
