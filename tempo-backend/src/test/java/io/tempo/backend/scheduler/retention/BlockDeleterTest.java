package io.tempo.backend.scheduler.retention;

import static io.tempo.backend.scheduler.state.SchedulerKit.OTHER_TENANT;
import static io.tempo.backend.scheduler.state.SchedulerKit.TENANT;
import static io.tempo.backend.scheduler.state.SchedulerKit.UNTIL_DUE;
import static io.tempo.backend.scheduler.state.SchedulerKit.key;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.tempo.backend.scheduler.state.RunningJob;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerKit;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.storage.DiskCapacity;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.blocks.BlockFiles;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.CompactedBlock;
import io.tempo.core.storage.blocks.DeletedBlocks;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** The files of a block are deleted only if no query and no other block can need them. */
final class BlockDeleterTest {

    private SchedulerKit kit;
    private ExpiredBlocks expired;
    private BlockDeleter deleter;
    private BlockMeta input;
    private BlockMeta successor;

    @BeforeEach
    void mergeABlock() throws IOException {
        kit = new SchedulerKit();
        SchedulerContext context = kit.context();
        expired = new ExpiredBlocks(kit.stateStore, context, kit.jobLock);
        deleter = new BlockDeleter(kit.stateStore, context, expired);
        input = kit.block();
        successor = kit.merge(input);
    }

    private List<BlockMeta> obsolete() throws IOException {
        return deleter.obsolete(TENANT).stream().map(CompactedBlock::meta).toList();
    }

    private void delete(BlockMeta... blocks) throws IOException {
        Instant now = kit.clock.instant();
        deleter.delete(TENANT, Stream.of(blocks).map(b -> new CompactedBlock(b, now)).toList());
    }

    private BlockMeta expiredBlock() throws IOException {
        BlockMeta block = kit.markCompacted(kit.block());
        kit.put(block, BlockFiles.EXPIRED, "{}");
        return block;
    }

    private boolean isRecorded(BlockMeta block) throws IOException {
        return new DeletedBlocks(kit.store.objects()).contains(TENANT, block.blockId());
    }

    @Test
    void anExpiredBlockIsNotObsolete() throws IOException {
        BlockMeta emptied = kit.markCompacted(kit.block());
        expiredBlock();

        assertThat(obsolete()).containsExactlyInAnyOrder(input, emptied);
    }

    @Test
    void aBlockWithAnUnreadableMarkerIsNotObsolete() throws IOException {
        kit.fail("get", key(expiredBlock(), BlockFiles.EXPIRED));

        assertThat(deleter.obsolete(TENANT, new RetentionFailures()))
                .extracting(CompactedBlock::meta)
                .containsExactly(input);
        assertThatIOException().isThrownBy(this::obsolete);
    }

    @Test
    void onlyReplacedBlocksAreObsoleteWhileTheListIsIncomplete() throws IOException {
        kit.markCompacted(kit.block());
        kit.damagedBlock();

        assertThat(obsolete()).containsExactly(input);
    }

    @Test
    void aBlockIsDueAnHourAfterItWasMarkedAlsoAfterARestart() {
        Instant now = kit.clock.instant();

        assertThat(deleter.isDue(new CompactedBlock(input, now.minusSeconds(3599)))).isFalse();
        assertThat(deleter.isDue(new CompactedBlock(input, now.minusSeconds(3601)))).isTrue();
    }

    @Test
    void aBlockThatWasMarkedInTheFutureIsDueAfterAnHourOfRunningTime() throws IOException {
        CompactedBlock block =
                new CompactedBlock(input, kit.clock.instant().plus(Duration.ofDays(9)));
        assertThat(deleter.isDue(block)).isFalse();

        kit.pass(UNTIL_DUE);
        deleter.obsolete(TENANT);
        deleter.obsolete(OTHER_TENANT);

        assertThat(deleter.isDue(block)).isTrue();
        assertThat(deleter.isDue(new CompactedBlock(input, block.compactedTime().plusSeconds(1))))
                .as("after it was marked again")
                .isFalse();
    }

