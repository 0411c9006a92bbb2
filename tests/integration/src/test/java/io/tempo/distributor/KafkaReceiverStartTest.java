package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TenantId;
import io.tempo.core.testing.BatchDamage;

import org.apache.kafka.clients.admin.NewPartitions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Where a Kafka receiver reads a partition that has no commit, or not its next record. */
class KafkaReceiverStartTest {

    private static final String TOPIC = "otlp";
    private static final String KEYS = "topic: otlp, initial_offset: latest";
    private static final String DROPPED = "tempo_distributor_records_dropped_total";
    private static final Duration A_WHILE = Duration.ofSeconds(15);
    private static final TenantId BANK = new TenantId("bank");
    private static final TenantId SHOP = new TenantId("shop");

    private final ReceiverKit kit = new ReceiverKit();

    private SteppedKafkaReceiver run(String keys) throws Exception {
        SteppedKafkaReceiver receiver = kit.start(keys);
        kit.run(A_WHILE, receiver);
        return receiver;
    }

    private void addPartition() throws Exception {
        kit.admin.createPartitions(Map.of(TOPIC, NewPartitions.increaseTo(2))).all().get();
    }

    @Test
    void silentBrokersAreAFailureAndAnIdleTopicIsNot() throws Exception {
        kit.create(TOPIC, 1);
        SteppedKafkaReceiver receiver = run(KEYS);
        assertThat(kit.failures()).isEmpty();

        kit.kafka.kill();
        kit.run(A_WHILE.multipliedBy(2), receiver);
        assertThat(kit.failures()).singleElement().asString().contains("no response", TOPIC);

        kit.kafka.start();
        kit.run(A_WHILE.multipliedBy(2), receiver);
        assertThat(kit.failures()).isEmpty();
    }

    @Test
    void aPausedPartitionThatRetentionOvertakesResumesAtItsOldestRecord() throws Exception {
        kit.create(TOPIC, 1);
        SteppedKafkaReceiver receiver = run(KEYS + ", tenant: bank, tenant_from_header: false");
        kit.sink.throttled = Set.of(BANK);
        kit.send(TOPIC, 0, null, 2);
        kit.run(A_WHILE, receiver);
        kit.send(TOPIC, 0, null, 6);
        kit.deleteBefore(TOPIC, 0, 5);

        kit.sink.throttled = Set.of();
        kit.run(A_WHILE, receiver);

        assertThat(kit.stored()).containsExactly(0, 1, 5, 6, 7);
        assertThat(kit.count(DROPPED)).isEqualTo(3);
        assertThat(kit.committed(TOPIC, 0).offset()).isEqualTo(8);
    }

    @Test
    void aCommitThatRetentionHasOvertakenResumesAtTheOldestRecord() throws Exception {
        kit.create(TOPIC, 1);
        run(KEYS).stop();
        kit.send(TOPIC, 0, SHOP, 6);
        kit.deleteBefore(TOPIC, 0, 4);

        run(KEYS).stop();
        run(KEYS);

        assertThat(kit.stored()).containsExactly(4, 5);
        assertThat(kit.count(DROPPED)).isEqualTo(4);
    }

    @Test
    void aWaitingTenantThatRetentionHasOvertakenResumesWithoutRepeatingOthers() throws Exception {
        kit.create(TOPIC, 1);
        SteppedKafkaReceiver first = run(KEYS);
        kit.sink.throttled = Set.of(BANK);
        for (TenantId tenant : List.of(BANK, BANK, SHOP, BANK, SHOP)) {
            kit.send(TOPIC, 0, tenant);
        }
        kit.run(A_WHILE, first);
        first.stop();
        kit.deleteBefore(TOPIC, 0, 2);

        kit.sink.throttled = Set.of();
        run(KEYS);

        assertThat(kit.stored()).containsExactly(2, 3, 4);
        assertThat(kit.count(DROPPED)).isEqualTo(2);
    }

