package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TenantId;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;

/** A Kafka receiver's successor stores each record that waited, and no other. */
class KafkaReceiverRestartTest {

    private static final String TOPIC = "otlp";
    private static final String KEYS = "topic: otlp, initial_offset: earliest";
    private static final Duration A_WHILE = Duration.ofSeconds(30);
    private static final Duration A_MOMENT = Duration.ofSeconds(5);
    private static final TenantId BANK = new TenantId("bank");
    private static final TenantId SHOP = new TenantId("shop");

    private final ReceiverKit kit = new ReceiverKit();

    @BeforeEach
    void createTopic() throws Exception {
        kit.create(TOPIC, 1);
    }

    @Test
    void recordsBehindAThrottledTenantAreStoredOnceAcrossAKill() throws Exception {
        kit.sink.throttled = Set.of(BANK);
        kit.send(TOPIC, 0, BANK);
        int behind = kit.send(TOPIC, 0, SHOP);
        SteppedKafkaReceiver first = kit.start(KEYS);
        kit.run(A_WHILE, first);
        assertThat(kit.stored()).containsExactly(behind);

        first.kill();
        kit.sink.throttled = Set.of();
        kit.run(A_WHILE, kit.start(KEYS));

        assertThat(kit.stored()).isEqualTo(kit.sent);
        assertThat(kit.committed(TOPIC, 0).offset()).isEqualTo(2);
    }

    private void throttleMany(int count) throws Exception {
        Random random = new Random(count);
        Set<TenantId> tenants = new HashSet<>();
        while (tenants.size() < count) {
            TenantId tenant = new TenantId(new UUID(random.nextLong(), 0).toString());
            tenants.add(tenant);
            kit.send(TOPIC, 0, tenant, 2);
        }
        kit.sink.throttled = tenants;
    }

    private void assertEachIsStoredOnceBy(SteppedKafkaReceiver... receivers) throws Exception {
        kit.sink.throttled = Set.of();
        kit.refused = _ -> false;
        kit.run(A_WHILE, receivers);
        assertThat(kit.stored()).isEqualTo(kit.sent);
        assertThat(kit.committed(TOPIC, 0))
                .isEqualTo(new OffsetAndMetadata(kit.sent.size(), Optional.of(0), ""));
    }

    @Test
    void recordsBehindHundredsOfThrottledTenantsAreStoredOnceAcrossARestart() throws Exception {
        throttleMany(400);
        List<Integer> behind = kit.send(TOPIC, 0, SHOP, 5);
        SteppedKafkaReceiver first = kit.start(KEYS);
        kit.run(A_MOMENT, first);
        assertThat(kit.stored()).isEqualTo(behind);

        first.stop();

        assertEachIsStoredOnceBy(kit.start(KEYS));
    }

    @Test
    void recordsBehindManyThrottledTenantsAreStoredOnceAcrossARebalance() throws Exception {
        throttleMany(120);
        List<Integer> behind = kit.send(TOPIC, 0, SHOP, 5);
        SteppedKafkaReceiver first = kit.start(KEYS);
        kit.run(A_MOMENT, first);

        SteppedKafkaReceiver second = kit.start(KEYS);
        kit.run(A_MOMENT, first, second);

        assertThat(kit.stored()).isEqualTo(behind);
        assertEachIsStoredOnceBy(first, second);
    }

