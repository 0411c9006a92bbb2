package io.tempo.livestore.kafka;

import static io.tempo.livestore.kafka.KafkaKit.TENANT;
import static io.tempo.livestore.kafka.KafkaKit.spans;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;

import io.tempo.core.block.DedicatedColumn;
import io.tempo.core.block.DedicatedColumns;
import io.tempo.core.files.FileTrees;
import io.tempo.core.ingest.kafka.BlocksKnown;
import io.tempo.core.ingest.kafka.OldestHeldOffset;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.model.TenantId;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.kafka.SimulatedKafka;
import io.tempo.livestore.LiveStoreKit;
import io.tempo.livestore.Requests;
import io.tempo.livestore.TenantPolicy;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;

/** Where live-stores begin to read, and what they do where the log is not what it was. */
class ReplayTest {

    private static final Duration UNTIL_KNOWN = Duration.ofMinutes(15);

    @TempDir static Path directory;

    private static KafkaKit kit(String topic, int partitions) throws Exception {
        return new KafkaKit(directory, topic, partitions);
    }

    private static KafkaLiveStore start(KafkaKit kit) throws Exception {
        return kit.start(
                kit.config("live-store-0", "", ""), 256 << 20, KafkaKit.SESSION, UNTIL_KNOWN, 1);
    }

    @Test
    void blocksThatWereMadeJustBeforeARestartAreStillThere() throws Exception {
        try (KafkaKit kit = kit("lately", 1)) {
            Instant old = kit.now().minus(Duration.ofHours(7));
            long first = kit.write(0, 1, 3, old);
            kit.write(0, 2, 3, old.plusSeconds(100));
            long now = kit.write(0, 3, 3, kit.now());
            kit.inBlocks(0, first);
            KafkaLiveStore store = start(kit);
            kit.awaitAll(store, 0);

            // The block-builder catches up, and the next moment this ends.
            kit.inBlocks(0, now, new BlocksKnown(kit.now().toEpochMilli(), first));
            kit.kill(store);
            KafkaLiveStore again = start(kit);
            kit.awaitAll(again, 0);
            assertThat(
                            spans(
                                    again,
                                    0,
                                    new Section(0, first, old.toEpochMilli()).blockId(TENANT)
                                            ::equals))
                    .as("left out by queries that know the block")
                    .hasSize(6);
        }
    }

    @Test
    void releasedSpansAreReportedOnceTheirFilesAreGoneAndAreNotReadAgain() throws Exception {
        try (KafkaKit kit = kit("released", 1)) {
            kit.inBlocks(0, kit.write(0, 1, 3, kit.now()));
            String shortTimes = "  complete_block_timeout: 2s\n  block_reclaim_grace: 5s";
            KafkaLiveStore store = kit.start("live-store-0", "", shortTimes);
            kit.await("a local block", () -> localBlocks(kit) > 0);
            kit.await("the first report", () -> held(kit).isPresent());
            assertThat(held(kit)).contains(new OldestHeldOffset(0, "live-store-0"));

            long end = kit.tick(0, kit.now().plusSeconds(2));
            kit.inBlocks(0, end);
            kit.await("the release", () -> held(kit).orElseThrow().offset() == end);
            assertThat(localBlocks(kit)).isZero();

            // By their time, the records are recent enough for the next process.
            kit.kill(store);
            kit.written.get(0).clear();
            kit.write(0, 2, 3, kit.now());
            kit.awaitAll(kit.start("live-store-0", ""), 0);
        }
    }

