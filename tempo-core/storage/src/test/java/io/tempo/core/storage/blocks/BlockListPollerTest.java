package io.tempo.core.storage.blocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.ForbiddenObjectException;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.tasks.OutcomeCounter;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.MutableClock;
import io.tempo.core.testing.TestBlocks;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

class BlockListPollerTest {

    private static final TenantId A = new TenantId("a");
    private static final TenantId B = new TenantId("b");

    private final MutableClock clock = new MutableClock(Instant.parse("2026-01-01T00:00:00Z"));
    private final FaultyObjectStore objects = new FaultyObjectStore(new MemoryObjectStore(clock));
    private final BlockStore store =
            new BlockStore(objects, 1 << 20, 1 << 20, new ColumnCache(1 << 20));
    private final BlockList list = new BlockList(clock);
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final BlockListPoller poller = poller(TestBlocks.DEFAULT_POLLING, true);

    private BlockListPoller poller(PollSettings settings, boolean builds) {
        return new BlockListPoller(store, list, settings, tenant -> builds, clock, registry);
    }

    @Test
    void findsLiveAndCompactedBlocks() throws IOException {
        BlockMeta live = put(A);
        BlockMeta compacted = put(A);
        store.markCompacted(A, compacted.blockId());
        BlockMeta other = put(B);
        poller.poll();
        assertThat(list.blocks(A).live()).containsExactly(live);
        assertThat(list.blocks(A).compacted())
                .containsExactly(new CompactedBlock(compacted, clock.instant()));
        assertThat(list.blocks(B).live()).containsExactly(other);
        assertThat(registry.get("tempodb_blocklist_length").tag("tenant", "a").gauge().value())
                .isEqualTo(1);
        put(A);
        poller.poll();
        assertThat(stored("objects", "live")).isPositive().isEqualTo(2.0 * live.totalObjects());
        assertThat(stored("bytes", "live")).isPositive().isEqualTo(2.0 * live.size());
        assertThat(stored("bytes", "compacted")).isEqualTo((double) compacted.size());
    }

    private double stored(String what, String status) {
        return registry.get("tempodb_backend_" + what + "_total").tags("tenant", "a", "status", status).gauge().value();
    }

    @Test
    void anOwnBlockThatWasDeletedStaysOutAfterTheClockWasSetBack() throws IOException {
        BlockMeta own = put(A);
        list.add(A, own);
        clock.advance(Duration.ofHours(-2));
        store.delete(A, own.blockId());

        poller.poll();

        assertThat(list.blocks(A).live()).isEmpty();
    }

    @Test
    void aBlockAddedDuringAListingStaysAlthoughTheClockIsSetBack() throws IOException {
        put(A);
        BlockMeta late = TenantIndexProperties.meta(new Random(1));
        objects.failWhen(
                (operation, _) -> {
                    if (operation.equals("get")) {
                        clock.advance(Duration.ofHours(-2));
                        list.add(A, late);
                    }
                });

        poller.poll();

        assertThat(list.blocks(A).live()).contains(late);
    }

    @Test
    void anIndexFromAClockThatIsAheadHidesNoOwnBlock() throws IOException {
        BlockMeta old = put(A);
        BlockMeta own = put(A);
        BlockListPoller reader = poller(TestBlocks.DEFAULT_POLLING, false);
        list.add(A, own);
        reader.poll();
        TenantBlocks listedEarlier = new TenantBlocks(List.of(old), List.of());
        store.writeIndex(A, new TenantIndex(clock.instant().plusSeconds(1800), listedEarlier));

        reader.poll();

        assertThat(list.blocks(A).live()).containsExactlyInAnyOrder(old, own);
    }

