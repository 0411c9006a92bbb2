package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.GroupSubscription;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A topic of which most partitions are not in use, as Tempo creates it. */
final class SparePartitionsTest extends SpanSinkKit<SimulatedKafka> {

    private static final String TOPIC = "tempo";
    private static final int PARTITIONS = 1000;

    SparePartitionsTest() {
        super(SimulatedKafka.threaded());
    }

    @AfterEach
    void stopBroker() {
        broker.close();
    }

    @ParameterizedTest
    @CsvSource({
        // partitions, the last with a record, write_partitions, those written to
        "1000, 2, 0, 12",
        "1000, 29, 0, 30",
        "1000, 999, 5, 5",
        "1000, 0, 20, 20",
        "40, 0, 0, 40",
        "40, 0, 50, 40"
    })
    void distributorsWriteToThePartitionsInUse(int partitions, int last, int key, int expected)
            throws Exception {
        var kafka = config(TOPIC, broker.address(), "    write_partitions: " + key + "\n");
        try (Admin admin = broker.admin();
                Producer<byte[], byte[]> tempo =
                        broker.clients().producer(ProducerSettings.of(kafka, 64 << 20))) {
            admin.createTopics(List.of(new NewTopic(TOPIC, partitions, (short) 1))).all().get();
            tempo.send(new ProducerRecord<>(TOPIC, last, null, new byte[1])).get();
            try (KafkaSpanSink sink = connected(kafka)) {
                var spans = ScopeSpans.newBuilder();
                IntStream.rangeClosed(1, 2000).forEach(id -> spans.addSpans(span(id, id, 1)));
                sink.push(TENANT, OtlpScanner.scan(request(spans).toByteArray()));
            }

            Map<TopicPartition, OffsetSpec> all =
                    IntStream.range(0, partitions)
                            .mapToObj(p -> new TopicPartition(TOPIC, p))
                            .collect(Collectors.toMap(p -> p, _ -> OffsetSpec.latest()));
            assertThat(admin.listOffsets(all).all().get().entrySet())
                    .filteredOn(end ->
                            end.getValue().offset() > (end.getKey().partition() == last ? 1 : 0))
                    .extracting(end -> end.getKey().partition())
                    .containsExactlyInAnyOrderElementsOf(
                            IntStream.range(0, expected).boxed().toList());
        }
    }

    @Test
    void aBusyDistributorFindsAPartitionThatHadNoLeaderAtItsStart() throws Exception {
        var kafka = config(TOPIC, broker.address(), "");
        try (Admin admin = broker.admin();
                Producer<byte[], byte[]> tempo =
                        broker.clients().producer(ProducerSettings.of(kafka, 64 << 20))) {
            admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 1))).all().get();
            tempo.send(new ProducerRecord<>(TOPIC, 19, null, new byte[1])).get();
        }
        broker.loseLeaders(TOPIC, 19);
        try (KafkaSpanSink sink = connected(kafka)) {
            assertThat(sink.partitions()).hasValue(12);
            broker.electLeaders(TOPIC);

            Eventually.until(
                    "it writes to the same partitions as other distributors",
                    () -> {
                        sink.push(TENANT, batch(1, 1));
                        return sink.partitions().orElseThrow() == 20;
                    });
        }
    }

    /** Brokers rebalance at the restart of a static member only if the protocol changes. */
    @Test
    void anotherNumberOfPartitionsIsAnotherProtocol() {
        assertThat(IntStream.of(0, 12, 20).mapToObj(key -> assignor(key).name()))
                .doesNotHaveDuplicates();
    }

    private SpanLogAssignor assignor(int writePartitions) {
        Map<String, Object> settings = new HashMap<>();
        String key = "    write_partitions: " + writePartitions + "\n";
        SpanLogAssignor.join(settings, config(TOPIC, broker.address(), key), "member");
        SpanLogAssignor assignor = new SpanLogAssignor();
        assignor.configure(settings);
        return assignor;
    }

    @Test
    void partitionsInUseAreSpreadEvenlyAndMoveOnlyWhenTheyMust() {
        Random random = new Random(Seeds.ofRun());
        int used = 12 + random.nextInt(40);
        Map<String, List<TopicPartition>> owned = new TreeMap<>(Map.of("first", List.of()));
        int generation = rebalance(owned, used, 0);
        for (int step = 0; step < 20; step++) {
            Map<String, List<TopicPartition>> before = new HashMap<>(owned);
            boolean joins = owned.size() < 2 || random.nextInt(3) > 0;
            if (joins) {
                owned.put("member-" + random.nextLong(), List.of());
            } else {
                owned.remove(List.copyOf(owned.keySet()).get(random.nextInt(owned.size())));
            }
            // The first round only revokes what moves.
            generation = rebalance(owned, used, rebalance(owned, used, generation));

            assertThat(owned.values().stream().flatMap(List::stream))
                    .doesNotHaveDuplicates()
                    .hasSize(PARTITIONS);
            IntSummaryStatistics inUse =
                    owned.values().stream()
                            .mapToInt(own ->
                                    (int) own.stream().filter(p -> p.partition() < used).count())
                            .summaryStatistics();
            assertThat(inUse.getMax() - inUse.getMin()).isLessThanOrEqualTo(1);
            for (String member : owned.keySet()) {
                List<TopicPartition> now = owned.get(member);
                List<TopicPartition> earlier = before.getOrDefault(member, now);
                assertThat(joins ? earlier : now).containsAll(joins ? now : earlier);
            }
        }
    }

    /** Runs one round, in which no partition may pass straight from one member to another. */
    private int rebalance(Map<String, List<TopicPartition>> owned, int used, int generation) {
        SpanLogAssignor assignor = assignor(0);
        Node[] nodes = {new Node(1, "localhost", 1)};
        List<PartitionInfo> partitions =
                IntStream.range(0, PARTITIONS)
                        .mapToObj(p -> new PartitionInfo(TOPIC, p, nodes[0], nodes, nodes))
                        .toList();
        Map<String, Subscription> members = new HashMap<>();
        Map<TopicPartition, String> owners = new HashMap<>();
        owned.forEach((id, own) -> {
            members.put(
                    id, new Subscription(List.of(TOPIC), null, own, generation, Optional.empty()));
            own.forEach(partition -> owners.put(partition, id));
        });

        Cluster cluster = new Cluster("", List.of(nodes), partitions, Set.of(), Set.of());
        assignor.assign(cluster, new GroupSubscription(members), used)
                .groupAssignment()
                .forEach((id, assignment) -> owned.put(id, assignment.partitions()));

        owned.forEach(
                (id, own) -> assertThat(own).allMatch(p -> owners.getOrDefault(p, id).equals(id)));
        return generation + 1;
    }
}