    /** No block-builder has noticed the loss, so their commit is beyond the new records. */
    @ParameterizedTest
    @CsvSource({"true, true, 1", "true, true, 5", "false, true, 5", "true, false, 0"})
    @FullSuite
    void afterAPowerFailureNewRecordsAreReadAndReleasedOnesAreNot(
            boolean restarts, boolean hasEpoch, int newRecords) throws Exception {
        try (KafkaKit kit = kit("power-%s-%s-%d".formatted(restarts, hasEpoch, newRecords), 1)) {
            kit.write(0, 1, 3, kit.now());
            SimulatedKafka.Flushed flushed = kit.broker.flush(kit.topic);
            kit.write(0, 2, 3, kit.now());
            kit.write(0, 3, 3, kit.now());
            long end = kit.tick(0, kit.now().plusSeconds(2));
            kit.committed(0, new OffsetAndMetadata(end, hasEpoch ? Optional.of(0) : Optional.empty(), ""));
            KafkaLiveStore store = kit.start("live-store-0", "", "  complete_block_timeout: 2s");
            kit.await("the release", () -> held(kit).filter(held -> held.offset() == end).isPresent());
            if (restarts) {
                kit.kill(store);
            }

            kit.broker.losePower(flushed, /* losesCommits= */ false);
            kit.written.get(0).clear();
            for (int i = 0; i < newRecords; i++) {
                kit.write(0, 10 + i, 3, kit.now());
            }
            KafkaLiveStore reader = restarts ? kit.start("live-store-0", "") : store;
            kit.await("the new start", () -> held(kit).orElseThrow().offset() == 1);
            kit.write(0, 20, 3, kit.now());

            kit.awaitAll(reader, 0);
            assertThat(kit.registry(reader).counter("tempo_live_store_records_dropped_total", "reason", "truncated").count())
                    .isEqualTo(restarts ? 0 : end);
        }
    }

    private static Optional<OldestHeldOffset> held(KafkaKit kit) {
        return OldestHeldOffset.of(
                Futures.getUnchecked(kit.admin().listConsumerGroupOffsets("live-store").partitionsToOffsetAndMetadata())
                        .get(new TopicPartition(kit.topic, 0)));
    }

    private static long localBlocks(KafkaKit kit) {
        Path tenant = directory.resolve(kit.topic).resolve("live-store-0/span-log/blocks/" + TENANT);
        return FileTrees.children(tenant).count();
    }

    @Test
    void blocksThatEveryQueryKnowsAreNotReadAgain() throws Exception {
        try (KafkaKit kit = kit("known", 1)) {
            Instant old = kit.now().minus(Duration.ofHours(7));
            kit.write(0, 1, 3, old);
            kit.write(0, 2, 3, old.plusSeconds(100));
            kit.written.get(0).clear();
            long now = kit.write(0, 3, 3, kit.now());
            long longAgo = kit.now().toEpochMilli() - UNTIL_KNOWN.toMillis();
            kit.inBlocks(0, now, new BlocksKnown(longAgo, 0));
            kit.awaitAll(start(kit), 0);
        }
    }

    @Test
    void nothingIsReadThatIsOlderThanTheBlocksThatQueriesName() throws Exception {
        try (KafkaKit kit = kit("days", 1)) {
            Instant old = kit.now().minus(Duration.ofDays(3));
            kit.write(0, 1, 3, old);
            kit.write(0, 2, 3, old.plusSeconds(100));
            kit.written.get(0).clear();
            kit.write(0, 3, 3, kit.now().minus(Duration.ofHours(10)));
            kit.write(0, 4, 3, kit.now());
            kit.inBlocks(0, 0);
            kit.awaitAll(start(kit), 0);
        }
    }

    /** The section whose beginning is gone has another first offset than its block says. */
    @Test
    void aSectionWhoseBeginningIsDeletedIsLeftToItsBlock() throws Exception {
        try (KafkaKit kit = kit("deleted", 1)) {
            Instant second = kit.now().truncatedTo(ChronoUnit.SECONDS).minusSeconds(60);
            for (int i = 0; i < 10; i++) {
                kit.write(0, i, 3, second);
            }
            kit.written.get(0).clear();
            long next = kit.write(0, 10, 3, second.plusSeconds(5));
            kit.write(0, 11, 3, second.plusSeconds(5));
            kit.inBlocks(0, next);
            kit.deleteBefore(0, 4);
            KafkaLiveStore store = start(kit);
            kit.awaitAll(store, 0);
            assertThat(
                            spans(
                                    store,
                                    0,
                                    new Section(0, next, second.plusSeconds(5).toEpochMilli())
                                                    .blockId(TENANT)
                                            ::equals))
                    .isEmpty();
        }
    }

