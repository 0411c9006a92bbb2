package io.tempo.core.storage.blocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.MutableClock;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/** A poll shows each span of its tenant once, and deletes only what an empty tenant has left. */
final class TenantBlockPollerTest {

    private static final TenantId TENANT = new TenantId("a");
    private static final Duration TWO_DAYS = Duration.ofDays(2);

    private final MutableClock clock = new MutableClock(Instant.parse("2026-01-10T00:00:00Z"));
    private final FaultyObjectStore objects = new FaultyObjectStore(new MemoryObjectStore(clock));
    private final BlockStore store = new BlockStore(objects, 0, 0, new ColumnCache(0));
    private final BlockList list = new BlockList(clock);
    private int ids;

    private TenantBlockPoller poll(boolean fallback, boolean deleteEmptyTenants) {
        PollSettings settings =
                new PollSettings(
                        Duration.ofMinutes(5),
                        1,
                        1,
                        fallback,
                        /* staleTenantIndex= */ Duration.ofHours(1),
                        Duration.ZERO,
                        0,
                        0,
                        deleteEmptyTenants,
                        Duration.ofHours(12));
        return new TenantBlockPoller(
                store, list, settings, clock, new PollMetrics(new SimpleMeterRegistry(), clock));
    }

    private TenantBlocks listed() throws IOException {
        TenantBlockPoller.Result result = poll(true, false).list(TENANT);
        list.polled(TENANT, result.blocks(), result.damaged(), result.seenChanges());
        return result.blocks();
    }

    private static BlockMeta meta(UUID id, String tenant, int level, Instant start, Instant end) {
        return new BlockMeta(
                "vParquet5",
                id,
                tenant,
                start,
                end,
                1,
                1,
                level,
                1,
                1,
                1,
                List.of(),
                1,
                List.of(),
                List.of(7),
                0,
                new HashRange(1, 2, 3));
    }

    private BlockMeta publish(int level, Instant start, Instant end, BlockMeta... inputs)
            throws IOException {
        BlockMeta meta =
                meta(new UUID(0, ++ids), TENANT.value(), level, start, end)
                        .withReplaces(Stream.of(inputs).map(BlockMeta::blockId).toList());
        store.publish(meta);
        return meta;
    }

    private BlockMeta publish(int level, BlockMeta... inputs) throws IOException {
        return publish(level, clock.instant(), clock.instant(), inputs);
    }

    private void writeIndex(BlockMeta... live) throws IOException {
        store.writeIndex(
                TENANT,
                new TenantIndex(clock.instant(), new TenantBlocks(List.of(live), List.of())));
    }

    /** Polls twice, since only a second poll deletes. Each fails to write or delete the index. */
    private void pollWithFailingIndexWrites(TenantBlockPoller poll) throws IOException {
        for (int i = 0; i < 2; i++) {
            objects.failWhen((operation, key) -> {
                if (key.startsWith("a/index.")) {
                    objects.heal();
                    throw new IOException("no answer for " + key);
                }
            });
            poll.poll(TENANT, true);
        }
    }

    @Test
    void aTenantWithOldBlocksAndWithoutAnIndexIsNotDeleted() throws IOException {
        BlockMeta block = publish(0);
        clock.advance(TWO_DAYS);

        pollWithFailingIndexWrites(poll(true, true));

        assertThat(store.list(TENANT).live()).containsExactly(block.blockId());
    }

    @ParameterizedTest
    @CsvSource({
        "a/00000000-0000-0000-0000-000000000001/bloom-0, true, 0",
        "a/00000000-0000-0000-0000-000000000001/bloom-0, false, 1",
        "a/00000000-0000-0000-0000-000000000001/meta.json, true, 1",
        "a/note, true, 1",
        "a/index.pb.zst, true, 1",
        "a/index.json.gz, true, 1"
    })
    void anEmptyTenantIsDeletedOnlyOnRequestAndWithoutAnIndex(String key, boolean deletes, int left)
            throws IOException {
        objects.put(key, new byte[1]);
        clock.advance(TWO_DAYS);

        pollWithFailingIndexWrites(poll(true, deletes));

        assertThat(objects.list("a/")).hasSize(left);
    }