    @Test
    void anIndexBringsBackNoOwnBlockThatARefreshFoundDeleted() throws IOException {
        BlockMeta kept = put(A);
        BlockMeta own = put(A);
        BlockListPoller reader = poller(TestBlocks.DEFAULT_POLLING, false);
        reader.poll();
        list.add(A, own);
        store.delete(A, own.blockId());
        TenantBlocks left = new TenantBlocks(List.of(kept), List.of());
        store.writeIndex(A, new TenantIndex(clock.instant().plusSeconds(1), left));

        reader.pollForNewBlocks();
        assertThat(list.blocks(A).live()).containsExactly(kept);

        store.writeIndex(A, new TenantIndex(clock.instant().plusSeconds(2), left));
        reader.poll();
        assertThat(list.blocks(A).live()).containsExactly(kept);
    }

    @Test
    void aListThatCannotBePolledBecomesIncompleteAfterTheClockWasSetBack() throws IOException {
        put(A);
        poller.poll();
        clock.advance(Duration.ofDays(-2));
        objects.failWhen(
                (_, _) -> {
                    throw new IOException("unreachable");
                });

        assertThatThrownBy(poller::poll).isInstanceOf(IOException.class);
        clock.advance(Duration.ofHours(1));

        assertThat(list.known(A).missing()).isNotEmpty();
    }

    @Test
    void ignoresWhatIsNoBlock() throws IOException {
        BlockMeta live = put(A);
        objects.put("a/not-a-uuid/meta.json", "{}".getBytes(UTF_8));
        objects.put("a/meta.json", "{}".getBytes(UTF_8));
        objects.put("a/" + UUID.randomUUID() + "/deeper/meta.json", "{}".getBytes(UTF_8));
        objects.put("a/" + UUID.randomUUID() + "/data.parquet", "half".getBytes(UTF_8));
        objects.put("work.json", "{}".getBytes(UTF_8));
        poller.poll();
        assertThat(list.blocks(A).live()).containsExactly(live);
        assertThat(list.tenants()).containsExactly(A);
    }

    @Test
    void readsTheMetaOfABlockOnlyOnce() throws IOException {
        List<String> read = Collections.synchronizedList(new ArrayList<>());
        objects.failWhen(
                (operation, key) -> {
                    if (operation.equals("get") && key.endsWith("meta.json")) {
                        read.add(key);
                    }
                });
        for (int i = 0; i < 20; i++) {
            put(A);
        }
        poller.poll();
        assertThat(read).hasSize(20);
        put(A);
        poller.poll();
        poller.poll();
        assertThat(read).hasSize(21);
        assertThat(list.blocks(A).live()).hasSize(21);
    }

    @Test
    void aKnownBlockThatIsMarkedNeedsNoReading() throws IOException {
        BlockMeta meta = put(A);
        poller.poll();
        store.markCompacted(A, meta.blockId());
        clock.advance(Duration.ofMinutes(5));
        objects.failWhen(
                (operation, key) -> {
                    if (operation.equals("get")) {
                        throw new IOException("no reads expected: " + key);
                    }
                });
        poller.poll();
        assertThat(list.blocks(A).live()).isEmpty();
        assertThat(list.blocks(A).compacted())
                .containsExactly(new CompactedBlock(meta, clock.instant()));
        clock.advance(Duration.ofMinutes(5));
        poller.poll();
        assertThat(list.blocks(A).compacted().getFirst().compactedTime())
                .isEqualTo(clock.instant().minus(Duration.ofMinutes(5)));
    }

    @Test
    void toleratesBlocksThatVanishOrAreDamaged() throws IOException {
        BlockMeta good = put(A);
        BlockMeta vanishing = put(A);
        BlockMeta damaged = put(A);
        objects.put(BlockStore.key(A, damaged.blockId(), "meta.json"), "{".getBytes(UTF_8));
        objects.failWhen(
                (operation, key) -> {
                    if (operation.equals("get") && key.contains(vanishing.blockId().toString())) {
                        throw new NoSuchObjectException(key);
                    }
                });
        poller.poll();
        assertThat(list.blocks(A).live()).containsExactly(good);
        assertThat(registry.get("tempodb_blocklist_poll_errors_total").counter().count())
                .isEqualTo(1);
    }

