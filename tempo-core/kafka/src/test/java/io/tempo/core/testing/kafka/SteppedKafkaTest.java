package io.tempo.core.testing.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.testing.BatchDamage;
import io.tempo.core.testing.KafkaServer;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;

/** The simulated Kafka for one thread keeps the contract as well, and follows from its seed. */
class SteppedKafkaTest {

    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final SimulatedKafka NOW = SimulatedKafka.stepped(Instant.now());

    @Nested
    class Logs extends LogContract {
        @Override
        KafkaServer server() {
            return NOW;
        }
    }

    @Nested
    class Groups extends GroupContract {
        @Override
        KafkaServer server() {
            return NOW;
        }

        @Override
        String saslAddress() {
            return NOW.saslAddress();
        }
    }

    @Nested
    class Faults extends FaultContract {
        @Override
        KafkaServer server() {
            return NOW;
        }

        @Override
        void damageStopped(String partition, BatchDamage damage, long... offsets) {
            NOW.damageStopped(partition, damage, offsets);
        }

        @Override
        void createWithoutLeader(String topic, int partition) throws Exception {
            create(2);
            NOW.loseLeaders(topic, partition);
        }
    }

    // ---- time ----

    @Test
    void whoWaitsMovesTheClock() throws Exception {
        SimulatedKafka kafka = SimulatedKafka.stepped(START);
        create(kafka, 1);
        Consumer<byte[], byte[]> consumer = member(kafka, "a");
        while (consumer.assignment().isEmpty()) {
            consumer.poll(Duration.ZERO);
        }
        assertThat(kafka.clock().instant()).isEqualTo(START);
        assertThat(consumer.poll(Duration.ofHours(1))).isEmpty();
        assertThat(kafka.clock().instant()).isEqualTo(START.plus(Duration.ofHours(1)));
        kafka.kill();
        Admin admin = kafka.admin();
        assertThatThrownBy(() -> admin.listTopics().names().get())
                .isInstanceOf(ExecutionException.class);
        assertThat(kafka.clock().instant()).isAfter(START.plus(Duration.ofHours(1)));
    }

    // ---- seeds ----

    /** The process of a member has ended. */
    @SuppressWarnings("serial")
    private static final class Crash extends Error {}

    /** Members read and commit while they crash, come back and are joined by others. */
    @Test
    void everyRecordIsReadWhoeverCrashes() throws Exception {
        for (int seed = 0; seed < 200; seed++) {
            assertThat(run(seed)).as("seed %d", seed).isEqualTo(run(seed));
        }
    }

    /** Returns the log of all events. */
    private static List<String> run(int seed) throws Exception {
        Random random = new Random(seed);
        SimulatedKafka kafka = SimulatedKafka.stepped(START);
        create(kafka, 4);
        try (Producer<byte[], byte[]> producer = producer(kafka)) {
            for (int i = 0; i < 40; i++) {
                producer.send(new ProducerRecord<>("log", i % 4, null, new byte[] {(byte) i}))
                        .get();
            }
        }
        List<String> happened = new ArrayList<>();
        Set<Integer> read = new TreeSet<>();
        Map<String, Consumer<byte[], byte[]>> members = new HashMap<>();
        kafka.beforeEachCall((client, method) -> {
            if (happened.size() < 500 && random.nextInt(20) == 0) {
                happened.add(client + " crashes before " + method);
                throw new Crash();
            }
        });
        while (read.size() < 40) {
            String name = "member " + random.nextInt(3);
            try {
                Consumer<byte[], byte[]> member =
                        members.computeIfAbsent(name, _ -> member(kafka, name));
                for (ConsumerRecord<byte[], byte[]> record : member.poll(Duration.ofSeconds(1))) {
                    happened.add(name + " reads " + record.partition() + ":" + record.offset());
                    read.add((int) record.value()[0]);
                }
                member.commitSync();
            } catch (Crash e) {
                kafka.kill(name);
                members.remove(name);
            } catch (RebalanceInProgressException e) {
                happened.add(name + " does not commit");
            }
        }
        happened.add(kafka.clock().instant().toString());
        return happened;
    }

    static void create(SimulatedKafka kafka, int partitions) throws Exception {
        try (Admin admin = kafka.admin()) {
            admin.createTopics(List.of(new NewTopic("log", partitions, (short) 1))).all().get();
        }
    }

    private static Producer<byte[], byte[]> producer(SimulatedKafka kafka) {
        return kafka.producer(
                Map.of(
                        "bootstrap.servers",
                        kafka.address(),
                        "key.serializer",
                        ByteArraySerializer.class,
                        "value.serializer",
                        ByteArraySerializer.class));
    }

    static Consumer<byte[], byte[]> member(SimulatedKafka kafka, String name) {
        Consumer<byte[], byte[]> consumer =
                kafka.consumer(
                        Map.of(
                                "bootstrap.servers",
                                kafka.address(),
                                "group.id",
                                "readers",
                                "client.id",
                                name,
                                "auto.offset.reset",
                                "earliest",
                                "enable.auto.commit",
                                false,
                                "partition.assignment.strategy",
                                CooperativeStickyAssignor.class.getName(),
                                "key.deserializer",
                                ByteArrayDeserializer.class,
                                "value.deserializer",
                                ByteArrayDeserializer.class));
        consumer.subscribe(List.of("log"));
        return consumer;
    }

    @Test
    void whoWasKilledIsOfNoUse() throws Exception {
        SimulatedKafka kafka = SimulatedKafka.stepped(START);
        create(kafka, 1);
        Consumer<byte[], byte[]> consumer = member(kafka, "a");
        kafka.kill("a");
        assertThatThrownBy(() -> consumer.poll(Duration.ZERO))
                .isInstanceOf(KafkaException.class)
                .hasMessageContaining("killed");
        assertThatThrownBy(() -> kafka.admin().metrics())
                .isInstanceOf(UnsupportedOperationException.class)
                .hasMessageContaining("Admin.metrics");
    }
}
