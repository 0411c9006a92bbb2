package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.Simulation.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.storage.DiskCapacity;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.blocks.BlockStore;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** A lasting fault on one block holds back only that block and its successors. */
class UndeletableBlocksTest {
    private static final Duration HOUR = Duration.ofHours(1);

    private final Simulation world =
            new Simulation("live_store: {max_block_bytes: 8000, complete_block_concurrency: 2}");
    private Simulation.Server server = world.new Server("a");

    @BeforeEach
    void keepForTenHours() {
        world.policies.put(TENANT, Simulation.keepFor(HOUR.multipliedBy(10), "block_retention"));
        server.turn();
    }

    @Test
    void aDamagedMarkerHoldsBackOnlyTheSuccessor() throws IOException {
        BlockMeta input = world.block(1);
        BlockMeta successor = mergeWith(2);
        world.objects.put(key(input, BlockStore.SUCCESSOR), new byte[0]);
        pass(2);
        world.block(11);
        BlockMeta unrelated = mergeWith(12);

        pass(14);

        assertThat(stored(input, successor, unrelated)).containsExactly(input, successor);
        assertThat(server.metrics.get("tempodb_retention_errors_total").counter().count())
                .isPositive();

        world.objects.delete(key(input, BlockStore.SUCCESSOR));
        pass(2);
        assertThat(stored(input, successor)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"put,expired.json", "rename,meta", "list,''", "delete,data.parquet"})
    void otherBlocksExpireAndAreDeleted(String failing, String file) throws IOException {
        List<BlockMeta> blocks = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            blocks.add(world.block(i + 1));
            pass(1);
        }
        world.block(11);
        BlockMeta merged = mergeWith(12);
        fail(failing, key(blocks.get(1), file));

        pass(14);

        world.objects.heal();
        blocks.add(merged);
        assertThat(stored(blocks.toArray(BlockMeta[]::new))).containsExactly(blocks.get(1));
    }

    @Test
    void aFailedDeletionIsShownAndRetriedInEachPass() throws IOException {
        BlockMeta block = world.block(1);
        fail("delete", key(block, BlockStore.DATA));
        pass(14);
        world.pass(Duration.ofMinutes(1));
        server.turn();
        assertThat(server.failures()).singleElement().asString().contains("retention", "denied");

        world.objects.heal();
        world.pass(Duration.ofMinutes(1));
        server.turn();
        assertThat(server.failures()).isEmpty();
        assertThat(stored(block)).isEmpty();
    }

    @Test
    void aCommitThatFailsIsShownUntilItSucceeds() throws IOException {
        BlockMeta input = world.block(1);
        world.block(2);
        fail("rename", key(input, "meta"));
        pass(1);
        server.workAll();
        server.turn();
        assertThat(server.failures()).singleElement().asString().contains("committing", "denied");

        world.objects.heal();
        server.turn();
        assertThat(server.failures()).isEmpty();
    }

    @Test
    void anUnreadableExpiryMarkerKeepsOnlyItsBlock() throws IOException {
        BlockMeta first = world.block(1);
        pass(5);
        BlockMeta second = world.block(2);
        pass(6);
        assertThat(world.spans()).containsExactly(2L);
        fail("get", key(first, "expired.json"));
        server.scheduler.close();
        server = world.new Server("b");

        pass(10);

        assertThat(stored(first, second)).containsExactly(first);
    }

    @Test
    void anUnwritableRecordOfDeletedBlocksKeepsNoMergedBlock() throws IOException {
        world.block(1);
        BlockMeta merged = mergeWith(2);
        pass(3);
        BlockMeta received = world.block(11);
        pass(1);
        world.objects.failWhen((operation, key) -> {
            if (operation.startsWith("put") && key.contains("deleted")) {
                throw new IOException("access denied");
            }
        });
        world.policies.put(TENANT, Simulation.keepFor(HOUR, "block_retention"));

        pass(28);

        assertThat(stored(merged, received)).containsExactly(received);
    }

    @Test
    void undeletableRemainsKeepNoOthers() throws IOException {
        List<UUID> remains = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            remains.add(world.unpublishedBlock(i + 1));
        }
        fail("delete", BlockStore.key(TENANT, remains.get(1), ""));

        pass(28);

        assertThat(world.objects.listFolders(TENANT + "/"))
                .singleElement()
                .asString()
                .contains(remains.get(1).toString());
    }

    @Test
    void aFullDiskIsFreedDespiteAnUndeletableBlock() throws IOException {
        world.policies.put(
                TENANT,
                Simulation.keep(new RetentionPolicy(Duration.ZERO, "", List.of(), 0, true)));
        BlockMeta input = world.block(1);
        mergeWith(2);
        world.objects.put(key(input, BlockStore.SUCCESSOR), new byte[0]);
        pass(2);
        BlockMeta old = world.block(11);
        pass(2);
        // The newest bytes always stay.
        BlockMeta newest = world.block(21);
        world.objects.put(key(newest, "bloom-1"), new byte[1 << 20]);
        server.poller.poll();
        long capacity = usedBytes();
        world.disk = () -> new DiskCapacity.Room(1 << 20, capacity - usedBytes());

        server.scheduler.watchDisk();

        assertThat(stored(input, old, newest)).containsExactly(input, newest);
    }

    /** Merges the block that was just written with a new one. */
    private BlockMeta mergeWith(long span) throws IOException {
        UUID added = world.block(span).blockId();
        world.pass(Duration.ofMinutes(10));
        server.poller.poll();
        server.turn();
        server.workAll();
        return world.live().stream()
                .filter(block -> block.replaces().contains(added))
                .findAny()
                .orElseThrow();
    }

    private long usedBytes() throws IOException {
        return world.objects.list(TENANT + "/").stream().mapToLong(ObjectInfo::size).sum();
    }

    private void pass(int hours) throws IOException {
        for (int i = 0; i < hours; i++) {
            world.pass(HOUR);
            server.poller.poll();
            server.turn();
        }
    }

    private void fail(String failing, String prefix) {
        world.objects.failWhen((operation, key) -> {
            if (operation.equals(failing) && key.startsWith(prefix)) {
                throw new IOException("access to " + key + " is denied");
            }
        });
    }

    private List<BlockMeta> stored(BlockMeta... blocks) throws IOException {
        List<BlockMeta> stored = new ArrayList<>();
        for (BlockMeta block : blocks) {
            if (world.store().has(TENANT, block.blockId(), BlockStore.DATA)) {
                stored.add(block);
            }
        }
        return stored;
    }

    private static String key(BlockMeta block, String file) {
        return BlockStore.key(TENANT, block.blockId(), file);
    }
}