    @Test
    void theCopyOfADamagedMetaIsOfferedOnlyIfItIsIntact() throws IOException {
        UUID block = put(A).blockId();
        String meta = BlockStore.key(A, block, BlockStore.META);
        String copy = BlockStore.key(A, block, BlockStore.META_COPY);
        objects.put(copy, objects.get(meta));
        objects.put(meta, "{".getBytes(UTF_8));
        poller.poll();
        assertThat(list.known(A).missing())
                .singleElement()
                .asString()
                .contains(meta, "; copy meta.copy.json over that file");

        objects.put(copy, "{".getBytes(UTF_8));
        poller.poll();
        assertThat(list.known(A).missing()).singleElement().asString().doesNotContain("copy");
    }

    @Test
    void aBlockThatMayNotBeReadIsNamedAndTheOthersAreFound() throws IOException {
        BlockMeta good = put(A);
        BlockMeta forbidden = put(A);
        forbid(forbidden);
        poller.poll();
        assertThat(list.blocks(A).live()).containsExactly(good);
        assertThat(list.known(A).missing())
                .singleElement()
                .asString()
                .contains(forbidden.blockId().toString(), "access denied");

        objects.heal();
        poller.poll();
        assertThat(list.blocks(A).live()).containsExactlyInAnyOrder(good, forbidden);
        assertThat(list.known(A).missing()).isEmpty();
    }

    @Test
    void aTenantOfWhichNothingMayBeReadFails() throws IOException {
        forbid(put(A));
        assertThatThrownBy(poller::poll).hasMessageContaining("1 of 1 tenants");
    }

    private void forbid(BlockMeta meta) {
        objects.failWhen(
                (operation, key) -> {
                    if (operation.equals("get") && key.contains(meta.blockId().toString())) {
                        throw new ForbiddenObjectException("access denied", null);
                    }
                });
    }

    @Test
    void aDamagedBlockIsMissingUntilThePollThatFoundItWhole() throws IOException {
        BlockMeta meta = put(A);
        String key = BlockStore.key(A, meta.blockId(), BlockStore.META);
        objects.put(key, "{".getBytes(UTF_8));
        poller.poll();
        List<String> missing = list.known(A).missing();
        assertThat(missing).singleElement().asString().contains(meta.blockId().toString());

        objects.put(key, BlockMetaJson.write(meta));
        List<String> meanwhile = new ArrayList<>();
        objects.failWhen(
                (operation, read) -> {
                    if (read.equals(key)) {
                        meanwhile.addAll(list.known(A).missing());
                    }
                });
        poller.poll();
        assertThat(meanwhile).isEqualTo(missing);
        assertThat(list.known(A).missing()).isEmpty();
        assertThat(list.blocks(A).live()).containsExactly(meta);
    }

    @Test
    void aTenantThatFailsKeepsItsListAndIsTriedAgain() throws IOException {
        BlockMeta a = put(A);
        put(B);
        poller.poll();
        BlockMeta a2 = put(A);
        put(B);
        objects.failWhen(
                (operation, key) -> {
                    if (operation.equals("list") && key.equals("a/")) {
                        throw new IOException("unreachable");
                    }
                });
        poller.poll();
        assertThat(list.blocks(A).live()).containsExactly(a);
        assertThat(list.blocks(B).live()).hasSize(2);
        assertThat(registry.get("tempodb_blocklist_poll_errors_total").counter().count())
                .isEqualTo(2);
        objects.heal();
        poller.poll();
        assertThat(list.blocks(A).live()).containsExactlyInAnyOrder(a, a2);
    }

