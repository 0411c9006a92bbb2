package io.tempo.distributor;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.tasks.OutcomeCounter;
import io.tempo.core.testing.kafka.SimulatedKafka;
import io.tempo.distributor.format.FlatSpan;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;

/**
 * Kafka receivers on a simulated Kafka, in front of one sink that recognizes no retries. Each
 * record has one span, whose name is a number that identifies the record.
 */
final class ReceiverKit {

    static final String GROUP = "receivers";

    final SimulatedKafka kafka = SimulatedKafka.stepped(Instant.parse("2026-01-01T00:00:00Z"));
    final Admin admin = kafka.admin();
    final RecordingSink sink = new RecordingSink();

    /** The numbers of all records that were sent. */
    final List<Integer> sent = new ArrayList<>();

    /** Tells the records that the sink refuses for now, by their numbers. */
    IntPredicate refused = _ -> false;

    /** Of the receivers that start from now on. */
    KafkaClients clients = kafka;

    int maxMetadataLength = SteppedKafkaReceiver.MAX_METADATA_LENGTH;

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final Distributor distributor =
            SteppedKafkaReceiver.distributor(
                    kafka,
                    this::push,
                    _ -> new IngestionLimits(1 << 30, 1 << 30, true, 2048, 1),
                    registry);
    private final Producer<byte[], byte[]> producer =
            kafka.producer(
                    Map.of(
                            "bootstrap.servers", kafka.address(),
                            "key.serializer", ByteArraySerializer.class,
                            "value.serializer", ByteArraySerializer.class));
    private int receivers;

    private PushResult push(TenantId tenant, SpanBatch batch) throws IngestBackpressureException {
        if (refused.test(numberOf(batch))) {
            throw new IngestBackpressureException("not now", Duration.ZERO);
        }
        return sink.push(tenant, batch);
    }

    private static int numberOf(SpanBatch batch) {
        return Integer.parseInt(FlatSpan.of(batch).getFirst().span().getName());
    }

    void create(String topic, int partitions) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 1))).all().get();
    }

    SteppedKafkaReceiver start(String keys) throws IOException {
        return new SteppedKafkaReceiver(
                kafka,
                clients,
                distributor,
                "receiver-" + receivers++,
                "group_id: " + GROUP + ", " + keys,
                maxMetadataLength);
    }

    /** Sends a record, and returns its number. */
    int send(String topic, int partition, TenantId tenant) throws Exception {
        int number = sent.size();
        sent.add(number);
        ScopeSpans.Builder scope =
                ScopeSpans.newBuilder()
                        .addSpans(Requests.span(16, number + 1).toBuilder().setName("" + number));
        byte[] request = Requests.of(scope).toByteArray();
        producer.send(SteppedKafkaReceiver.record(topic, partition, tenant, request)).get();
        return number;
    }

    /** Sends a record whose value is null. */
    void sendTombstone(String topic, TenantId tenant) throws Exception {
        producer.send(SteppedKafkaReceiver.record(topic, 0, tenant, null)).get();
    }

    /** Sends records, and returns their numbers. */
    List<Integer> send(String topic, int partition, TenantId tenant, int count) throws Exception {
        List<Integer> numbers = new ArrayList<>();
        while (numbers.size() < count) {
            numbers.add(send(topic, partition, tenant));
        }
        return numbers;
    }

    /** Deletes records as the topic's retention does. */
    void deleteBefore(String topic, int partition, long offset) throws Exception {
        TopicPartition name = new TopicPartition(topic, partition);
        admin.deleteRecords(Map.of(name, RecordsToDelete.beforeOffset(offset))).all().get();
    }

    /** Commits for the group, which must have no member. */
    void commit(String topic, int partition, OffsetAndMetadata offset) throws Exception {
        TopicPartition name = new TopicPartition(topic, partition);
        admin.alterConsumerGroupOffsets(GROUP, Map.of(name, offset)).all().get();
    }

    /** Steps the receivers in turn for so long. */
    void run(Duration time, SteppedKafkaReceiver... running) {
        Instant end = kafka.clock().instant().plus(time);
        while (kafka.clock().instant().isBefore(end)) {
            for (SteppedKafkaReceiver receiver : running) {
                receiver.step();
            }
            kafka.advance(Duration.ofMillis(400));
        }
    }

    /** The numbers of the stored records in ascending order, as often as each was stored. */
    List<Integer> stored() {
        return sink.pushes.stream().map(push -> numberOf(push.batch())).sorted().toList();
    }

    /** Null if there is no commit. */
    OffsetAndMetadata committed(String topic, int partition) throws Exception {
        return admin.listConsumerGroupOffsets(GROUP)
                .partitionsToOffsetAndMetadata()
                .get()
                .get(new TopicPartition(topic, partition));
    }

    /** The reasons of failing work, as the cluster status gets them. */
    List<String> failures() {
        return OutcomeCounter.failingTasks(registry).stream()
                .map(task -> task.counts().reason())
                .toList();
    }

    double count(String counter) {
        return registry.find(counter).counters().stream().mapToDouble(Counter::count).sum();
    }
}
