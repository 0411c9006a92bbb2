package io.tempo.core.storage.blocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.MutableClock;
import io.tempo.core.testing.TestBlocks;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;

/** What a starting process takes from the stored index of a tenant with many blocks. */
class FirstPollTest {
    private static final TenantId TENANT = new TenantId("a");
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    private final MutableClock clock = new MutableClock(START);
    private final FaultyObjectStore objects = new FaultyObjectStore(new MemoryObjectStore(clock));
    private final BlockStore store = new BlockStore(objects, 0, 0, new ColumnCache(0));
    private final Queue<String> requests = new ConcurrentLinkedQueue<>();
    private final List<BlockMeta> published = new ArrayList<>();

    @ParameterizedTest
    @ValueSource(ints = {1_000, 4_000})
    void aSchedulerReadsOnlyTheMetasThatTheIndexLacks(int blocks) throws IOException {
        publishAndIndex(blocks);
        BlockMeta added = publish(1, List.of());
        BlockMeta marked = published.removeFirst();
        store.markCompacted(TENANT, marked.blockId());
        clock.advance(Duration.ofDays(30));

        BlockList list = firstPoll(true, false);

        assertThat(list.blocks(TENANT).live())
                .hasSameSizeAs(published)
                .allMatch(Set.copyOf(published)::contains);
        assertThat(requests.stream().filter(request -> request.startsWith("get")))
                .containsExactlyInAnyOrder(
                        "get a/index.pb.zst",
                        "get a/" + added.blockId() + "/meta.json",
                        "get a/" + marked.blockId() + "/meta.compacted.json");
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 4_000})
    void aFrontendReadsOnlyAFreshIndex(int blocks) throws IOException {
        publishAndIndex(blocks);

        assertThat(firstPoll(false, true).blocks(TENANT).live())
                .hasSameSizeAs(published)
                .allMatch(Set.copyOf(published)::contains);
        assertThat(requests.stream().filter(request -> request.contains(" a/")))
                .containsExactly("get a/index.pb.zst");
    }

    @Test
    void othersListAndSoDoesAFrontendIfTheIndexIsOld() throws IOException {
        publishAndIndex(TenantBlockPoller.MANY_BLOCKS);
        publish(1, List.of());
        assertThat(firstPoll(false, false).blocks(TENANT).live())
                .hasSameSizeAs(published)
                .allMatch(Set.copyOf(published)::contains);

        publish(1, List.of());
        clock.advance(TestBlocks.DEFAULT_POLLING.interval());
        assertThat(firstPoll(false, true).blocks(TENANT).live())
                .hasSameSizeAs(published)
                .allMatch(Set.copyOf(published)::contains);
    }

    @Test
    void anIndexOfTempoDoesNotHideWhatABlockReplaces() throws IOException {
        BlockMeta input = publish(1, List.of());
        publish(2, List.of(input.blockId()));
        publishAndIndex(TenantBlockPoller.MANY_BLOCKS);
        List<BlockMeta> ofTempo = new ArrayList<>();
        for (BlockMeta meta : published) {
            var json = BlockMetaJson.toJsonNode(meta).remove(List.of("bloomChecksums", "replaces"));
            ofTempo.add(BlockMetaJson.fromJsonNode(json, "the meta"));
        }
        store.writeIndex(
                TENANT, new TenantIndex(clock.instant(), new TenantBlocks(ofTempo, List.of())));

        assertThat(firstPoll(true, false).blocks(TENANT).unmarked()).containsExactly(input);
    }

    @Test
    void aMetaThatWasWrittenAfterTheIndexIsRead() throws IOException {
        publishAndIndex(TenantBlockPoller.MANY_BLOCKS);
        UUID damaged = published.getFirst().blockId();
        objects.put(BlockStore.key(TENANT, damaged, BlockStore.META), new byte[3]);

        assertThat(firstPoll(true, false).known(TENANT).missing())
                .singleElement()
                .asString()
                .contains(damaged.toString());
    }

    @Test
    void anInputThatComesBackFromABackupIsStillReplaced() throws IOException {
        BlockMeta input = publish(0, List.of());
        BlockMeta merged = publish(1, List.of(input.blockId()));
        store.delete(TENANT, input.blockId());
        clock.advance(Duration.ofDays(2));
        publishAndIndex(TenantBlockPoller.MANY_BLOCKS);
        assertThat(store.readIndex(TENANT).blocks().live())
                .contains(merged.withReplaces(List.of()));

        store.publish(input);

        assertThat(firstPoll(true, false).blocks(TENANT).unmarked()).containsExactly(input);
    }

    private void publishAndIndex(int blocks) throws IOException {
        for (int i = 0; i < blocks; i++) {
            publish(1, List.of());
        }
        clock.advance(Duration.ofMinutes(1));
        firstPoll(true, false);
        clock.advance(Duration.ofMinutes(1));
    }

    private BlockMeta publish(int level, List<UUID> replaces) throws IOException {
        UUID id =
                new UUID(
                        1,
                        published.isEmpty()
                                ? 0
                                : published.getLast().blockId().getLeastSignificantBits() + 1);
        Instant end = clock.instant();
        BlockMeta meta =
                new BlockMeta(
                        "vParquet5",
                        id,
                        "a",
                        end,
                        end,
                        1,
                        1,
                        level,
                        1,
                        1,
                        1,
                        List.of(),
                        1,
                        replaces,
                        List.of(7),
                        0,
                        new HashRange(1, 2, 3));
        store.publish(meta);
        published.add(meta);
        return meta;
    }

    private BlockList firstPoll(boolean builds, boolean isFrontend) throws IOException {
        requests.clear();
        objects.failWhen((operation, key) -> requests.add(operation + " " + key));
        BlockList list = new BlockList(clock);
        try (BlockListPoller poller =
                new BlockListPoller(
                        store,
                        list,
                        TestBlocks.DEFAULT_POLLING,
                        _ -> builds,
                        clock,
                        new SimpleMeterRegistry())) {
            if (isFrontend) {
                poller.startFromFreshIndexes();
            }
            poller.poll();
        }
        return list;
    }
}
