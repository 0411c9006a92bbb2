package io.tempo.lifecycle;

import static io.tempo.lifecycle.Mechanism.BACKLOG_WITH_WRONG_CLOCK;
import static io.tempo.lifecycle.Mechanism.BLOCK_BUILDER_OVERTAKEN;
import static io.tempo.lifecycle.Mechanism.BLOCK_BUILDER_WITH_WRONG_CLOCK;
import static io.tempo.lifecycle.Mechanism.BLOCK_LOST_DURING_REDACTION;
import static io.tempo.lifecycle.Mechanism.COUNTED_ERRORS;
import static io.tempo.lifecycle.Mechanism.CRASH_IN_LONG_TICK;
import static io.tempo.lifecycle.Mechanism.DELAYED_DELETION;
import static io.tempo.lifecycle.Mechanism.DROPPED_TRACES;
import static io.tempo.lifecycle.Mechanism.EXPIRED_BLOCKS;
import static io.tempo.lifecycle.Mechanism.EXPIRY_WHILE_CLOCK_IS_AHEAD;
import static io.tempo.lifecycle.Mechanism.FINISHED_REDACTIONS;
import static io.tempo.lifecycle.Mechanism.GROUPS_WITH_SUMS;
import static io.tempo.lifecycle.Mechanism.LOG_FOLDER_RECREATED;
import static io.tempo.lifecycle.Mechanism.LONG_PAUSE_DURING_REDACTION;
import static io.tempo.lifecycle.Mechanism.LOOKUP_OF_RECORD_WITHOUT_SPAN;
import static io.tempo.lifecycle.Mechanism.LOST_BLOCK_NOTICED;
import static io.tempo.lifecycle.Mechanism.MERGED_BLOCKS;
import static io.tempo.lifecycle.Mechanism.RECEIVER_OVERTAKEN;
import static io.tempo.lifecycle.Mechanism.REDACTED_LOG_RECORDS;
import static io.tempo.lifecycle.Mechanism.REDACTION_AFTER_CLOCK_WAS_SET_BACK;
import static io.tempo.lifecycle.Mechanism.REFUSED_BY_THE_ONLY_STALLED_LOG;
import static io.tempo.lifecycle.Mechanism.REMOVED_DUPLICATES;
import static io.tempo.lifecycle.Mechanism.RESTART_WITH_BACKLOG;
import static io.tempo.lifecycle.Mechanism.RESTORED_BLOCKS;
import static io.tempo.lifecycle.Mechanism.RESUMED_AT_TRUNCATION;
import static io.tempo.lifecycle.Mechanism.RESUMED_WITHOUT_EPOCH;
import static io.tempo.lifecycle.Mechanism.RETRY_AFTER_REDACTION;
import static io.tempo.lifecycle.Mechanism.RETRY_AFTER_RESTART;
import static io.tempo.lifecycle.Mechanism.RETRY_OF_REDACTED_SPANS;
import static io.tempo.lifecycle.Mechanism.SAMPLED_CHARTS;
import static io.tempo.lifecycle.Mechanism.SPAN_AT_END_OF_RANGE;
import static io.tempo.lifecycle.Mechanism.SPOOLED_SECTION;
import static io.tempo.lifecycle.Mechanism.STORE_MISSED;
import static io.tempo.lifecycle.Mechanism.TRUNCATED_EARLIER_BLOCKS;
import static io.tempo.lifecycle.Mechanism.UNDELETABLE_BLOCK;
import static io.tempo.lifecycle.Mechanism.VALUES_IN_BLOCK_INDEXES;
import static io.tempo.lifecycle.Mechanism.VALUES_IN_DAY_FILES;
import static io.tempo.lifecycle.Mechanism.WAIT_FOR_LIVE_STORE;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Seeds;
import io.tempo.simulation.Deployment.Mode;
import io.tempo.simulation.InSimulation;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.Stream;

/**
 * No span is lost or doubled, and deleted data stays deleted, whatever happens in whichever order.
 * {@code docs/internals/model-test.md} says how to run fresh seeds, and how to repeat a failure.
 * {@link DeploymentsModelTest} has the other half of the scenarios, so that two run at a time.
 */
@Order(1)
@ExtendWith(InSimulation.class)
class LifecycleModelTest {

