package io.tempo.livestore.kafka;

import static io.tempo.livestore.kafka.KafkaKit.TENANT;
import static io.tempo.livestore.kafka.KafkaKit.spans;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.ingest.kafka.LiveStoreStatus;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.ingest.kafka.SectionCutter;
import io.tempo.core.ingest.kafka.SectionSize;
import io.tempo.core.recent.RecentPartitions.NotOwnedException;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.testing.KafkaBroker;
import io.tempo.livestore.LiveStoreKit;
import io.tempo.livestore.LiveStoreKit.SpanKey;

import org.apache.kafka.common.acl.AclBinding;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What a live-store has of the partitions that it reads from a real kit.broker. */
class KafkaLiveStoreTest {

    private static final byte[] KEY = TENANT.value().getBytes(StandardCharsets.UTF_8);

    @TempDir static Path directory;

    private static KafkaKit kit(String topic, int partitions) throws Exception {
        return new KafkaKit(directory, topic, partitions);
    }

    @Test
    void eachSectionIsLeftOutWithItsBlockAndOnlyIt() throws Exception {
        try (KafkaKit kit = kit("sections", 1)) {
            Instant start = kit.now().truncatedTo(ChronoUnit.SECONDS).minusSeconds(30);
            SectionCutter cutter =
                    new SectionCutter(new SectionSize(Duration.ofSeconds(1), 1 << 20), 0, Long.MIN_VALUE);
            Map<Section, Set<SpanKey>> sections = new LinkedHashMap<>();
            Set<SpanKey> before = new HashSet<>();
            for (int i = 0; i < 60; i++) {
                // Now and then a record that is late, and spans of one trace in many sections.
                Instant at = start.plusMillis(130L * i - (i % 7 == 3 ? 900 : 0));
                long offset = kit.write(0, i % 5, 1 + i % 3, at);
                cutter.next(offset, at.toEpochMilli(), 0);
                Set<SpanKey> now = new HashSet<>(kit.written.get(0));
                now.removeAll(before);
                before.addAll(now);
                sections.computeIfAbsent(cutter.section(), s -> new HashSet<>()).addAll(now);
            }
            assertThat(sections).hasSizeGreaterThan(6);
            KafkaLiveStore store = kit.start("live-store-0", "");
            kit.awaitAll(store, 0);
            for (int pass = 0; pass < 2; pass++) {
                for (Map.Entry<Section, Set<SpanKey>> section : sections.entrySet()) {
                    Set<SpanKey> others = new HashSet<>(kit.written.get(0));
                    others.removeAll(section.getValue());
                    LiveStoreKit.assertEachOnce(
                            spans(store, 0, section.getKey().blockId(TENANT)::equals), others);
                }
                // The second time, of blocks.
                kit.await("blocks", () -> localBlocks(kit) >= sections.size());
            }
            assertThat(spans(store, 0, block -> true)).isEmpty();
            kit.await("it says so", () -> partition(store, 0).current() == 60);
            LiveStoreStatus.Partition status = partition(store, 0);
            assertThat(status.sections()).isEqualTo(sections.size());
            assertThat(status.firstSection()).isZero();
        }
    }

