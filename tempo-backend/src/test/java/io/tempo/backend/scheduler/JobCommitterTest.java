package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.state.SchedulerKit.TENANT;
import static io.tempo.backend.scheduler.state.SchedulerKit.key;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.tempo.backend.job.JobKind;
import io.tempo.backend.scheduler.retention.ExpiredBlocks;
import io.tempo.backend.scheduler.state.PendingJobCommit;
import io.tempo.backend.scheduler.state.RunningJob;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerKit;
import io.tempo.backend.scheduler.state.SchedulerStateJson;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.storage.blocks.BlockFiles;
import io.tempo.core.storage.blocks.BlockStore;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.util.List;
import java.util.UUID;

/** The output of a job replaces its input once, and is live only if the input was. */
final class JobCommitterTest {

    private SchedulerKit kit;
    private ExpiredBlocks expired;
    private JobCommitter committer;
    private BlockMeta input;
    private BlockMeta output;

    @BeforeEach
    void writeAnOutput() throws IOException {
        kit = new SchedulerKit();
        SchedulerContext context = kit.context();
        expired = new ExpiredBlocks(kit.stateStore, context, kit.jobLock);
        committer = new JobCommitter(kit.stateStore, context, expired);
        input = kit.block();
        output =
                kit.meta(TENANT, "vParquet5", input.endTime(), 1)
                        .withReplaces(List.of(input.blockId()));
        kit.put(output, BlockStore.DATA, "x".repeat(SchedulerKit.DATA_BYTES));
    }

    /** Begins a commit; {@code block} is null if the job has dropped all spans. */
    private PendingJobCommit begin(JobKind kind, BlockMeta block) throws IOException {
        RunningJob job =
                new RunningJob(
                        UUID.randomUUID(),
                        kind,
                        TENANT,
                        List.of(input.blockId()),
                        output.blockId(),
                        "worker",
                        kit.clock.instant(),
                        kind == JobKind.REDACTION ? UUID.randomUUID() : null);
        PendingJobCommit commit = new PendingJobCommit(job, block);
        kit.stateStore.changeNowStoreLater(state -> state.committing(commit));
        return commit;
    }

    @Test
    void theOutputReplacesTheInput() throws IOException {
        assertThat(committer.finish(begin(JobKind.COMPACTION, output))).isTrue();

        assertThat(kit.store.list(TENANT).live()).containsExactly(output.blockId());
        assertThat(kit.store.successor(TENANT, input.blockId())).contains(output.blockId());
    }

    @Test
    void anInputWhoseSpansAreAllDroppedIsReplacedByNothing() throws IOException {
        kit.lose(output);

        assertThat(committer.finish(begin(JobKind.REDACTION, null))).isTrue();

        assertThat(kit.store.list(TENANT).live()).isEmpty();
    }

    @Test
    void theInputStaysIfTheOutputHasNoData() throws IOException {
        kit.lose(output);

        assertThat(committer.finish(begin(JobKind.COMPACTION, output))).isFalse();

        assertThat(kit.store.list(TENANT).live()).containsExactly(input.blockId());
        assertThat(kit.stateStore.state().busy()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"COMPACTION", "RETENTION", "REDACTION"})
    void theInputStaysIfTheOutputIsTruncated(JobKind kind) throws IOException {
        kit.put(output, BlockStore.DATA, "PAR1");

        assertThat(committer.finish(begin(kind, output))).isFalse();

        assertThat(kit.store.list(TENANT).live()).containsExactly(input.blockId());
        assertThat(kit.stateStore.state().busy()).isEmpty();
        assertThat(kit.hasData(output)).isFalse();
    }

    @Test
    void aCommitIsRetriedIfTheSizeOfItsOutputCannotBeRead() throws IOException {
        PendingJobCommit commit = begin(JobKind.COMPACTION, output);
        kit.fail("stat", key(output, BlockStore.DATA));
        assertThatIOException().isThrownBy(() -> committer.finish(commit));
        kit.objects.heal();

        assertThat(committer.finish(commit)).isTrue();
    }

    @Test
    void aCommitThatFailsHalfwayIsStoredForTheNextLeaseHolder() throws IOException {
        PendingJobCommit commit = begin(JobKind.COMPACTION, output);
        kit.fail("rename", key(input, ""));

        assertThatIOException().isThrownBy(() -> committer.finish(commit));

        assertThat(SchedulerStateJson.read(kit.stateStore.document()).hasCommit(commit.job().id()))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFinishedCommitDoesNotPublishItsOutputAgain(boolean endIsStored) throws IOException {
        PendingJobCommit commit = begin(JobKind.COMPACTION, output);
        committer.finish(commit);
        if (endIsStored) {
            kit.stateStore.flush();
        }
        kit.markCompacted(output);

        assertThat(committer.finish(commit)).isFalse();

        assertThat(kit.isLive(output)).isFalse();
    }

    @Test
    void theRewriteOfAnExpiredBlockHasABackupOfItsMeta() throws IOException {
        kit.put(kit.markCompacted(input), BlockFiles.EXPIRED, "{}");

        committer.finish(begin(JobKind.REDACTION, output));

        assertThat(kit.objects.get(key(output, BlockStore.META_COPY)))
                .isEqualTo(kit.objects.get(key(output, BlockStore.COMPACTED_META)));
    }

    @Test
    void theRewriteOfAnExpiredBlockIsExpiredAlsoAfterARetry() throws IOException {
        kit.put(kit.markCompacted(input), BlockFiles.EXPIRED, "{}");
        PendingJobCommit commit = begin(JobKind.REDACTION, output);
        kit.fail("rename", key(input, ""));
        assertThatIOException().isThrownBy(() -> committer.finish(commit));
        kit.objects.heal();

        assertThat(committer.finish(commit)).isTrue();

        assertThat(kit.store.list(TENANT).live()).isEmpty();
        assertThat(expired.withLive(TENANT, kit.list.blocks(TENANT))).containsExactly(output);
    }

    /** A crash can leave a marker on a live block. */
    @Test
    void theRewriteOfALiveBlockWithAMarkerIsLive() throws IOException {
        kit.put(input, BlockFiles.EXPIRED, "{}");

        committer.finish(begin(JobKind.REDACTION, output));

        assertThat(kit.store.list(TENANT).live()).containsExactly(output.blockId());
    }

    @Test
    void aFormerLeaseHolderPublishesNothing() throws IOException {
        PendingJobCommit commit = begin(JobKind.COMPACTION, output);
        kit.loseLease();

        assertThatIOException().isThrownBy(() -> committer.finish(commit));

        assertThat(kit.store.list(TENANT).live()).containsExactly(input.blockId());
    }
}