    /** The events of all modes, most of them while a clock is wrong or a redaction is open. */
    static final String COMMON_EVENTS =
            """
            STORE_TEMPO_2_BLOCKS:1, CHECK_AT_REST, PUSH_BURST, PRODUCE, PUSH_WITH_WRONG_TIME,
            REDACT_BY_ID, RUN_SOME_STEPS, KILL, RETRY, FOLLOW, CRASH_DURING_WRITES:1, RUN_MINUTES,
            PRODUCE_BACKLOG, RESTART, SET_CLOCK_BACK:1, PUSH, REDACT_USER, CORRECT_CLOCKS, QUERY,
            OVERTAKE_RECEIVER, ADD_RECEIVER_PARTITION, LOSE_A_MERGED_BLOCK, AWAIT_REDACTIONS,
            SEND_REDACTED_AGAIN:1, REDACT_LOGGING_SERVICE:1, FAIL_REQUESTS, LOSE_A_META, PASS_HOURS,
            SET_CLOCK_AHEAD:1, CLEAR:2, CHECK_AT_REST, MISTYPE_POLICY, CHANGE_QUERY_OF_RULE,
            PASS_NEXT_EXPIRY, CHANGE_POLICY, PASS_DAYS, FAIL_TO_DELETE_ONE_BLOCK:1, CHECK_AT_REST\
            """;

    /** The races of pins, and redactions of traces that only pins still have. */
    static final String PIN_EVENTS =
            """
            PIN_DURING_REDACTION:1, PIN_DURING_REDACTION:2, PIN_DURING_REDACTION:3,
            PIN_DURING_REDACTION:4, PIN_DURING_REDACTION:5, PIN_DURING_REDACTION:6,
            AWAIT_REDACTIONS, PIN_DURING_OTHER_CHANGES:1, CHECK_AT_REST, UNPIN, PIN:1, PIN:2,
            REMOVE_PIN_AFTER_LATE_SPAN:1, PIN_BEFORE_LATE_SPAN:1, KILL, PASS_UNTIL_ALL_HAS_EXPIRED,
            CHECK_AT_REST, REDACT_PINNED:1, REDACT_PINNED:2, CHECK_AT_REST, PIN:3, CLEAR:1, CHECK_AT_REST\
            """;

    private final ScenarioRunner runner = new ScenarioRunner();

    // ---- all events ----

    /** Also fails if a changed threshold keeps the model's small data from reaching a mechanism. */
    @Test
    void everyKindOfEventKeepsAllPromises() throws IOException {
        runner.check(
                "MONOLITHIC,2," + COMMON_EVENTS + ",PASS_UNTIL_ALL_HAS_EXPIRED",
                EXPIRED_BLOCKS,
                GROUPS_WITH_SUMS,
                MERGED_BLOCKS,
                REMOVED_DUPLICATES,
                DROPPED_TRACES,
                VALUES_IN_BLOCK_INDEXES,
                VALUES_IN_DAY_FILES,
                FINISHED_REDACTIONS,
                COUNTED_ERRORS,
                RESTORED_BLOCKS);
        runner.check("MONOLITHIC,1,PUSH_EVEN_TRAFFIC:1", SAMPLED_CHARTS);
        runner.check(
                "MONOLITHIC,4096,SEND_AGAIN_AFTER_DELETING_ALL:1",
                Mechanism.SENT_AGAIN_AFTER_DELETION);
        runner.check("MONOLITHIC,3,PUSH:1,STORE_FOREIGN_OBJECTS:1,PASS_SIX_WEEKS");
        runner.check("MONOLITHIC,2,UPGRADE_WITH_CHANGED_RULE,PASS_DAYS:1,QUERY:1", DROPPED_TRACES);
        runner.check("MONOLITHIC,1,SHORTEN_POLICY,LEAVE_RETENTION_TO_WILDCARD", RESTORED_BLOCKS);
        runner.check(
                "MONOLITHIC,2,TRUNCATE_A_MERGED_BLOCK,CHECK_AT_REST", Mechanism.WITHDRAWN_BLOCK);
        runner.check("MONOLITHIC,1,TRUNCATE_RECEIVER_TOPIC,CHECK_AT_REST", RESUMED_AT_TRUNCATION);

        runner.check(
                "MONOLITHIC,1," + PIN_EVENTS,
                Mechanism.PIN_AFTER_RETENTION,
                Mechanism.REDACTION_WITHIN_A_PINNING,
                Mechanism.ABANDONED_PIN,
                Mechanism.RENEWED_PIN);
        runner.check(
                "MONOLITHIC,1,REDACT_BESIDE_DAMAGED_BLOCK:1", Mechanism.REDACTION_BESIDE_DAMAGE);
        assertThat(runner.coverage.happened())
                .containsAll(EnumSet.complementOf(DeploymentsModelTest.OWN_EVENTS));
    }

