package io.tempo.livestore.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.ingest.kafka.client.SelfRecreatingClients;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.RecentView;
import io.tempo.core.testing.Eventually;

import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** A live-store that has lost Kafka, or whose clock was set back. */
final class LostKafkaTest {

    private static final String LAG = "tempo_ingest_group_partition_lag_seconds";
    private static final String UP = "tempo_ingest_kafka_up";

    @TempDir private Path directory;

    private static double gauge(KafkaKit kit, KafkaLiveStore store, String name) {
        return kit.registry(store).get(name).gauge().value();
    }

    private static KafkaLiveStore startIdle(KafkaKit kit) throws Exception {
        kit.write(0, 1, 3, kit.now().minusSeconds(600));
        KafkaLiveStore store = kit.start("live-store-0", "");
        kit.awaitAll(store, 0);
        awaitHealthy(kit, store);
        return store;
    }

    private static void awaitHealthy(KafkaKit kit, KafkaLiveStore store) {
        kit.await(
                "it is ready, and has no lag",
                () ->
                        store.unreadyReason().isEmpty()
                                && kit.registry(store).find(LAG).gauge() != null
                                && gauge(kit, store, LAG) == 0);
    }

    /** Lets timeouts expire without waiting for them. */
    private static void awaitQuickly(KafkaKit kit, Eventually.Condition condition) {
        kit.await(
                "the outage shows",
                () -> {
                    kit.broker.advance(Duration.ofSeconds(3));
                    return condition.holds();
                });
    }

    @Test
    void withoutBrokersItIsUnreadyAndKeepsServing() throws Exception {
        try (KafkaKit kit = new KafkaKit(directory, "lost", 1)) {
            KafkaLiveStore store = startIdle(kit);

            kit.broker.kill();
            awaitQuickly(kit, () -> store.unreadyReason().isPresent());

            assertThat(store.unreadyReason().orElseThrow()).contains("no broker is reachable");
            assertThat(gauge(kit, store, UP)).isZero();
            awaitQuickly(kit, () -> gauge(kit, store, LAG) >= 30);
            assertThat(KafkaKit.spans(store, 0)).hasSize(3);

            kit.broker.start();
            kit.write(0, 2, 3, kit.now());
            kit.awaitAll(store, 0);
            awaitHealthy(kit, store);
            assertThat(gauge(kit, store, UP)).isOne();
        }
    }

    @Test
    void itStaysReadyIfItsOnlyPartitionHasNoLeader() throws Exception {
        try (KafkaKit kit = new KafkaKit(directory, "leaderless", 1)) {
            KafkaLiveStore store = startIdle(kit);

            kit.broker.loseLeaders(kit.topic, 0);

            awaitQuickly(
                    kit,
                    () -> {
                        assertThat(store.unreadyReason()).isEmpty();
                        return gauge(kit, store, LAG) >= 60;
                    });
        }
    }

    @Test
    void theBrokersTimeDatesItsBlocksWhileItsClockIsBehind() throws Exception {
        NewTopic topic =
                new NewTopic("behind", 1, (short) 1)
                        .configs(Map.of("message.timestamp.type", "LogAppendTime"));
        try (KafkaKit kit = new KafkaKit(directory, topic, 1)) {
            Instant written = kit.now();
            kit.write(0, 1, 3, written);
            kit.broker.advance(Duration.ofSeconds(5));
            kit.tick(0, kit.now());
            Clock behind = Clock.offset(kit.broker.clock(), Duration.ofHours(-1));
            KafkaLiveStore store = kit.start("live-store-0", behind);
            kit.awaitAll(store, 0);

            kit.await("a local block", () -> endOfBlock(store).isPresent());

            assertThat(endOfBlock(store).orElseThrow()).isAfter(written.minusSeconds(1));
        }
    }

    private static Optional<Instant> endOfBlock(KafkaLiveStore store) throws Exception {
        try (RecentView view = store.open(KafkaKit.TENANT, 0, KafkaKit.NOTHING_STORED).view()) {
            return view.parts().stream()
                    .filter(BlockPart.class::isInstance)
                    .map(part -> Instant.EPOCH.plusNanos(part.endNanos()))
                    .findFirst();
        }
    }

    @Test
    void itKeepsItsSpansWhenAClockStepRecreatesItsClients() throws Exception {
        try (KafkaKit kit = new KafkaKit(directory, "stepped", 1)) {
            AtomicLong wallMillis = new AtomicLong(Duration.ofDays(1).toMillis());
            kit.clients = new SelfRecreatingClients(kit.broker, wallMillis::get);
            KafkaLiveStore store = startIdle(kit);
            // A replay would not find these spans again.
            kit.deleteBefore(0, 1);
            AtomicInteger subscriptions = new AtomicInteger();
            kit.broker.beforeEachCall(
                    (_, method) -> subscriptions.addAndGet(method.equals("subscribe") ? 1 : 0));

            wallMillis.set(0);
            kit.await("a new consumer", () -> subscriptions.get() == 1);
            kit.write(0, 2, 3, kit.now());

            kit.awaitAll(store, 0);
            awaitHealthy(kit, store);
        }
    }
}
