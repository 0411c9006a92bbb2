package io.tempo.backend.scheduler.redaction;

import static io.tempo.backend.scheduler.redaction.RedactionKit.BY_ID;
import static io.tempo.backend.scheduler.state.SchedulerKit.TENANT;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.tempo.backend.redaction.RecentSpans.Holder;
import io.tempo.backend.redaction.Redaction.State;
import io.tempo.backend.redaction.ReplicaSnapshot;
import io.tempo.backend.redaction.ReplicaSnapshot.Instance;
import io.tempo.backend.scheduler.state.BlockListRefresh;
import io.tempo.backend.scheduler.state.SchedulerKit;
import io.tempo.backend.scheduler.state.ScriptedRecentSpans;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.storage.blocks.BlockStore;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** A redaction waits for each process that may have its traces, or names it in a warning. */
final class RedactionProcessesTest {

    private static final Duration SILENCE = Duration.ofMinutes(5);
    private static final Duration LIST_PROPAGATION = Duration.ofMinutes(4);
    private static final Duration LIST_VALIDITY = Duration.ofMinutes(3);
    private static final Duration LIVE_STORE_COPIES = Duration.ofMinutes(24);
    private static final Instance SELF = new Instance("a", new UUID(0, 1), true);

    private final ScriptedRecentSpans ofOther = new ScriptedRecentSpans();
    private SchedulerKit kit;
    private RedactionKit redactions;
    private LocalRedactions other;
    private BlockListRefresh refreshOfOther = () -> {};

    @BeforeEach
    void start() throws IOException {
        kit = new SchedulerKit();
        redactions = new RedactionKit(kit);
        other = new LocalRedactions(kit.context("other", ofOther), () -> refreshOfOther.run());
    }

    private void runBoth() throws IOException {
        for (int round = 0; round < 3; round++) {
            other.report(redactions);
            redactions.run();
        }
    }

    private void useMicroservices() {
        kit.recent.monolithic = false;
        redactions.restart();
    }

    private void knowMembers(boolean isComplete, Instance... others) {
        kit.recent.instances =
                () ->
                        Optional.of(
                                new ReplicaSnapshot(
                                        Optional.of(SELF), List.of(others), isComplete));
    }

    /** The other process joins as an instance, and registers. */
    private Instance join(String name, boolean hasLocalLog) throws IOException {
        Instance instance = new Instance(name, new UUID(0, 2), hasLocalLog);
        ofOther.instances =
                () -> Optional.of(new ReplicaSnapshot(Optional.of(instance), List.of(SELF), true));
        other.report(redactions);
        return instance;
    }

    private List<String> registered() {
        return redactions
                .read()
                .path(LocalRedactions.KEY)
                .propertyStream()
                .map(Map.Entry::getKey)
                .toList();
    }

    private String waitingFor() {
        return redactions.redaction().waitingFor();
    }

    private String warning() {
        return redactions.redaction().warning();
    }

    @Test
    void eachStepWaitsForAnotherProcess() throws IOException {
        ofOther.received = 1;
        ofOther.failsToPurge = true;
        refreshOfOther =
                () -> {
                    throw new IOException("no answer");
                };
        redactions.local.register(redactions, redactions.read());
        redactions.submit(BY_ID);

        runBoth();
        assertThat(waitingFor()).isEqualTo("process other has not flushed its recent spans");

        ofOther.stored = 1;
        runBoth();
        assertThat(waitingFor())
                .isEqualTo("process other has not refreshed its block list: no answer");

        refreshOfOther = () -> {};
        runBoth();
        assertThat(waitingFor()).startsWith("process other has not deleted its own copies");

        ofOther.failsToPurge = false;
        runBoth();
        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(warning()).isNull();
    }

    @Test
    void anIncompleteListOfAnotherProcessIsNotRefreshed() throws IOException {
        redactions.submit(BY_ID);
        other.report(redactions);
        redactions.run();
        BlockMeta damaged = kit.damagedBlock();
        other.report(redactions);
        kit.lose(damaged);
        kit.poll();

        redactions.run();

        assertThat(redactions.state()).isEqualTo(State.REWRITING);
    }

