package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.IngestConfig;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/** The settings of a topic that a component creates, and the check of one that exists. */
final class TopicSettingsTest extends SpanSinkKit<SimulatedKafka> {

    private static final String TOPIC = "spans";
    private static final String CLEANUP = "cleanup.policy";
    private static final String IN_SYNC = "min.insync.replicas";
    private static final List<String> ALL =
            List.of(CLEANUP, IN_SYNC, "message.timestamp.type", "max.message.bytes");

    private final IngestConfig.Kafka kafka = config(TOPIC, broker.address(), "");
    private final Admin admin = broker.admin();

    TopicSettingsTest() {
        super(SimulatedKafka.threaded());
    }

    @AfterEach
    void stopBroker() {
        admin.close();
        broker.close();
    }

    private Map<String, String> settings() throws Exception {
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, TOPIC);
        return admin.describeConfigs(List.of(topic)).all().get().get(topic).entries().stream()
                .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    }

    private void createWith(String policy) throws Exception {
        NewTopic topic = new NewTopic(TOPIC, 4, (short) 1).configs(Map.of(CLEANUP, policy));
        admin.createTopics(List.of(topic)).all().get();
    }

    @ParameterizedTest
    @CsvSource({"1, 1,", "2, 2,", "3, 3, 2", "5, 3, 2"})
    void newTopicIsReplicatedAndNotCompacted(int brokers, int replicas, String inSync)
            throws Exception {
        broker.brokers(brokers);

        assertThat(SpanLogTopic.ensure(admin, kafka).replicas()).isEqualTo(replicas);

        assertThat(settings()).containsEntry(CLEANUP, "delete");
        assertThat(settings().get(IN_SYNC)).isEqualTo(inSync);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3})
    void forbiddenSettingCostsNoOther(int forbidden) throws Exception {
        broker.brokers(3);
        broker.forbidTopicSetting(ALL.get(forbidden));

        assertThat(SpanLogTopic.ensure(admin, kafka).replicas()).isEqualTo(3);

        assertThat(settings().keySet())
                .hasSize(3)
                .isSubsetOf(ALL)
                .doesNotContain(ALL.get(forbidden));
    }

    @Test
    void policyAgainstAReplicationFactorLeavesItToTheBrokers() throws Exception {
        broker.brokers(3);
        broker.topicPolicy(topic -> {
            if (topic.replicationFactor() > 0) {
                throw new PolicyViolationException("the replication factor is fixed");
            }
        });

        assertThat(SpanLogTopic.ensure(admin, kafka).replicas()).isOne();

        assertThat(settings()).containsEntry(CLEANUP, "delete").doesNotContainKey(IN_SYNC);
    }

    @ParameterizedTest
    @ValueSource(strings = {"compact", "compact,delete"})
    void compactedTopicIsAProblemButTakesSpans(String policy) throws Exception {
        createWith(policy);
        try (KafkaSpanSink sink = connected(kafka)) {
            until(() -> sink.topicProblem().isPresent());

            assertThat(sink.topicProblem().orElseThrow())
                    .startsWith("topic spans has cleanup.policy=" + policy)
                    .contains("set cleanup.policy=delete");
            push(sink, 1);
        }
    }

    @Test
    void problemEndsAtTheFirstCheckAfterTheRepair() throws Exception {
        createWith("compact");
        SpanLogTopic topic = SpanLogTopic.find(admin, kafka);
        AtomicLong nanos = new AtomicLong();
        TopicCheck check = new TopicCheck(kafka, nanos::get);
        check.runIfDue(admin, topic);
        until(() -> check.problem().isPresent());
        admin.deleteTopics(List.of(TOPIC)).all().get();
        createWith("delete");

        nanos.addAndGet(TopicCheck.INTERVAL.toNanos());
        check.runIfDue(admin, topic);

        until(() -> check.problem().isEmpty());
        Uuid recreated = SpanLogTopic.find(admin, kafka).id();
        assertThat(recreated).isNotEqualTo(topic.id());
        until(() -> recreated.equals(check.topicId()));
    }

    @Test
    void componentsStartWithoutThePermissionToReadSettings() throws Exception {
        broker.beforeEachCall((_, method) -> {
            if (method.equals("describeConfigs")) {
                throw new TopicAuthorizationException("denied");
            }
        });
        try (KafkaSpanSink sink = connected(kafka);
                SpanLogAdmin reader = new SpanLogAdmin(kafka, broker)) {
            push(sink, 1);

            assertThat(sink.topicProblem()).isEmpty();
            assertThat(reader.ensureTopic().partitions()).isEqualTo(4);
        }
    }

    @Test
    void oneReplicaIsWarnedOfOnlyAmongSeveralBrokers() {
        TopicCheck check = new TopicCheck(kafka, System::nanoTime);
        assertThat(check.replicationWarning(3).orElseThrow())
                .startsWith("topic spans has a replication factor of 1, although there are 3");
        assertThat(check.replicationWarning(1)).isEmpty();
    }
}