    @Test
    void withoutFallbackAnIndexIsUsedUntilItIsStale() throws IOException {
        BlockMeta indexed = publish(0);
        writeIndex(indexed);
        publish(0);
        TenantBlockPoller poll = poll(false, false);
        assertThat(poll.poll(TENANT, false).blocks().live()).containsExactly(indexed);

        clock.advance(Duration.ofMinutes(61));

        assertThatIOException()
                .isThrownBy(() -> poll.poll(TENANT, false))
                .withMessageContaining("is stale");
    }

    /** Only the third index was certainly listed after the block was written. */
    @Test
    void anOwnBlockIsListedUntilThreeDifferentIndexesLackIt() throws IOException {
        BlockMeta indexed = publish(0);
        BlockMeta own = publish(0);
        list.add(TENANT, own);
        TenantBlockPoller poll = poll(false, false);

        for (int index = 1; index <= 3; index++) {
            clock.advance(Duration.ofMinutes(5));
            writeIndex(indexed);
            for (int read = 0; read < 3; read++) {
                TenantBlockPoller.Result result = poll.poll(TENANT, false);
                list.polled(TENANT, result.blocks(), result.damaged(), result.seenChanges());
            }
            assertThat(list.blocks(TENANT).isLive(own.blockId())).isEqualTo(index < 3);
        }
    }

    @Test
    void theFirstPollOfAFrontendListsATenantWithFewBlocks() throws IOException {
        writeIndex(publish(0));
        publish(0);
        TenantBlockPoller poll = poll(true, false);
        poll.startFromFreshIndexes();

        assertThat(poll.poll(TENANT, false).blocks().live()).hasSize(2);
    }

    @Test
    void theFirstListingTakesNoMetaOfAnotherTenantOrOfLevel0FromTheIndex() throws IOException {
        BlockMeta merged = publish(1);
        BlockMeta rewritten = publish(0);
        while (ids < TenantBlockPoller.MANY_BLOCKS) {
            publish(1);
        }
        clock.advance(Duration.ofMinutes(1));
        writeIndex(
                meta(merged.blockId(), "other", 1, Instant.EPOCH, Instant.EPOCH),
                meta(rewritten.blockId(), "a", 0, Instant.EPOCH, Instant.EPOCH));

        assertThat(listed().live()).contains(merged, rewritten);
    }

    /** Otherwise it would count as a block without a successor. */
    @Test
    void aCompactedInputStaysReplacedAfterADay() throws IOException {
        BlockMeta input = publish(0);
        publish(1, input);
        store.markCompacted(TENANT, input.blockId());
        clock.advance(TWO_DAYS);

        assertThat(listed().isReplaced(input.blockId())).isTrue();
    }

    @Test
    void aDeletedInputStaysReplacedUntilADayAfterItsSpans() throws IOException {
        Instant end = clock.instant().plus(TWO_DAYS);
        BlockMeta input = publish(0, end, end);
        publish(1, end, end, input);
        store.delete(TENANT, input.blockId());
        clock.advance(TWO_DAYS);

        assertThat(listed().isReplaced(input.blockId())).isTrue();
    }

    @Test
    void twoMergesOfADeletedInputStayKnownAsAnOverlap() throws IOException {
        BlockMeta input = publish(0);
        publish(1, input);
        publish(1, input);
        store.delete(TENANT, input.blockId());
        clock.advance(TWO_DAYS);

        assertThat(listed().overlaps()).hasSize(1);
    }

    @Test
    void aBlockThatEndsBeforeItStartsDoesNotFailThePollOfAnOldOne() throws IOException {
        Instant now = clock.instant();
        publish(1, now, now.minusSeconds(1));
        listed();
        publish(0, now.minus(TWO_DAYS), now.minus(TWO_DAYS));

        assertThat(listed().live()).hasSize(2);
    }

    @Test
    void aBlockWhoseMarkingEndsDuringThePollIsListedOnce() throws IOException {
        BlockMeta block = publish(0);
        publish(1, block);
        store.markCompacted(TENANT, block.blockId());
        store.publish(block);
        objects.failWhen((operation, _) -> {
            if (operation.equals("get")) {
                objects.heal();
                objects.delete(BlockStore.key(TENANT, block.blockId(), BlockStore.META));
            }
        });

        assertThat(listed().compacted()).hasSize(1);
    }
}
