package io.tempo.backend.scheduler.retention;

import static io.tempo.backend.scheduler.state.SchedulerKit.TENANT;
import static io.tempo.backend.scheduler.state.SchedulerKit.key;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.redaction.RedactionManager;
import io.tempo.backend.redaction.RedactionSelectorStore;
import io.tempo.backend.scheduler.state.SchedulerKit;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.storage.blocks.BlockStore;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** A folder without a meta is deleted only if it can no longer become a block. */
final class OrphanFolderCleanerTest {

    private SchedulerKit kit;
    private OrphanFolderCleaner orphans;
    private BlockMeta unfinished;

    @BeforeEach
    void leaveAnUnfinishedBlock() throws IOException {
        kit = new SchedulerKit();
        orphans = new OrphanFolderCleaner(kit.stateStore, kit.context());
        unfinished = kit.meta(TENANT, "vParquet5", kit.clock.instant(), 0);
        kit.put(unfinished, BlockStore.DATA, "PAR1");
        kit.pass(Duration.ofHours(25));
    }

    private void makePass() throws IOException {
        orphans.delete(TENANT, new RetentionFailures());
    }

    private void makeTwoPasses() throws IOException {
        makePass();
        makePass();
    }

    @Test
    void aFolderIsDeletedInTheSecondPassThatFindsIt() throws IOException {
        makePass();
        assertThat(kit.hasData(unfinished)).isTrue();

        makePass();
        assertThat(kit.hasData(unfinished)).isFalse();
    }

    @Test
    void aFolderThatWasWrittenInTheLastDayIsKept() throws IOException {
        kit.put(unfinished, BlockStore.INDEX, "");
        kit.pass(Duration.ofHours(23));

        makeTwoPasses();

        assertThat(kit.hasData(unfinished)).isTrue();
    }

    @Test
    void theFolderOfAJobIsKept() throws IOException {
        kit.startJob(unfinished);

        makeTwoPasses();

        assertThat(kit.hasData(unfinished)).isTrue();
    }

    @Test
    void theFoldersOfAnOpenRedactionAreKept() throws IOException {
        RedactionSelector traces = new RedactionSelector(List.of(), "{ }", null, null);
        Redaction redaction =
                Redaction.of(TENANT, traces, false, kit.clock.instant())
                        .withList(unfinished.blockId(), 1);
        RedactionSelectorStore selectors = new RedactionSelectorStore(kit.store.objects());
        selectors.put(redaction, traces);
        kit.stateStore.changeDocument(
                document -> RedactionManager.write(List.of(redaction), document));
        kit.pass(Duration.ofHours(25));

        makeTwoPasses();

        assertThat(kit.hasData(unfinished)).isTrue();
        assertThat(selectors.get(redaction)).isPresent();
    }

    @Test
    void foldersAreKeptWhileALogAwaitsItsTakeover() throws IOException {
        kit.recent.awaitsTakeover = true;

        makeTwoPasses();

        assertThat(kit.hasData(unfinished)).isTrue();
    }

    @Test
    void aBlockThatIsPublishedAfterTheListingIsKept() throws IOException {
        makePass();
        kit.before("stat", key(unfinished, BlockStore.META), () -> kit.store.publish(unfinished));

        makePass();

        assertThat(kit.hasData(unfinished)).isTrue();
    }

    @Test
    void aRestoredBlockWithoutDataIsDeleted() throws IOException {
        BlockMeta restored = kit.block();
        kit.put(restored, BlockStore.RESTORED, "");
        kit.delete(restored, BlockStore.DATA);
        kit.pass(Duration.ofHours(25));

        makeTwoPasses();

        assertThat(kit.isLive(restored)).isFalse();
    }

    @Test
    void aFormerLeaseHolderDeletesNoFolder() throws IOException {
        makePass();
        kit.loseLease();

        assertThatIOException().isThrownBy(this::makePass);

        assertThat(kit.hasData(unfinished)).isTrue();
    }

    @Test
    void aFolderWithAnotherProgramsFileIsKept() throws IOException {
        kit.put(unfinished, "chunks/000001", "");
        kit.pass(Duration.ofHours(25));

        makeTwoPasses();

        assertThat(kit.hasData(unfinished)).isTrue();
    }

    @Test
    void anotherProgramsParquetFileIsKept() throws IOException {
        kit.put(unfinished, BlockStore.DATA, "PARE, encrypted columns, PARE");
        kit.pass(Duration.ofHours(25));

        makeTwoPasses();

        assertThat(kit.hasData(unfinished)).isTrue();
    }
}