    @Test
    void aTenantThatFailsWhileNewBlocksAreExpectedIsIncompleteAtOnce() throws IOException {
        put(A);
        put(B);
        poller.poll();
        objects.failWhen(
                (operation, key) -> {
                    if (operation.equals("list") && key.equals("a/")) {
                        throw new IOException("unreachable");
                    }
                });
        poller.pollForNewBlocks();
        assertThat(list.known(A).missing()).isNotEmpty();
        assertThat(list.known(B).missing()).isEmpty();
        objects.heal();
        poller.poll();
        assertThat(list.known(A).missing()).isEmpty();
    }

    @Test
    void whenTooManyTenantsFailNothingChanges() throws IOException {
        put(A);
        put(B);
        poller.poll();
        put(A);
        put(B);
        TenantId third = new TenantId("third");
        put(third);
        objects.failWhen(
                (operation, key) -> {
                    if (operation.equals("list") && key.length() == 2) {
                        throw new IOException("unreachable");
                    }
                });
        assertThatThrownBy(poller::poll).hasMessageContaining("2 of 3 tenants");
        assertThat(list.blocks(A).live()).hasSize(1);
        assertThat(list.blocks(third)).isEqualTo(TenantBlocks.NONE);
    }

    @Test
    void aPollInWhichNoTenantSucceedsHasFailed() throws IOException {
        put(A);
        objects.failWhen(
                (operation, key) -> {
                    if (operation.equals("get")) {
                        throw new IOException("access denied");
                    }
                });
        assertThatThrownBy(poller::poll).hasMessageContaining("1 of 1 tenants");
        assertThat(poller.unreadyReason().orElseThrow()).contains("not known", "1 of 1 tenants");
    }

    @Test
    void anIndexThatCannotBeWrittenDoesNotSpoilWhatWasFound() throws IOException {
        BlockMeta a = put(A);
        objects.failWhen(
                (operation, key) -> {
                    if (operation.equals("create")) {
                        throw new IOException("access denied");
                    }
                });
        poller.poll();
        assertThat(list.blocks(A).live()).containsExactly(a);
        assertThat(registry.get("tempodb_blocklist_tenant_index_errors_total").counter().count())
                .isEqualTo(1);
    }

    @Test
    void leftoversThatCannotBeDeletedDoNotSpoilWhatWasFound() throws IOException {
        BlockMeta a = put(A);
        PollSettings deleting =
                new PollSettings(
                        Duration.ofMinutes(5),
                        50,
                        1,
                        true,
                        Duration.ZERO,
                        Duration.ZERO,
                        1,
                        1,
                        true,
                        Duration.ofHours(1));
        BlockListPoller deleter = poller(deleting, true);
        deleter.poll();
        store.delete(A, a.blockId());
        objects.put("a/" + UUID.randomUUID() + "/data.parquet", "left".getBytes(UTF_8));
        clock.advance(Duration.ofHours(2));
        objects.failWhen(
                (operation, key) -> {
                    if (operation.equals("delete") && key.endsWith(".parquet")) {
                        throw new IOException("access denied");
                    }
                });
        deleter.poll();
        deleter.poll();
        assertThat(list.tenants()).isEmpty();
    }

    @Test
    void pollingGoesOnAfterAnError() throws Exception {
        put(A);
        AtomicInteger polls = new AtomicInteger();
        CountDownLatch wentOn = new CountDownLatch(1);
        objects.failWhen(
                (operation, key) -> {
                    if (operation.equals("list") && key.isEmpty()) {
                        switch (polls.incrementAndGet()) {
                            case 1 -> {}
                            case 2 -> throw new StackOverflowError("in a test");
                            default -> wentOn.countDown();
                        }
                    }
                });
        PollSettings often =
                new PollSettings(
                        Duration.ofMillis(1), 1, 1, true, Duration.ZERO, Duration.ZERO, 1, 1, false,
                        Duration.ofHours(12));
        try (BlockListPoller running = poller(often, true)) {
            running.start();
            assertThat(wentOn.await(30, TimeUnit.SECONDS)).isTrue();
        }
    }

