package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.Simulation.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.scheduler.state.MergeLimits;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.backend.scheduler.state.SchedulerSettings;
import io.tempo.core.block.BlockLineage;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockOrigin;
import io.tempo.core.config.OverrideLimits.TraceRetention;
import io.tempo.core.model.HashRange;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.TenantBlocks;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;

/** Compaction of small blocks across windows, when the store has many blocks. */
class ManyBlocksTest {

    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration DAY = Duration.ofDays(1);
    private static final Duration RETENTION = Duration.ofDays(14);
    private static final MergeLimits LIMITS = new MergeLimits(HOUR, 1 << 30, 1 << 30, 2, 4, 0);

    /** The mean time between the blocks of a quiet tenant among thousands. */
    private static final Duration TRICKLE = Duration.ofMinutes(11);

    private final Simulation world = new Simulation();

    private Simulation.Server start(int manyBlocks) {
        world.manyBlocks = manyBlocks;
        world.policies.put(TENANT, Simulation.keepFor(RETENTION, ""));
        Simulation.Server server = world.new Server("a");
        server.turn();
        return server;
    }

    private void pass(Simulation.Server server, Duration time) throws IOException {
        world.pass(time);
        server.poller.poll();
        server.turn();
    }

    @Test
    @FullSuite
    void fiveThousandQuietTenantsFitIntoTheBlockListForTheWholeRetention() throws IOException {
        Simulation.Server server = start(0);
        List<Instant> received = new ArrayList<>();
        for (long left = RETENTION.plusDays(2).dividedBy(TRICKLE); left > 0; left--) {
            Instant end = world.clock.instant();
            received.add(end);
            server.store.publish(
                    meta(
                            UUID.randomUUID(),
                            new BlockLineage(
                                    end, end, 0, 0, 1, List.of(), "", BlockOrigin.RECEIVED, false),
                            1));
            pass(server, TRICKLE);
            mergeMetas(server);

            TenantBlocks blocks = server.list.blocks(TENANT);
            Instant oldest = world.clock.instant().minus(RETENTION);
            assertThat(blocks.ids().size()).isLessThan(240_000 / 5_000);
            assertThat(blocks.live().stream().mapToInt(b -> b.replaces().size()).sum())
                    .isLessThan(350);
            Instant first =
                    blocks.live().stream().map(BlockMeta::startTime).min(Instant::compareTo).get();
            assertThat(first).isAfter(oldest.minus(DAY));
            assertThat(received.stream().filter(first::isAfter).allMatch(oldest::isAfter)).isTrue();
            assertThat(blocks.live().stream().mapToLong(BlockMeta::totalObjects).sum())
                    .isEqualTo(received.stream().filter(time -> !time.isBefore(first)).count());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {32, 256})
    void deletingABlockTakesTwoRequestsAndAShareOfABatch(int blocks) throws IOException {
        world.tiered = true;
        Simulation.Server server = start(SchedulerSettings.MANY_BLOCKS);
        publishReceived(server, blocks);
        pass(server, Duration.ofMinutes(10));
        mergeMetas(server);
        assertThat(server.list.blocks(TENANT).compacted()).hasSize(blocks);
        AtomicInteger requests = new AtomicInteger();
        world.objects.failWhen((operation, key) -> {
            if (key.matches("tenant/.*/.*") && !operation.equals("delete")) {
                requests.incrementAndGet();
            }
        });

        pass(server, HOUR.multipliedBy(2));

        assertThat(server.list.blocks(TENANT).compacted()).isEmpty();
        assertThat(world.objects.list("tenant/"))
                .noneMatch(object -> object.key().endsWith(BlockStore.SUCCESSOR));
        assertThat(requests.get()).isBetween(2 * blocks, 5 * blocks / 2);
        assertThat(world.objects.batches()).isEqualTo(3 * Math.ceilDiv(blocks, 128));
    }

    @Test
    void aBlockThatCannotBeDeletedKeepsItsMetaAndDoesNotStopItsBatch() throws IOException {
        Simulation.Server server = start(SchedulerSettings.MANY_BLOCKS);
        List<UUID> blocks = publishReceived(server, 4);
        pass(server, Duration.ofMinutes(10));
        mergeMetas(server);
        String marker = BlockStore.key(TENANT, blocks.get(0), BlockStore.SUCCESSOR);
        String data = BlockStore.key(TENANT, blocks.get(1), BlockStore.DATA);
        world.objects.failWhen((operation, key) -> {
            if (operation.equals("delete") && List.of(marker, data).contains(key)) {
                throw new IOException("locked");
            }
        });

        pass(server, HOUR.multipliedBy(2));

        assertThat(server.store.list(TENANT).compacted()).containsOnlyKeys(blocks.subList(0, 2));
        assertThat(server.store.has(TENANT, blocks.get(0), BlockStore.DATA))
                .as("a block that could still be restored is whole")
                .isTrue();
        world.objects.heal();
        pass(server, HOUR.multipliedBy(2));
        assertThat(server.store.list(TENANT).compacted()).isEmpty();
    }

    private List<UUID> publishReceived(Simulation.Server server, int count) throws IOException {
        List<UUID> ids = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Instant end = world.clock.instant().plusSeconds(i);
            BlockMeta block =
                    meta(
                            new UUID(7, i),
                            new BlockLineage(
                                    end, end, 0, 0, 1, List.of(), "", BlockOrigin.RECEIVED, false),
                            1);
            world.objects.put(
                    BlockStore.key(TENANT, block.blockId(), BlockStore.DATA), new byte[1]);
            server.store.publish(block);
            ids.add(block.blockId());
        }
        return ids;
    }

