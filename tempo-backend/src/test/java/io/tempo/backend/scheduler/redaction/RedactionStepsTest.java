package io.tempo.backend.scheduler.redaction;

import static io.tempo.backend.scheduler.redaction.RedactionKit.BY_ID;
import static io.tempo.backend.scheduler.state.SchedulerKit.OTHER_TENANT;
import static io.tempo.backend.scheduler.state.SchedulerKit.TENANT;
import static io.tempo.backend.scheduler.state.SchedulerKit.UNTIL_DUE;
import static io.tempo.backend.scheduler.state.SchedulerKit.key;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.FoundTraces;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.redaction.Redaction.State;
import io.tempo.backend.redaction.RedactionSelectorStore;
import io.tempo.backend.scheduler.state.BlockFailure;
import io.tempo.backend.scheduler.state.SchedulerKit;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.storage.blocks.BlockFiles;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;

/** A redaction examines each block that may have its traces, and reports no step too early. */
final class RedactionStepsTest {

    private static final RedactionSelector BY_QUERY = query("{ name = \"secret\" }");
    private static final String DAY_FILE = "@index/tenant/2026-01-02-" + new UUID(0, 0) + ".idx";

    private SchedulerKit kit;
    private RedactionKit redactions;

    @BeforeEach
    void start() throws IOException {
        kit = new SchedulerKit();
        redactions = new RedactionKit(kit);
    }

    private static RedactionSelector query(String query) {
        return new RedactionSelector(List.of(), query, null, null);
    }

    /** Rewrites a block and returns it; the redaction then waits to delete it. */
    private BlockMeta hideATrace() throws IOException {
        BlockMeta block = redactions.blockWithTrace();
        redactions.submit(BY_ID);
        redactions.run();
        assertThat(redactions.state()).isEqualTo(State.DELETING);
        return block;
    }

    /** Lets a job report a trace during a step, when that looks for other processes. */
    private void findMoreInLookup(int number) {
        AtomicInteger lookups = new AtomicInteger();
        kit.recent.instances =
                () -> {
                    if (lookups.incrementAndGet() == number) {
                        assertThatCode(() -> redactions.update(r -> r.withFound(1)))
                                .doesNotThrowAnyException();
                    }
                    return Optional.empty();
                };
    }

    @Test
    void aRedactionIsDoneOnceTheReplacedBlockIsDeleted() throws IOException {
        BlockMeta block = hideATrace();
        assertThat(kit.hasData(block)).isTrue();

        redactions.runAfter(UNTIL_DUE);

        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(kit.hasData(block)).isFalse();
        assertThat(redactions.examined()).containsExactly(block);
        assertThat(redactions.redaction().warning()).isNull();
        assertThat(kit.store.objects().list("tenant/" + redactions.redaction().id() + "/"))
                .isEmpty();
    }

    @Test
    void aQueryIsEvaluatedOnAllBlocksBeforeItsTracesAreDroppedFromAll() throws IOException {
        redactions.blockWithTrace();
        kit.block();
        redactions.submit(BY_QUERY);

        redactions.run();

        BlockJob.Operation search = new BlockJob.Search(BY_QUERY, List.of());
        BlockJob.Operation drop =
                new BlockJob.Drop(new FoundTraces(redactions.redaction().lists()));
        assertThat(redactions.jobs)
                .extracting(RedactionQueue.Step::operation)
                .containsExactly(search, search, drop, drop);
    }

    @Test
    void aQueryOfWholeTracesIsGivenTheOtherBlocksAndDropsNothingIfItFindsNothing()
            throws IOException {
        BlockMeta first = kit.block();
        BlockMeta second = kit.block();
        RedactionSelector traces = query("{ } | count() > 1");
        redactions.submit(traces);

        redactions.run();

        assertThat(redactions.jobs)
                .extracting(RedactionQueue.Step::operation)
                .containsExactlyInAnyOrder(
                        new BlockJob.Search(traces, List.of(first)),
                        new BlockJob.Search(traces, List.of(second)));
        assertThat(redactions.state()).isEqualTo(State.DONE);
    }

