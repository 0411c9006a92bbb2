package io.tempo.backend.scheduler.retention;

import static io.tempo.backend.scheduler.state.SchedulerKit.OTHER_TENANT;
import static io.tempo.backend.scheduler.state.SchedulerKit.TENANT;
import static io.tempo.backend.scheduler.state.SchedulerKit.UNTIL_DUE;
import static io.tempo.backend.scheduler.state.SchedulerKit.disabled;
import static io.tempo.backend.scheduler.state.SchedulerKit.keep;
import static io.tempo.backend.scheduler.state.SchedulerKit.keepFor;
import static io.tempo.backend.scheduler.state.SchedulerKit.key;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.backend.scheduler.state.RetentionState;
import io.tempo.backend.scheduler.state.RetentionState.Cause;
import io.tempo.backend.scheduler.state.RetentionState.Hold;
import io.tempo.backend.scheduler.state.SchedulerKit;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.OverrideLimits.TraceRetention;
import io.tempo.core.index.IndexCatalog;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.BlockFiles;
import io.tempo.core.storage.blocks.BlockStore;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/** When a deletion delay begins and ends, and up to when traces may be dropped. */
final class RetentionHoldsTest {

    private static final Duration DAY = Duration.ofDays(1);
    private static final Duration WEEK = Duration.ofDays(7);
    private static final Duration THREE_DAYS = Duration.ofDays(3);
    private static final TraceRetention RULE = new TraceRetention("{ name = \"ping\" }", DAY);

    /** Its query may find other traces than in version 0.11. */
    private static final TraceRetention CHANGED_RULE =
            new TraceRetention("{ } | sum(span.price) > 10", DAY);

    private SchedulerKit kit;
    private RetentionKit retention;

    @BeforeEach
    void start() throws IOException {
        kit = new SchedulerKit();
        retention = new RetentionKit(kit);
        usePolicy(keepFor(WEEK));
    }

    /** Records a policy while there is nothing that it could expire. */
    private void usePolicy(CompactionPolicy policy) throws IOException {
        kit.policy = policy;
        retention.run();
    }

    private List<Hold> holds() {
        return kit.stateStore.state().retention().holds(TENANT);
    }

    private Instant trustedTime() {
        return retention.holds.trustedTime(TENANT, kit.policy);
    }

    /** Expires the only block by a shorter retention. */
    private BlockMeta makeAMistake() throws IOException {
        BlockMeta block = kit.block(THREE_DAYS);
        kit.policy = keepFor(DAY);
        retention.run();
        assertThat(kit.isLive(block)).isFalse();
        return block;
    }

    /** Adds the tenant's first block, and lets a pass see it. */
    private BlockMeta addTenant(Duration ageOfBlock) throws IOException {
        BlockMeta block = kit.block(ageOfBlock);
        retention.run();
        return block;
    }

