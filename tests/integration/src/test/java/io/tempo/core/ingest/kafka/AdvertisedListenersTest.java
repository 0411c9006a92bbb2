package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.KafkaBroker;
import io.tempo.core.testing.SharedBroker;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

/** A real broker that advertises an address which its clients cannot reach. */
@ResourceLock(SharedBroker.LOCK)
@FullSuite
final class AdvertisedListenersTest {

    private final KafkaBroker broker = SharedBroker.get();

    private static IngestConfig.Kafka kafka(String address) {
        return ConfigLoader.fromYaml(
                        "ingest: {kafka: {address: '%s', topic: advertised, write_timeout: 1s}}"
                                .formatted(address))
                .ingest()
                .kafka();
    }

    @Test
    void aDistributorNamesTheAdvertisedAddress() {
        try (KafkaSpanSink sink =
                new KafkaSpanSink(
                        KafkaClients.REAL,
                        kafka(broker.misadvertisedAddress()),
                        _ -> 0,
                        new SimpleMeterRegistry())) {
            Eventually.passes(
                    "it says why it is not ready",
                    () ->
                            assertThat(sink.unreadyReason())
                                    .contains(
                                            "advertises " + broker.closedAddress(),
                                            "advertised.listeners"));
        }
    }

    @Test
    void soDoesAReader() {
        try (SpanLogAdmin admin =
                new SpanLogAdmin(kafka(broker.misadvertisedAddress()), KafkaClients.REAL)) {
            Eventually.passes(
                    "the diagnosis gets its response in time",
                    () ->
                            assertThatThrownBy(admin::ensureTopic)
                                    .hasMessageContaining("advertises " + broker.closedAddress()));
        }
    }

    @Test
    void noAddressIsBlamedIfNoBrokerAnswers() {
        assertThat(AdminSession.explainTimeout(KafkaClients.REAL, kafka(broker.closedAddress())))
                .isEqualTo("no broker is reachable");
    }
}