    @Test
    void aBlockFarFromTheTimeRangeIsNotSearched() throws IOException {
        kit.block(Duration.ofDays(30));
        BlockMeta near = kit.block();
        Instant now = kit.clock.instant();
        redactions.submit(new RedactionSelector(List.of(), "{ }", now.minusSeconds(60), now));

        redactions.run();

        assertThat(redactions.examined()).containsExactly(near);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void aBlockIsExaminedOnlyIfItsBloomFilterHasTheTrace(long trace) throws IOException {
        TestSpans spans = new TestSpans();
        spans.begin(trace, 1, 0).time(1, 1).end();
        BlockSpec spec = BlockSpec.of(UUID.randomUUID(), TENANT.value(), BlockVersion.VPARQUET5);
        try (BlockWriter block = kit.store.create(spec)) {
            block.add(new SortedTraces(spans.columns(), TraceLayout.of(spans.columns())));
            block.finish();
            block.publish();
        }
        redactions.submit(BY_ID);

        redactions.run();

        assertThat(redactions.jobs).hasSize(trace == 1 ? 1 : 0);
    }

    /** It may be restored. */
    @Test
    void anExpiredBlockIsExamined() throws IOException {
        BlockMeta expired = kit.markCompacted(kit.block());
        kit.put(expired, BlockFiles.EXPIRED, "{}");
        redactions.submit(BY_ID);

        redactions.run();

        assertThat(redactions.examined()).containsExactly(expired);
    }

    @Test
    void aDryRunOnlyCountsAndCountsAnewAfterARestart() throws IOException {
        BlockMeta block = redactions.blockWithTrace();
        redactions.submit(BY_ID, true);
        redactions.maintain();
        redactions.work();

        redactions.restart();
        redactions.run();

        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(redactions.redaction().found()).isEqualTo(1);
        assertThat(redactions.redaction().warning()).isNull();
        assertThat(kit.isLive(block)).isTrue();
    }

    @Test
    void aDryRunOnAnIncompleteListEndsWithAWarning() throws IOException {
        kit.damagedBlock();
        redactions.submit(BY_ID, true);

        redactions.run();

        assertThat(redactions.redaction().warning()).contains("the block list is incomplete");
    }

    /** Excludes a block from jobs for a minute. */
    private void failAJobOn(BlockMeta block) throws IOException {
        BlockFailure failure =
                BlockFailure.after(null, TENANT, block.blockId(), kit.clock.instant(), "damaged");
        kit.stateStore.change(state -> state.with(List.of(failure)));
    }

    @Test
    void aDryRunLeavesOutABlockWhoseJobHasFailedWithAWarning() throws IOException {
        BlockMeta block = kit.block();
        failAJobOn(block);
        redactions.submit(BY_ID, true);

        redactions.maintain();

        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(redactions.redaction().warning()).contains(block.blockId() + ": damaged");
    }

    @Test
    void aDryRunWaitsForABlockWhoseJobIsDueAgain() throws IOException {
        failAJobOn(kit.block());
        kit.pass(Duration.ofMinutes(2));
        redactions.submit(BY_ID, true);

        redactions.maintain();

        assertThat(redactions.state()).isEqualTo(State.REWRITING);
    }

    @Test
    void aBlockWhoseJobHasFailedBlocksARedaction() throws IOException {
        BlockMeta block = kit.block();
        failAJobOn(block);
        redactions.submit(BY_ID);

        redactions.maintain();

        assertThat(redactions.state()).isEqualTo(State.REWRITING);
        assertThat(redactions.redaction().isBlocked()).isTrue();
        assertThat(redactions.redaction().waitingFor()).contains(block.blockId().toString());
    }

    @Test
    void aRestartKeepsTheCountAndTheStateOfARedaction() throws IOException {
        hideATrace();

        redactions.restart();
        redactions.queue.markClean(redactions.redaction().id(), UUID.randomUUID());
        redactions.work();
        redactions.run();

        assertThat(redactions.redaction().found()).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"false, false, 1", "true, false, 0", "false, true, 0"})
    void onlyARemovalByIdBeginsBeforeTheRecentSpansAreStored(
            boolean byQuery, boolean dryRun, int jobs) throws IOException {
        kit.block();
        kit.recent.received = 1;
        redactions.submit(byQuery ? BY_QUERY : BY_ID, dryRun);

        redactions.run();

        assertThat(redactions.jobs).hasSize(jobs);
        assertThat(redactions.state()).isEqualTo(State.REWRITING);
    }

