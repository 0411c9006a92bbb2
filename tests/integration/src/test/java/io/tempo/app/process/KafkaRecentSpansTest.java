package io.tempo.app.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.IngestConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.kafka.PartitionCheckpoint;
import io.tempo.core.ingest.kafka.SpanLogSurvey;
import io.tempo.core.ingest.kafka.SpanLogTick;
import io.tempo.core.model.TenantId;
import io.tempo.core.testing.BatchDamage;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** When a redaction takes the spans of the span log for stored, if Kafka loses records. */
class KafkaRecentSpansTest {

    private static final String TOPIC = "spans";
    private static final TenantId TENANT = TenantId.SINGLE_TENANT;
    private static final Optional<Integer> FIRST_LEADER = Optional.of(0);
    private static final Optional<Integer> SECOND_LEADER = Optional.of(1);

    private final SimulatedKafka kafka =
            SimulatedKafka.stepped(Instant.parse("2026-01-01T00:00:00Z"));
    private final Admin admin = kafka.admin();
    private final MemoryObjectStore objects = new MemoryObjectStore();
    private final IngestConfig.Kafka config =
            ConfigLoader.fromYaml("ingest: {kafka: {topic: spans}}").ingest().kafka();

    @BeforeEach
    void createTopic() throws Exception {
        admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1))).all().get();
        write(10);
    }

    /** A new one each time, since a survey keeps its answer for a second. */
    private KafkaRecentSpans spans() {
        return new KafkaRecentSpans(
                new SpanLogSurvey(kafka, config, kafka.clock()), config, objects);
    }

    private void write(int records) throws Exception {
        try (Producer<byte[], byte[]> producer =
                kafka.producer(
                        Map.of(
                                "bootstrap.servers", kafka.address(),
                                "key.serializer", ByteArraySerializer.class,
                                "value.serializer", ByteArraySerializer.class))) {
            for (int i = 0; i < records; i++) {
                producer.send(SpanLogTick.record(TOPIC, 0, kafka.clock().millis())).get();
            }
        }
    }

    private void commit(long offset, Optional<Integer> epoch) throws Exception {
        var commit = Map.of(new TopicPartition(TOPIC, 0), new OffsetAndMetadata(offset, epoch, ""));
        admin.alterConsumerGroupOffsets("block-builder", commit).all().get();
    }

    private void loseFrom(long offset) {
        kafka.damage("spans-0", BatchDamage.CUT, offset);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2, 20})
    void markIsLoweredToTheFirstLostRecord(int newRecords) throws Exception {
        String mark = spans().mark(TENANT);
        commit(4, FIRST_LEADER);
        loseFrom(5);
        write(newRecords);
        assertThat(spans().areStored(TENANT, mark)).isFalse();

        commit(5, FIRST_LEADER);

        assertThat(spans().areStored(TENANT, mark)).isTrue();
    }

    @Test
    void markWithoutAnEpochIsLoweredToTheEnd() throws Exception {
        commit(4, Optional.empty());
        loseFrom(5);
        assertThat(spans().areStored(TENANT, "0:10")).isFalse();

        commit(5, Optional.empty());

        assertThat(spans().areStored(TENANT, "0:10")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void commitBeyondLostRecordsDoesNotCoverNewOnes(boolean hasEpoch) throws Exception {
        commit(10, FIRST_LEADER.filter(_ -> hasEpoch));
        loseFrom(5);
        write(3);
        String mark = spans().mark(TENANT);
        assertThat(spans().areStored(TENANT, mark)).isFalse();

        commit(8, SECOND_LEADER.filter(_ -> hasEpoch));

        assertThat(spans().areStored(TENANT, mark)).isTrue();
    }

    @Test
    void recordInThePlaceOfALostTickIsAwaited() throws Exception {
        commit(9, FIRST_LEADER);
        new PartitionCheckpoint("id", 9, 10, FIRST_LEADER, FIRST_LEADER).write(objects, TOPIC, 0);
        assertThat(spans().areStored(TENANT, spans().mark(TENANT))).isTrue();

        loseFrom(9);
        write(1);

        assertThat(spans().areStored(TENANT, spans().mark(TENANT))).isFalse();
    }

    @Test
    void newLeaderWithoutALossChangesNothing() throws Exception {
        String mark = spans().mark(TENANT);
        commit(9, FIRST_LEADER);
        kafka.heal("spans-0");
        assertThat(spans().areStored(TENANT, mark)).isFalse();

        commit(10, FIRST_LEADER);

        assertThat(spans().areStored(TENANT, mark)).isTrue();
    }

    @Test
    void markOfADeletedTopicIsNotAwaited() throws Exception {
        kafka.heal("spans-0");
        String mark = spans().mark(TENANT);
        admin.deleteTopics(List.of(TOPIC)).all().get();
        admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1))).all().get();

        assertThat(spans().areStored(TENANT, mark)).isTrue();
    }
}
