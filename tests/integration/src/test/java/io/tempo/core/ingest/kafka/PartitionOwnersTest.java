package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.testing.KafkaBroker;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Predicate;

/** Owners of partitions, as members of groups come and go. */
@Order(1)
@Timeout(300)
class PartitionOwnersTest {

    private static final int PARTITIONS = 4;
    private static int topics;

    private final SimulatedKafka broker = SimulatedKafka.threaded();

    private final List<Member> members = new ArrayList<>();
    private String topic;

    @BeforeEach
    void nameTopic() {
        topic = "spans-" + ++topics;
    }

    @AfterEach
    void leave() throws Exception {
        for (Member member : members) {
            member.close();
        }
        broker.close();
    }

    private void createTopic() throws Exception {
        try (Admin admin = broker.admin()) {
            admin.createTopics(List.of(new NewTopic(topic, PARTITIONS, (short) 1))).all().get();
        }
    }

    private IngestConfig.Kafka kafka(String... more) {
        return kafkaAt(broker.address(), more);
    }

    private IngestConfig.Kafka kafkaAt(String address, String... more) {
        return ConfigLoader.fromYaml(
                        "ingest: {kafka: {address: %s, topic: %s, %s}}"
                                .formatted(address, topic, String.join(", ", more)))
                .ingest()
                .kafka();
    }

    /** A consumer that polls on a thread of its own. */
    private final class Member implements AutoCloseable {

        private final Thread thread;
        private volatile boolean leaving;

        Member(String group, String clientId, String instance) {
            Map<String, Object> settings = new HashMap<>();
            settings.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, broker.address());
            settings.put(ConsumerConfig.GROUP_ID_CONFIG, groupId(group));
            settings.put(ConsumerConfig.CLIENT_ID_CONFIG, clientId);
            settings.put(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG, instance);
            settings.put(
                    ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG,
                    List.of(CooperativeStickyAssignor.class.getName()));
            settings.put("key.deserializer", ByteArrayDeserializer.class);
            settings.put("value.deserializer", ByteArrayDeserializer.class);
            members.add(this);
            thread =
                    Thread.ofPlatform()
                            .start(
                                    () -> {
                                        try (var consumer = broker.consumer(settings)) {
                                            consumer.subscribe(List.of(topic));
                                            while (!leaving) {
                                                consumer.poll(Duration.ofMillis(50));
                                            }
                                        }
                                    });
        }

