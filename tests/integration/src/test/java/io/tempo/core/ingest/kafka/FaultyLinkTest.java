package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.net.HostAndPort;

import io.tempo.core.config.IngestConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.kafka.client.KafkaClientSettings;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.KafkaBroker;
import io.tempo.core.testing.SharedBroker;
import io.tempo.core.testing.TcpRelay;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** A real consumer whose link to a real broker is slow, or loses its connections. */
@ResourceLock(SharedBroker.LOCK)
@FullSuite
final class FaultyLinkTest implements ConsumerRebalanceListener {

    private final KafkaBroker broker = SharedBroker.get();
    private final List<Long> offsets = new ArrayList<>();
    private final List<TopicPartition> assigned = new ArrayList<>();

    private static IngestConfig.Kafka kafka(String address) {
        return ConfigLoader.fromYaml("ingest: {kafka: {address: '%s'}}".formatted(address))
                .ingest()
                .kafka();
    }

    /** The broker advertises the link's address to those that come through it. */
    private TcpRelay link() throws Exception {
        return new TcpRelay(
                HostAndPort.fromString(broker.closedAddress()).getPort(),
                HostAndPort.fromString(broker.misadvertisedAddress()).getPort());
    }

    private Consumer<byte[], byte[]> member(String topic) throws Exception {
        try (Admin admin = broker.admin()) {
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
        }
        Map<String, Object> settings =
                KafkaClientSettings.reader(kafka(broker.closedAddress()), topic);
        SpanLogAssignor.join(settings, kafka(broker.closedAddress()), "member-0");
        settings.put("auto.offset.reset", "earliest");
        Consumer<byte[], byte[]> consumer = KafkaClients.REAL.consumer(settings);
        consumer.subscribe(List.of(topic), this);
        return consumer;
    }

    private void writeAndRead(String topic, int bytes, Consumer<?, ?> consumer) throws Exception {
        byte[] value = new byte[bytes];
        new Random(1).nextBytes(value);
        try (Producer<byte[], byte[]> producer =
                KafkaClients.REAL.producer(ProducerSettings.of(kafka(broker.address()), 1 << 20))) {
            long offset = producer.send(new ProducerRecord<>(topic, value)).get().offset();
            Eventually.until(
                    "the record arrives",
                    () -> {
                        consumer.poll(Duration.ofMillis(500))
                                .forEach(record -> offsets.add(record.offset()));
                        return offsets.contains(offset);
                    });
        }
    }

    /** A lost connection can make the group's leader begin a rebalance. */
    private static boolean commits(Consumer<?, ?> consumer) {
        try {
            consumer.commitSync();
            return true;
        } catch (RebalanceInProgressException e) {
            assertThat(consumer.poll(Duration.ofMillis(100))).isEmpty();
            return false;
        }
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        assigned.addAll(partitions);
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

    @Test
    void fetchThatOutlastsTheRequestTimeoutFinishes() throws Exception {
        try (TcpRelay link = link();
                Consumer<byte[], byte[]> consumer = member("slow-link")) {
            link.limit(50_000);
            writeAndRead("slow-link", 10, consumer);
            writeAndRead("slow-link", 700_000, consumer);
            assertThat(offsets).containsExactly(0L, 1L);
            assertThat(assigned).hasSize(1);
        }
    }

    @Test
    void deadConnectionsAreReplacedWithinTheSession() throws Exception {
        try (TcpRelay link = link();
                Consumer<byte[], byte[]> consumer = member("dead-link")) {
            writeAndRead("dead-link", 10, consumer);
            link.forgetConnections();
            writeAndRead("dead-link", 10, consumer);
            Eventually.until("the coordinator responds", () -> commits(consumer));
            assertThat(offsets).containsExactly(0L, 1L);
            assertThat(assigned).hasSize(1);
        }
    }
}
