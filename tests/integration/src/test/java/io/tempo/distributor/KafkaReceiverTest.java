package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TenantId;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.KafkaBroker;
import io.tempo.core.testing.SharedBroker;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** The Kafka receiver in front of a real broker. */
@ResourceLock(SharedBroker.LOCK)
class KafkaReceiverTest {

    private static final String TOPIC = "receiver-test";

    private final KafkaBroker broker = SharedBroker.get();

    private TestReceivers start(String connection) throws Exception {
        return new TestReceivers(
                """
                multitenancy_enabled: true
                distributor:
                  receivers:
                    kafka: {tenant: team-a, traces: {topics: [%s]}, group_id: %s, initial_offset: earliest, %s}
                """
                        .formatted(TOPIC, TOPIC, connection));
    }

    private void send(byte[]... records) throws Exception {
        try (Producer<byte[], byte[]> producer =
                new KafkaProducer<>(
                        Map.of("bootstrap.servers", broker.address()),
                        new ByteArraySerializer(),
                        new ByteArraySerializer())) {
            for (byte[] record : records) {
                producer.send(new ProducerRecord<>(TOPIC, record)).get();
            }
        }
    }

    private static long committed(Admin admin) throws Exception {
        OffsetAndMetadata offset =
                admin.listConsumerGroupOffsets(TOPIC)
                        .partitionsToOffsetAndMetadata()
                        .get()
                        .get(new TopicPartition(TOPIC, 0));
        return offset == null ? 0 : offset.offset();
    }

    @Test
    void everyRecordIsStoredOnceAcrossRefusalsAndRestarts() throws Exception {
        byte[] two = Requests.of(2).toByteArray();
        String sasl =
                "brokers: ['%s'], auth: {sasl: {username: %s, password: '%s'}}"
                        .formatted(
                                broker.saslAddress(),
                                KafkaBroker.SASL_USER,
                                KafkaBroker.SASL_PASSWORD);
        String tls =
                "brokers: ['%s'], tls: {ca_file: '%s', cert_file: '%s', key_file: '%s', server_name_override: %s}"
                        .formatted(
                                broker.tlsAddress(),
                                SharedBroker.certificate(),
                                SharedBroker.client().certificate(),
                                SharedBroker.client().key(),
                                SharedBroker.TLS_NAME);
        try (Admin admin = broker.admin()) {
            admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1))).all().get();
            send(two, Arrays.copyOf(two, 20), null, two);
            try (TestReceivers receivers = start(sasl)) {
                Eventually.until("all is committed", () -> committed(admin) == 4);
                assertThat(receivers.sink.spans()).isEqualTo(4);
                assertThat(receivers.sink.pushes)
                        .allMatch(push -> push.tenant().equals(new TenantId("team-a")));
                assertThat(receivers.count("tempo_receiver_refused_messages_total")).isEqualTo(1);

                receivers.sink.full = true;
                send(Requests.of(3).toByteArray());
                Eventually.until(
                        "it is retried",
                        () -> receivers.count("tempo_receiver_refused_spans") >= 6);
            }
            assertThat(committed(admin)).isEqualTo(4);
            try (TestReceivers receivers = start(tls)) {
                Eventually.until("the rest is committed", () -> committed(admin) == 5);
                assertThat(receivers.sink.spans()).isEqualTo(3);
            }
        }
    }
}