        @Override
        public void close() throws InterruptedException {
            leaving = true;
            thread.join();
        }
    }

    /**
     * Each test has groups of its own: members with an instance id do not leave theirs, which would
     * wait for them.
     */
    private String groupId(String group) {
        return group + "-" + topic;
    }

    private Member liveStore(LiveStoreMember who, String group) {
        return new Member(group, who.clientId(), who.instance());
    }

    private static LiveStoreMember member(String instance, String zone) {
        return new LiveStoreMember(instance, zone, instance + ".test:9095");
    }

    /** Waits until the owners are as they should be; never less than that is known in between. */
    private static void await(PartitionOwners owners, Predicate<PartitionOwnership> expected)
            throws InterruptedException {
        long deadline = System.nanoTime() + Duration.ofSeconds(60).toNanos();
        while (!expected.test(owners.ownership())) {
            if (System.nanoTime() > deadline) {
                fail("still " + owners.ownership() + ", " + owners.unreadyReason());
            }
            Thread.onSpinWait();
            Thread.sleep(Duration.ofMillis(20));
        }
    }

    private static Predicate<PartitionOwnership> eachHas(LiveStoreMember... of) {
        return ownership ->
                ownership.partitions().orElse(0) == PARTITIONS
                        && ownership.owners().stream().allMatch(o -> o.equals(List.of(of)));
    }

    @Test
    void nothingIsKnownUntilThereIsATopic() throws Exception {
        try (PartitionOwners owners = new PartitionOwners(broker, kafka(), new SimpleMeterRegistry())) {
            assertThat(owners.ownership().partitions()).isEmpty();
            assertThat(owners.ownership().of(3)).isEmpty();
            assertThat(owners.unreadyReason().orElseThrow()).contains(topic, broker.address());
            createTopic();
            owners.refreshSoon();
            await(owners, o -> o.partitions().equals(OptionalInt.of(PARTITIONS)));
            assertThat(owners.ownership().owners()).allMatch(List::isEmpty);
        }
    }

    @Test
    void ownersOfAllZonesAreFoundAndOtherConsumersAreNot() throws Exception {
        createTopic();
        LiveStoreMember a = member("live-store-zone-a-0", "zone-a");
        LiveStoreMember b = member("live-store-zone-b-0", "zone-b");
        liveStore(b, "live-store-zone-b");
        liveStore(a, "live-store-zone-a");
        new Member("live-store-like", "somebody", "x");
        new Member("block-builder", member("live-store-9", "").clientId(), "y");
        try (PartitionOwners owners = new PartitionOwners(broker, kafka(), new SimpleMeterRegistry())) {
            await(owners, eachHas(a, b));
            await(owners, o -> owners.unreadyReason().isEmpty());
        }
    }

    @Test
    void whereANameIsConfiguredGroupsOfOthersAreNotLookedAt() throws Exception {
        createTopic();
        LiveStoreMember a = member("live-store-0", "");
        liveStore(member("live-store-1", ""), "live-store");
        liveStore(a, "recent-live-store");
        try (PartitionOwners owners =
                new PartitionOwners(broker, kafka("consumer_group: recent"), new SimpleMeterRegistry())) {
            await(owners, eachHas(a));
        }
    }

    @Test
    void aGroupThatMayNotBeDescribedHidesNoOther() throws Exception {
        createTopic();
        LiveStoreMember a = member("live-store-zone-a-0", "zone-a");
        liveStore(a, "live-store-zone-a");
        liveStore(member("live-store-zone-z-0", "zone-z"), "live-store-zone-z");
        try (Admin admin = broker.admin()) {
            admin.createAcls(List.of(KafkaBroker.mayNotDescribe(groupId("live-store-zone-z"))))
                    .all()
                    .get();
        }
        try (PartitionOwners owners =
                new PartitionOwners(
                        broker,
                        kafkaAt(
                                broker.saslAddress(),
                                "sasl_username: " + KafkaBroker.SASL_USER,
                                "sasl_password: '" + KafkaBroker.SASL_PASSWORD + "'"), new SimpleMeterRegistry())) {
            await(owners, eachHas(a));
            await(owners, o -> owners.unreadyReason().isEmpty());
        }
    }

    @Test
    void partitionsMoveToWhoComesAndStayWhileTheyDo() throws Exception {
        createTopic();
        LiveStoreMember first = member("live-store-0", "");
        LiveStoreMember second = member("live-store-1", "");
        liveStore(first, "live-store");
        try (PartitionOwners owners = new PartitionOwners(broker, kafka(), new SimpleMeterRegistry())) {
            await(owners, eachHas(first));
            liveStore(second, "live-store");
            await(
                    owners,
                    o -> {
                        // While the group changes, nobody is taken to have nothing.
                        assertThat(o.owners().stream().filter(List::isEmpty).count())
                                .isLessThanOrEqualTo(PARTITIONS / 2);
                        return o.owners().stream().filter(List.of(second)::equals).count() == 2
                                && o.owners().stream().filter(List.of(first)::equals).count() == 2;
                    });
        }
    }

    @Test
    void whatWasKnownStaysWhileKafkaIsAway() throws Exception {
        createTopic();
        LiveStoreMember a = member("live-store-0", "");
        liveStore(a, "live-store");
        try (PartitionOwners owners = new PartitionOwners(broker, kafka(), new SimpleMeterRegistry())) {
            await(owners, eachHas(a));
            broker.answerWithin(Duration.ofMillis(200));
            broker.kill();
            try {
                await(owners, o -> owners.unreadyReason().isPresent());
                assertThat(owners.ownership()).matches(eachHas(a));
            } finally {
                broker.start();
            }
            await(owners, o -> owners.unreadyReason().isEmpty());
            await(owners, eachHas(a));
        }
    }
}