    // ---- one bug each, whether it was fixed or is planted by tests/planted ----

    @Test
    void restartKeepsRecordsThatWaitInTheKafkaReceiver() throws IOException {
        runner.check(
                "MONOLITHIC,1,PRODUCE_BACKLOG,RUN_MINUTES:1,RESTART,CHECK_AT_REST",
                RESTART_WITH_BACKLOG);
    }

    @ParameterizedTest
    @ValueSource(strings = {"FOLDER", "BUCKET_LOG", "MICROSERVICES"})
    @FullSuite
    void foreignObjectsSurviveAndKeepNoBlock(String mode) throws IOException {
        runner.check(
                mode
                        + ",2,PUSH_BURST:1,STORE_FOREIGN_OBJECTS:1,REDACT_USER:1,AWAIT_REDACTIONS:1,"
                        + "CHECK_AT_REST:1,STORE_FOREIGN_OBJECTS:2,PASS_UNTIL_ALL_HAS_EXPIRED:1",
                FINISHED_REDACTIONS);
    }

    @Test
    @FullSuite
    void spooledSectionsKeepAllPromises() throws IOException {
        runner.check(
                "MICROSERVICES,1,PUSH_BURST:1,RETRY,CRASH_DURING_WRITES:1,CHECK_AT_REST",
                SPOOLED_SECTION);
    }

    @Test
    @FullSuite
    void replicaThatHasLeftKeepsNoRedactedSpans() throws IOException {
        runner.check(
                "REPLICAS,3,ADD_OR_REMOVE_REPLICA:1,PUSH_BURST:1,ADD_OR_REMOVE_REPLICA:2,REDACT_USER:1,"
                    + "AWAIT_REDACTIONS:1,ADD_OR_REMOVE_REPLICA:3,CHECK_AT_REST",
                FINISHED_REDACTIONS);
    }

    @Test
    void spansOfTempo2CountOnce() throws IOException {
        runner.check(
                "MONOLITHIC,1,STORE_TEMPO_2_BLOCKS:1,PASS_HOURS,CHECK_AT_REST", REMOVED_DUPLICATES);
    }

    @Test
    void spansExpireNeitherEarlyNorLate() throws IOException {
        runner.check("MONOLITHIC,2,PUSH:1,PASS_NEXT_EXPIRY,CHECK_AT_REST", DROPPED_TRACES);
        // With these seeds retention runs every minute, so the deadlines are at their closest.
        runner.check("MONOLITHIC,4,PUSH_BURST,PASS_NEXT_EXPIRY");
        // The rules of a new policy may wait for a day.
        runner.check(
                "MONOLITHIC,4096,PASS_DAYS:1,PUSH:1,PASS_NEXT_EXPIRY,CHECK_AT_REST",
                DROPPED_TRACES);
    }

    @Test
    void retryAfterKillCountsOnce() throws IOException {
        runner.check("MONOLITHIC,1,PUSH:1,KILL,RETRY:1,QUERY:1", RETRY_AFTER_RESTART);
    }

    @ParameterizedTest
    @ValueSource(strings = {"REPLICAS,4096", "BUCKET_LOG,4096"})
    @FullSuite
    void retryThatAnotherReplicaStoresCountsOnce(String start) throws IOException {
        runner.check(
                start + ",RETRY_AT_NEW_OWNER:1,RETRY_AT_NEW_OWNER:2,CHECK_AT_REST",
                Mechanism.RETRY_STORED_TWICE);
    }

