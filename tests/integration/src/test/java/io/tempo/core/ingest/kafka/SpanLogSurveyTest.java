package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.IngestConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** What operators are told of the span log. */
@Order(1)
@Timeout(300)
class SpanLogSurveyTest {

    private static final LiveStoreMember MEMBER =
            new LiveStoreMember("live-store-zone-a-0", "zone-a", "host:9095");

    private final SimulatedKafka broker = SimulatedKafka.threaded();

    @AfterEach
    void stopBroker() {
        broker.close();
    }

    private IngestConfig.Kafka kafka(String topic) {
        return ConfigLoader.fromYaml(
                        "ingest: {kafka: {address: %s, topic: %s}}"
                                .formatted(broker.address(), topic))
                .ingest()
                .kafka();
    }

    private SpanLogSurvey survey(String topic) {
        return new SpanLogSurvey(broker, kafka(topic), Clock.systemUTC());
    }

    @Test
    void saysThatThereIsNoTopic() {
        SpanLogSurvey survey = survey("nowhere");
        SpanLogStatus status = survey.now();
        while (!status.problem().orElseThrow().contains("the topic does not exist")) { // a cold client
            status = survey.now();
        }
        assertThat(status.problem().orElseThrow()).contains("nowhere", broker.address());
        assertThat(status.partitions()).isEmpty();
        assertThat(status.asOf()).isEqualTo(Instant.EPOCH);
    }

    @Test
    void tellsOwnersOffsetsAndLagAndKeepsThemWhileKafkaIsAway() throws Exception {
        try (Admin admin = broker.admin()) {
            admin.createTopics(List.of(new NewTopic("spans", 2, (short) 1))).all().get();
            produce(0, 5);
            admin.alterConsumerGroupOffsets(
                            "block-builder",
                            Map.of(new TopicPartition("spans", 0), new OffsetAndMetadata(2)))
                    .all()
                    .get();
        }
        SpanLogSurvey survey = survey("spans");
        Instant before = Instant.now();
        try (Consumer<byte[], byte[]> liveStore = liveStore()) {
            liveStore.subscribe(List.of("spans"));
            while (liveStore.assignment().size() < 2) {
                liveStore.poll(Duration.ofMillis(50));
            }
            liveStore.commitSync(Map.of(new TopicPartition("spans", 0), new OffsetAndMetadata(4)));
            SpanLogStatus status = survey.now();
            SpanLogStatus atOnce = survey.now();
            // A cold client may be too slow for some of it, and this thread for "at once".
            while (!isComplete(status) || atOnce != status) {
                status = survey.now();
                atOnce = survey.now();
            }
            assertThat(status.asOf()).isAfterOrEqualTo(before);
            assertThat(status.liveStores()).containsExactly(MEMBER);
            assertThat(status.partitions())
                    .containsExactly(
                            partition(0, 5, OptionalLong.of(2), OptionalLong.of(4)),
                            partition(1, 0, OptionalLong.empty(), OptionalLong.empty()));
            SpanLogStatus.Partition first = status.partitions().getFirst();
            assertThat(first.groups().stream().map(first::lag))
                    .containsExactly(OptionalLong.of(3), OptionalLong.of(1));
        }
        SpanLogStatus known = survey.now();
        broker.kill();
        try {
            SpanLogStatus status = survey.now();
            while (status.problem().isEmpty()) { // until the last answer is too old
                status = survey.now();
            }
            assertThat(status.problem().orElseThrow()).contains("cannot query the span log");
            assertThat(status.partitions()).isEqualTo(known.partitions());
            assertThat(status.asOf()).isEqualTo(known.asOf());
        } finally {
            broker.start();
        }
    }

    @Test
    void aGroupThatHasCommittedNothingIsBehindByAllThatIsLeft() {
        SpanLogStatus.Progress none = progress("g", OptionalLong.empty());
        SpanLogStatus.Progress early = progress("g", OptionalLong.of(3));
        SpanLogStatus.Progress beyond = progress("g", OptionalLong.of(30));
        SpanLogStatus.Partition partition =
                new SpanLogStatus.Partition(
                        0, OptionalLong.of(10), OptionalLong.of(25), Optional.empty(), List.of(), List.of());
        assertThat(partition.lag(none)).hasValue(15);
        assertThat(partition.lag(early)).hasValue(15);
        assertThat(partition.lag(beyond)).hasValue(0);
        SpanLogStatus.Partition silent =
                new SpanLogStatus.Partition(
                        0, OptionalLong.empty(), OptionalLong.empty(), Optional.empty(), List.of(), List.of());
        assertThat(silent.lag(early)).isEmpty();
    }

    private static SpanLogStatus.Progress progress(String group, OptionalLong committed) {
        return new SpanLogStatus.Progress(
                group, committed.stream().mapToObj(OffsetAndMetadata::new).findAny());
    }

    private static boolean isComplete(SpanLogStatus status) {
        return status.problem().isEmpty()
                && status.partitions().size() == 2
                && status.partitions().stream()
                        .allMatch(
                                p ->
                                        p.begin().isPresent()
                                                && p.end().isPresent()
                                                && p.groups().size() == 2);
    }

    private static SpanLogStatus.Partition partition(
            int id, long end, OptionalLong built, OptionalLong read) {
        return new SpanLogStatus.Partition(
                id,
                OptionalLong.of(0),
                OptionalLong.of(end),
                Optional.of(0),
                List.of(MEMBER),
                List.of(
                        progress("block-builder", built),
                        progress("live-store-zone-a", read)));
    }

    private Consumer<byte[], byte[]> liveStore() {
        return broker.consumer(
                Map.of(
                        "bootstrap.servers",
                        broker.address(),
                        "group.id",
                        "live-store-zone-a",
                        "client.id",
                        MEMBER.clientId(),
                        "enable.auto.commit",
                        false,
                        "key.deserializer",
                        ByteArrayDeserializer.class,
                        "value.deserializer",
                        ByteArrayDeserializer.class));
    }

    private void produce(int partition, int records) {
        try (Producer<byte[], byte[]> producer =
                broker.producer(
                        Map.of(
                                "bootstrap.servers",
                                broker.address(),
                                "key.serializer",
                                ByteArraySerializer.class,
                                "value.serializer",
                                ByteArraySerializer.class))) {
            for (int i = 0; i < records; i++) {
                producer.send(new ProducerRecord<>("spans", partition, null, new byte[1]));
            }
        }
    }
}