    @Test
    void aPartitionPausesWhileTheCommitHasNoRoomForMoreTenants() throws Exception {
        kit.maxMetadataLength = 60;
        throttleMany(30);
        kit.send(TOPIC, 0, SHOP);
        SteppedKafkaReceiver first = kit.start(KEYS);
        kit.run(A_MOMENT, first);
        assertThat(kit.stored()).isEmpty();
        assertThat(kit.committed(TOPIC, 0).metadata()).hasSizeBetween(1, 60);

        first.stop();

        assertEachIsStoredOnceBy(kit.start(KEYS));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"tenant: other", "tenant: bank", "tenant: a, tenant_from_header: false"})
    void recordsAreStoredOnceAcrossAChangeOfTheTenantKeys(String keys) throws Exception {
        kit.sink.throttled = Set.of(BANK, new TenantId("default"));
        for (TenantId tenant : new TenantId[] {BANK, null, SHOP, BANK, null, SHOP}) {
            kit.send(TOPIC, 0, tenant);
        }
        SteppedKafkaReceiver first = kit.start(KEYS + ", tenant: default");
        kit.run(A_MOMENT, first);
        assertThat(kit.stored()).containsExactly(2, 5);

        first.stop();

        assertEachIsStoredOnceBy(kit.start(KEYS + ", " + keys));
    }

    @Test
    void aThrottledTenantBlocksNoOtherAfterAChangeOfTheTenantKey() throws Exception {
        kit.sink.throttled = Set.of(BANK);
        kit.send(TOPIC, 0, BANK);
        kit.send(TOPIC, 0, null);
        SteppedKafkaReceiver first = kit.start(KEYS + ", tenant: a");
        kit.run(A_MOMENT, first);
        first.stop();

        kit.send(TOPIC, 0, null);
        kit.run(A_MOMENT, kit.start(KEYS + ", tenant: b"));

        assertThat(kit.stored()).containsExactly(1, 2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ", tenant: bank, tenant_from_header: false"})
    void recordsThatOvertookARefusedOneOfTheirTenantAreStoredOnce(String keys) throws Exception {
        kit.send(TOPIC, 0, BANK, 6);
        kit.refused = number -> number == 1 || number == 4;
        SteppedKafkaReceiver first = kit.start(KEYS + keys);
        kit.run(A_MOMENT, first);
        assertThat(kit.stored()).containsExactly(0, 2, 3, 5);

        first.stop();

        assertEachIsStoredOnceBy(kit.start(KEYS + keys));
    }

    @Test
    void recordsWhoseCommitFailedAreNotStoredAgain() throws Exception {
        SteppedKafkaReceiver receiver = kit.start(KEYS);
        kit.run(A_MOMENT, receiver);
        kit.send(TOPIC, 0, SHOP, 3);
        kit.refused =
                _ -> {
                    kit.kafka.kill();
                    return false;
                };
        kit.run(Duration.ofMinutes(10), receiver);
        kit.kafka.start();

        assertEachIsStoredOnceBy(receiver);
    }

    @ParameterizedTest
    @ValueSource(strings = {"default", "other"})
    void aCommitOfTheTextFormatIsFollowed(String tenant) throws Exception {
        for (TenantId named : new TenantId[] {BANK, null, SHOP, BANK, null, SHOP, SHOP}) {
            kit.send(TOPIC, 0, named);
        }
        String metadata = "tenants=names_the_tenant/default next=6 bank=0 default=4";
        kit.commit(TOPIC, 0, new OffsetAndMetadata(0, metadata));

        kit.run(A_MOMENT, kit.start(KEYS + ", tenant: " + tenant));

        assertThat(kit.stored()).containsExactly(0, 3, 4, 6);
    }

    @Test
    void waitingTenantsStayCommittedAcrossARestart() throws Exception {
        kit.sink.throttled = Set.of(BANK, new TenantId("default"));
        for (TenantId tenant : new TenantId[] {SHOP, BANK, null, SHOP}) {
            kit.send(TOPIC, 0, tenant);
        }
        for (int start = 0; start < 2; start++) {
            SteppedKafkaReceiver receiver = kit.start(KEYS + ", tenant: default");
            kit.run(A_MOMENT, receiver);
            receiver.stop();

            TenantCommit commit = TenantCommit.parse(kit.committed(TOPIC, 0));
            assertThat(commit.next()).isEqualTo(4);
            assertThat(commit.waiting().values())
                    .extracting(TenantCommit.Waiting::first)
                    .containsExactlyInAnyOrder(1L, 2L);
        }
    }

    @Test
    void aLaterCommitOfAnotherMemberCountsAfterAFailedOne() throws Exception {
        SteppedKafkaReceiver receiver = kit.start(KEYS);
        kit.run(A_MOMENT, receiver);
        kit.send(TOPIC, 0, SHOP, 3);
        kit.refused =
                _ -> {
                    kit.kafka.kill();
                    return false;
                };
        kit.run(Duration.ofMinutes(10), receiver);
        kit.kafka.start();
        kit.refused = _ -> false;
        kit.kafka.advance(A_WHILE);
        kit.send(TOPIC, 0, SHOP, 3);
        kit.commit(TOPIC, 0, new OffsetAndMetadata(5));

        kit.run(A_WHILE, receiver);

        assertThat(kit.stored()).containsExactly(0, 1, 2, 5);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                " next=4 bank=2",
                " next=2 bank=0 shop=3",
                " last=4 bank=0",
                " next=4 bank",
                ""
            })
    void metadataThatDoesNotFitTheCommitSkipsNoRecord(String positions) throws Exception {
        for (TenantId tenant : List.of(BANK, SHOP, BANK, SHOP)) {
            kit.send(TOPIC, 0, tenant);
        }
        kit.commit(TOPIC, 0, new OffsetAndMetadata(0, "tenants=names_the_tenant/" + positions));

        assertEachIsStoredOnceBy(kit.start(KEYS));
    }

    @Test
    void aRecordWithoutAValueBlocksNoOther() throws Exception {
        kit.sendTombstone(TOPIC, SHOP);
        kit.send(TOPIC, 0, SHOP);

        kit.run(A_MOMENT, kit.start(KEYS));

        assertThat(kit.stored()).isEqualTo(kit.sent);
    }
}