    @Test
    void retryOfRedactedRequestRestoresNoSpans() throws IOException {
        runner.check(
                "MONOLITHIC,4096,PUSH:1,REDACT_BY_ID:1,AWAIT_REDACTIONS,RETRY:1,QUERY:1",
                RETRY_OF_REDACTED_SPANS,
                FINISHED_REDACTIONS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"MONOLITHIC", "REPLICAS", "BUCKET_LOG"})
    @FullSuite
    void requestsAreStoredAgainAfterDeletingAll(String mode) throws IOException {
        runner.check(
                mode + ",4096,SEND_AGAIN_AFTER_DELETING_ALL:1,SEND_AGAIN_AFTER_DELETING_ALL:7",
                Mechanism.KILLED_AFTER_DELETION,
                Mechanism.SENT_AGAIN_AFTER_DELETION);
    }

    @Test
    void redactionDeletesLocalBlocks() throws IOException {
        runner.check(
                "MONOLITHIC,4096,PUSH:1,RUN_MINUTES:1,REDACT_BY_ID:1,AWAIT_REDACTIONS",
                FINISHED_REDACTIONS);
    }

    @Test
    void changedRuleAppliesToRewrittenBlocks() throws IOException {
        runner.check(
                "MONOLITHIC,2,PUSH_BURST,PASS_DAYS:1,CHANGE_QUERY_OF_RULE,PASS_DAYS:1,QUERY:1",
                DROPPED_TRACES,
                DELAYED_DELETION);
    }

    @Test
    void redactionWaitsForLiveStores() throws IOException {
        runner.check(
                "MICROSERVICES,4096,PUSH:1,RUN_MINUTES,REDACT_BY_ID:1,AWAIT_REDACTIONS",
                WAIT_FOR_LIVE_STORE,
                FINISHED_REDACTIONS);
    }

    @Test
    @FullSuite
    void redactionWaitsForPausedLiveStore() throws IOException {
        runner.check(
                "MICROSERVICES,4096,PAUSE_LIVE_STORE:4096,AWAIT_REDACTIONS",
                WAIT_FOR_LIVE_STORE,
                FINISHED_REDACTIONS);
    }

    @Test
    @FullSuite
    void truncatedLogLosesNoLaterSpansAndRestoresNoRedactedOnes() throws IOException {
        runner.check(
                "MICROSERVICES,4096,PUSH:1,RUN_MINUTES,REDACT_BY_ID:1,AWAIT_REDACTIONS,"
                    + "TRUNCATE_LOG:1,TRUNCATE_LOG:2,TRUNCATE_LOG:3,TRUNCATE_LOG:4,CHECK_AT_REST",
                FINISHED_REDACTIONS,
                RESUMED_AT_TRUNCATION,
                RESUMED_WITHOUT_EPOCH);
    }

    @Test
    @FullSuite
    void truncatedTopicOfTheKafkaReceiverRestoresNoRedactedSpans() throws IOException {
        runner.check(
                "MONOLITHIC,1,PRODUCE,RUN_MINUTES,QUERY,REDACT_BY_ID:1,AWAIT_REDACTIONS,"
                        + "TRUNCATE_RECEIVER_TOPIC:1,TRUNCATE_RECEIVER_TOPIC:2,CHECK_AT_REST",
                FINISHED_REDACTIONS,
                RESUMED_AT_TRUNCATION);
    }

    @Test
    @FullSuite
    void redactionWaitsForBlockBuildersAfterATruncation() throws IOException {
        runner.check(
                "MICROSERVICES,4096,TRUNCATE_LOG_IN_REDACTION:1,CHECK_AT_REST",
                FINISHED_REDACTIONS);
    }

    @Test
    @FullSuite
    void unmountedVolumeLosesNoSpans() throws IOException {
        runner.check("FOLDER,3,PUSH:1,UNMOUNT_STORE:3,CHECK_AT_REST", STORE_MISSED);
    }

    @Test
    @FullSuite
    void redactionDeletesLocalBlocksAfterClockWasSetBack() throws IOException {
        runner.check(
                "MONOLITHIC,4096,SET_CLOCK_AHEAD:2,PUSH:1,RUN_MINUTES:1,CORRECT_CLOCKS,"
                        + "REDACT_BY_ID:1,AWAIT_REDACTIONS",
                REDACTION_AFTER_CLOCK_WAS_SET_BACK,
                FINISHED_REDACTIONS);
    }

