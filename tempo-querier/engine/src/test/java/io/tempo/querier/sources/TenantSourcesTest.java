package io.tempo.querier.sources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.recent.RecentData;
import io.tempo.core.recent.RecentView;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockListPoller;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.MutableClock;
import io.tempo.core.testing.Ownerships;
import io.tempo.core.testing.TestBlocks;
import io.tempo.querier.frontend.FixedView;
import io.tempo.querier.job.ExcludedStoredBlocks;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** What an answer is said to be without, because the list of blocks cannot be relied on. */
class TenantSourcesTest {

    private static final TenantId A = new TenantId("a");
    private static final TenantId B = new TenantId("b");
    private static final Duration INTERVAL = TestBlocks.DEFAULT_POLLING.interval();

    private final MutableClock clock = new MutableClock(Instant.parse("2026-01-01T00:00:00Z"));
    private final FaultyObjectStore objects = new FaultyObjectStore(new MemoryObjectStore(clock));
    private final BlockList blocks = new BlockList(clock);
    private final BlockListPoller poller =
            new BlockListPoller(
                    new BlockStore(objects, 1 << 20, 1 << 20, new ColumnCache(1 << 20)),
                    blocks,
                    TestBlocks.DEFAULT_POLLING,
                    tenant -> true,
                    clock,
                    new SimpleMeterRegistry());

    @BeforeEach
    void bothTenantsExist() throws IOException {
        objects.put("a/some-object", "a".getBytes(UTF_8));
        objects.put("b/some-object", "b".getBytes(UTF_8));
    }

    /** The blocks of a tenant, or the tenants, cannot be listed. */
    private void failListing(String prefix) {
        objects.failWhen(
                (operation, key) -> {
                    if (operation.equals("list") && key.equals(prefix)) {
                        throw new IOException("unreachable");
                    }
                });
    }

    private List<String> missing(TenantId tenant) {
        RecentSource recent =
                new RecentSource.Partitions(() -> Ownerships.withoutOwners(1));
        try (TenantSources sources = TenantSources.open(tenant, recent, blocks, clock.instant())) {
            return sources.missing();
        }
    }

    @Test
    void aTenantWhoseBlocksWereNeverListedLacksThem() throws IOException {
        failListing("a/");
        poller.poll();
        assertThat(missing(A)).singleElement().asString().contains("tenant a", "not known");
        assertThat(missing(B)).isEmpty();
        objects.heal();
        poller.poll();
        assertThat(missing(A)).isEmpty();
    }

    @Test
    void allTenantsLackTheirBlocksUntilAPollSucceeds() throws IOException {
        failListing("");
        assertThatThrownBy(poller::poll).hasMessage("unreachable");
        assertThat(missing(A)).singleElement().asString().contains("tenant a", "not known");
        objects.heal();
        poller.poll();
        assertThat(missing(A)).isEmpty();
    }

    @Test
    void aTenantThatCouldNotBePolledForLongLacksWhatCameSince() throws IOException {
        poller.poll();
        failListing("a/");
        for (int polls = 1; polls <= 3; polls++) {
            clock.advance(INTERVAL);
            poller.poll();
            assertThat(missing(A)).as("after %d polls", polls).isEmpty();
        }
        clock.advance(INTERVAL);
        poller.poll();
        assertThat(missing(A))
                .singleElement()
                .asString()
                .contains("tenant a", "since 2026-01-01T00:00:00Z");
        assertThat(missing(B)).isEmpty();
        objects.heal();
        poller.poll();
        assertThat(missing(A)).isEmpty();
    }

    @Test
    void allTenantsLackWhatCameSinceTheLastPollThatSucceeded() throws IOException {
        poller.poll();
        clock.advance(INTERVAL.multipliedBy(4));
        assertThat(missing(A)).singleElement().asString().contains("since 2026-01-01T00:00:00Z");
        assertThat(missing(B)).hasSize(1);
        poller.poll();
        assertThat(missing(A)).isEmpty();
    }

    // ---- blocks that were merged ----

    private static BlockMeta block(UUID id, int level, UUID... replaces) {
        return new BlockMeta(
                "vParquet5",
                id,
                "a",
                Instant.parse("2025-12-31T23:00:00Z"),
                Instant.parse("2025-12-31T23:30:00Z"),
                7,
                1000,
                level,
                1,
                1,
                200,
                List.of(),
                1,
                List.of(replaces),
                List.of(),
                0,
                HashRange.ALL);
    }

    @Test
    void liveStoresKnowWhichSectionsAMergedBlockHas() {
        UUID gone = new UUID(1, 1);
        UUID alive = new UUID(1, 2);
        blocks.add(A, block(alive, 0));
        blocks.add(A, block(new UUID(2, 1), 1, gone));
        RecentSource recent =
                new RecentSource.Partitions(() -> Ownerships.withoutOwners(1));
        try (TenantSources sources = TenantSources.open(A, recent, blocks, clock.instant())) {
            ExcludedStoredBlocks stored = sources.partitions().getFirst().stored();
            assertThat(stored.contains(gone)).isTrue();
            assertThat(stored.contains(alive)).isTrue();
            assertThat(stored.contains(new UUID(1, 3))).isFalse();
            assertThat(sources.blocks()).hasSize(2);
        }
    }

    /** Recent data that has one block to come, which is written when somebody has looked at it. */
    private static final class OneLook implements RecentData {
        private final UUID segment;
        private int opened;
        private int closed;

        OneLook(UUID segment) {
            this.segment = segment;
        }

        @Override
        public RecentView open(TenantId tenant) {
            Set<UUID> ids = opened++ == 0 ? Set.of(segment) : Set.of();
            return new FixedView(ids, List.of(), () -> closed++);
        }
    }

    @Test
    void aViewWhoseSpansWereMergedBeforeTheListWasReadIsOpenedAgain() {
        UUID segment = new UUID(1, 1);
        blocks.add(A, block(new UUID(2, 1), 1, segment));
        OneLook recent = new OneLook(segment);
        try (TenantSources sources =
                TenantSources.open(A, new RecentSource.InProcess(recent), blocks, clock.instant())) {
            assertThat(sources.blocks()).hasSize(1);
            assertThat(recent.opened).isEqualTo(2);
            assertThat(recent.closed).isEqualTo(1);
        }
        assertThat(recent.closed).isEqualTo(2);
    }
}