    /** Does all jobs on metas alone: writing thousands of real blocks would take a minute. */
    private void mergeMetas(Simulation.Server server) throws IOException {
        for (Optional<BlockJob> next = server.scheduler.next("a");
                next.isPresent();
                next = server.scheduler.next("a")) {
            BlockJob job = next.get();
            BlockMeta merged =
                    meta(
                            job.output(),
                            BlockLineage.of(job.inputs()),
                            job.inputs().stream().mapToLong(BlockMeta::totalObjects).sum());
            String data = BlockStore.key(TENANT, job.output(), BlockStore.DATA);
            world.objects.put(data, new byte[(int) merged.size()]);
            server.scheduler.report(job.id(), new BlockJobResult.Rewritten(merged));
        }
    }

    private static BlockMeta meta(UUID id, BlockLineage lineage, long traces) {
        return new BlockMeta(
                "vParquet5",
                id,
                TENANT.value(),
                lineage.start(),
                lineage.end(),
                traces,
                38_000 + traces * 1000,
                lineage.level(),
                1,
                1,
                100,
                List.of(),
                1,
                lineage.replaces(),
                List.of(),
                0,
                HashRange.ALL);
    }

    @Test
    void windowsWidenOnlyWithManyBlocksAndKeepSparedBlocksApart() throws IOException {
        Simulation.Server server = start(4);
        Instant since = world.clock.instant();
        world.block(since.minus(HOUR.multipliedBy(2)), 1);
        world.block(since.minus(HOUR), 2);
        world.block(since.plus(HOUR), 3);
        world.block(since.plus(HOUR.multipliedBy(2)), 4);
        pass(server, DAY.multipliedBy(2));
        assertThat(server.workAll()).isZero();

        world.block(5);
        pass(server, HOUR);
        assertThat(server.workAll()).isEqualTo(2);
        assertThat(world.spans()).containsExactly(1L, 2L, 3L, 4L, 5L);

        pass(server, RETENTION);
        assertThat(world.spans()).containsExactly(1L, 2L);
    }

    @Test
    void theShortestRetentionBoundsTheWindows() {
        assertThat(hours(Duration.ZERO)).containsExactly(6L, 24L);
        assertThat(hours(DAY.multipliedBy(90))).containsExactly(6L, 24L);
        assertThat(hours(DAY.multipliedBy(7))).containsExactly(6L, 12L);
        assertThat(hours(DAY.multipliedBy(2))).containsExactly(2L, 2L);
        assertThat(hours(HOUR)).containsExactly(1L, 1L);
        assertThat(hours(RETENTION, new TraceRetention("{}", DAY))).containsExactly(1L, 1L);
    }

    private static List<Long> hours(Duration retention, TraceRetention... rules) {
        WideCompactionWindows windows =
                WideCompactionWindows.of(
                        LIMITS, new RetentionPolicy(retention, "", List.of(rules), 0, false));
        return List.of(windows.recent().toHours(), windows.old().toHours());
    }

    @Test
    void aMergedBlockIsAtMostAHundredthOfTheSizeLimit() {
        RetentionPolicy limited = new RetentionPolicy(RETENTION, "", List.of(), 400_000, false);

        assertThat(WideCompactionWindows.of(LIMITS, limited).smallBytes()).isEqualTo(1000);
    }
}