    @Test
    void readsOnWhereTheLogBeginsIfRetentionIsFaster() throws Exception {
        try (KafkaKit kit = kit("retention", 1)) {
            byte[] key = TENANT.value().getBytes(StandardCharsets.UTF_8);
            byte[] other = "other".getBytes(StandardCharsets.UTF_8);
            Instant at = kit.now().minusSeconds(30);
            String text = "x".repeat(700_000);
            for (int i = 0; i < 100; i++) {
                byte[] request = Requests.trace(i, 1_000_000 + i, 1, at.plusMillis(i), text);
                kit.writeRecord(
                        0, i == 0 ? other : key, KafkaKit.value(i, request), at.plusMillis(i));
            }
            // There is more than it fetches, of which it takes one record until they are deleted.
            CountDownLatch deleted = new CountDownLatch(1);
            kit.policy = whichWaits(deleted);
            KafkaLiveStore store = start(kit);
            kit.await("it reads", () -> position(store) > 0);
            kit.deleteBefore(0, 100);
            deleted.countDown();
            Instant now = kit.now();
            kit.write(0, 200, 3, now);
            kit.await(
                    "what is left is all there is",
                    () -> position(store) == 101 && KafkaKit.isCurrent(store, 0));
            kit.awaitAll(store, 0);
            assertThat(
                            kit.registry(store)
                                    .counter("tempo_live_store_records_dropped_total", "reason", "deleted")
                                    .count())
                    .isBetween(1.0, 99.0);
            assertThat(
                            spans(
                                    store,
                                    0,
                                    new Section(0, 100, now.toEpochMilli()).blockId(TENANT)
                                            ::equals))
                    .isEmpty();
        }
    }

    /** Nothing is taken of {@link KafkaKit#TENANT} for now. */
    private static TenantPolicy whichWaits(CountDownLatch until) {
        return new TenantPolicy() {
            @Override
            public Limits limits(TenantId tenant) {
                if (tenant.equals(TENANT)) {
                    try {
                        until.await();
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                }
                return Limits.NONE;
            }

            @Override
            public List<DedicatedColumn> dedicatedColumns(TenantId tenant) {
                return DedicatedColumns.DEFAULTS;
            }
        };
    }

    @Test
    void aTopicThatIsMadeAnewIsReadAnew() throws Exception {
        try (KafkaKit kit = kit("anew", 2)) {
            for (int i = 0; i < 20; i++) {
                kit.write(i % 2, i, 3, kit.now());
            }
            KafkaLiveStore store = start(kit);
            kit.awaitAll(store, 0);
            kit.awaitAll(store, 1);
            kit.recreate();
            // One has more records than were read of the topic before, one has fewer.
            for (int i = 0; i < 30; i++) {
                kit.write(0, 100 + i, 2, kit.now());
            }
            Instant now = kit.now();
            kit.write(1, 200, 2, now);
            kit.await("partition 0", () -> hasExactly(kit, store, 0));
            kit.await("partition 1", () -> hasExactly(kit, store, 1));
            assertThat(
                            spans(
                                    store,
                                    1,
                                    new Section(1, 0, now.toEpochMilli()).blockId(TENANT)::equals))
                    .isEmpty();
        }
    }

    /** What is there may still be of the topic before. */
    private static boolean hasExactly(KafkaKit kit, KafkaLiveStore store, int partition) {
        try {
            Set<LiveStoreKit.SpanKey> spans = spans(store, partition).keySet();
            return spans.equals(kit.written.get(partition));
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void readsOnWhenKafkaIsBackAndSaysMeanwhileThatItDoesNotKnow() throws Exception {
        try (KafkaKit kit = kit("back", 2)) {
            for (int i = 0; i < 20; i++) {
                kit.write(i % 2, i, 3, kit.now());
            }
            KafkaLiveStore store = start(kit);
            kit.awaitEachOnce(store);
            kit.await("it is current", () -> KafkaKit.isCurrent(store, 0));
            kit.broker.kill();
            kit.await("it does not know", () -> !KafkaKit.isCurrent(store, 0));
            LiveStoreKit.assertEachOnce(spans(store, 0), kit.written.get(0));
            kit.broker.start();
            for (int i = 0; i < 20; i++) {
                kit.write(i % 2, 100 + i, 3, kit.now());
            }
            kit.awaitEachOnce(store);
            kit.await("it is current", () -> KafkaKit.isCurrent(store, 0));
        }
    }

    /** -1 while it has no partition, which may be between any two looks at it. */
    private static long position(KafkaLiveStore store) {
        return store.status().partitions().stream()
                .mapToLong(partition -> partition.current())
                .findFirst()
                .orElse(-1);
    }
}
