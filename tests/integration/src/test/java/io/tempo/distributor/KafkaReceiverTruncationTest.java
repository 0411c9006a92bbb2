package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TenantId;
import io.tempo.core.testing.BatchDamage;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** A Kafka receiver neither repeats nor skips records after the brokers have lost some. */
class KafkaReceiverTruncationTest {

    private static final String TOPIC = "otlp";
    private static final String KEYS = "topic: otlp, initial_offset: earliest";
    private static final String NO_EPOCHS = KEYS + ", use_leader_epoch: false";
    private static final String ONE_TENANT = KEYS + ", tenant: bank, tenant_from_header: false";
    private static final String DROPPED = "tempo_distributor_records_dropped_total";
    private static final Duration A_WHILE = Duration.ofSeconds(15);
    private static final TenantId BANK = new TenantId("bank");
    private static final TenantId SHOP = new TenantId("shop");

    private final ReceiverKit kit = new ReceiverKit();

    @BeforeEach
    void createTopic() throws Exception {
        kit.create(TOPIC, 1);
    }

    private SteppedKafkaReceiver run(String keys) throws Exception {
        SteppedKafkaReceiver receiver = kit.start(keys);
        kit.run(A_WHILE, receiver);
        return receiver;
    }

    private void loseFrom(long offset) {
        kit.kafka.damage("otlp-0", BatchDamage.CUT, offset);
    }

    private void recreateTopic() throws Exception {
        kit.admin.deleteTopics(List.of(TOPIC)).all().get();
        kit.create(TOPIC, 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2, 10, 15})
    void restartedReceiverResumesWhereTheLogDiverges(int newRecords) throws Exception {
        kit.send(TOPIC, 0, SHOP, 20);
        run(KEYS).stop();
        loseFrom(10);
        kit.send(TOPIC, 0, SHOP, newRecords);

        run(KEYS);

        assertThat(kit.stored()).isEqualTo(kit.sent);
        assertThat(kit.committed(TOPIC, 0).offset()).isEqualTo(10 + newRecords);
        assertThat(kit.count(DROPPED)).isZero();
    }

    @Test
    void receiverThatHasReadNothingSinceItsStartKeepsTheEpoch() throws Exception {
        kit.send(TOPIC, 0, SHOP, 5);
        run(KEYS).stop();
        SteppedKafkaReceiver idle = run(KEYS);
        loseFrom(3);
        kit.run(A_WHILE, idle);
        idle.stop();
        loseFrom(1);
        kit.send(TOPIC, 0, SHOP, 6);

        run(KEYS);

        assertThat(kit.stored()).isEqualTo(kit.sent);
    }

    @Test
    void newLeaderWithoutALossRepeatsNothing() throws Exception {
        kit.send(TOPIC, 0, SHOP, 3);
        run(KEYS).stop();
        kit.kafka.heal("otlp-0");
        kit.send(TOPIC, 0, SHOP, 3);
        run(KEYS).stop();
        kit.kafka.heal("otlp-0");

        run(KEYS);

        assertThat(kit.stored()).isEqualTo(kit.sent);
    }