    @Test
    @FullSuite
    void shortBucketOutageDoublesNoSpans() throws IOException {
        // The owner's log stalls alone only if the owner receives the first request itself.
        runner.check(
                "BUCKET_LOG,2,STALL_BUCKET:1,STALL_BUCKET:2,STALL_BUCKET:3,STALL_BUCKET:4,"
                        + "STALL_BUCKET:5,STALL_BUCKET:6,CHECK_AT_REST",
                REFUSED_BY_THE_ONLY_STALLED_LOG);
    }

    @Test
    @FullSuite
    void clearRewritesRestoredBlock() throws IOException {
        runner.check(
                "MONOLITHIC,3,PUSH_BURST,RUN_MINUTES:1,CLEAR:3,LOSE_A_MERGED_BLOCK:1031,"
                        + "CHECK_AT_REST",
                BLOCK_LOST_DURING_REDACTION,
                LOST_BLOCK_NOTICED);
    }

    @Test
    @FullSuite
    void clearRewritesRestoredBlockThatATruncatedListLacks() throws IOException {
        runner.check(
                "MONOLITHIC,3,PUSH_BURST,RUN_MINUTES:1,CLEAR:3,LOSE_A_MERGED_BLOCK:3,CHECK_AT_REST",
                TRUNCATED_EARLIER_BLOCKS,
                LOST_BLOCK_NOTICED);
    }

    @Test
    @FullSuite
    void overtakenBlockBuilderLeavesNoRedactedSpans() throws IOException {
        runner.check(
                "MICROSERVICES,104,FOLLOW:372,RETRY:947,LOSE_A_META:103,"
                        + "PAUSE_BLOCK_BUILDER:368,RUN_SOME_STEPS:674,QUERY:29,RUN_MINUTES:9,"
                        + "PUSH_WITH_WRONG_TIME:887,PASS_HOURS:973",
                BLOCK_BUILDER_OVERTAKEN,
                FINISHED_REDACTIONS);
    }

    @Test
    @FullSuite
    void backlogStoredWhileClockIsAheadExpiresLater() throws IOException {
        runner.check(
                "MONOLITHIC,880121,PRODUCE_BACKLOG:864,SET_CLOCK_AHEAD:517,"
                        + "PASS_UNTIL_ALL_HAS_EXPIRED",
                BACKLOG_WITH_WRONG_CLOCK,
                EXPIRED_BLOCKS);
    }

    @Test
    @FullSuite
    void overtakenKafkaReceiverResumesAtOldestRecord() throws IOException {
        runner.check(
                "MONOLITHIC,1,OVERTAKE_RECEIVER,ADD_RECEIVER_PARTITION,CHECK_AT_REST",
                RECEIVER_OVERTAKEN);
    }

    @Test
    @FullSuite
    void deduplicationMergesNoBlocksAcrossWindows() throws IOException {
        runner.check("MONOLITHIC,1,STORE_TEMPO_2_BLOCKS:28,CHECK_AT_REST", REMOVED_DUPLICATES);
    }

    @Test
    @FullSuite
    void redactionFindsServiceThatOnlyLogs() throws IOException {
        runner.check(
                "MONOLITHIC,1,PUSH:1,PUSH:2,PUSH_BURST,PASS_HOURS,REDACT_LOGGING_SERVICE:1,"
                        + "AWAIT_REDACTIONS",
                REDACTED_LOG_RECORDS,
                FINISHED_REDACTIONS);
    }

    @Test
    @FullSuite
    void addedRuleAppliesToRewrittenBlocks() throws IOException {
        runner.check(
                "MONOLITHIC,21,PUSH_BURST,PASS_HOURS:1,PASS_HOURS:2,PASS_HOURS:3,"
                        + "PASS_HOURS:4,CHANGE_POLICY:6,PASS_UNTIL_ALL_HAS_EXPIRED",
                DROPPED_TRACES,
                DELAYED_DELETION);
    }

    @Test
    @FullSuite
    void spanWithWrongTimeDoesNotDistortSampledChart() throws IOException {
        runner.check("MONOLITHIC,1,PUSH_EVEN_TRAFFIC:1", SAMPLED_CHARTS);
    }