    @Test
    void theBlockOfTheRecentSpansIsListedAndLaterSpansAreNotAwaited() throws IOException {
        kit.recent.received = 1;
        redactions.submit(BY_ID);
        redactions.run();
        BlockMeta flushed = kit.meta(TENANT, "vParquet5", kit.clock.instant(), 0);
        kit.store.publish(flushed);
        kit.recent.stored = 1;
        kit.recent.received = 2;

        redactions.queue.maintain();
        redactions.work();

        assertThat(redactions.examined()).containsExactly(flushed);
    }

    @Test
    void theRecentSpansAreAwaitedAgainAfterARestart() throws IOException {
        hideATrace();
        kit.recent.received = 1;
        redactions.restart();

        redactions.runAfter(UNTIL_DUE);

        assertThat(redactions.redaction().waitingFor())
                .isEqualTo("recent spans are not in blocks yet");
    }

    @Test
    void aRedactionWaitsWhileTheRecentSpansCannotBeMarked() throws IOException {
        kit.recent.failsToMark = true;
        redactions.submit(BY_ID);

        redactions.run();

        assertThat(redactions.redaction().waitingFor()).endsWith("yet: Kafka does not answer");
    }

    @Test
    void aMergeNeedsAJobUnlessAllItsInputsWereExamined() throws IOException {
        BlockMeta first = kit.block();
        BlockMeta second = kit.block();
        hideATrace();
        redactions.jobs.clear();

        redactions.merge(first);
        BlockMeta mixed = redactions.merge(second, kit.block());
        redactions.run();

        assertThat(redactions.examined()).containsExactly(mixed);
    }

    @Test
    void aBlockInAnotherJobKeepsTheRedactionOpen() throws IOException {
        kit.startJob(kit.block());
        redactions.submit(BY_ID);

        redactions.run();

        assertThat(redactions.jobs).isEmpty();
        assertThat(redactions.state()).isEqualTo(State.REWRITING);
    }

    @Test
    void aJobThatIsNotCommittedKeepsTheRedactionOpen() throws IOException {
        redactions.submit(BY_ID);
        kit.startJob(kit.meta(TENANT, "vParquet5", Instant.EPOCH, 0), redactions.redaction().id());

        redactions.run();

        assertThat(redactions.state()).isEqualTo(State.REWRITING);
    }

    @Test
    void aSearchOfAnIncompleteListIsRepeatedOnceTheListIsComplete() throws IOException {
        BlockMeta block = kit.block();
        BlockMeta damaged = kit.damagedBlock();
        redactions.submit(BY_QUERY);
        redactions.run();
        assertThat(redactions.state()).isEqualTo(State.REWRITING);
        assertThat(redactions.examined()).containsExactly(block);

        kit.publish(damaged);
        redactions.run();

        assertThat(redactions.examined()).containsExactlyInAnyOrder(block, block, damaged);
        assertThat(redactions.state()).isEqualTo(State.DONE);
    }

    @Test
    void aSearchCoversABlockThatGoesMissingDuringTheWaitForTheLock() throws Exception {
        redactions.submit(BY_QUERY);
        FutureTask<Void> steps =
                new FutureTask<>(() -> {
                    redactions.maintain();
                    return null;
                });
        BlockMeta damaged;
        synchronized (kit.jobLock) {
            Thread thread = Thread.ofPlatform().start(steps);
            Eventually.until("the lock", () -> thread.getState() == Thread.State.BLOCKED);
            damaged = kit.damagedBlock();
        }
        steps.get();

        kit.publish(damaged);
        redactions.run();

        assertThat(redactions.examined()).contains(damaged);
    }

