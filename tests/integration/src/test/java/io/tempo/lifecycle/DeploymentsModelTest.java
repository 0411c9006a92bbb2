package io.tempo.lifecycle;

import static io.tempo.lifecycle.LifecycleModelTest.COMMON_EVENTS;
import static io.tempo.lifecycle.LifecycleModelTest.PIN_EVENTS;
import static io.tempo.lifecycle.Mechanism.EXPIRED_BLOCKS;
import static io.tempo.lifecycle.Mechanism.FINISHED_REDACTIONS;
import static io.tempo.lifecycle.Mechanism.LOG_FOLDER_RECREATED;
import static io.tempo.lifecycle.Mechanism.LOG_TAKEOVER;
import static io.tempo.lifecycle.Mechanism.MERGES_WITHIN_HASH_RANGES;
import static io.tempo.lifecycle.Mechanism.PARTIAL_RESULTS;
import static io.tempo.lifecycle.Mechanism.REFUSED_REQUESTS;
import static io.tempo.lifecycle.Mechanism.RESUMED_AT_TRUNCATION;
import static io.tempo.lifecycle.Mechanism.STORE_MISSED;
import static io.tempo.lifecycle.Mechanism.VALUES_IN_DAY_FILES;
import static io.tempo.lifecycle.Mechanism.WAIT_FOR_LIVE_STORE;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Seeds;
import io.tempo.lifecycle.Scenario.Outcome;
import io.tempo.simulation.Deployment.Mode;
import io.tempo.simulation.InSimulation;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.util.EnumSet;

/**
 * The scenarios of the model test for shared folders, replicas and microservices mode. A test class
 * runs one simulation at a time, so these are apart from {@link LifecycleModelTest}.
 */
@Order(1)
@ExtendWith(InSimulation.class)
class DeploymentsModelTest {

    /** The events that this class covers. {@link LifecycleModelTest} must cover all others. */
    static final EnumSet<Event> OWN_EVENTS =
            EnumSet.of(
                    Event.TAKE_SNAPSHOT_OF_DISK,
                    Event.UNMOUNT_STORE,
                    Event.RESTORE_SNAPSHOT_OF_DISK,
                    Event.DELETE_FOLDER_OF_LOG,
                    Event.ADD_OR_REMOVE_REPLICA,
                    Event.FAIL_REPLICA,
                    Event.STALL_BUCKET,
                    Event.PAUSE_REPLICA,
                    Event.CUT_OFF_REPLICA,
                    Event.RETRY_AT_NEW_OWNER,
                    Event.CHANGE_PARTITIONS,
                    Event.REBALANCE,
                    Event.CHANGE_BROKER_VERSION,
                    Event.PAUSE_SCHEDULER,
                    Event.PAUSE_LIVE_STORE,
                    Event.PAUSE_BLOCK_BUILDER,
                    Event.TRUNCATE_LOG,
                    Event.TRUNCATE_LOG_IN_REDACTION);

    private final ScenarioRunner runner = new ScenarioRunner();