    /** Counts blocks on a live-store's disk, as a store does that others write to meanwhile. */
    private static long localBlocks(KafkaKit kit) {
        try (ObjectStore files = new LocalObjectStore(directory.resolve(kit.topic))) {
            return files.list("").stream().filter(o -> o.key().endsWith("meta.json")).count();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void readsAgainAfterARestartWhatQueriesMayAskFor() throws Exception {
        try (KafkaKit kit = kit("restart", 1)) {
            kit.write(0, 1, 3, kit.now().minusSeconds(3600));
            kit.tick(0, kit.now().minusSeconds(3500));
            kit.written.get(0).clear();
            for (int i = 0; i < 50; i++) {
                kit.write(0, i, 2, kit.now());
            }
            kit.inBlocks(0, 2);
            KafkaLiveStore store = kit.start("live-store-0", "");
            kit.awaitAll(store, 0);
            kit.await("blocks", () -> localBlocks(kit) > 0);
            assertThat(store.status().partitions().getFirst().firstSection()).isEqualTo(2);
            kit.kill(store);
            kit.write(0, 60, 2, kit.now());

            KafkaLiveStore again = kit.start("live-store-0", "");
            kit.awaitAll(again, 0);
            LiveStoreKit.assertEachOnce(spans(again, 0), kit.written.get(0));
            kit.await("the lag is known", () -> KafkaKit.isCurrent(again, 0));
        }
    }

    @Test
    void readsFromWhereBlocksAreYetToBeMade() throws Exception {
        try (KafkaKit kit = kit("behind", 1)) {
            Instant old = kit.now().minusSeconds(7200);
            kit.write(0, 1, 3, old);
            kit.written.get(0).clear();
            long first = kit.write(0, 2, 3, old.plusSeconds(100));
            kit.write(0, 3, 3, old.plusSeconds(200));
            kit.write(0, 4, 3, kit.now());
            kit.inBlocks(0, first);
            KafkaLiveStore store = kit.start("live-store-0", "");
            kit.awaitAll(store, 0);
            assertThat(
                            spans(
                                    store,
                                    0,
                                    new Section(0, first, old.plusSeconds(100).toEpochMilli())
                                                    .blockId(TENANT)
                                            ::equals))
                    .as("its first section is one that is known")
                    .hasSize(6);
        }
    }

    @Test
    void leavesOutDamagedRecordsAndReadsOn() throws Exception {
        try (KafkaKit kit = kit("damaged", 1)) {
            byte[] whole = KafkaKit.value(9, new byte[0]);
            kit.write(0, 1, 3, kit.now());
            kit.writeRecord(0, KEY, new byte[] {1, 2, 3}, kit.now());
            kit.writeRecord(0, null, whole, kit.now());
            kit.writeRecord(0, "a/b".getBytes(StandardCharsets.UTF_8), whole, kit.now());
            kit.writeRecord(0, KEY, null, kit.now());
            kit.tick(0, kit.now());
            kit.write(0, 2, 3, kit.now());
            KafkaLiveStore store = kit.start("live-store-0", "");
            kit.awaitAll(store, 0);
            assertThat(dropped(kit, store, "decoding_failed")).isEqualTo(1);
            assertThat(dropped(kit, store, "invalid_tenant")).isEqualTo(2);
        }
    }

    private static double dropped(KafkaKit kit, KafkaLiveStore store, String reason) {
        return kit.registry(store)
                .get("tempo_live_store_records_dropped_total")
                .tag("reason", reason)
                .counter()
                .count();
    }

    @Test
    void waitsForRoomAndDropsNothing() throws Exception {
        try (KafkaKit kit = kit("full", 2)) {
            for (int i = 0; i < 80; i++) {
                kit.write(i % 2, i, 5, kit.now());
            }
            // Whatever is in memory is too much.
            KafkaLiveStore store =
                    kit.start(kit.config("live-store-0", "", ""), 1, KafkaKit.SESSION, 1);
            kit.awaitAll(store, 0);
            kit.awaitAll(store, 1);
        }
    }

    @Test
    void letsGoOfWhatIsOldAndLongInBlocks() throws Exception {
        try (KafkaKit kit = kit("letgo", 1)) {
            long first = kit.write(0, 1, 3, kit.now());
            kit.inBlocks(0, first);
            KafkaLiveStore store = kit.start("live-store-0", "", "  complete_block_timeout: 2s");
            kit.awaitAll(store, 0);
            Instant old = kit.now().plusSeconds(4);
            kit.await("time to go by", () -> kit.now().isAfter(old));
            kit.awaitAll(store, 0);
            long end = kit.tick(0, kit.now());
            kit.inBlocks(0, end);
            kit.await("it is let go", () -> hasNothing(store, 0));
            assertThat(store.status().partitions().getFirst().sections()).isEqualTo(1);
        }
    }

    /** As of a new topic, while block-builders cannot write. */
    @Test
    void keepsWhatIsInNoBlockWhereNothingWasCommittedYet() throws Exception {
        try (KafkaKit kit = kit("uncommitted", 2)) {
            kit.write(0, 1, 3, kit.now());
            kit.write(1, 2, 3, kit.now());
            KafkaLiveStore store = kit.start("live-store-0", "", "  complete_block_timeout: 2s");
            kit.awaitAll(store, 0);
            kit.awaitAll(store, 1);
            Instant old = kit.now().plusSeconds(4);
            kit.await("time to go by", () -> kit.now().isAfter(old));
            kit.tick(0, kit.now());
            kit.inBlocks(1, kit.tick(1, kit.now()));
            kit.await("the other is let go", () -> hasNothing(store, 1));
            kit.awaitAll(store, 0);
        }
    }

    @Test
    void saysThatItMayNotAskWhatIsInBlocks() throws Exception {
        AclBinding denied = KafkaBroker.mayNotDescribe("block-builder");
        try (KafkaKit kit = kit("denied", 1)) {
            kit.write(0, 1, 3, kit.now());
            kit.admin().createAcls(List.of(denied)).all().get();
            KafkaLiveStore store =
                    kit.start(kit.configOfUser("live-store-0"), 256 << 20, KafkaKit.SESSION, 1);
            kit.await(
                    "it says so",
                    () ->
                            store.unreadyReason()
                                    .filter(r -> r.contains("block-builder"))
                                    .isPresent());
            kit.admin().deleteAcls(List.of(denied.toFilter())).all().get();
            kit.awaitAll(store, 0);
            kit.await("it is ready", () -> store.unreadyReason().isEmpty());
        }
    }

    private static boolean hasNothing(KafkaLiveStore store, int partition) {
        try {
            return spans(store, partition).isEmpty();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void knowsOnlyItsPartitionsAndSaysHowFarItIs() throws Exception {
        try (KafkaKit kit = kit("status", 2)) {
            kit.write(1, 1, 3, kit.now());
            KafkaLiveStore store = kit.start("live-store-7", "z", "  readiness_target_lag: 1s");
            assertThatThrownBy(() -> store.open(TENANT, 5, KafkaKit.NOTHING_STORED))
                    .isInstanceOf(NotOwnedException.class);
            kit.await("it is ready", () -> store.unreadyReason().isEmpty());
            assertThat(kit.registry(store).get("tempo_live_store_ready").gauge().value())
                    .isEqualTo(1);
            kit.await("it is committed", () -> partition(store, 1).committed() == 1);
            kit.await(
                    "it has caught up",
                    () -> partition(store, 1).state() == LiveStoreStatus.State.RUNNING);
            kit.await("where the log begins", () -> partition(store, 1).begin() == 0);
            kit.await("that nothing is missing", () -> partition(store, 1).lag().isZero());
            LiveStoreStatus status = store.status();
            assertThat(status.group()).isEqualTo("live-store");
            assertThat(status.member().zone()).isEqualTo("z");
            assertThat(status.unready()).isEmpty();
            assertThat(status.partitions()).hasSize(2);
            assertThat(partition(store, 0).current()).isZero();
            LiveStoreStatus.Partition read = partition(store, 1);
            assertThat(read.current()).isEqualTo(1);
            assertThat(read.end()).isEqualTo(1);
            kit.await(
                    "the lag metric",
                    () ->
                            kit.registry(store)
                                            .find("tempo_ingest_group_partition_lag")
                                            .tags("group", "live-store", "partition", "1")
                                            .gauge()
                                    != null);
            kit.stop(store);
            assertThat(store.unreadyReason()).get().asString().contains("closed");
            assertThat(kit.registry(store).find("tempo_ingest_group_partition_lag").gauge())
                    .isNull();
        }
    }

    private static LiveStoreStatus.Partition partition(KafkaLiveStore store, int number) {
        return store.status().partitions().get(number);
    }
}