    /** The steps end with the state rewritten, hidden and erased. */
    @ParameterizedTest
    @CsvSource({"1, 1", "2, 2", "3, 2"})
    void aStepDoesNotCountIfAJobFindsMoreMeanwhile(int step, int lookup) throws IOException {
        redactions.submit(BY_ID);
        for (int earlier = 0; earlier < step; earlier++) {
            redactions.queue.maintain();
        }
        findMoreInLookup(lookup);

        redactions.queue.maintain();

        Redaction redaction = redactions.redaction();
        assertThat(redaction.found()).isEqualTo(1);
        assertThat(redaction.rewritten()).isNull();
        assertThat(redaction.hidden()).isNull();
        assertThat(redaction.erased()).isFalse();
    }

    @Test
    void anErasedRedactionTakesNoFurtherBlock() throws IOException {
        redactions.submit(BY_ID);
        for (int step = 0; step < 4; step++) {
            redactions.queue.maintain();
        }
        assertThat(redactions.redaction().erased()).isTrue();
        kit.block();

        redactions.work();

        assertThat(redactions.jobs).isEmpty();
    }

    @Test
    void tracesAreNotHiddenWhileIndexFilesCannotBeDeleted() throws IOException {
        kit.store.objects().put(DAY_FILE, new byte[1]);
        kit.fail("delete", DAY_FILE);
        redactions.submit(BY_ID);

        redactions.run();

        assertThat(redactions.state()).isEqualTo(State.REWRITING);
    }

