package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toMap;

import io.tempo.core.config.KafkaReceiverConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.KafkaBroker;
import io.tempo.core.testing.SharedBroker;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The Kafka receiver in front of a real broker. */
@ResourceLock(SharedBroker.LOCK)
@FullSuite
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

    private void send(byte[]... values) throws Exception {
        send(Arrays.stream(values).map(v -> new ProducerRecord<byte[], byte[]>(TOPIC, v)).toList());
    }

    private void send(List<ProducerRecord<byte[], byte[]>> records) throws Exception {
        try (Producer<byte[], byte[]> producer =
                new KafkaProducer<>(
                        Map.of("bootstrap.servers", broker.address()),
                        new ByteArraySerializer(),
                        new ByteArraySerializer())) {
            for (ProducerRecord<byte[], byte[]> record : records) {
                producer.send(record).get();
            }
        }
    }

    private static void create(Admin admin, int partitions, String... topics) throws Exception {
        admin.createTopics(
                        Arrays.stream(topics)
                                .map(topic -> new NewTopic(topic, partitions, (short) 1))
                                .toList())
                .all()
                .get();
    }

    /** By the names of the partitions, such as {@code topic-0}. */
    private static Map<String, Long> committed(Admin admin, String group) throws Exception {
        return admin
                .listConsumerGroupOffsets(group)
                .partitionsToOffsetAndMetadata()
                .get()
                .entrySet()
                .stream()
                .collect(toMap(e -> e.getKey().toString(), e -> e.getValue().offset()));
    }

    private static long committed(Admin admin) throws Exception {
        return committed(admin, TOPIC).getOrDefault(TOPIC + "-0", 0L);
    }

    private TestReceivers start(String group, String keys) throws Exception {
        return new TestReceivers(
                """
                multitenancy_enabled: true
                distributor:
                  receivers:
                    kafka: {brokers: ['%s'], group_id: %s, initial_offset: earliest, %s}
                """
                        .formatted(broker.address(), group, keys));
    }

    private static ProducerRecord<byte[], byte[]> record(
            String topic, int partition, String tenant, int spans) {
        ProducerRecord<byte[], byte[]> record =
                new ProducerRecord<>(topic, partition, null, Requests.of(spans).toByteArray());
        if (tenant != null) {
            record.headers().add("X-Scope-OrgID", tenant.getBytes(UTF_8));
        }
        return record;
    }

    private static Map<String, Integer> spansByTenant(TestReceivers receivers) {
        return receivers.sink.pushes.stream()
                .collect(toMap(p -> p.tenant().value(), p -> p.batch().spanCount(), Integer::sum));
    }

    @Test
    void recordsOfTheMatchingTopicsGoToTheTenantOfTheirHeader() throws Exception {
        try (Admin admin = broker.admin()) {
            create(admin, 1, "otlp-eu", "otlp-us", "otlp-test", "no-otlp-eu", "plain.name");
            send(
                    List.of(
                            record("otlp-eu", 0, "bank", 1),
                            record("otlp-eu", 0, null, 2),
                            record("otlp-eu", 0, "../bank", 100),
                            record("otlp-us", 0, "bank", 4),
                            record("otlp-test", 0, "bank", 100),
                            record("no-otlp-eu", 0, "bank", 100),
                            record("plain.name", 0, "shop", 8)));
            String keys =
                    "tenant: shop, traces: {topics: ['^otlp-', plain.name], exclude_topics:"
                            + " [test$]}";
            try (TestReceivers receivers = start("patterns", keys)) {
                Map<String, Long> all =
                        Map.of("otlp-eu-0", 3L, "otlp-us-0", 1L, "plain.name-0", 1L);
                Eventually.passes(
                        "all is committed",
                        () -> assertThat(committed(admin, "patterns")).isEqualTo(all));
                assertThat(spansByTenant(receivers)).isEqualTo(Map.of("bank", 5, "shop", 10));
                assertThat(receivers.count("tempo_receiver_refused_messages_total")).isOne();
            }
        }
    }

    @Test
    void aTenantOverItsRateIsCommittedAsFarAsItIsStoredAndDelaysNoOtherPartition()
            throws Exception {
        String topic = "limited";
        long bytes = Requests.of(1).getSerializedSize();
        try (Admin admin = broker.admin();
                TestReceivers receivers = startWith(admin, topic)) {
            receivers.limits = new IngestionLimits(0, 3 * bytes, true, 2048, 1);
            send(Collections.nCopies(10, record(topic, 0, "bank", 1)));
            Eventually.until(
                    "the burst is committed",
                    () -> committed(admin, topic).getOrDefault("limited-0", 0L) == 3);
            send(List.of(record(topic, 1, "shop", 1)));
            Eventually.until(
                    "the other partition is read",
                    () -> committed(admin, topic).getOrDefault("limited-1", 0L) == 1);
            assertThat(spansByTenant(receivers)).isEqualTo(Map.of("bank", 3, "shop", 1));

            receivers.limits = new IngestionLimits(1 << 20, 3 * bytes, true, 2048, 1);
            Eventually.until(
                    "the rest is committed", () -> committed(admin, topic).get("limited-0") == 10);
            assertThat(spansByTenant(receivers)).isEqualTo(Map.of("bank", 10, "shop", 1));
            assertThat(receivers.count("tempo_discarded_spans_total")).isZero();
            assertThat(receivers.count("tempo_receiver_refused_spans")).isZero();
        }
    }

    @Test
    void aBacklogBeyondTheMemoryBlocksNoTenantOfItsPartitionAndIsStoredOnceAfterARestart()
            throws Exception {
        String topic = "backlog";
        List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            records.add(record(topic, 0, "bank", 10_000));
            records.add(record(topic, 0, "shop", 1));
        }
        try (Admin admin = broker.admin()) {
            try (TestReceivers receivers = startWith(admin, topic)) {
                receivers.sink.throttled = Set.of(new TenantId("bank"));
                send(records);
                Eventually.until(
                        "the other tenant is stored",
                        () -> spansByTenant(receivers).equals(Map.of("shop", 60)));
                assertThat(receivers.count("tempo_discarded_spans_total")).isZero();
            }
            assertThat(committed(admin, topic)).containsEntry("backlog-0", 0L);

            try (TestReceivers receivers = start(topic, "topic: " + topic)) {
                Eventually.until(
                        "all is committed",
                        () -> committed(admin, topic).get("backlog-0") == records.size());
                assertThat(spansByTenant(receivers)).isEqualTo(Map.of("bank", 600_000));
            }
        }
    }

    @Test
    void noRetainedRecordIsSkippedAfterADeletionOrInANewPartition() throws Exception {
        String topic = "overtaken";
        String yaml =
                "distributor: {receivers: {kafka: {brokers: ['%s'], group_id: %s, topic: %s}}}"
                        .formatted(broker.address(), topic, topic);
        try (Admin admin = broker.admin()) {
            create(admin, 1, topic);
            send(List.of(record(topic, 0, null, 100)));
            try (TestReceivers receivers = new TestReceivers(yaml)) {
                Eventually.until(
                        "the group begins at the end",
                        () -> committed(admin, topic).equals(Map.of("overtaken-0", 1L)));
                assertThat(receivers.sink.spans()).isZero();
            }
            send(Collections.nCopies(7, record(topic, 0, null, 1)));
            TopicPartition first = new TopicPartition(topic, 0);
            admin.deleteRecords(Map.of(first, RecordsToDelete.beforeOffset(5))).all().get();
            admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(2))).all().get();
            send(List.of(record(topic, 1, null, 10)));

            try (TestReceivers receivers = new TestReceivers(yaml)) {
                Map<String, Long> all = Map.of("overtaken-0", 8L, "overtaken-1", 1L);
                Eventually.until("all is committed", () -> committed(admin, topic).equals(all));
                assertThat(receivers.sink.spans()).isEqualTo(3 + 10);
                assertThat(receivers.count("tempo_distributor_records_dropped_total")).isEqualTo(4);
            }
        }
    }

    private TestReceivers startWith(Admin admin, String topic) throws Exception {
        create(admin, 2, topic);
        return start(topic, "topic: " + topic);
    }

    @Test
    void topicsThatDoNotExistAreFound() throws Exception {
        KafkaReceiverConfig config =
                TestReceivers.kafkaConfig(
                        "brokers: ['%s'], traces: {topics: [there, not-there, ^ther, ^nowhere]}"
                                .formatted(broker.address()));
        try (Admin admin = broker.admin();
                Consumer<byte[], byte[]> consumer =
                        new KafkaConsumer<>(KafkaReceiverSettings.of("kafka", config))) {
            create(admin, 1, "there");
            KafkaTopics topics = new KafkaTopics("kafka", config);
            Eventually.passes(
                    "the broker knows its new topic",
                    () ->
                            assertThat(
                                            topics.missing(
                                                    topics.existing(
                                                            consumer, Duration.ofMinutes(1))))
                                    .containsExactly("not-there", "^nowhere"));
        }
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
            create(admin, 1, TOPIC);
            send(two, Arrays.copyOf(two, 20), null, two);
            try (TestReceivers receivers = start(sasl)) {
                Eventually.until("all is committed", () -> committed(admin) == 4);
                assertThat(receivers.sink.spans()).isEqualTo(4);
                assertThat(receivers.sink.pushes)
                        .allMatch(push -> push.tenant().equals(new TenantId("team-a")));
                assertThat(receivers.count("tempo_receiver_refused_messages_total")).isEqualTo(1);

                receivers.sink.full = true;
                send(Requests.of(3).toByteArray());
                Eventually.until("it is retried", () -> receivers.sink.refusals.get() >= 2);
            }
            assertThat(committed(admin)).isEqualTo(4);
            try (TestReceivers receivers = start(tls)) {
                Eventually.until("the rest is committed", () -> committed(admin) == 5);
                assertThat(receivers.sink.spans()).isEqualTo(3);
            }
        }
    }
}
