package io.tempo.backend.scheduler.retention;

import static io.tempo.backend.scheduler.state.SchedulerKit.OTHER_TENANT;
import static io.tempo.backend.scheduler.state.SchedulerKit.TENANT;
import static io.tempo.backend.scheduler.state.SchedulerKit.UNTIL_DUE;
import static io.tempo.backend.scheduler.state.SchedulerKit.disabled;
import static io.tempo.backend.scheduler.state.SchedulerKit.keep;
import static io.tempo.backend.scheduler.state.SchedulerKit.keepFor;
import static io.tempo.backend.scheduler.state.SchedulerKit.key;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.backend.scheduler.state.SchedulerKit;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.DeletedBlocks;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;

/** What one pass of retention expires, restores and deletes, if no deletion delay is configured. */
final class RetentionPassTest {

    private static final Duration WEEK = Duration.ofDays(7);
    private static final Duration OLD = Duration.ofDays(8);

    private SchedulerKit kit;
    private RetentionKit retention;

    @BeforeEach
    void start() throws IOException {
        kit = new SchedulerKit();
        kit.policy = keepFor(WEEK);
        kit.bulkDeleteDelay = Duration.ZERO;
        retention = new RetentionKit(kit);
    }

    private BlockMeta expiredBlock() throws IOException {
        BlockMeta block = kit.block(OLD);
        retention.run();
        assertThat(kit.isLive(block)).isFalse();
        return block;
    }

    private void limitSize(boolean ofAllTenants, long maxBytes) {
        if (ofAllTenants) {
            kit.maxBytes = maxBytes;
            retention.restart();
        } else {
            kit.policy = keep(new RetentionPolicy(WEEK, "key", List.of(), maxBytes, false));
        }
    }

    @Test
    void anOldBlockExpiresAtOnceAndIsDeletedAnHourLater() throws IOException {
        BlockMeta recent = kit.block();
        BlockMeta old = expiredBlock();
        assertThat(kit.hasData(old)).isTrue();

        retention.runAfter(UNTIL_DUE);

        assertThat(kit.hasData(old)).isFalse();
        assertThat(kit.isLive(recent)).isTrue();
    }

    @Test
    void filesAreDeletedOnceInEachRetentionInterval() throws IOException {
        BlockMeta emptied = kit.markCompacted(kit.block());
        retention.runAfter(Duration.ofMinutes(30));

        retention.runAfter(Duration.ofMinutes(31));
        assertThat(kit.hasData(emptied)).isTrue();

        retention.runAfter(Duration.ofMinutes(30));
        assertThat(kit.hasData(emptied)).isFalse();
    }

    @Test
    void aBlockIsRestoredOnlyIfAPolicyKeepsItAgain() throws IOException {
        BlockMeta old = expiredBlock();
        List<String> renamed = kit.record("rename");
        retention.run();
        assertThat(renamed).isEmpty();

        kit.policy = keepFor(Duration.ZERO);
        retention.runAfter(UNTIL_DUE);

        assertThat(kit.isLive(old)).isTrue();
    }

    @Test
    void aBlockThatARedactionMustExamineIsNeitherRestoredNorDeleted() throws IOException {
        BlockMeta old = expiredBlock();
        kit.policy = keepFor(Duration.ZERO);
        retention.hasOpenRedaction = true;

        retention.runAfter(UNTIL_DUE);

        assertThat(kit.isLive(old)).isFalse();
        assertThat(kit.hasData(old)).isTrue();
    }

    @Test
    void anOpenRedactionKeepsOnlyTheBlocksWithoutASuccessor() throws IOException {
        BlockMeta emptied = kit.markCompacted(kit.block());
        BlockMeta input = kit.block();
        kit.merge(input);
        retention.hasOpenRedaction = true;

        retention.runAfter(UNTIL_DUE);

        assertThat(kit.hasData(emptied)).isTrue();
        assertThat(kit.hasData(input)).isFalse();
    }

    @Test
    void anOldStrandedBlockIsRestoredBeforeItExpires() throws IOException {
        BlockMeta input = kit.block(OLD);
        kit.lose(kit.merge(input));
        kit.poll();
        retention.hasOpenRedaction = true;
        retention.run();
        kit.delete(input, BlockStore.SUCCESSOR);
        retention.runAfter(UNTIL_DUE);
        assertThat(kit.hasData(input)).isTrue();

        retention.hasOpenRedaction = false;
        retention.run();

        assertThat(kit.isLive(input)).isTrue();
    }

    @Test
    void theListIsCompleteOnceAStrandedBlockIsRestored() throws IOException {
        kit.lose(kit.merge(kit.block()));
        kit.poll();

        retention.run();

        assertThat(kit.list.known(TENANT).missing()).isEmpty();
    }

    @Test
    void nothingOfATenantWithoutCompactionExpiresOrIsDeleted() throws IOException {
        kit.policy = disabled(kit.policy);
        BlockMeta old = kit.block(OLD);
        BlockMeta emptied = kit.markCompacted(kit.block());

        retention.runAfter(UNTIL_DUE);

        assertThat(kit.isLive(old)).isTrue();
        assertThat(kit.hasData(emptied)).isTrue();
    }

    @Test
    void aJumpOfTheClockPausesExpiryAndDeletionForAnHour() throws IOException {
        BlockMeta old = expiredBlock();
        BlockMeta recent = kit.block();
        kit.pass(UNTIL_DUE);
        kit.setClockForward(OLD);

        retention.run();
        retention.runAfter(Duration.ofMinutes(59));
        assertThat(kit.isLive(recent)).isTrue();
        assertThat(kit.isLive(old)).isFalse();
        assertThat(kit.hasData(old)).isTrue();

        retention.runAfter(Duration.ofMinutes(1));
        assertThat(kit.isLive(recent)).isFalse();
        assertThat(kit.hasData(old)).isFalse();
    }