    @Test
    @FullSuite
    void spansAfterDeletedLogFolderSurviveKill() throws IOException {
        runner.check(
                "MONOLITHIC,1,PUSH_BURST,DELETE_FOLDER_OF_LOG:1,PUSH:2,KILL,CHECK_AT_REST",
                LOG_FOLDER_RECREATED);
    }

    @Test
    @FullSuite
    void blocksMarkedWhileClockIsAheadAreDeleted() throws IOException {
        runner.check(
                "MONOLITHIC,2,PUSH_BURST,PASS_HOURS,SET_CLOCK_AHEAD:1,PASS_HOURS:1,"
                        + "PASS_UNTIL_ALL_HAS_EXPIRED",
                EXPIRY_WHILE_CLOCK_IS_AHEAD,
                RESTORED_BLOCKS);
    }

    @Test
    @FullSuite
    void undeletableBlockStopsNoOtherDeletion() throws IOException {
        runner.check("MONOLITHIC,2,FAIL_TO_DELETE_ONE_BLOCK:1", UNDELETABLE_BLOCK);
    }

    @Test
    @FullSuite
    void outageAfterCrashDelaysRewritesByADay() throws IOException {
        runner.check(
                "MICROSERVICES,1020248,PRODUCE_BACKLOG:470,PASS_HOURS:398,"
                        + "CRASH_DURING_WRITES:666,PASS_DAYS:55",
                CRASH_IN_LONG_TICK,
                DELAYED_DELETION);
    }

    @Test
    @FullSuite
    void retryAfterAnotherRedactionCountsOnce() throws IOException {
        runner.check(
                "MONOLITHIC,4096,PUSH:1,RUN_MINUTES,REDACT_BY_ID:1,PUSH:2,"
                        + "AWAIT_REDACTIONS,RETRY:1,RETRY:2,RETRY:3,QUERY:1",
                RETRY_AFTER_REDACTION);
    }

    @Test
    @FullSuite
    void spanAtEndOfRangeCounts() throws IOException {
        runner.check("MONOLITHIC,6,PUSH:268,CLEAR:767,QUERY:725", SPAN_AT_END_OF_RANGE);
    }

    @Test
    @FullSuite
    void blockBuilderGoesOnAfterClockWasSetBack() throws IOException {
        runner.check(
                "MICROSERVICES,334,PUSH:1,SET_CLOCK_AHEAD:303,RUN_MINUTES:1,CORRECT_CLOCKS,PUSH:2,CHECK_AT_REST",
                BLOCK_BUILDER_WITH_WRONG_CLOCK);
    }

    @Test
    @FullSuite
    void liveStoreConfirmsRedactionAfterClockWasSetBack() throws IOException {
        runner.check(
                "MICROSERVICES,73390044,SET_CLOCK_AHEAD:665,CRASH_DURING_WRITES:763,"
                        + "REDACT_LOGGING_SERVICE:346,CHECK_AT_REST:674",
                FINISHED_REDACTIONS);
    }

    @Test
    @FullSuite
    void blockIsWrittenAfterClockWasBrieflyAhead() throws IOException {
        runner.check(
                "FOLDER,280114036,PUSH_WITH_WRONG_TIME:166,SET_CLOCK_AHEAD:954,PUSH:506,"
                        + "CHECK_AT_REST:71");
    }

    @Test
    @FullSuite
    void redactionByQueryFindsTheTracesOfALongPausedReplica() throws IOException {
        runner.check(
                "REPLICAS,660314542,FAIL_REPLICA:767,PUSH:584,QUERY:909,PRODUCE:237,"
                        + "CHECK_AT_REST:708,PUSH:465,QUERY:133,MISTYPE_POLICY:116,"
                        + "FAIL_REPLICA:827,REDACT_BY_ID:159,QUERY:216,ADD_OR_REMOVE_REPLICA:939,"
                        + "CHANGE_POLICY:214,QUERY:747,CHECK_AT_REST:251,PUSH:884,"
                        + "CHANGE_POLICY:322,REDACT_BY_ID:477,PAUSE_REPLICA:92,PUSH:259,"
                        + "REDACT_LOGGING_SERVICE:945,PAUSE_REPLICA:40,CHECK_AT_REST:295",
                LONG_PAUSE_DURING_REDACTION,
                REDACTED_LOG_RECORDS);
    }