    @Test
    void aDayFileThatIsWrittenLateIsDeletedBeforeTheEnd() throws IOException {
        hideATrace();
        kit.store.objects().put(DAY_FILE, new byte[1]);
        kit.fail("delete", DAY_FILE);
        redactions.runAfter(UNTIL_DUE);
        assertThat(redactions.state()).isEqualTo(State.DELETING);

        kit.objects.heal();
        redactions.run();

        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(kit.store.objects().list("@index/tenant/")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMonolithDeletesBlocksWithoutASuccessorOnceAllAreExamined(boolean monolithic)
            throws IOException {
        kit.recent.monolithic = monolithic;
        redactions.restart();
        BlockMeta emptied = kit.markCompacted(kit.block());
        kit.block();
        redactions.submit(BY_ID);
        redactions.maintain();
        assertThat(kit.hasData(emptied)).isTrue();

        redactions.work();
        redactions.queue.maintain();

        assertThat(kit.hasData(emptied)).isEqualTo(!monolithic);
    }

    @Test
    void aReplacedBlockIsDeletedAtOnceWhenItsCleanSuccessorGoes() throws IOException {
        BlockMeta block = hideATrace();
        BlockMeta successor = kit.markCompacted(kit.list.blocks(TENANT).live().getFirst());
        kit.block();

        redactions.queue.maintain();

        assertThat(kit.hasData(block)).isFalse();
        assertThat(kit.hasData(successor)).isTrue();
    }

    @Test
    void aBlockThatIsRewrittenLateMustBeDeletedToo() throws IOException {
        hideATrace();
        kit.pass(UNTIL_DUE);
        BlockMeta late = redactions.blockWithTrace();

        redactions.run();
        assertThat(redactions.state()).isEqualTo(State.DELETING);

        redactions.runAfter(UNTIL_DUE);
        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(kit.hasData(late)).isFalse();
    }

    @Test
    void theOwnCopyOfABlockThatIsRewrittenLateIsPurged() throws IOException {
        hideATrace();
        kit.recent.stored = 1;
        redactions.blockWithTrace();
        redactions.run();

        redactions.runAfter(UNTIL_DUE);

        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(kit.recent.purged).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyAnUnfinishedBlockFromBeforeTheRewriteKeepsTheRedactionOpen(boolean isEarlier)
            throws IOException {
        BlockMeta unfinished = kit.meta(TENANT, "vParquet5", Instant.EPOCH, 0);
        if (isEarlier) {
            kit.put(unfinished, BlockStore.DATA, "");
        }
        hideATrace();
        kit.put(unfinished, BlockStore.DATA, "");

        redactions.runAfter(UNTIL_DUE);

        assertThat(redactions.state()).isEqualTo(isEarlier ? State.DELETING : State.DONE);
    }

    @Test
    void aFailedDeletionIsRetriedAfterAWait() throws IOException {
        BlockMeta block = hideATrace();
        kit.fail("delete", key(block, BlockStore.DATA));
        redactions.runAfter(UNTIL_DUE);
        kit.objects.heal();

        redactions.run();
        assertThat(redactions.redaction().waitingFor())
                .startsWith("deleting a replaced block failed");

        redactions.runAfter(Duration.ofSeconds(1));
        assertThat(redactions.state()).isEqualTo(State.DONE);
    }

    @Test
    void ownCopiesArePurgedOnlyOnceTheTracesAreHiddenAndKeepTheRedactionOpen() throws IOException {
        kit.block();
        kit.recent.stored = 1;
        redactions.submit(BY_ID);
        redactions.maintain();
        assertThat(kit.recent.purged).isZero();

        kit.recent.stored = 2;
        kit.recent.failsToPurge = true;
        redactions.run();
        assertThat(redactions.redaction().waitingFor()).isEqualTo("a local block is in use");

        kit.recent.stored = 3;
        kit.recent.failsToPurge = false;
        redactions.run();
        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(kit.recent.purged).as("what was stored until the rewrite").isEqualTo(2);
    }

    @Test
    void onlyExaminedBlocksMayBeRestoredOnceATraceWasFound() throws IOException {
        BlockMeta examined = kit.block();
        redactions.blockWithTrace();
        UUID other = UUID.randomUUID();
        redactions.submit(BY_ID);
        redactions.maintain();
        assertThat(redactions.queue.allowsRestoring(TENANT, other)).isTrue();

        redactions.work();
        assertThat(redactions.queue.allowsRestoring(TENANT, other)).isFalse();
        assertThat(redactions.queue.allowsRestoring(OTHER_TENANT, other)).isTrue();
        assertThat(redactions.queue.allowsRestoring(TENANT, examined.blockId())).isTrue();

        redactions.restart();
        assertThat(redactions.queue.allowsRestoring(TENANT, examined.blockId())).isFalse();
    }

    @Test
    void noUnexaminedBlockMayBeRestoredAfterTheRewriteAlthoughNothingWasFound() throws IOException {
        redactions.submit(BY_ID);
        redactions.queue.maintain();
        redactions.queue.maintain();

        assertThat(redactions.queue.allowsRestoring(TENANT, UUID.randomUUID())).isFalse();
    }

    @Test
    void aDryRunDoesNotHoldUpRetention() throws IOException {
        redactions.submit(BY_ID, true);
        assertThat(redactions.queue.isOpen(TENANT)).isFalse();

        redactions.submit(BY_ID);
        assertThat(redactions.queue.isOpen(TENANT)).isTrue();
    }

    @Test
    void aRedactionWithoutItsSelectorFails() throws IOException {
        redactions.submit(BY_ID);
        new RedactionSelectorStore(kit.store.objects()).delete(redactions.redaction());

        redactions.run();

        assertThat(redactions.state()).isEqualTo(State.FAILED);
    }

    @Test
    void aSelectorInTheStateOfAnEarlierVersionIsMovedOutOfIt() throws IOException {
        kit.block();
        redactions.submit(BY_QUERY);
        redactions.update(redaction -> redaction.withTraces(BY_QUERY));

        redactions.maintain();

        assertThat(redactions.read().toString()).doesNotContain("secret");
    }
}
