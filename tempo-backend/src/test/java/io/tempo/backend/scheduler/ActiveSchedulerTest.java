package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.state.SchedulerKit.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.JobKind;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.redaction.RedactionManager;
import io.tempo.backend.redaction.RedactionSelectorStore;
import io.tempo.backend.scheduler.redaction.LocalRedactions;
import io.tempo.backend.scheduler.state.FinishedJobs;
import io.tempo.backend.scheduler.state.RunningJob;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerKit;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.DiskCapacity;
import io.tempo.core.storage.blocks.BlockFiles;
import io.tempo.core.storage.blocks.BlockStore;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;

/** Which blocks a job gets, and which results of jobs are accepted. */
final class ActiveSchedulerTest {

    private static final Duration OLD = Duration.ofHours(5);

    private final FinishedJobs finished = new FinishedJobs(Duration.ofHours(1));
    private SchedulerKit kit;
    private ActiveScheduler scheduler;
    private BlockMeta first;
    private BlockMeta second;

    @BeforeEach
    void startWithTwoBlocks() throws IOException {
        kit = new SchedulerKit();
        kit.maxJobsPerTenant = 10;
        first = kit.block(OLD);
        second = kit.block(OLD);
        SchedulerContext context = kit.context();
        scheduler =
                new ActiveScheduler(
                        kit.stateStore,
                        context,
                        finished,
                        new LocalRedactions(context, kit::poll),
                        kit::poll);
        scheduler.setReady(true);
    }

    private BlockJob next() throws IOException {
        return scheduler.next("worker").orElseThrow();
    }

    /** The result of a job whose data file is stored. */
    private BlockJobResult written(BlockJob job, UUID id, String tenant) throws IOException {
        Instant end = first.endTime();
        BlockMeta output =
                new BlockMeta("vParquet5", id, tenant, end, end, 1, 4, 1, 1, 1, 1, List.of(), 1)
                        .withReplaces(job.inputs().stream().map(BlockMeta::blockId).toList());
        kit.put(output, BlockStore.DATA, "PAR1");
        return new BlockJobResult.Rewritten(output);
    }

    private boolean reportWritten(BlockJob job) throws IOException {
        return scheduler.report(job.id(), written(job, job.output(), TENANT.value()));
    }

    private void submitRedaction(RedactionSelector traces, boolean dryRun) throws IOException {
        Redaction redaction = Redaction.of(TENANT, traces, dryRun, kit.clock.instant());
        new RedactionSelectorStore(kit.store.objects()).put(redaction, traces);
        kit.stateStore.changeDocument(
                document -> RedactionManager.write(List.of(redaction), document));
        scheduler.redact();
        scheduler.redact();
    }

    private void redactATrace() throws IOException {
        submitRedaction(new RedactionSelector(List.of(new TraceId(0, 1)), null, null, null), false);
    }

    private Redaction redaction() {
        return Iterables.getOnlyElement(kit.stateStore.state().openRedactions());
    }

    /** Expires a block as another lease holder would, so that the block list does not know. */
    private void expire(BlockMeta block) throws IOException {
        kit.put(block, BlockFiles.EXPIRED, "{}");
        kit.store.markCompacted(TENANT, block.blockId());
    }

