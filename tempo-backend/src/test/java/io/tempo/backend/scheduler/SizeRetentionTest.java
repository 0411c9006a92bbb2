package io.tempo.backend.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.server.Server;

import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.DiskCapacity;
import io.tempo.core.storage.ObjectInfo;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

class SizeRetentionTest {

    private static final Duration HOUR = Duration.ofHours(1);
    private static final long GB = 1L << 30;

    private final Simulation world = new Simulation();

    /** Blocks that are too far apart to be merged. */
    private BlockMeta blocks(int count) throws IOException {
        BlockMeta last = null;
        for (int span = 1; span <= count; span++) {
            world.pass(HOUR);
            last = world.block(span);
        }
        return last;
    }

    private static CompactionPolicy policy(long maxBytes, boolean yieldsToFullDisk) {
        return Simulation.keep(
                new RetentionPolicy(Duration.ZERO, "", List.of(), maxBytes, yieldsToFullDisk));
    }

    @Test
    void theOldestBlocksOfATenantGo() throws IOException {
        long size = world.storedBytes(blocks(4));
        world.policies.put(Simulation.TENANT, policy(2 * size + size / 2, false));
        world.new Server("a").turn();

        assertThat(world.spans()).containsExactly(3L, 4L);
    }

    @Test
    void blocksThatFitExactlyAreKept() throws IOException {
        for (int count : new int[] {3, 70}) {
            Simulation small = new Simulation("");
            long bytes = 0;
            for (int span = 1; span <= count; span++) {
                small.pass(HOUR);
                bytes += small.storedBytes(small.block(span));
            }
            small.policies.put(Simulation.TENANT, policy(bytes, false));
            Simulation.Server server = small.new Server("a");
            server.turn();
            assertThat(small.live()).hasSize(count);

            small.policies.put(Simulation.TENANT, policy(bytes - 1, false));
            server.turn();
            assertThat(small.live()).hasSize(count - 1);
        }
    }

    @Test
    void theOldestBlocksOfAllGo() throws IOException {
        long limit = world.storedBytes(blocks(1)) * 5 / 2;
        Simulation small =
                new Simulation("backend_worker: {compaction: {max_bytes: %dB}}".formatted(limit));
        for (int span = 1; span <= 4; span++) {
            small.pass(HOUR);
            small.block(span);
        }
        small.new Server("a").turn();

        assertThat(small.spans()).containsExactly(3L, 4L);
    }

    /** On a disk of 100 kB, of which 32 kB are to be free. */
    private static Simulation onSmallDisk(boolean mayTakeAll) throws IOException {
        Simulation small =
                new Simulation(
                        "live_store: {max_block_bytes: 8000, complete_block_concurrency: 2}");
        small.policies.put(Simulation.TENANT, policy(0, mayTakeAll));
        for (int span = 1; span <= 5; span++) {
            small.pass(HOUR);
            small.block(span);
        }
        return small;
    }

    private static final int DISK_BYTES = 100_000;

    @Test
    void aFullDiskTakesBackWhatMergesLeftAndThenTheOldestBlocks() throws IOException {
        Simulation small = onSmallDisk(true);
        small.room = new DiskCapacity.Room(DISK_BYTES, DISK_BYTES);
        Simulation.Server server = small.new Server("a");
        BlockMeta input = small.block(6);
        server.turn();
        assertThat(server.workAll()).isEqualTo(1);
        String folder = "tenant/" + input.blockId() + "/";
        small.pass(Duration.ofMinutes(1));
        long[] capacity = {used(small) + 32_000};
        small.disk = () -> new DiskCapacity.Room(DISK_BYTES, capacity[0] - used(small));
        server.scheduler.watchDisk();
        assertThat(small.objects.list(folder)).isNotEmpty();

        capacity[0]--;
        server.scheduler.watchDisk();
        assertThat(small.objects.list(folder)).isEmpty();
        assertThat(small.spans()).containsExactly(1L, 2L, 3L, 4L, 5L, 6L);

        capacity[0] = used(small) + 31_999;
        server.scheduler.watchDisk();
        assertThat(small.spans()).containsExactly(2L, 3L, 4L, 5L, 6L);

        capacity[0] = 0;
        server.scheduler.watchDisk();
        assertThat(server.list.blocks(Simulation.TENANT).compacted()).isEmpty();
        assertThat(small.spans()).as("as much as is to be free").containsExactly(4L, 5L, 6L);
    }

    private static long used(Simulation simulation) throws IOException {
        return simulation.objects.list("").stream().mapToLong(ObjectInfo::size).sum();
    }

    @Test
    void deletingPausesWhileItFreesNothing() throws IOException {
        Simulation small = onSmallDisk(true);
        for (int span = 6; span <= 9; span++) {
            small.pass(HOUR);
            small.block(span);
        }
        Simulation.Server server = small.new Server("a");
        server.turn();
        small.room = new DiskCapacity.Room(DISK_BYTES, 1000);
        for (int i = 0; i < 9; i++) {
            server.scheduler.watchDisk();
            small.pass(Duration.ofMinutes(1));
        }
        assertThat(small.live()).hasSize(7);

        long capacity = used(small) + 16_000; // the snapshot is gone
        small.disk = () -> new DiskCapacity.Room(DISK_BYTES, capacity - used(small));
        server.scheduler.watchDisk();
        assertThat(small.live()).hasSize(5);
    }

    @Test
    void aTenantThatMayNotBeDeletedFromCostsOthersNothing() throws IOException {
        Simulation small = new Simulation("backend_worker: {compaction: {max_bytes: 50KB}}");
        TenantId frozen = new TenantId("frozen");
        small.policies.put(frozen, new CompactionPolicy(true, HOUR, Simulation.KEEP.retention()));
        for (int span = 1; span <= 4; span++) {
            small.pass(HOUR);
            small.block(span);
            small.block(frozen, small.clock.instant(), span);
        }
        Simulation.Server server = small.new Server("a");

        server.turn();

        assertThat(small.spans()).containsExactly(3L, 4L);
        assertThat(server.store.list(frozen).live()).hasSize(4);
    }

    @Test
    void aFullDiskTakesNoLiveBlocksUnlessItMay() throws IOException {
        Simulation small = onSmallDisk(false);
        Simulation.Server server = small.new Server("a");
        server.turn();
        small.room = new DiskCapacity.Room(DISK_BYTES, 0);
        server.scheduler.watchDisk();

        assertThat(small.spans()).containsExactly(1L, 2L, 3L, 4L, 5L);
    }

    @Test
    void nothingIsMergedWithoutRoomForIt() throws IOException {
        world.block(1);
        world.block(2);
        Simulation.Server server = world.new Server("a");
        server.turn();
        world.room = new DiskCapacity.Room(100 * GB, 2 * GB);
        assertThat(server.workAll()).isZero();

        world.room = new DiskCapacity.Room(100 * GB, 3 * GB);
        world.pass(HOUR);
        assertThat(server.workAll()).isEqualTo(1);
    }
}