    @ParameterizedTest
    @CsvSource({"true, 40", "false, 40", "true, 4000"})
    void lossBehindAWaitingTenantIsNoticedAndCounted(boolean restarts, int metadataLength)
            throws Exception {
        kit.maxMetadataLength = metadataLength;
        kit.sink.throttled = Set.of(BANK);
        for (TenantId tenant : List.of(SHOP, BANK, SHOP, SHOP, BANK)) {
            kit.send(TOPIC, 0, tenant);
        }
        SteppedKafkaReceiver receiver = run(KEYS);
        if (restarts) {
            receiver.stop();
        }
        loseFrom(3);
        kit.send(TOPIC, 0, SHOP, 3);
        receiver = restarts ? kit.start(KEYS) : receiver;
        kit.run(A_WHILE, receiver);

        kit.sink.throttled = Set.of();
        kit.run(A_WHILE, receiver);

        assertThat(kit.stored()).containsExactly(0, 1, 2, 3, 5, 6, 7);
        assertThat(kit.count(DROPPED)).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void lossWhileGoingBackForATenantIsNoticed(int firstLost) throws Exception {
        for (TenantId tenant : List.of(SHOP, SHOP, BANK, SHOP, SHOP)) {
            kit.send(TOPIC, 0, tenant);
        }
        String bankWaits = "tenants=names_the_tenant/ next=5 bank=2";
        kit.commit(TOPIC, 0, new OffsetAndMetadata(2, Optional.of(0), bankWaits));
        SteppedKafkaReceiver receiver = kit.start(KEYS);
        int[] seeks = {0};
        kit.kafka.beforeEachCall((_, method) -> seeks[0] += method.equals("seek") ? 1 : 0);
        for (int step = 0; step < 100 && seeks[0] < 2; step++) {
            receiver.step();
        }
        assertThat(kit.stored()).isEmpty();
        loseFrom(firstLost);
        for (TenantId tenant : List.of(SHOP, BANK, SHOP, BANK)) {
            kit.send(TOPIC, 0, tenant);
        }

        kit.run(A_WHILE, receiver);

        assertThat(kit.stored())
                .isEqualTo(firstLost > 2 ? List.of(2, 5, 6, 7, 8) : List.of(5, 6, 7, 8));
    }

    @Test
    void commitWithoutAnEpochBeyondTheEndResumesAtTheEnd() throws Exception {
        kit.send(TOPIC, 0, SHOP, 2);
        kit.commit(TOPIC, 0, new OffsetAndMetadata(100));
        SteppedKafkaReceiver receiver = run(KEYS);

        int later = kit.send(TOPIC, 0, SHOP);
        kit.run(A_WHILE, receiver);

        assertThat(kit.stored()).containsExactly(later);
    }

    @Test
    void epochThatTheBrokersDoNotKnowIsDropped() throws Exception {
        kit.send(TOPIC, 0, SHOP, 3);
        kit.commit(TOPIC, 0, new OffsetAndMetadata(2, Optional.of(7), ""));

        run(KEYS);

        assertThat(kit.stored()).containsExactly(2);
    }

    @Test
    void withoutUseLeaderEpochNoneIsCommittedOrFollowed() throws Exception {
        kit.send(TOPIC, 0, SHOP, 5);
        run(KEYS).stop();
        loseFrom(3);
        kit.send(TOPIC, 0, SHOP, 2);

        SteppedKafkaReceiver receiver = run(NO_EPOCHS);
        assertThat(kit.committed(TOPIC, 0)).isEqualTo(new OffsetAndMetadata(5));
        kit.send(TOPIC, 0, SHOP);
        kit.run(A_WHILE, receiver);

        assertThat(kit.stored()).containsExactly(0, 1, 2, 3, 4, 7);
        assertThat(kit.committed(TOPIC, 0)).isEqualTo(new OffsetAndMetadata(6));
    }

    @Test
    void withoutUseLeaderEpochAReportedDivergenceIsIgnored() throws Exception {
        kit.send(TOPIC, 0, SHOP, 5);
        SteppedKafkaReceiver receiver = run(NO_EPOCHS);
        loseFrom(3);
        kit.send(TOPIC, 0, SHOP, 3);

        kit.run(A_WHILE, receiver);

        assertThat(kit.stored()).containsExactly(0, 1, 2, 3, 4, 7);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void recreatedTopicIsReadWholeAlthoughItHasEpochsToo(boolean restarts) throws Exception {
        kit.send(TOPIC, 0, SHOP, 5);
        SteppedKafkaReceiver receiver = run(KEYS);
        if (restarts) {
            receiver.stop();
        }
        recreateTopic();
        kit.send(TOPIC, 0, SHOP, 2);
        kit.kafka.heal("otlp-0");

        kit.run(A_WHILE, restarts ? kit.start(KEYS) : receiver);

        assertThat(kit.stored()).isEqualTo(kit.sent);
    }

    @Test
    void backlogThatOutlastsItsTopicIsNotCommittedToTheNewOne() throws Exception {
        SteppedKafkaReceiver receiver = run(ONE_TENANT);
        kit.sink.throttled = Set.of(BANK);
        kit.send(TOPIC, 0, null, 5);
        kit.run(A_WHILE, receiver);
        recreateTopic();
        kit.send(TOPIC, 0, null, 7);

        kit.sink.throttled = Set.of();
        kit.run(A_WHILE, receiver);

        assertThat(kit.stored()).isEqualTo(kit.sent);
    }

    @Test
    void recreatedTopicIsReadWholeWithoutUseLeaderEpoch() throws Exception {
        kit.send(TOPIC, 0, SHOP, 5);
        SteppedKafkaReceiver receiver = run(NO_EPOCHS);
        recreateTopic();
        kit.send(TOPIC, 0, SHOP, 2);
        kit.kafka.heal("otlp-0");
        kit.send(TOPIC, 0, SHOP, 5);

        kit.run(A_WHILE, receiver);

        assertThat(kit.stored()).isEqualTo(kit.sent);
    }

    @Test
    void turningOffUseLeaderEpochRemovesTheEpochOfAnIdlePartition() throws Exception {
        kit.send(TOPIC, 0, SHOP, 5);
        run(KEYS).stop();

        run(NO_EPOCHS);

        assertThat(kit.committed(TOPIC, 0)).isEqualTo(new OffsetAndMetadata(5));
    }

    @Test
    void tenantWhoseWaitingRecordsAreAllLostGetsItsNewOnes() throws Exception {
        kit.sink.throttled = Set.of(BANK);
        for (TenantId tenant : List.of(SHOP, SHOP, BANK)) {
            kit.send(TOPIC, 0, tenant);
        }
        SteppedKafkaReceiver receiver = run(KEYS);
        loseFrom(1);
        kit.send(TOPIC, 0, BANK, 3);
        kit.run(A_WHILE, receiver);

        kit.sink.throttled = Set.of();
        kit.run(A_WHILE, receiver);

        assertThat(kit.stored()).containsExactly(0, 1, 3, 4, 5);
    }

    @Test
    void offsetsOfLostRecordsThatOvertookARefusedOneAreReadAgain() throws Exception {
        kit.send(TOPIC, 0, BANK, 6);
        kit.refused = number -> number == 1;
        run(KEYS).stop();
        loseFrom(4);
        kit.refused = _ -> false;
        kit.send(TOPIC, 0, BANK, 3);

        run(KEYS);

        assertThat(kit.stored()).isEqualTo(kit.sent);
    }
}