    private void addRecentBlocks(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            kit.block();
        }
    }

    private void changeState(UnaryOperator<RetentionState> change) throws IOException {
        kit.stateStore.change(state -> state.with(change.apply(state.retention())));
        retention.restart();
    }

    private void loseState() throws IOException {
        changeState(_ -> new RetentionState(Instant.EPOCH, null, Map.of(), null, List.of(), 0));
    }

    /** Makes the state that of version 0.9 to 0.13. */
    private void upgradeFrom(int minor) throws IOException {
        changeState(s ->
                new RetentionState(
                        s.since(),
                        s.lastPass(),
                        s.policies(),
                        null,
                        s.holds(),
                        minor > 11 ? 1 : 0));
    }

    private void stopFor(Duration outage) throws IOException {
        kit.setClockForward(outage);
        retention.restart();
    }

    /** A changed text would count as a changed policy after an upgrade. */
    @Test
    void theStoredDescriptionHasEachSettingThatExpiresData() {
        CompactionPolicy limited = keep(new RetentionPolicy(DAY, "", List.of(), 5, false));
        assertThat(retention.holds.describe(kit.policy)).isEqualTo("block_retention 168h0m0s");
        assertThat(retention.holds.describe(disabled(limited))).isEqualTo("compaction_disabled");

        kit.maxBytes = 9;
        retention.restart();

        assertThat(retention.holds.describe(limited))
                .isEqualTo(
                        "block_retention 24h0m0s (default), max_bytes 5, max_bytes of all tenants"
                                + " 9");
    }

    @Test
    void aShorterRetentionDeletesNothingForADayOfRunningTime() throws IOException {
        BlockMeta block = makeAMistake();
        assertThat(holds()).extracting(Hold::cause).containsExactly(Cause.POLICY);

        retention.runAfter(DAY.minusMinutes(1));
        assertThat(kit.hasData(block)).isTrue();

        retention.runAfter(Duration.ofMinutes(1));
        assertThat(kit.hasData(block)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"8, 1", "10, 0"})
    void anOutageIsHeldIfItExpiresMoreThanATenth(int recentBlocks, int holds) throws IOException {
        addRecentBlocks(recentBlocks);
        kit.block(WEEK.minusHours(1));
        stopFor(DAY);

        retention.run();

        assertThat(holds()).hasSize(holds);
    }

    /** As with a clock that is behind, the block expires only some time after the change. */
    @Test
    void aShorteningThatExpiresNothingAtOnceIsHeldForTheFullTime() throws IOException {
        BlockMeta block = addTenant(DAY.minusHours(2));
        usePolicy(keepFor(DAY));
        retention.restart();

        for (int hour = 1; hour < 24; hour++) {
            retention.runAfter(Duration.ofHours(1));
        }
        assertThat(kit.isLive(block)).isFalse();
        assertThat(kit.hasData(block)).isTrue();

        retention.runAfter(Duration.ofHours(1));
        assertThat(kit.hasData(block)).isFalse();
    }

    @Test
    void onlyAFullRevertEndsTheHoldOfAShortening() throws IOException {
        addTenant(Duration.ZERO);
        usePolicy(keepFor(DAY));

        usePolicy(keepFor(THREE_DAYS));
        assertThat(holds()).hasSize(1);

        usePolicy(keepFor(WEEK));
        assertThat(holds()).isEmpty();
    }

    @Test
    void revertingTheSecondOfTwoShorteningsKeepsTheHoldOfTheFirst() throws IOException {
        addTenant(Duration.ZERO);
        usePolicy(keepFor(THREE_DAYS));
        List<Hold> ofFirst = holds();
        usePolicy(keepFor(DAY));

        usePolicy(keepFor(THREE_DAYS));

        assertThat(holds()).hasSize(1).isEqualTo(ofFirst);
    }

    @Test
    void revertingAChangeThatWasPartlyLongerStartsNoNewHold() throws IOException {
        addTenant(Duration.ZERO);
        usePolicy(keepFor(WEEK.plus(DAY), RULE));
        assertThat(holds()).hasSize(1);

        usePolicy(keepFor(WEEK));

        assertThat(holds()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"false, 0", "true, 1"})
    void aNewTenantsPolicyIsAShorteningOnlyIfTheStateDoesNotListTheTenants(
            boolean isUpgrade, int holds) throws IOException {
        kit.policies.put(TENANT, keepFor(DAY));
        retention.restart();
        if (isUpgrade) {
            upgradeFrom(13);
        }

        addTenant(Duration.ZERO);

        assertThat(holds()).hasSize(holds);
    }

    @Test
    void aLongerRetentionIsNotHeld() throws IOException {
        addTenant(Duration.ZERO);

        usePolicy(keepFor(WEEK.plus(DAY)));

        assertThat(holds()).isEmpty();
    }

    @Test
    void aLowerSizeLimitIsHeld() throws IOException {
        BlockMeta block = kit.block();

        usePolicy(keep(new RetentionPolicy(WEEK, "block_retention", List.of(), 1, false)));
        retention.runAfter(UNTIL_DUE);

        assertThat(kit.isLive(block)).isFalse();
        assertThat(kit.hasData(block)).isTrue();
    }

    @Test
    void theFirstPassHoldsEvenASmallDeletion() throws IOException {
        addRecentBlocks(10);
        loseState();

        makeAMistake();

        assertThat(holds()).hasSize(1);
    }

    @Test
    void nothingIsHeldIfTheDelayIsZero() throws IOException {
        kit.bulkDeleteDelay = Duration.ZERO;
        kit.block(THREE_DAYS);
        upgradeFrom(11);

        usePolicy(keepFor(DAY, CHANGED_RULE));

        assertThat(holds()).isEmpty();
    }

    @Test
    void theUsualExpiryUnderATenantsOwnPolicyIsNotHeld() throws IOException {
        kit.policies.put(TENANT, keepFor(DAY));
        BlockMeta block = kit.block();
        retention.run();

        retention.runAfter(THREE_DAYS);

        assertThat(kit.isLive(block)).isFalse();
        assertThat(holds()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "1000000, 1"})
    void aChangeOfAnotherTenantCountsOnlyWithASharedSizeLimit(long maxBytes, int holds)
            throws IOException {
        kit.maxBytes = maxBytes;
        retention.restart();
        retention.run();
        kit.block(OTHER_TENANT, Duration.ZERO);
        kit.block(WEEK.plus(DAY));
        kit.policies.put(OTHER_TENANT, keepFor(DAY));

        retention.run();

        assertThat(holds()).hasSize(holds);
    }

    @Test
    void aChangeIsHeldUntilTheListIsComplete() throws IOException {
        BlockMeta damaged = kit.damagedBlock();
        usePolicy(keepFor(WEEK.plus(DAY)));
        assertThat(holds()).hasSize(1);

        kit.lose(damaged);
        kit.block();
        retention.run();

        assertThat(holds()).isEmpty();
    }

    @Test
    void aCorrectionEndsOnlyTheHoldOfItsTenant() throws IOException {
        kit.block(OTHER_TENANT, THREE_DAYS);
        BlockMeta block = makeAMistake();

        kit.policies.put(TENANT, keepFor(WEEK));
        retention.run();

        assertThat(kit.isLive(block)).isTrue();
        assertThat(kit.stateStore.state().retention().holds())
                .extracting(Hold::tenant)
                .containsExactly(OTHER_TENANT);
    }

    @Test
    void aHoldStaysWhileAMarkerCannotBeRead() throws IOException {
        BlockMeta block = makeAMistake();
        retention.restart();
        kit.fail("get", key(block, BlockFiles.EXPIRED));

        retention.run();

        assertThat(holds()).hasSize(1);
    }

    @Test
    void aHoldIsRecreatedFromItsBlocksIfTheStateIsLost() throws IOException {
        kit.block(WEEK.plus(DAY));
        retention.run();
        BlockMeta block = makeAMistake();
        loseState();

        retention.runAfter(UNTIL_DUE);

        assertThat(holds()).hasSize(1);
        assertThat(kit.hasData(block)).isTrue();
    }

    @Test
    void aHoldThatHasEndedIsNotRecreatedByTheNextChange() throws IOException {
        BlockMeta block = makeAMistake();
        kit.startJob(block);
        retention.runAfter(DAY);

        usePolicy(keepFor(Duration.ofDays(2)));

        assertThat(holds()).isEmpty();
    }

    @Test
    void noTraceIsDroppedFromAChangeOfTheRulesUntilItsHoldEnds() throws IOException {
        kit.block(THREE_DAYS);
        assertThat(trustedTime()).isEqualTo(kit.clock.instant());

        kit.policy = keepFor(WEEK, RULE);
        assertThat(trustedTime()).as("before a pass").isEqualTo(Instant.EPOCH);
        retention.run();
        assertThat(trustedTime()).as("during the hold").isEqualTo(Instant.EPOCH);

        retention.runAfter(DAY);
        assertThat(trustedTime()).isEqualTo(kit.clock.instant());
    }

    @Test
    void disablingCompactionEndsAHold() throws IOException {
        kit.block(THREE_DAYS);
        usePolicy(keepFor(WEEK, RULE));

        usePolicy(disabled(kit.policy));

        assertThat(holds()).isEmpty();
    }

    @Test
    void afterALongOutageOnlyTracesThatHadExpiredBeforeAreDropped() throws IOException {
        usePolicy(keepFor(WEEK, RULE));
        Instant lastPass = kit.clock.instant();
        kit.block();
        stopFor(THREE_DAYS);
        assertThat(trustedTime()).as("before a pass").isEqualTo(Instant.EPOCH);

        retention.run();

        assertThat(holds()).extracting(Hold::cause).containsExactly(Cause.CLOCK);
        assertThat(trustedTime()).isEqualTo(lastPass);
    }

    @Test
    void anOutageInWhichNothingExpiredIsNotHeld() throws IOException {
        usePolicy(keepFor(WEEK, RULE));
        kit.block(THREE_DAYS);
        stopFor(DAY);

        retention.run();

        assertThat(trustedTime()).isEqualTo(kit.clock.instant());
    }

    @Test
    void aShortOutageIsNotHeld() throws IOException {
        BlockMeta block = kit.block(WEEK.minusMinutes(1));
        stopFor(Duration.ofMinutes(70));

        retention.run();

        assertThat(kit.isLive(block)).isFalse();
        assertThat(holds()).isEmpty();
    }

    @Test
    void aRestartIsNoOutageAfterDaysWithoutAChange() throws IOException {
        retention.runAfter(THREE_DAYS);
        retention.restart();

        assertThat(trustedTime()).isEqualTo(kit.clock.instant());
    }

    @Test
    void noTraceIsDroppedAfterASmallJumpOfTheClock() throws IOException {
        kit.setClockForward(Duration.ofMinutes(6));

        assertThat(trustedTime()).isEqualTo(Instant.EPOCH);
    }

    @Test
    void aJumpOfTheClockIsHeldOnceExpiryResumesHoweverLongTheSchedulerHasRun() throws IOException {
        retention.runAfter(Duration.ofDays(30));
        BlockMeta block = kit.block();
        kit.pass(UNTIL_DUE);
        kit.setClockForward(WEEK);
        retention.runAfter(Duration.ofMinutes(1));
        assertThat(holds()).isEmpty();

        retention.runAfter(UNTIL_DUE);
        retention.runAfter(UNTIL_DUE);

        assertThat(kit.isLive(block)).isFalse();
        assertThat(kit.hasData(block)).isTrue();
    }

    @Test
    void aShorteningDuringAJumpOfTheClockIsHeldAtOnceAndAgainWhenExpiryResumes()
            throws IOException {
        BlockMeta block = addTenant(THREE_DAYS);
        kit.setClockForward(Duration.ofMinutes(6));
        usePolicy(keepFor(DAY));
        retention.runAfter(Duration.ofMinutes(1));
        assertThat(holds()).extracting(Hold::cause).containsExactly(Cause.POLICY);

        retention.runAfter(UNTIL_DUE);
        retention.runAfter(DAY.minusMinutes(1));

        assertThat(kit.isLive(block)).isFalse();
        assertThat(kit.hasData(block)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "9, vParquet5, 1, 3, true",
        "9, vParquet5, 0, 3, false",
        "9, vParquet5, 1, 0, false",
        "11, vParquet5, 1, 3, true",
        "10, vParquet3, 0, 3, true",
        "11, vParquet3, 0, 3, true"
    })
    void anUpgradeHoldsOnlyTracesThatTheFormerVersionMayHaveSkipped(
            int minor, String format, int level, int ageDays, boolean isHeld) throws IOException {
        usePolicy(keepFor(WEEK, RULE));
        kit.block(THREE_DAYS);
        kit.publish(
                kit.meta(
                        TENANT,
                        format,
                        kit.clock.instant().minus(Duration.ofDays(ageDays)),
                        level));
        upgradeFrom(minor);
        assertThat(trustedTime()).as("before a pass").isEqualTo(Instant.EPOCH);

        retention.run();

        assertThat(trustedTime()).isEqualTo(isHeld ? Instant.EPOCH : kit.clock.instant());
    }

    @ParameterizedTest
    @CsvSource({"true, false, 1", "false, false, 0", "true, true, 0"})
    void anUpgradeWithAnIncompleteListIsHeldIfRulesApply(
            boolean hasRule, boolean isDisabled, int holds) throws IOException {
        CompactionPolicy policy = hasRule ? keepFor(WEEK, RULE) : keepFor(WEEK);
        usePolicy(isDisabled ? disabled(policy) : policy);
        kit.damagedBlock();
        upgradeFrom(10);

        retention.run();

        assertThat(holds()).hasSize(holds);
    }

    @Test
    void aChangedQueryIsHeldOnceAfterAnUpgradeUntilItIsCorrected() throws IOException {
        usePolicy(keepFor(WEEK, CHANGED_RULE));
        kit.block();
        upgradeFrom(11);

        retention.run();
        retention.run();
        assertThat(holds()).as("although nothing has expired yet").hasSize(1);

        usePolicy(keepFor(WEEK));
        assertThat(holds()).isEmpty();
    }

    @Test
    void aChangedQueryIsNotHeldInANewInstallation() throws IOException {
        kit.block();
        loseState();

        usePolicy(keepFor(WEEK, CHANGED_RULE));

        assertThat(holds()).isEmpty();
    }

    @Test
    void aChangedQueryKeepsNoOtherHold() throws IOException {
        makeAMistake();

        usePolicy(keepFor(WEEK, new TraceRetention(CHANGED_RULE.query(), WEEK)));

        assertThat(holds()).isEmpty();
    }

    /** Two blocks that fit into 30,000 bytes only without their indexes; returns the older one. */
    private BlockMeta indexedBlocks(TenantId tenant) throws IOException {
        List<BlockMeta> blocks = List.of(kit.block(tenant, THREE_DAYS), kit.block(tenant, DAY));
        List<IndexEntry> files = new ArrayList<>();
        for (BlockMeta block : blocks) {
            String key = SchedulerKit.key(block, BlockStore.SPAN_INDEX);
            files.add(new IndexEntry(key, 10_000, List.of(block.blockId())));
        }
        kit.context().indexes().publish(tenant, IndexCatalog.of(files));
        return blocks.getFirst();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aSizeLimitCountsIndexesInTheFirstPassAfterARestart(boolean catalogFails)
            throws IOException {
        BlockMeta older = indexedBlocks(TENANT);
        kit.policy = keep(new RetentionPolicy(WEEK, "block_retention", List.of(), 30_000, false));

        for (int restart = 0; restart < 2; restart++) {
            retention.restart();
            if (catalogFails) {
                kit.fail("get", "@index/");
                retention.run();
                kit.objects.heal();
            }
            retention.runAfter(SchedulerKit.UNTIL_DUE);
            assertThat(kit.isLive(older)).isFalse();
            assertThat(holds()).hasSize(1);
        }
        retention.runAfter(SchedulerKit.UNTIL_DUE);

        assertThat(kit.hasData(older)).isTrue();
    }

    @Test
    void aSharedSizeLimitKeepsItsDelayWhileAnotherTenantsSizeIsUnknown() throws IOException {
        BlockMeta oldest = kit.block(Duration.ofDays(4));
        indexedBlocks(SchedulerKit.OTHER_TENANT);
        kit.maxBytes = 45_000;
        retention.restart();
        retention.run();
        assertThat(kit.isLive(oldest)).isFalse();

        retention.restart();
        kit.fail("get", "@index/other/");
        retention.run();
        kit.objects.heal();
        retention.run();
        retention.runAfter(SchedulerKit.UNTIL_DUE);

        assertThat(kit.isLive(oldest)).isFalse();
        assertThat(kit.hasData(oldest)).isTrue();
    }
}