    @Test
    @FullSuite
    void recordBeforeItsSpanIsKeptWhileAClockIsBehind() throws IOException {
        runner.check(
                "MONOLITHIC,660314640,PUSH:442,SET_CLOCK_BACK:708,PUSH:694,QUERY:240,CHECK_AT_REST",
                LOOKUP_OF_RECORD_WITHOUT_SPAN);
    }

    @Test
    @FullSuite
    void liveStoreWhoseClockIsDaysAheadReadsWhatIsInNoBlock() throws IOException {
        runner.check(
                "MICROSERVICES,660317024,PUSH:976,REDACT_BY_ID:627,OVERTAKE_RECEIVER:63,"
                        + "RESTART:645,QUERY:113,REDACT_LOGGING_SERVICE:599,"
                        + "TRUNCATE_RECEIVER_TOPIC:519,PUSH:821,QUERY:649,SET_CLOCK_AHEAD:201,"
                        + "RESTART:429,RETRY:80,CHANGE_POLICY:555,ADD_RECEIVER_PARTITION:61,"
                        + "QUERY:37");
    }

    @Test
    @FullSuite
    void redactionEndsAlthoughTheLastTickWasTruncated() throws IOException {
        runner.check(
                "MICROSERVICES,660314834,PASS_HOURS:161,REDACT_LOGGING_SERVICE:84,PUSH:676,"
                        + "CHANGE_PARTITIONS:150,TRUNCATE_LOG:640,CHECK_AT_REST:328",
                FINISHED_REDACTIONS);
    }

    @Test
    @FullSuite
    void spansExpireInLiveStoresAlthoughTheLastTickWasTruncated() throws IOException {
        runner.check(
                "MICROSERVICES,660315404,KILL:263,REDACT_BY_ID:743,TRUNCATE_LOG:429,"
                        + "PASS_NEXT_EXPIRY:334",
                RESUMED_WITHOUT_EPOCH);
    }

    @Test
    @FullSuite
    void replicasThatRestartDuringARedactionKeepNewSpansVisible() throws IOException {
        runner.check(
                "BUCKET_LOG,660316313,PUSH:933,REDACT_BY_ID:487,ADD_RECEIVER_PARTITION:526,"
                        + "ADD_OR_REMOVE_REPLICA:719,STALL_BUCKET:954,CHECK_AT_REST",
                FINISHED_REDACTIONS);
    }

    @Test
    @FullSuite
    void redactionByQuerySearchesABlockThatHasJustLostItsMeta() throws IOException {
        runner.check(
                "MONOLITHIC,660314900,PUSH:377,PUSH:93,REDACT_LOGGING_SERVICE:671,"
                        + "LOSE_A_META:619,CHECK_AT_REST",
                LOST_BLOCK_NOTICED,
                FINISHED_REDACTIONS);
    }

    // ---- runs by hand ----

    /** Runs the scenarios of a property, which are separated by semicolons. */
    @Test
    @EnabledIfSystemProperty(named = "model.scenario", matches = ".+")
    void given() {
        assertAll(
                Stream.of(System.getProperty("model.scenario").split(";", -1))
                        .map(text -> () -> runner.check(text)));
    }

    /** Runs consecutive seeds, from that of the test run, in all modes. Reports every failure. */
    @Test
    @EnabledIfSystemProperty(named = "model.minutes", matches = "[0-9]+")
    void freshSeeds() throws IOException {
        long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("model.minutes")).toNanos();
        Duration simulated = Duration.ZERO;
        List<String> failures = new ArrayList<>();
        int scenarios = 0;
        for (long seed = Seeds.ofRun(); System.nanoTime() - end < 0; seed++, scenarios++) {
            Mode mode = Mode.values()[Math.floorMod(seed, Mode.values().length)];
            try {
                simulated = simulated.plus(runner.check(Scenario.generate(mode, seed)).simulated());
            } catch (AssertionError e) {
                System.out.println(e.getMessage());
                failures.add(mode + "," + seed);
            }
        }
        System.out.printf(
                "%d seeds from %d on have run, with %d simulated days. They have reached: %s%n",
                scenarios, Seeds.ofRun(), simulated.toDays(), runner.coverage.reached());
        assertThat(failures)
                .withFailMessage("the seeds %s have failed; see above", failures)
                .isEmpty();
    }
}