    @Test
    void aJumpOfTheClockPausesTheRetryOfAFailedDeletion() throws IOException {
        BlockMeta old = expiredBlock();
        kit.fail("delete", "tenant/" + old.blockId());
        retention.runAfter(UNTIL_DUE);
        kit.objects.heal();

        kit.setClockForward(OLD);
        retention.run();
        assertThat(kit.hasData(old)).isTrue();

        retention.runAfter(UNTIL_DUE);
        assertThat(kit.hasData(old)).isFalse();
    }

    @Test
    void aJumpOfTheClockPrunesNoRecordOfDeletedBlocks() throws IOException {
        BlockMeta old = expiredBlock();
        retention.runAfter(UNTIL_DUE);
        kit.pass(UNTIL_DUE);
        kit.setClockForward(Duration.ofDays(365));

        retention.run();

        assertThat(new DeletedBlocks(kit.store.objects()).contains(TENANT, old.blockId())).isTrue();
    }

    @Test
    void aReplacedBlockIsMarkedUnlessAJobWillDoThat() throws IOException {
        kit.block();
        BlockMeta forgotten = kit.block();
        BlockMeta busy = kit.block();
        kit.publishSuccessor(busy);
        BlockMeta successor = kit.publishSuccessor(forgotten);
        kit.startJob(busy);

        retention.run();

        assertThat(kit.isLive(busy)).isTrue();
        assertThat(kit.isLive(forgotten)).isFalse();
        assertThat(kit.store.successor(TENANT, forgotten.blockId())).contains(successor.blockId());
    }

    /** Without its successor, the input would be live again. */
    @Test
    void aBlockDoesNotExpireWhileItsInputCannotBeMarked() throws IOException {
        BlockMeta input = kit.block(OLD);
        BlockMeta successor = kit.publishSuccessor(input);
        BlockMeta other = kit.block(OLD);
        kit.fail("rename", key(input, ""));

        retention.run();

        assertThat(kit.isLive(successor)).isTrue();
        assertThat(kit.isLive(other)).isFalse();
    }

    /** The metas count as well, so two data files are too much. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theOldestBlocksExpireUntilAllFilesFit(boolean ofAllTenants) throws IOException {
        BlockMeta newest = kit.block();
        BlockMeta oldest = kit.block(Duration.ofHours(2));
        BlockMeta older = kit.block(Duration.ofHours(1));
        limitSize(ofAllTenants, 2L * SchedulerKit.DATA_BYTES);

        retention.run();

        assertThat(kit.isLive(oldest)).isFalse();
        assertThat(kit.isLive(older)).isFalse();
        assertThat(kit.isLive(newest)).isTrue();
    }

    @Test
    void aTenantWithoutCompactionDoesNotCountTowardsTheSharedLimit() throws IOException {
        kit.policies.put(OTHER_TENANT, disabled(kit.policy));
        BlockMeta own = kit.block(Duration.ofHours(1));
        kit.block(OTHER_TENANT, Duration.ZERO);
        limitSize(true, 2L * SchedulerKit.DATA_BYTES);

        retention.run();

        assertThat(kit.isLive(own)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTenantWhoseSizesCannotBeReadIsSkippedIfThereIsALimit(boolean hasLimit)
            throws IOException {
        BlockMeta old = kit.block(OLD);
        BlockMeta ofOther = kit.block(OTHER_TENANT, OLD);
        limitSize(false, hasLimit ? 1 << 30 : 0);
        kit.fail("list", key(old, ""));

        retention.run();

        assertThat(kit.isLive(old)).isEqualTo(hasLimit);
        assertThat(kit.isLive(ofOther)).isFalse();
    }

    @Test
    void anInterruptEndsTheWorkOnATenant() throws IOException {
        BlockMeta first = kit.block(OLD);
        BlockMeta second = kit.block(OLD);
        kit.objects.failWhen((operation, key) -> {
            if (operation.equals("rename")) {
                kit.objects.heal();
                Thread.currentThread().interrupt();
                throw new InterruptedIOException(key);
            }
        });

        try {
            retention.run();
        } finally {
            Thread.interrupted();
        }

        assertThat(kit.isLive(first)).isTrue();
        assertThat(kit.isLive(second)).isTrue();
    }

    @Test
    void strayFilesNeitherKeepAnExpiredBlockNorAreDeletedWithIt() throws IOException {
        BlockMeta old = expiredBlock();
        List<String> stray = List.of("backup/meta.json", "data", "notes.txt");
        for (String name : stray) {
            kit.put(old, name, "");
        }

        retention.runAfter(UNTIL_DUE);

        assertThat(kit.store.objects().list(SchedulerKit.key(old, "")))
                .extracting(ObjectInfo::key)
                .isEqualTo(stray.stream().map(name -> SchedulerKit.key(old, name)).toList());
    }

    @Test
    void strayFilesDoNotCountTowardsASizeLimit() throws IOException {
        limitSize(false, 2L * SchedulerKit.DATA_BYTES);
        BlockMeta block = kit.block();
        kit.put(block, "copy.parquet", "x".repeat(2 * SchedulerKit.DATA_BYTES));

        retention.run();

        assertThat(kit.isLive(block)).isTrue();
    }
}