    @Test
    void deletingStoredRecordsIsNoLoss() throws Exception {
        kit.create(TOPIC, 1);
        SteppedKafkaReceiver first = run(KEYS);
        kit.send(TOPIC, 0, SHOP, 3);
        kit.run(A_WHILE, first);
        first.stop();
        kit.deleteBefore(TOPIC, 0, 3);
        kit.send(TOPIC, 0, SHOP);

        run(KEYS);

        assertThat(kit.stored()).isEqualTo(kit.sent);
        assertThat(kit.count(DROPPED)).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"otlp", "'^ot'"})
    void aNewGroupWithLatestSkipsTheHistoryOfAllPartitions(String topic) throws Exception {
        String keys = "initial_offset: latest, traces: {topics: [%s]}".formatted(topic);
        kit.create(TOPIC, 2);
        kit.send(TOPIC, 0, SHOP);
        kit.send(TOPIC, 1, SHOP);
        SteppedKafkaReceiver[] receivers = {kit.start(keys), kit.start(keys)};
        kit.run(A_WHILE, receivers);

        List<Integer> later = List.of(kit.send(TOPIC, 0, SHOP), kit.send(TOPIC, 1, SHOP));
        kit.run(A_WHILE, receivers);

        assertThat(kit.stored()).isEqualTo(later);
    }

    @Test
    void aTopicThatIsAddedToTheConfigurationBeginsAtTheInitialOffset() throws Exception {
        kit.create(TOPIC, 1);
        kit.create("second", 1);
        kit.send("second", 0, SHOP);
        run(KEYS).stop();

        run("initial_offset: latest, traces: {topics: [otlp, second]}");

        assertThat(kit.stored()).isEmpty();
        assertThat(kit.committed("second", 0).offset()).isOne();
    }

    @Test
    void aPartitionThatIsAddedIsReadFromItsBeginning() throws Exception {
        kit.create(TOPIC, 1);
        SteppedKafkaReceiver receiver = run(KEYS);
        addPartition();
        kit.send(TOPIC, 1, SHOP, 3);

        kit.run(A_WHILE, receiver);

        assertThat(kit.stored()).isEqualTo(kit.sent);
    }

    @Test
    void aPartitionThatIsAddedDuringARestartIsReadFromItsBeginning() throws Exception {
        kit.create(TOPIC, 1);
        run(KEYS).stop();
        addPartition();
        kit.send(TOPIC, 1, SHOP, 3);

        run(KEYS);

        assertThat(kit.stored()).isEqualTo(kit.sent);
    }

    @ParameterizedTest
    @ValueSource(strings = {"otlp", "'^ot'"})
    void aTopicThatWasMissingIsReadFromItsBeginning(String topic) throws Exception {
        kit.create("other", 1);
        SteppedKafkaReceiver receiver =
                kit.start("initial_offset: latest, traces: {topics: [%s]}".formatted(topic));
        receiver.step();
        kit.create(TOPIC, 2);
        kit.send(TOPIC, 0, SHOP);
        kit.send(TOPIC, 1, SHOP);

        kit.run(A_WHILE, receiver);

        assertThat(kit.stored()).isEqualTo(kit.sent);
    }

    @Test
    void aTopicThatWasMissingStaysNewWhenTheTopicsAreListedAgain() throws Exception {
        SteppedKafkaReceiver receiver = kit.start(KEYS);
        receiver.step();
        kit.create(TOPIC, 1);
        kit.send(TOPIC, 0, SHOP);
        kit.kafka.advance(Duration.ofMinutes(2));

        kit.run(A_WHILE, receiver);

        assertThat(kit.stored()).isEqualTo(kit.sent);
    }

    @Test
    void aPartitionWithoutALeaderDelaysNoOtherAtTheFirstStart() throws Exception {
        kit.create(TOPIC, 2);
        kit.send(TOPIC, 0, SHOP);
        kit.kafka.loseLeaders(TOPIC, 1);
        SteppedKafkaReceiver receiver = run(KEYS);

        int later = kit.send(TOPIC, 0, SHOP);
        kit.run(A_WHILE, receiver);

        assertThat(kit.stored()).containsExactly(later);
    }

    @Test
    void brokersThatAreDownAtTheStartDoNotMakeATopicNew() throws Exception {
        kit.create(TOPIC, 1);
        kit.send(TOPIC, 0, SHOP);
        kit.kafka.kill();
        SteppedKafkaReceiver receiver = run(KEYS);
        kit.kafka.start();

        kit.run(A_WHILE, receiver);

        assertThat(kit.stored()).isEmpty();
        assertThat(kit.committed(TOPIC, 0).offset()).isOne();
    }

    @Test
    void aRecreatedTopicIsReadFromItsBeginning() throws Exception {
        kit.create(TOPIC, 1);
        SteppedKafkaReceiver receiver = run(KEYS);
        kit.send(TOPIC, 0, SHOP, 5);
        kit.run(A_WHILE, receiver);
        kit.admin.deleteTopics(List.of(TOPIC)).all().get();
        kit.create(TOPIC, 1);
        kit.send(TOPIC, 0, SHOP, 2);

        kit.run(A_WHILE, receiver);

        assertThat(kit.stored()).isEqualTo(kit.sent);
        assertThat(kit.committed(TOPIC, 0).offset()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTruncatedPartitionIsReadFromWhereItDiverges(boolean afterPoll) throws Exception {
        kit.clients = afterPoll ? new LateTruncations(kit.kafka) : kit.kafka;
        kit.create(TOPIC, 1);
        SteppedKafkaReceiver receiver = run(KEYS);
        kit.send(TOPIC, 0, SHOP, 5);
        kit.run(A_WHILE, receiver);
        kit.kafka.damage("otlp-0", BatchDamage.CUT, 3);
        kit.send(TOPIC, 0, SHOP, 4);

        kit.run(A_WHILE, receiver);

        assertThat(kit.stored()).isEqualTo(kit.sent);
    }
}