    @Test
    void anotherProcessRefreshesItsListOnceAfterTheRewrite() throws IOException {
        List<State> refreshedIn = new ArrayList<>();
        refreshOfOther = () -> refreshedIn.add(redactions.state());
        redactions.submit(BY_ID);

        runBoth();

        assertThat(refreshedIn).containsExactly(State.REWRITING);
    }

    @Test
    void anotherProcessMustRefreshItsListAgainAfterALateRewrite() throws IOException {
        redactions.blockWithTrace();
        redactions.submit(BY_ID);
        runBoth();
        kit.pass(Duration.ofSeconds(1));

        redactions.blockWithTrace();
        redactions.run();
        assertThat(redactions.state()).isEqualTo(State.REWRITING);

        runBoth();
        assertThat(redactions.state()).isEqualTo(State.DELETING);
    }

    @Test
    void aReplicaThatStartsAfterTheRewriteKeepsItsCopiesUntilTheOthersListThem()
            throws IOException {
        redactions.blockWithTrace();
        redactions.submit(BY_ID);
        redactions.run();
        assertThat(redactions.state()).isEqualTo(State.DELETING);
        ofOther.received = 1;
        ofOther.stored = 1;
        knowMembers(true, join("b", false));

        kit.pass(LIST_VALIDITY.minusSeconds(1));
        runBoth();
        assertThat(ofOther.purged).isZero();
        assertThat(waitingFor()).contains("keeps its copies for 3m0s");

        kit.pass(Duration.ofSeconds(1));
        runBoth();
        assertThat(ofOther.purged).isOne();
    }

    @Test
    void aReplicaThatFlushedBeforeTheRewriteDeletesItsCopiesAtOnce() throws IOException {
        ofOther.received = 1;
        ofOther.stored = 1;
        knowMembers(true, join("b", false));
        redactions.submit(BY_ID);

        runBoth();

        assertThat(ofOther.purged).isOne();
    }

    @Test
    void theLeaseHolderListsTheBlocksOfAReplicaThatJoinedDuringItsRefresh() throws IOException {
        knowMembers(true, join("b", false));
        redactions.submit(BY_ID);
        other.report(redactions);
        redactions.run();
        BlockMeta flushed = kit.meta(TENANT, "vParquet5", kit.clock.instant(), 0);
        kit.put(flushed, BlockStore.DATA, "data");
        kit.store.publish(flushed);

        runBoth();

        assertThat(kit.list.blocks(TENANT).live()).contains(flushed);
    }

    @Test
    void aSingleProcessThatStartsAfterTheRewriteDeletesItsCopiesAtOnce() throws IOException {
        redactions.blockWithTrace();
        redactions.submit(BY_ID);
        redactions.run();
        ofOther.received = 1;
        ofOther.stored = 1;

        other.report(redactions);

        assertThat(ofOther.purged).isOne();
    }

    @Test
    void aProcessThatTurnsUpWithRecentSpansPausesACount() throws IOException {
        kit.block();
        redactions.submit(BY_ID, true);
        redactions.maintain();
        ofOther.received = 1;
        other.report(redactions);

        redactions.run();

        assertThat(redactions.jobs).isEmpty();
    }

