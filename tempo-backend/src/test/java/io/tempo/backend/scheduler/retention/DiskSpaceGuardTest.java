package io.tempo.backend.scheduler.retention;

import static io.tempo.backend.scheduler.state.SchedulerKit.DATA_BYTES;
import static io.tempo.backend.scheduler.state.SchedulerKit.TENANT;
import static io.tempo.backend.scheduler.state.SchedulerKit.disabled;
import static io.tempo.backend.scheduler.state.SchedulerKit.keep;
import static io.tempo.backend.scheduler.state.SchedulerKit.keepFor;
import static io.tempo.backend.scheduler.state.SchedulerKit.key;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.tempo.backend.scheduler.retention.ExpiredBlocks.Expiry;
import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.backend.scheduler.state.RetentionState.Cause;
import io.tempo.backend.scheduler.state.RetentionState.Hold;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerKit;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.storage.DiskCapacity;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;

/** A full disk deletes no more than it must. The disk is nearly full below 2.5 free blocks. */
final class DiskSpaceGuardTest {

    private static final long TOTAL_BYTES = 25L * DATA_BYTES;
    private static final CompactionPolicy YIELDING =
            keep(new RetentionPolicy(Duration.ZERO, "", List.of(), 0, true));

    private final List<BlockMeta> blocks = new ArrayList<>();
    private SchedulerKit kit;
    private ExpiredBlocks expired;
    private DiskSpaceGuard space;
    private long freeBytes;

    /** Whether deleting a block frees its space, which snapshots prevent. */
    private Predicate<BlockMeta> frees = _ -> true;

    @BeforeEach
    void start() throws IOException {
        kit = new SchedulerKit();
        kit.policy = YIELDING;
        kit.disk =
                () ->
                        new DiskCapacity.Room(
                                TOTAL_BYTES,
                                freeBytes + DATA_BYTES * deleted().stream().filter(frees).count());
        SchedulerContext context = kit.context();
        expired = new ExpiredBlocks(kit.stateStore, context, kit.jobLock);
        space = new DiskSpaceGuard(kit.stateStore, context, expired);
    }

    /** Adds blocks that are old enough to be deleted, oldest first. */
    private void addBlocks(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            blocks.add(kit.block(Duration.ofHours(100 - blocks.size())));
        }
    }

    private List<BlockMeta> deleted() throws IOException {
        List<BlockMeta> deleted = new ArrayList<>();
        for (BlockMeta block : blocks) {
            if (!kit.hasData(block)) {
                deleted.add(block);
            }
        }
        return deleted;
    }

    @Test
    void nothingIsDeletedEarlyWhileThereIsRoom() throws IOException {
        addBlocks(8);
        kit.merge(blocks.getFirst());
        freeBytes = TOTAL_BYTES / 10;

        space.makeRoom();

        assertThat(deleted()).isEmpty();
    }

    @Test
    void noLiveBlockIsDeletedIfCompactedOnesMakeRoom() throws IOException {
        addBlocks(8);
        kit.merge(blocks.get(5));
        freeBytes = 2L * DATA_BYTES;

        space.makeRoom();

        assertThat(deleted()).containsExactly(blocks.get(5));
    }

    @Test
    void theOldestBlocksAreDeletedUntilThereIsRoomToSpare() throws IOException {
        addBlocks(9);

        space.makeRoom();

        assertThat(deleted()).isEqualTo(blocks.subList(0, 4));
    }

    @ParameterizedTest
    @CsvSource({"2, 0", "5, 2"})
    void theNewestBlocksStayOnAFullDisk(int count, int deleted) throws IOException {
        addBlocks(count);

        space.makeRoom();

        assertThat(deleted()).isEqualTo(blocks.subList(0, deleted));
    }

    /** Deleting it would free nothing, since a live-store has hard links to its files. */
    @Test
    void aBlockOfTheLastMinutesStays() throws IOException {
        for (int i = 0; i < 5; i++) {
            blocks.add(kit.block(Duration.ofMinutes(19)));
        }

        space.makeRoom();

        assertThat(deleted()).isEmpty();
    }

    @Test
    void aTenantWithoutCompactionLosesNothing() throws IOException {
        addBlocks(8);
        kit.merge(blocks.getFirst());
        kit.policy = disabled(YIELDING);

        space.makeRoom();

        assertThat(deleted()).isEmpty();
    }

    @Test
    void aTenantThatDoesNotYieldLosesOnlyExpiredBlocksWithoutAHold() throws IOException {
        addBlocks(8);
        kit.policy = keepFor(Duration.ZERO);
        Hold hold =
                new Hold(UUID.randomUUID(), TENANT, Cause.POLICY, "", Instant.EPOCH, Duration.ZERO);
        kit.stateStore.change(state -> state.with(state.retention().withHolds(List.of(hold))));
        expired.expire(TENANT, blocks.get(0), new Expiry("too old", hold.id()));
        expired.expire(TENANT, blocks.get(1), new Expiry("too old", null));

        space.makeRoom();

        assertThat(deleted()).containsExactly(blocks.get(1));
    }

    @Test
    void deletionPausesAfterTwoBlocksThatFreeNothing() throws IOException {
        addBlocks(9);
        frees = _ -> false;

        space.makeRoom();
        space.makeRoom();
        assertThat(deleted()).hasSize(2);

        kit.pass(Duration.ofMinutes(10));
        space.makeRoom();
        assertThat(deleted()).hasSize(3);
    }

    @Test
    void aPauseEndsWhenTheSpaceIsFreedLate() throws IOException {
        addBlocks(9);
        frees = _ -> false;
        space.makeRoom();

        frees = _ -> true;
        space.makeRoom();

        assertThat(deleted()).hasSize(4);
    }

    @Test
    void blocksInJobsAreSkippedWithoutAPause() throws IOException {
        addBlocks(12);
        kit.startJob(blocks.get(0));
        kit.startJob(blocks.get(1));

        space.makeRoom();

        assertThat(deleted()).isEqualTo(blocks.subList(2, 6));
    }

    @Test
    void aSkippedBlockDoesNotCountAsFreedSpace() throws IOException {
        addBlocks(12);
        kit.startJob(blocks.get(1));
        frees = _ -> false;

        space.makeRoom();

        assertThat(deleted()).hasSize(2);
    }

    @Test
    void failingDeletionsExpireAtMostEightBlocks() throws IOException {
        addBlocks(14);
        kit.fail("delete", "tenant/");

        assertThatIOException().isThrownBy(space::makeRoom);

        assertThat(kit.store.list(TENANT).live()).hasSize(6);
    }

    @Test
    void aBlockWhoseInputCannotBeDeletedStaysLive() throws IOException {
        BlockMeta input = kit.block(Duration.ofDays(9));
        BlockMeta successor = kit.merge(input);
        addBlocks(8);
        kit.fail("delete", key(input, ""));

        assertThatIOException().isThrownBy(space::makeRoom);

        assertThat(kit.isLive(successor)).isTrue();
        assertThat(deleted()).hasSize(4);
    }

    @Test
    void successfulDeletionsAreNotLimited() throws IOException {
        addBlocks(14);
        freeBytes = -6L * DATA_BYTES;

        space.makeRoom();

        assertThat(deleted()).hasSize(10);
    }
}