    @Test
    void whenTenantsCannotBeListedNothingChanges() throws IOException {
        BlockMeta a = put(A);
        poller.poll();
        objects.failWhen(
                (operation, key) -> {
                    throw new IOException("unreachable");
                });
        assertThatThrownBy(poller::poll).hasMessage("unreachable");
        assertThat(list.blocks(A).live()).containsExactly(a);
    }

    @Test
    void isUnreadyUntilAPollSucceedsAndWhenSeveralFailAndTheListIsOld() throws IOException {
        put(A);
        assertThat(poller.unreadyReason()).isPresent();
        objects.failWhen(
                (operation, key) -> {
                    throw new IOException("unreachable");
                });
        assertThatThrownBy(poller::poll);
        assertThat(poller.unreadyReason().orElseThrow()).contains("not known", "unreachable");
        objects.failWhen((operation, key) -> {});
        poller.poll();
        assertThat(poller.unreadyReason()).isEmpty();
        objects.failWhen(
                (operation, key) -> {
                    throw new IOException("away again");
                });
        for (int failures = 1; failures <= 3; failures++) {
            assertThat(poller.unreadyReason()).as("after %d", failures - 1).isEmpty();
            assertThatThrownBy(poller::poll);
        }
        assertThat(poller.unreadyReason()).as("while the list is recent").isEmpty();
        clock.advance(TestBlocks.DEFAULT_POLLING.interval().multipliedBy(3).plusSeconds(1));
        assertThat(poller.unreadyReason().orElseThrow()).contains("out of date", "away again");
        objects.failWhen((operation, key) -> {});
        poller.poll();
        assertThat(poller.unreadyReason()).isEmpty();
    }

    @Test
    void othersReadTheIndexThatABuilderWrote() throws IOException {
        BlockMeta a = put(A);
        BlockListPoller reader = poller(TestBlocks.DEFAULT_POLLING, false);
        reader.poll();
        clock.advance(TestBlocks.DEFAULT_POLLING.interval());
        poller.poll();
        list.polled(A, TenantBlocks.NONE, List.of(), list.changeCount());
        objects.failWhen(
                (operation, key) -> {
                    if (operation.equals("list") && key.equals("a/")) {
                        throw new IOException("not to be listed");
                    }
                });
        reader.poll();
        assertThat(list.blocks(A).live()).containsExactly(a);
    }

    @Test
    void thereMayBeOnlyAnIndexInJson() throws IOException {
        BlockMeta a = put(A);
        poller.poll();
        objects.delete("a/index.pb.zst");

        assertThat(store.readIndex(A).blocks().live()).containsExactly(a);
    }

    @Test
    void anIndexThatNobodyWritesAnyMoreIsNotUsed() throws IOException {
        BlockListPoller reader = poller(TestBlocks.DEFAULT_POLLING, false);
        put(A);
        poller.poll();
        for (int i = 1; i <= 3; i++) {
            put(A);
            clock.advance(TestBlocks.DEFAULT_POLLING.interval());
            reader.poll();
            assertThat(list.blocks(A).live()).hasSize(1 + i);
        }
    }

    @Test
    void withoutAnIndexOthersListAndWriteIt() throws IOException {
        BlockMeta a = put(A);
        poller(TestBlocks.DEFAULT_POLLING, false).poll();
        assertThat(list.blocks(A).live()).containsExactly(a);
        assertThat(store.readIndex(A).blocks().live()).containsExactly(a);
    }

    @Test
    void aStaleIndexIsNotUsed() throws IOException {
        put(A);
        poller.poll();
        BlockMeta later = put(A);
        clock.advance(Duration.ofMinutes(20));
        PollSettings d = TestBlocks.DEFAULT_POLLING;
        PollSettings settings =
                new PollSettings(
                        d.interval(),
                        d.concurrency(),
                        2,
                        true,
                        Duration.ofMinutes(10),
                        Duration.ofMillis(1),
                        1,
                        1,
                        false,
                        Duration.ZERO);
        poller(settings, false).poll();
        assertThat(list.blocks(A).live()).contains(later).hasSize(2);
    }