    @Test
    void aMergeReplacesItsInputsAndItsResultMayBeRepeated() throws IOException {
        BlockJob job = next();
        assertThat(job.inputs()).containsExactlyInAnyOrder(first, second);
        assertThat(scheduler.isWanted(job.id())).isTrue();

        assertThat(reportWritten(job)).isTrue();

        assertThat(kit.store.list(TENANT).live()).containsExactly(job.output());
        assertThat(reportWritten(job)).isTrue();
        assertThat(scheduler.isWanted(job.id())).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void noJobIsAssignedWithAnOldBlockListOrAFullDisk(boolean isFull) throws IOException {
        scheduler.setReady(isFull);
        kit.disk = isFull ? () -> new DiskCapacity.Room(1 << 30, 0) : DiskCapacity.ENDLESS;
        assertThat(scheduler.next("worker")).isEmpty();

        // Blocks that will be merged are not indexed.
        kit.policy = SchedulerKit.disabled(kit.policy);
        assertThat(scheduler.nextIndexJob("worker")).isEmpty();
    }

    @Test
    void aPlannedMergeIsDroppedIfOneOfItsBlocksHasBecomeBusy() throws IOException {
        BlockMeta older = kit.block(OLD.multipliedBy(2));
        kit.block(OLD.multipliedBy(2));
        kit.startJob(next().inputs().contains(older) ? first : older);

        assertThat(scheduler.next("worker")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theResultOfAJobOfTheFormerLeaseHolderIsAccepted(boolean isRewritten) throws IOException {
        RunningJob job = kit.startJob(first);
        BlockJobResult result =
                isRewritten ? new BlockJobResult.Rewritten(null) : new BlockJobResult.Unchanged(0);

        assertThat(scheduler.report(job.id(), result)).isTrue();

        assertThat(kit.isLive(first)).isEqualTo(!isRewritten);
        assertThat(finished.hasSucceeded(job.id())).isTrue();
    }

    @Test
    void theResultOfAnIndexJobIsAccepted() throws IOException {
        kit.policy = SchedulerKit.disabled(kit.policy);
        BlockJob job = scheduler.nextIndexJob("worker").orElseThrow();

        assertThat(scheduler.report(job.id(), new BlockJobResult.Indexed(List.of(), ""))).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"deleted", "expired", "flagged"})
    void aBlockThatMayNotBeReplacedIsNotMerged(String state) throws IOException {
        switch (state) {
            case "deleted" -> kit.lose(first);
            case "expired" -> expire(first);
            default -> kit.put(first, BlockStore.NO_COMPACT_FLAG, "");
        }

        assertThat(scheduler.next("worker")).isEmpty();
        assertThat(kit.stateStore.state().busy()).isEmpty();
    }

    @Test
    void aBlockThatHasLostItsMetaMakesTheBlockListIncomplete() throws IOException {
        kit.delete(first, BlockStore.META);

        assertThat(scheduler.next("worker")).isEmpty();

        assertThat(kit.list.known(TENANT).missing()).isNotEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"another block", "another tenant", "an input is gone"})
    void anUnusableResultReplacesNothing(String flaw) throws IOException {
        BlockJob job = next();
        UUID id = flaw.equals("another block") ? UUID.randomUUID() : job.output();
        String tenant = flaw.equals("another tenant") ? "other" : TENANT.value();
        if (flaw.equals("an input is gone")) {
            expire(first);
        }

        assertThat(scheduler.report(job.id(), written(job, id, tenant))).isFalse();

        assertThat(kit.isLive(second)).isTrue();
        assertThat(reportWritten(job)).isFalse();
    }

    @Test
    void aJobWhoseOutputIsMissingDoesNotCountAsSuccessful() throws IOException {
        BlockJob job = next();
        BlockJobResult result = written(job, job.output(), TENANT.value());
        kit.store.delete(TENANT, job.output());
        var _ = scheduler.report(job.id(), result);

        assertThat(scheduler.report(job.id(), result)).isFalse();
        assertThat(kit.isLive(first)).isTrue();
    }

    @Test
    void aCommitThatFailedIsAcknowledgedAgainAndFinishedLater() throws IOException {
        BlockJob job = next();
        kit.fail("rename", "");
        assertThat(reportWritten(job)).isTrue();
        assertThat(reportWritten(job)).isTrue();

        kit.objects.heal();
        scheduler.maintain();

        assertThat(kit.store.list(TENANT).live()).containsExactly(job.output());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aJobIsGivenUpWhenItsWorkerIsSilentOrItTakesTooLong(boolean isSilent) throws IOException {
        BlockJob job = next();
        scheduler.maintain();
        assertThat(scheduler.isWanted(job.id())).isTrue();

        kit.pass(isSilent ? ActiveScheduler.SILENCE : Duration.ofHours(2));
        assertThat(isSilent || scheduler.isWanted(job.id())).isTrue();
        scheduler.maintain();

        assertThat(scheduler.isWanted(job.id())).isFalse();
    }

    @Test
    void aRedactionTakesNoBlockOfARunningMergeButThenItsOutput() throws IOException {
        BlockJob merge = next();
        redactATrace();
        assertThat(scheduler.next("worker")).isEmpty();

        assertThat(reportWritten(merge)).isTrue();
        scheduler.redact();

        assertThat(next().inputs()).extracting(BlockMeta::blockId).containsExactly(merge.output());
    }

    @ParameterizedTest
    @ValueSource(strings = {"deleted", "expired", "flagged"})
    void aRedactionTakesExpiredBlocksButNoDeletedOrFlaggedOnes(String state) throws IOException {
        redactATrace();
        kit.lose(second);
        switch (state) {
            case "deleted" -> kit.lose(first);
            case "expired" -> expire(first);
            default -> kit.put(first, BlockStore.NO_COMPACT_FLAG, "");
        }

        assertThat(
                        scheduler
                                .next("worker")
                                .filter(job -> job.kind() == JobKind.REDACTION)
                                .isPresent())
                .isEqualTo(state.equals("expired"));
    }

    @Test
    void aRedactionExaminesEachBlockOnceAndCountsWhatItRemoves() throws IOException {
        kit.policy = SchedulerKit.disabled(kit.policy);
        redactATrace();

        assertThat(scheduler.report(next().id(), new BlockJobResult.Unchanged(0))).isTrue();
        assertThat(redaction().lists()).isEmpty();
        assertThat(scheduler.report(next().id(), new BlockJobResult.Rewritten(null))).isTrue();
        scheduler.redact();

        assertThat(scheduler.next("worker")).isEmpty();
        assertThat(redaction().found()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theTracesThatASearchFindsAreListedAndInADryRunCounted(boolean dryRun) throws IOException {
        submitRedaction(new RedactionSelector(List.of(), "{ } | count() > 1", null, null), dryRun);
        BlockJob search = next();

        assertThat(scheduler.report(search.id(), new BlockJobResult.Unchanged(3))).isTrue();

        assertThat(redaction().lists()).containsExactly(search.output());
        assertThat(redaction().found()).isEqualTo(dryRun ? 3 : 0);
    }

    @Test
    void blocksThatAreSparedFromTheDefaultRetentionStaySpared() throws IOException {
        kit.stateStore.changeDocument(document -> document.remove("retentionSince"));
        Instant firstUse = kit.clock.instant();
        scheduler.maintain();
        kit.pass(Duration.ofHours(1));
        scheduler.maintain();
        scheduler.spareBlocksBefore(Instant.EPOCH);
        assertThat(kit.stateStore.state().retention().since()).isEqualTo(firstUse);

        scheduler.spareBlocksBefore(kit.clock.instant());

        assertThat(kit.stateStore.state().retention().since()).isEqualTo(kit.clock.instant());
    }
}
