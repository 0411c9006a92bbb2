package io.tempo.livestore;

import static io.tempo.livestore.LiveStoreKit.LONG;
import static io.tempo.livestore.LiveStoreKit.TENANT;
import static io.tempo.livestore.LiveStoreKit.assertEachOnce;
import static io.tempo.livestore.LiveStoreKit.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.model.TenantId;
import io.tempo.core.recent.RecentView;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.livestore.LiveStoreKit.SpanKey;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/** The cost of tenants, and how they share the live-store. */
final class ManyTenantsTest {

    @TempDir Path directory;
    private LiveStoreKit kit;
    private long traces;

    @BeforeEach
    void createKit() {
        kit = new LiveStoreKit(directory);
    }

    @AfterEach
    void stopWithoutWritingBlocks() {
        failBlocks();
        kit.store.stop(Duration.ZERO);
    }

    private void failBlocks() {
        kit.localFault =
                (operation, key) -> {
                    if (operation.equals("create")) {
                        throw new IOException("No space left on device");
                    }
                };
    }

    private static TenantId tenant(int number) {
        return new TenantId("tenant-" + number);
    }

    private byte[] push(TenantId tenant, int spans) throws IngestBackpressureException {
        byte[] request = Requests.trace(++traces, 1, spans, kit.clock.instant());
        kit.store.push(tenant, LiveStoreKit.batch(request));
        return request;
    }

    private void trickle(int tenants) throws IngestBackpressureException {
        for (int t = 0; t < tenants; t++) {
            push(tenant(t), 3);
        }
    }

    @Test
    void aQuietTenantHoldsLittleMemoryAndNoOpenFile() throws Exception {
        assumeTrue(Files.isDirectory(Path.of("/proc/self/fd")));
        kit.start();
        trickle(300);
        assertThat(openLogs()).isLessThanOrEqualTo(128);
        kit.store.syncLogs();
        assertThat(openLogs()).isZero();
        kit.pass(Duration.ofSeconds(5));
        assertThat(kit.store.memoryBytes() / 300).isBetween(5_000L, 16_000L);

        byte[] first = push(TENANT, 3);
        kit.store.syncLogs();
        byte[] afterReopening = push(TENANT, 3);
        failBlocks();
        kit.restart();
        assertEachOnce(kit.recent(), keys(first, afterReopening));
    }