    @Test
    void everyKindOfEventKeepsAllPromises() throws IOException {
        runner.check(
                "FOLDER,3,TAKE_SNAPSHOT_OF_DISK,REDACT_BY_ID,UNMOUNT_STORE:3,RESTORE_SNAPSHOT_OF_DISK,"
                    + "DELETE_FOLDER_OF_LOG,CHECK_AT_REST",
                STORE_MISSED,
                LOG_FOLDER_RECREATED);
        runner.check(
                "REPLICAS,3,PUSH:1,PASS_HOURS,ADD_OR_REMOVE_REPLICA,FAIL_REPLICA,PUSH,KILL,RETRY,CHECK_AT_REST",
                PARTIAL_RESULTS);
        runner.check(
                "BUCKET_LOG,3,STALL_BUCKET:2,PAUSE_REPLICA,CUT_OFF_REPLICA,KILL,CHECK_AT_REST",
                REFUSED_REQUESTS,
                LOG_TAKEOVER);
        runner.check("BUCKET_LOG,4096,RETRY_AT_NEW_OWNER:1", Mechanism.RETRY_STORED_TWICE);
        runner.check(
                "MICROSERVICES,3,CHANGE_PARTITIONS,REBALANCE,CHANGE_BROKER_VERSION,PAUSE_SCHEDULER,"
                        + "PAUSE_LIVE_STORE,PAUSE_BLOCK_BUILDER:1,CHECK_AT_REST",
                WAIT_FOR_LIVE_STORE);
        runner.check("MICROSERVICES,4096,TRUNCATE_LOG:1,CHECK_AT_REST", RESUMED_AT_TRUNCATION);
        runner.check(
                "MICROSERVICES,1,TRUNCATE_LOG_IN_REDACTION,CHECK_AT_REST", FINISHED_REDACTIONS);
        assertThat(runner.coverage.happened()).containsAll(OWN_EVENTS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"FOLDER", "REPLICAS", "BUCKET_LOG", "MICROSERVICES"})
    @FullSuite
    void commonEventsKeepAllPromises(String mode) throws IOException {
        runner.check(mode + ",2," + COMMON_EVENTS, VALUES_IN_DAY_FILES, FINISHED_REDACTIONS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"MONOLITHIC", "FOLDER", "REPLICAS", "BUCKET_LOG", "MICROSERVICES"})
    @FullSuite
    void seededScenarioKeepsAllPromises(String mode) throws IOException {
        runner.check(Scenario.generate(Mode.valueOf(mode), Seeds.ofRun()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"MONOLITHIC", "REPLICAS", "BUCKET_LOG"})
    @FullSuite
    void scenarioRepeatsFromItsText(String mode) throws IOException {
        Scenario scenario =
                Scenario.parse(
                        mode
                                + ",7,PUSH_BURST:1,CRASH_DURING_WRITES:2,REDACT_USER:3,KILL:4,AWAIT_REDACTIONS:5");

        Outcome first = runner.check(scenario);
        Outcome second = runner.check(Scenario.parse(scenario.toString()));

        assertThat(second.bucket()).isNotEmpty().isEqualTo(first.bucket());
    }

    @ParameterizedTest
    @ValueSource(strings = {"FOLDER", "REPLICAS", "BUCKET_LOG", "MICROSERVICES"})
    @FullSuite
    void pinsOutliveRetentionButNoRedaction(String mode) throws IOException {
        runner.check(
                mode + ",1," + PIN_EVENTS,
                Mechanism.PIN_AFTER_RETENTION,
                Mechanism.REDACTION_WITHIN_A_PINNING);
    }

    @ParameterizedTest
    @ValueSource(strings = {"FOLDER,2", "BUCKET_LOG,1", "MICROSERVICES,1"})
    @FullSuite
    void damagedBlockHoldsUpARedactionOnlyForItself(String deployment) throws IOException {
        runner.check(
                deployment
                        + ",REDACT_BESIDE_DAMAGED_BLOCK:1,PIN_BEFORE_LATE_SPAN:1,REDACT_BESIDE_DAMAGED_BLOCK:2,CHECK_AT_REST",
                Mechanism.REDACTION_BESIDE_DAMAGE,
                Mechanism.RENEWED_PIN);
    }

    @Test
    @FullSuite
    void replicasThatPinAtOnceKeepTheLimit() throws IOException {
        runner.check(
                "REPLICAS,1,PIN_DURING_OTHER_CHANGES:1,PIN_DURING_OTHER_CHANGES:2,"
                        + "PIN_DURING_OTHER_CHANGES:3,PIN_DURING_OTHER_CHANGES:4,CHECK_AT_REST",
                Mechanism.CONCURRENT_PINS);
    }

    @Test
    @FullSuite
    void bucketStopsGrowingInMicroservicesMode() throws IOException {
        runner.check("MICROSERVICES,1,PASS_SIX_WEEKS,PASS_UNTIL_ALL_HAS_EXPIRED", EXPIRED_BLOCKS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"MONOLITHIC", "MICROSERVICES"})
    @FullSuite
    void redactionKeepsLaterSpansIfAsked(String mode) throws IOException {
        runner.check(mode + ",1,PUSH_BURST:2,CLEAR:2,CHECK_AT_REST", FINISHED_REDACTIONS);
    }

    /** This seed starts early in a compaction window, where a burst looks like a high rate. */
    @Test
    @FullSuite
    void mergesWithinHashRangesKeepAllPromises() throws IOException {
        runner.check(
                "MICROSERVICES,28,PUSH_BURST:1,PUSH_BURST:2,CHECK_AT_REST",
                MERGES_WITHIN_HASH_RANGES);
    }
}