    @Test
    void aSilentProcessIsGivenUpWithAWarningInTheOpenRedactions() throws IOException {
        redactions.submit(BY_ID);
        redactions.run();
        other.report(redactions);
        redactions.submit(BY_ID);
        redactions.run();

        redactions.runAfter(SILENCE.minusSeconds(1));
        assertThat(redactions.state()).isEqualTo(State.REWRITING);

        redactions.runAfter(Duration.ofSeconds(1));
        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(kit.stateStore.state().redactions())
                .extracting(redaction -> redaction.warning() != null)
                .containsExactly(false, true);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSlowProcessIsNotGivenUp(boolean hasFlushed) throws IOException {
        ofOther.received = hasFlushed ? 0 : 1;
        ofOther.failsToPurge = true;
        redactions.submit(BY_ID);
        runBoth();

        kit.pass(SILENCE);
        runBoth();

        assertThat(waitingFor()).startsWith("process other has not");
    }

    @Test
    void aProcessWithNothingToReportWritesNothing() throws IOException {
        redactions.submit(BY_ID);
        other.report(redactions);
        kit.pass(SILENCE);
        kit.loseLease();

        assertThatCode(() -> other.report(redactions)).doesNotThrowAnyException();
    }

    @Test
    void aProcessThatHasStoppedIsNotAwaited() throws IOException {
        other.report(redactions);
        other.deregister(redactions);
        redactions.submit(BY_ID);

        redactions.run();

        assertThat(redactions.state()).isEqualTo(State.DONE);
    }

    @Test
    void anInstanceThatHasNotJoinedHasNoEntry() throws IOException {
        ofOther.instances =
                () -> Optional.of(new ReplicaSnapshot(Optional.empty(), List.of(), false));

        other.register(redactions, redactions.read());
        other.report(redactions);
        other.deregister(redactions);

        assertThat(registered()).isEmpty();
    }

    @Test
    void aMemberWithoutAnEntryIsAwaitedAgainInTheNextRedaction() throws IOException {
        knowMembers(true, new Instance("b", new UUID(0, 2), false));
        redactions.submit(BY_ID);
        redactions.run();
        redactions.runAfter(SILENCE);
        assertThat(redactions.state()).isEqualTo(State.DONE);

        redactions.submit(BY_ID);
        redactions.run();

        assertThat(waitingFor()).startsWith("process b (incarnation");
    }

    @Test
    void aMissingMemberIsAwaitedAndHasTimeToReportWhenItIsBack() throws IOException {
        knowMembers(true, join("b", true));
        redactions.submit(BY_ID);
        redactions.run();

        kit.recent.awaitsTakeover = true;
        redactions.runAfter(SILENCE);
        kit.recent.awaitsTakeover = false;
        redactions.run();
        assertThat(waitingFor()).endsWith("has not flushed its recent spans");

        runBoth();
        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(warning()).isNull();
    }

    @ParameterizedTest
    @CsvSource({"b, false, false", "a, true, false", "b, true, true"})
    void aFormerMemberIsNamedOnlyIfItsSpansAreOnADiskThatNoMemberHas(
            String name, boolean hasLocalLog, boolean isNamed) throws IOException {
        join(name, hasLocalLog);
        knowMembers(true);
        redactions.submit(BY_ID);

        redactions.run();

        assertThat(redactions.state()).isEqualTo(State.DONE);
        assertThat(warning() != null).isEqualTo(isNamed);
    }

    @Test
    void anInstanceIsAwaitedWhileTheMemberListIsIncomplete() throws IOException {
        join("b", false);
        knowMembers(false);
        redactions.submit(BY_ID);

        redactions.run();

        assertThat(redactions.state()).isEqualTo(State.REWRITING);
    }

    @Test
    void anInstanceWaitsForASingleProcessButNotForItself() throws IOException {
        redactions.local.register(redactions, redactions.read());
        knowMembers(false);
        redactions.submit(BY_ID);
        redactions.run();
        assertThat(redactions.state())
                .as("with the entry of its former start")
                .isEqualTo(State.DONE);

        redactions.local.register(redactions, redactions.read());
        redactions.submit(BY_ID);
        redactions.run();
        assertThat(redactions.state()).as("with its own entry").isEqualTo(State.DONE);

        knowMembers(true);
        other.report(redactions);
        redactions.submit(BY_ID);
        redactions.run();
        assertThat(waitingFor()).startsWith("process other");
    }

    @Test
    void onlyTheEntriesOfInstancesThatWereTakenOverAreDropped() throws IOException {
        redactions.local.register(redactions, redactions.read());
        Instance instance = join("b", false);
        knowMembers(true, instance);
        redactions.local.dropObsolete(redactions, redactions.read());
        assertThat(registered()).hasSize(2);

        redactions.local.register(redactions, redactions.read());
        knowMembers(true);
        redactions.local.dropObsolete(redactions, redactions.read());

        assertThat(registered()).singleElement().asString().startsWith("a (incarnation");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void separateQueriersHaveTimeToListRewrittenBlocks(boolean findsTrace) throws IOException {
        useMicroservices();
        var _ = findsTrace ? redactions.blockWithTrace() : kit.block();
        redactions.submit(BY_ID);
        redactions.run();

        redactions.runAfter(LIST_PROPAGATION.minusSeconds(1));
        assertThat(redactions.state()).isEqualTo(findsTrace ? State.REWRITING : State.DELETING);

        redactions.runAfter(Duration.ofSeconds(1));
        assertThat(redactions.state()).isEqualTo(State.DELETING);
    }

    @Test
    void liveStoresThatReportNothingHaveAFixedTime() throws IOException {
        useMicroservices();
        redactions.submit(BY_ID);
        redactions.run();

        redactions.runAfter(LIVE_STORE_COPIES.minusSeconds(1));
        assertThat(redactions.state()).isEqualTo(State.DELETING);

        redactions.runAfter(Duration.ofSeconds(1));
        assertThat(redactions.state()).isEqualTo(State.DONE);
    }

    @Test
    void aRunningLiveStoreIsAwaitedAndSoAreUnreadableReports() throws IOException {
        kit.recent.holders = null;
        redactions.submit(BY_ID);
        redactions.run();
        assertThat(waitingFor()).contains("cannot be read");

        kit.recent.holders = List.of(new Holder("live-store-0", true));
        redactions.runAfter(SILENCE);
        redactions.runAfter(SILENCE);
        assertThat(waitingFor()).startsWith("live-store live-store-0 has not deleted");

        kit.recent.holders = List.of();
        redactions.run();
        assertThat(redactions.state()).as("until the next look").isEqualTo(State.DELETING);
        redactions.runAfter(Duration.ofSeconds(5));
        assertThat(redactions.state()).isEqualTo(State.DONE);
    }

    @Test
    void aSilentLiveStoreIsGivenUpWithOneWarning() throws IOException {
        kit.recent.holders = List.of(new Holder("live-store-0", false));
        kit.recent.lacksLiveStores = true;
        redactions.blockWithTrace();
        redactions.submit(BY_ID);
        redactions.update(redaction -> redaction.withWarning("earlier"));
        redactions.run();

        redactions.runAfter(SILENCE.minusSeconds(5));
        assertThat(warning()).isEqualTo("earlier");

        redactions.runAfter(Duration.ofSeconds(5));
        assertThat(warning())
                .containsOnlyOnce("live-store-0 did not answer")
                .doesNotContain("no live-store");
    }

    @Test
    void theSilenceOfALiveStoreCountsFromWhenItBegins() throws IOException {
        kit.recent.holders = List.of(new Holder("live-store-0", true));
        redactions.submit(BY_ID);
        redactions.run();
        kit.recent.holders = List.of(new Holder("live-store-0", false));

        redactions.runAfter(SILENCE);

        assertThat(redactions.state()).isEqualTo(State.DELETING);
    }

    @Test
    void anEarlierSilenceOfALiveStoreDoesNotCount() throws IOException {
        kit.recent.holders = List.of(new Holder("live-store-0", false));
        redactions.submit(BY_ID);
        redactions.run();
        kit.recent.holders = List.of(new Holder("live-store-0", true));
        redactions.runAfter(SILENCE);

        kit.recent.holders = List.of(new Holder("live-store-0", false));
        redactions.runAfter(SILENCE);

        assertThat(redactions.state()).isEqualTo(State.DELETING);
    }

    @Test
    void aSilentLiveStoreIsNamedAsTheObstacleDuringTheFixedTime() throws IOException {
        useMicroservices();
        kit.recent.holders = List.of(new Holder("live-store-0", false));
        redactions.submit(BY_ID);
        redactions.run();

        redactions.runAfter(SILENCE);

        assertThat(waitingFor()).contains("it has left its consumer group");
    }

    @Test
    void aRedactionThatSeesNoLiveStoreWarns() throws IOException {
        kit.recent.lacksLiveStores = true;
        redactions.submit(BY_ID);

        redactions.run();

        assertThat(warning()).startsWith("no live-store was found");
    }
}