    @Test
    void aDeletedBlockLeavesNoObjectAndIsRecordedIfItHasLevel0() throws IOException {
        kit.put(input, BlockFiles.EXPIRED, "{}");
        kit.merge(successor);

        delete(successor, input);

        assertThat(kit.store.objects().list(key(input, ""))).isEmpty();
        assertThat(kit.store.objects().list(key(successor, ""))).isEmpty();
        assertThat(kit.list.blocks(TENANT).compacted()).isEmpty();
        assertThat(isRecorded(input)).isTrue();
        assertThat(isRecorded(successor)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBlockThatCannotBeRecordedIsDeletedOnlyFromAFullDisk(boolean isFull) throws IOException {
        kit.disk = () -> new DiskCapacity.Room(1L << 40, isFull ? 0 : 1L << 30);
        kit.fail("put", "@deleted/");

        deleter.delete(TENANT, List.of(input), new RetentionFailures());

        assertThat(kit.hasData(input)).isEqualTo(!isFull);
    }

    @Test
    void aBlockThatIsLiveAgainIsKept() throws IOException {
        kit.store.publish(input);

        delete(input);

        assertThat(kit.hasData(input)).isTrue();
    }

    @Test
    void aBlockWhoseJobBeginsDuringTheChecksIsKept() throws IOException {
        kit.before("stat", key(successor, BlockStore.DATA), () -> kit.startJob(input));

        delete(input);

        assertThat(kit.hasData(input)).isTrue();
    }

    /** The job may have changed the folder since it was listed. */
    @Test
    void aBlockWhoseJobEndsDuringTheChecksIsKept() throws IOException {
        BlockMeta busy = kit.markCompacted(kit.block());
        RunningJob job = kit.startJob(busy);
        kit.before("stat", key(successor, BlockStore.DATA), () -> kit.endJob(job));

        delete(input, busy);

        assertThat(kit.hasData(busy)).isTrue();
        assertThat(kit.hasData(input)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"no data", "truncated", "damaged meta", "lost", "lost and unlisted"})
    void aBlockWithAnIncompleteSuccessorIsKept(String fault) throws IOException {
        switch (fault) {
            case "no data" -> kit.delete(successor, BlockStore.DATA);
            case "truncated" -> kit.put(successor, BlockStore.DATA, "PAR1");
            case "damaged meta" -> kit.put(successor, BlockStore.META, "{");
            default -> kit.lose(successor);
        }
        if (fault.equals("lost and unlisted")) {
            kit.poll();
        }

        delete(input);

        assertThat(kit.hasData(input)).isTrue();
    }

    @Test
    void aBlockWhoseSuccessorCannotBeCheckedIsKept() throws IOException {
        kit.merge(successor);
        kit.fail("stat", key(successor, ""));

        assertThatIOException().isThrownBy(() -> delete(input));

        assertThat(kit.hasData(input)).isTrue();
    }

    @Test
    void aBlockWhoseSuccessorHasExpiredIsDeleted() throws IOException {
        kit.markCompacted(successor);

        delete(input);

        assertThat(kit.hasData(input)).isFalse();
    }

    @Test
    void aBlockWithoutItsSuccessorIsDeletedIfALaterMergeHasItsSpans() throws IOException {
        kit.merge(successor);
        kit.lose(successor);
        kit.poll();

        delete(input);

        assertThat(kit.hasData(input)).isFalse();
    }

    /** Otherwise it would count as stranded, and its expired or redacted spans would come back. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anInputLosesItsLinkBeforeItsSuccessorIsDeleted(boolean isListed) throws IOException {
        kit.markCompacted(successor);
        if (!isListed) {
            kit.list.update(TENANT, List.of(), Set.of(), List.of(), Set.of(input.blockId()));
            kit.put(input, BlockStore.COMPACTED_META, "damaged");
            kit.poll();
        }

        delete(successor);

        assertThat(kit.hasData(successor)).isFalse();
        assertThat(kit.has(input, BlockStore.SUCCESSOR)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"list, ''", "delete, successor", "delete, data.parquet"})
    void aBlockWhoseDeletionFailsStaysListedAndKeepsItsSuccessors(String operation, String name)
            throws IOException {
        BlockMeta other = kit.markCompacted(kit.block());
        BlockMeta otherSuccessor = kit.markCompacted(kit.merge(kit.block()));
        BlockMeta last =
                kit.markCompacted(kit.merge(successor).withReplaces(List.of(successor.blockId())));
        kit.fail(operation, key(input, name));

        assertThatIOException()
                .isThrownBy(() -> delete(last, successor, input, other, otherSuccessor));

        assertThat(kit.has(input, BlockStore.COMPACTED_META)).isTrue();
        assertThat(kit.list.blocks(TENANT).exists(input.blockId())).isTrue();
        assertThat(kit.hasData(successor)).isTrue();
        assertThat(kit.hasData(last)).isTrue();
        assertThat(kit.hasData(other)).isFalse();
        assertThat(kit.hasData(otherSuccessor)).isFalse();
    }

    @Test
    void aBlockWhoseInputCannotBeUnlinkedIsKept() throws IOException {
        kit.markCompacted(successor);
        kit.fail("delete", key(input, BlockStore.SUCCESSOR));

        assertThatIOException().isThrownBy(() -> delete(successor));

        assertThat(kit.hasData(successor)).isTrue();
    }

    @Test
    void aPartlyDeletedBlockCannotBeRestored() throws IOException {
        BlockMeta block = expiredBlock();
        assertThat(expired.of(TENANT)).hasSize(1);
        kit.fail("delete", key(block, BlockStore.COMPACTED_META));

        assertThatIOException().isThrownBy(() -> delete(block));

        assertThat(expired.of(TENANT)).isEmpty();
        assertThat(expired.restore(TENANT, block)).isFalse();
    }

    @Test
    void aMarkerThatIsWrittenAfterTheListingIsDeletedToo() throws IOException {
        BlockMeta block = kit.markCompacted(kit.block());
        kit.before(
                "get",
                key(block, BlockStore.SUCCESSOR),
                () -> kit.put(block, BlockFiles.EXPIRED, "{}"));

        delete(block);

        assertThat(kit.store.objects().list(key(block, ""))).isEmpty();
    }

    /** A versioned bucket would keep a delete marker for each. */
    @Test
    void noMissingObjectIsDeleted() throws IOException {
        kit.delete(input, BlockStore.SUCCESSOR);
        kit.markCompacted(successor);
        List<String> stored =
                kit.store.objects().list(key(successor, "")).stream().map(ObjectInfo::key).toList();
        List<String> deleted = kit.record("delete");

        delete(successor);

        assertThat(deleted).containsExactlyInAnyOrderElementsOf(stored);
    }

    @Test
    void aFormerLeaseHolderNeitherRecordsNorUnlinksNorDeletes() throws IOException {
        kit.markCompacted(successor);
        kit.loseLease();

        assertThatIOException().isThrownBy(() -> delete(input));
        assertThatIOException().isThrownBy(() -> delete(successor));

        assertThat(isRecorded(input)).isFalse();
        assertThat(kit.has(input, BlockStore.SUCCESSOR)).isTrue();
        assertThat(kit.hasData(successor)).isTrue();
    }

    @Test
    void dataIsKeptIfTheLeaseIsLostWhileTheMarkersAreDeleted() throws IOException {
        kit.before("delete", key(input, BlockStore.SUCCESSOR), kit::loseLease);

        assertThatIOException().isThrownBy(() -> delete(input));

        assertThat(kit.hasData(input)).isTrue();
    }
}
