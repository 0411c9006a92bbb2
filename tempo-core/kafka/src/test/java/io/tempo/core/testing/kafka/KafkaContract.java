package io.tempo.core.testing.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.testing.KafkaServer;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * The behaviour of Kafka that the components rely on. Contracts that extend this class run against
 * both a real broker and {@link SimulatedKafka}.
 */
abstract class KafkaContract {

    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final AtomicInteger TOPICS = new AtomicInteger();

    private final List<AutoCloseable> opened = new ArrayList<>();

    /** Of this test alone, and so is a group of the same name. */
    protected String topic;

    protected Admin admin;

    /** The Kafka that is to keep the contract; the same each time. */
    abstract KafkaServer server();

    final KafkaClients clients() {
        return server().clients();
    }

    final String address() {
        return server().address();
    }

    @BeforeEach
    final void nameTopic(TestInfo test) {
        topic = test.getTestMethod().orElseThrow().getName() + TOPICS.incrementAndGet();
        admin = opened(clients().admin(settings()));
    }

    @AfterEach
    final void closeClients() throws Exception {
        for (AutoCloseable client : opened.reversed()) {
            if (client instanceof Consumer<?, ?> consumer) {
                // Others of its group may never join again, which it would wait for.
                consumer.close(CloseOptions.timeout(Duration.ofMillis(100)));
            } else {
                client.close();
            }
        }
    }

    final <T extends AutoCloseable> T opened(T client) {
        opened.add(client);
        return client;
    }

    /** Settings of a client, with some more: key, value, key, value. */
    final Map<String, Object> settings(Object... more) {
        Map<String, Object> settings = new HashMap<>();
        settings.put("bootstrap.servers", address());
        for (int i = 0; i < more.length; i += 2) {
            settings.put((String) more[i], more[i + 1]);
        }
        return settings;
    }

    /** A consumer without an offset reset policy and without commits. */
    final Consumer<byte[], byte[]> consumer(Object... more) {
        Map<String, Object> settings =
                settings(
                        "key.deserializer",
                        ByteArrayDeserializer.class,
                        "value.deserializer",
                        ByteArrayDeserializer.class,
                        "enable.auto.commit",
                        false,
                        "auto.offset.reset",
                        "none",
                        "fetch.max.wait.ms",
                        20);
        settings.putAll(settings(more));
        return opened(clients().consumer(settings));
    }

    final Producer<byte[], byte[]> producer(Object... more) {
        Map<String, Object> settings =
                settings(
                        "key.serializer",
                        ByteArraySerializer.class,
                        "value.serializer",
                        ByteArraySerializer.class,
                        "max.in.flight.requests.per.connection",
                        1);
        settings.putAll(settings(more));
        return opened(clients().producer(settings));
    }

    final TopicPartition partition(int number) {
        return new TopicPartition(topic, number);
    }

    final void create(int partitions) throws Exception {
        create(partitions, Map.of());
    }

    final void create(int partitions, Map<String, String> configs) throws Exception {
        NewTopic created = new NewTopic(topic, partitions, (short) 1).configs(configs);
        admin.createTopics(List.of(created)).all().get();
    }

    /** Writes batches of some records each to partition 0; their times are one second apart. */
    final void writeBatches(long firstMillis, int batches, int records) throws Exception {
        try (Producer<byte[], byte[]> producer = producer("linger.ms", 60_000)) {
            long time = firstMillis;
            for (int b = 0; b < batches; b++) {
                List<Future<RecordMetadata>> sent = new ArrayList<>();
                for (int r = 0; r < records; r++) {
                    sent.add(
                            producer.send(
                                    new ProducerRecord<>(topic, 0, time, null, new byte[100])));
                    time += 1_000;
                }
                producer.flush();
                for (Future<RecordMetadata> record : sent) {
                    record.get();
                }
            }
        }
    }

    /** Polls until so many records have come. */
    static List<ConsumerRecord<byte[], byte[]>> read(Consumer<byte[], byte[]> consumer, int count) {
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        await(() -> {
            consumer.poll(Duration.ofMillis(50)).forEach(records::add);
            return records.size() >= count;
        });
        assertThat(records).hasSize(count);
        return records;
    }

    static void await(BooleanSupplier condition) {
        long deadline = System.nanoTime() + DEADLINE.toNanos();
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime()).as("deadline").isLessThan(deadline);
        }
    }

    /** Asserts that a request of the admin client fails with this exception. */
    static void assertFails(KafkaFuture<?> question, Class<? extends Exception> with) {
        assertThatThrownBy(question::get)
                .isInstanceOf(ExecutionException.class)
                .hasCauseInstanceOf(with);
    }

    /** Whether a request of the admin client succeeds. */
    static boolean isDone(KafkaFuture<?> question) {
        try {
            question.get();
            return true;
        } catch (ExecutionException notYet) {
            return false;
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