    @Test
    void withoutFallbackATenantWithoutIndexFails() throws IOException {
        put(A);
        PollSettings settings =
                new PollSettings(
                        Duration.ofMinutes(5),
                        50,
                        0,
                        false,
                        Duration.ZERO,
                        Duration.ZERO,
                        0,
                        0,
                        false,
                        Duration.ZERO);
        assertThatThrownBy(poller(settings, false)::poll).hasMessageContaining("1 of 1 tenants");
    }

    @Test
    void anEmptyTenantLosesItsIndexAndWhereEnabledAllElse() throws IOException {
        BlockMeta a = put(A);
        poller.poll();
        assertThat(objects.get("a/index.pb.zst")).isNotEmpty();
        store.delete(A, a.blockId());
        objects.put("a/" + UUID.randomUUID() + "/data.parquet", "left".getBytes(UTF_8));
        poller.poll();
        assertThat(objects.list("a/")).hasSize(1);
        assertThat(list.tenants()).isEmpty();

        PollSettings deleting =
                new PollSettings(
                        Duration.ofMinutes(5),
                        50,
                        1,
                        true,
                        Duration.ZERO,
                        Duration.ZERO,
                        1,
                        1,
                        true,
                        Duration.ofHours(1));
        BlockListPoller deleter = poller(deleting, true);
        deleter.poll();
        deleter.poll();
        assertThat(objects.list("a/")).as("too young").hasSize(1);
        String redaction = BlockStore.key(A, UUID.randomUUID(), BlockFiles.REDACTION);
        objects.put(redaction, new byte[1]);
        clock.advance(Duration.ofHours(2));
        deleter.poll();
        deleter.poll();
        assertThat(objects.list("a/")).as("a redaction is open").hasSize(2);
        objects.delete(redaction);
        deleter.poll();
        deleter.poll();
        assertThat(objects.list("a/")).isEmpty();
    }

    @Test
    void aClockThatIsAheadDoesNotDeleteATenantsFirstBlockDuringItsUpload() throws IOException {
        PollSettings deleting =
                new PollSettings(
                        Duration.ofMinutes(5), 50, 1, true, Duration.ZERO, Duration.ZERO, 1, 1, true, Duration.ofHours(1));
        BlockListPoller deleter = poller(deleting, true);
        String block = "a/" + UUID.randomUUID();
        objects.put(block + "/data.parquet", new byte[1]);
        clock.advance(Duration.ofHours(2));
        deleter.poll();
        objects.put(block + "/bloom-0", new byte[1]);
        clock.advance(Duration.ofHours(2));
        deleter.poll();
        assertThat(objects.list("a/")).hasSize(2);
    }

    /** One that looks at the blocks before it has read the meta of the first, say. */
    @Test
    void aPollThatIsTooEarlyForAMergedBlockLooksAgain() throws IOException {
        BlockMeta input = put(A);
        BlockMeta[] merged = new BlockMeta[1];
        objects.failWhen(
                (operation, key) -> {
                    if (operation.equals("get") && merged[0] == null) {
                        merged[0] = put(A, input.blockId());
                        store.markCompacted(A, input.blockId());
                    }
                });
        poller.poll();
        assertThat(list.blocks(A).live()).containsExactly(merged[0]);
        assertThat(list.blocks(A).compacted()).hasSize(1);
    }

    @Test
    void blocksThatAreCompactedWithoutAnySuccessorArePolledToo() throws IOException {
        put(A);
        AtomicInteger listings = new AtomicInteger();
        objects.failWhen(
                (operation, key) -> {
                    if (operation.equals("list") && key.equals("a/")) {
                        assertThat(listings.incrementAndGet()).as("listings").isLessThan(100);
                        store.markCompacted(A, put(A).blockId());
                    }
                });
        poller.poll();
        assertThat(listings.get()).isBetween(2, 10);
        assertThat(list.blocks(A).compacted()).hasSize(listings.get());
    }