    private long openLogs() throws IOException {
        Path wal = kit.settings.walPath().toRealPath();
        long count = 0;
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
            for (Path descriptor : descriptors.toList()) {
                try {
                    Path file = Files.readSymbolicLink(descriptor);
                    count += file.startsWith(wal) && file.toString().endsWith(".wal") ? 1 : 0;
                } catch (IOException closedMeanwhile) {
                    // Other tests open and close files at the same time.
                }
            }
        }
        return count;
    }

    @Test
    void smallHeadsOfManyTenantsAreCutLaterAndLargeOnesOnTime() throws Exception {
        kit.start();
        trickle(79);
        push(TENANT, 20_000);
        kit.pass(Duration.ofSeconds(55));
        assertThat(kit.list.tenants()).containsExactly(TENANT);
        kit.pass(Duration.ofSeconds(35));
        assertThat(kit.list.tenants().size()).as("the cuts are spread").isBetween(5, 75);
        kit.pass(Duration.ofSeconds(30));
        assertThat(kit.list.tenants()).hasSize(80);
    }

    @Test
    void aTenantBeyondTheLimitIsRefusedWithTheSizeOfTheHeap() throws Exception {
        kit.settings = kit.settings(1 << 20, 0, 200 * 24 * 1024);
        kit.start();
        trickle(200);
        assertThatThrownBy(() -> push(TENANT, 1))
                .isInstanceOf(IngestBackpressureException.class)
                .hasMessageContainingAll("at most 200 tenants", "heap of", "-Xmx");
        assertThat(kit.store.tenants()).hasSize(200);
        push(tenant(7), 1);
    }

    @Test
    void aTenantThatFillsTheMemoryIsRefusedAndOthersAreNot() throws Exception {
        kit.settings = kit.settings(50 << 20, 0, 4 << 20);
        failBlocks();
        kit.start();
        assertThatThrownBy(
                        () -> {
                            for (int i = 0; i < 10_000; i++) {
                                push(TENANT, 100);
                            }
                        })
                .isInstanceOf(IngestBackpressureException.class)
                .hasMessageContaining("reserved for smaller tenants");
        trickle(10);
        assertThat(kit.store.tenants()).hasSize(11);
    }

    @Test
    void headsAreCutBeforeTheyFillTheMemory() throws Exception {
        kit.settings = kit.settings(50 << 20, 0, 2 << 20);
        kit.start();
        for (int i = 0; i < 120; i++) {
            push(tenant(i % 12), 200);
            assertThat(kit.store.awaitIdle(LONG)).isTrue();
        }
        assertThat(kit.list.tenants()).isNotEmpty();
    }

    @Test
    void theOldestCopiedBlocksAreReleasedWhenThereAreTooMany() throws Exception {
        kit.settings = kit.settings(1 << 20, 0, 800_000);
        kit.start();
        Set<SpanKey> sent = new HashSet<>();
        for (int i = 0; i < 105; i++) {
            sent.addAll(keys(push(TENANT, 1)));
            kit.store.flush();
            // Before the clock moves: blocks of the same moment would be released together.
            assertThat(kit.store.awaitIdle(LONG)).isTrue();
            kit.pass(Duration.ofSeconds(1));
        }
        kit.pass(Duration.ofSeconds(1));
        assertThat(kit.parts()).hasSize(100);
        assertEachOnce(kit.everywhere(), sent);
    }

    @Test
    void spansAreRefusedWhileTheBlockListIsTooLong() throws Exception {
        kit.settings = kit.settings(1 << 20, 0, 800_000);
        kit.start();
        List<UUID> ids = addBlocks(kit.list, 1_001);
        kit.pass(Duration.ofSeconds(5));
        assertThatThrownBy(() -> push(TENANT, 1)).hasMessageContainingAll("1,001 blocks", "heap");
        kit.list.update(TENANT, List.of(), ids.subList(0, 1), List.of(), List.of());
        kit.pass(Duration.ofSeconds(5));
        push(TENANT, 1);
    }

    private static List<UUID> addBlocks(BlockList list, int count) {
        List<BlockMeta> metas = new ArrayList<>();
        Instant time = Instant.EPOCH;
        for (int i = 0; i < count; i++) {
            UUID id = new UUID(1, i);
            metas.add(
                    new BlockMeta(
                            "vParquet5", id, "t", time, time, 1, 1, 0, 1, 1, 0, List.of(), 1));
        }
        list.update(TENANT, metas, List.of(), List.of(), List.of());
        return metas.stream().map(BlockMeta::blockId).toList();
    }

    @Test
    void isNotReadyAndAnswersArePartialUntilAllLogsAreReplayed() throws Exception {
        kit.start();
        for (int t = 0; t < 12; t++) {
            push(tenant(t), 500);
            kit.clock.advance(Duration.ofMillis(10));
        }
        byte[] last = push(TENANT, 500);
        kit.settings = kit.settings(1 << 20, 0, 300_000);
        failBlocks();
        kit.restart();
        assertThat(kit.store.awaitIdle(LONG)).isTrue();
        assertThat(kit.store.unreadyReason().orElseThrow()).contains("not been replayed");
        try (RecentView replayed = kit.store.open(tenant(0));
                RecentView waiting = kit.store.open(TENANT)) {
            assertThat(replayed.missing()).isEmpty();
            assertThat(waiting.missing()).singleElement().asString().contains("write-ahead log");
        }

        kit.localFault = (operation, key) -> {};
        kit.pass(Duration.ofMinutes(1));
        assertThat(kit.store.unreadyReason()).as("needs no further sweep").isEmpty();
        assertEachOnce(kit.everywhere(), keys(last));
    }
}