    @Test
    void aListIsRefreshedOnceForBlocksThatAreGone() throws IOException {
        BlockMeta deleted = put(A);
        BlockMeta other = put(A);
        poller.poll();
        store.delete(A, deleted.blockId());
        BlockMeta merged = put(A, deleted.blockId());
        AtomicInteger listings = new AtomicInteger();
        objects.failWhen(
                (operation, key) -> {
                    if (operation.equals("list")) {
                        listings.incrementAndGet();
                    }
                });
        list.refresh(A, Set.of(deleted.blockId()));
        list.refresh(A, Set.of(deleted.blockId()));
        assertThat(listings).hasValue(1);
        assertThat(list.blocks(A).live()).containsExactlyInAnyOrder(other, merged);
    }

    private BlockMeta put(TenantId tenant, UUID... replaces) throws IOException {
        BlockMeta meta =
                new BlockMeta(
                        "vParquet5",
                        UUID.randomUUID(),
                        tenant.value(),
                        Instant.parse("2026-01-01T00:00:00Z"),
                        Instant.parse("2026-01-01T00:00:30Z"),
                        7,
                        1000,
                        0,
                        1,
                        1,
                        200,
                        List.of(),
                        1,
                        List.of(replaces),
                        List.of(),
                        0,
                        HashRange.ALL);
        String key = BlockStore.key(tenant, meta.blockId(), BlockStore.META);
        objects.put(key, BlockMetaJson.write(meta));
        return meta;
    }

    @Test
    void forgetsTheDeletedInputsOfAMergeAfterADay() throws IOException {
        BlockMeta input = put(A);
        UUID deleted = UUID.randomUUID();
        clock.advance(Duration.ofDays(1_000)); // old spans, merged only now
        store.publish(put(A).withReplaces(List.of(input.blockId(), deleted)));
        clock.advance(Duration.ofHours(23));
        poller.poll();
        assertThat(list.blocks(A).isReplaced(deleted)).isTrue();
        clock.advance(Duration.ofHours(2));
        poller.poll();
        assertThat(list.blocks(A).isReplaced(deleted)).isFalse();
        assertThat(list.blocks(A).unmarked()).containsExactly(input);
    }

    @Test
    void ownFoldersLookLikeEmptyTenantsToTempo() throws IOException {
        objects.put("@index/a/catalog", new byte[1]);
        store.writeIndexesOfOwnFolders(clock.instant());
        assertThat(TenantIndexCodec.readJson(objects.get("@index/index.json.gz"), ""))
                .isEqualTo(new TenantIndex(clock.instant(), TenantBlocks.NONE));
        assertThat(objects.listFolders("")).containsExactly("@index");
    }

    @Test
    void foldersOfOtherUsersHideNoBlocks() throws IOException {
        BlockMeta live = put(A);
        put(B);
        put(new TenantId("backup"));
        objects.failWhen(
                (_, key) -> {
                    if (key.startsWith("b")) {
                        throw new AccessDeniedException(key);
                    }
                });
        poller.poll();
        assertThat(list.known(A).blocks().live()).containsExactly(live);
        assertThat(list.known(B).missing()).isNotEmpty();
        assertThat(OutcomeCounter.failingTasks(registry)).singleElement().matches(task -> task.counts().reason().contains("permission denied"));
    }

    @Test
    void listThatIsTooOldAfterASleepIsPolledAtOnce() throws IOException {
        put(A);
        try (poller) {
            poller.start();
            clock.advance(Duration.ofHours(9));
            assertThat(list.known(A).missing()).isNotEmpty();
            Eventually.until("a poll", () -> list.isCurrent(A));
        }
    }
}
