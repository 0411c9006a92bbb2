package io.tempo.lifecycle;

import static io.tempo.simulation.Deployment.Mode.BUCKET_LOG;
import static io.tempo.simulation.Deployment.Mode.FOLDER;
import static io.tempo.simulation.Deployment.Mode.MICROSERVICES;
import static io.tempo.simulation.Deployment.Mode.MONOLITHIC;
import static io.tempo.simulation.Deployment.Mode.REPLICAS;

import io.tempo.simulation.Deployment.Mode;

import java.util.Set;
import java.util.function.Consumer;

/** What can happen in a scenario, with its relative frequency. */
enum Event {
    PUSH(14, model -> model.senders.push()),
    PUSH_BURST(4, model -> model.senders.pushBurst()),
    PUSH_WITH_WRONG_TIME(4, model -> model.senders.pushWithWrongTime()),
    /** Replicas and partitions divide its traces among more blocks, so the estimate is noisier. */
    PUSH_EVEN_TRAFFIC(1, model -> model.senders.pushEvenTraffic(), MONOLITHIC, FOLDER),
    RETRY(6, model -> model.senders.retry()),
    SEND_REDACTED_AGAIN(2, model -> model.senders.sendRedactedAgain()),
    SEND_AGAIN_AFTER_DELETING_ALL(
            1,
            model -> model.senders.sendAgainAfterDeletingAll(),
            MONOLITHIC,
            FOLDER,
            REPLICAS,
            BUCKET_LOG),
    FOLLOW(2, model -> model.senders.follow()),
    PRODUCE(3, model -> model.topic.produce()),
    PRODUCE_BACKLOG(2, model -> model.topic.produceBacklog()),
    OVERTAKE_RECEIVER(1, model -> model.topic.overtake()),
    TRUNCATE_RECEIVER_TOPIC(1, model -> model.topic.truncate()),
    ADD_RECEIVER_PARTITION(1, model -> model.topic.addPartition()),
    STORE_TEMPO_2_BLOCKS(3, model -> model.tempo2.storeHistory()),

    RUN_SOME_STEPS(10, Model::runSomeSteps),
    RUN_MINUTES(8, model -> model.run(model.random.nextInt(1, 16))),
    PASS_HOURS(5, model -> model.retention.passHours()),
    PASS_DAYS(2, model -> model.retention.passDays()),
    PASS_NEXT_EXPIRY(2, model -> model.retention.passNextExpiry()),
    PASS_SIX_WEEKS(0, model -> model.retention.passSixWeeks()),
    PASS_UNTIL_ALL_HAS_EXPIRED(0, model -> model.retention.passUntilAllHasExpired()),

    CHANGE_POLICY(4, model -> model.retention.changePolicy()),
    CHANGE_QUERY_OF_RULE(2, model -> model.retention.changeQueryOfRule()),
    UPGRADE_WITH_CHANGED_RULE(0, model -> model.retention.upgradeWithChangedRule()),
    MISTYPE_POLICY(1, model -> model.retention.mistypePolicy()),
    SHORTEN_POLICY(1, model -> model.retention.shortenPolicyBeforeAnythingExpires()),
    LEAVE_RETENTION_TO_WILDCARD(1, model -> model.retention.leaveRetentionToWildcard()),

    REDACT_BY_ID(3, model -> model.hasEffect = model.redactions.redactById()),
    REDACT_USER(2, model -> model.redactions.redactUser()),
    REDACT_LOGGING_SERVICE(2, model -> model.redactions.redactLoggingService()),
    CLEAR(1, model -> model.redactions.clear()),
    REDACT_BESIDE_DAMAGED_BLOCK(1, model -> model.redactions.redactBesideDamagedBlock()),
    AWAIT_REDACTIONS(3, model -> model.redactions.awaitAll()),

    PIN(4, model -> model.pins.pin()),
    PIN_BEFORE_LATE_SPAN(2, model -> model.pins.pinBeforeLateSpan(false)),
    REMOVE_PIN_AFTER_LATE_SPAN(1, model -> model.pins.pinBeforeLateSpan(true)),
    UNPIN(1, model -> model.pins.unpin()),
    REDACT_PINNED(2, model -> model.pins.redactPinned()),
    PIN_DURING_REDACTION(2, model -> model.pins.pinDuringRedaction()),
    PIN_DURING_OTHER_CHANGES(1, model -> model.pins.pinDuringOtherChanges()),
    SET_CLOCK_AHEAD(2, model -> model.clocks.setAhead()),
    SET_CLOCK_BACK(2, model -> model.clocks.setBack()),
    CORRECT_CLOCKS(2, model -> model.clocks.correctNow()),

    RESTART(4, model -> model.faults.restart()),
    KILL(4, model -> model.faults.kill()),
    CRASH_DURING_WRITES(3, model -> model.faults.crashDuringWrites()),
    FAIL_REQUESTS(3, model -> model.store.failRequests()),
    FAIL_TO_DELETE_ONE_BLOCK(1, model -> model.store.failToDeleteOneBlock()),
    LOSE_A_META(1, model -> model.store.loseAMeta()),
    LOSE_A_MERGED_BLOCK(1, model -> model.store.loseAMergedBlock()),
    TRUNCATE_A_MERGED_BLOCK(1, model -> model.store.truncateAMergedBlock()),
    STORE_FOREIGN_OBJECTS(2, model -> model.foreign.store()),
    UNMOUNT_STORE(4, model -> model.store.unmount(), FOLDER),
    TAKE_SNAPSHOT_OF_DISK(2, model -> model.faults.takeSnapshotOfDisk(), MONOLITHIC, FOLDER),
    RESTORE_SNAPSHOT_OF_DISK(2, model -> model.faults.restoreSnapshotOfDisk(), MONOLITHIC, FOLDER),
    DELETE_FOLDER_OF_LOG(1, model -> model.faults.deleteFolderOfLog(), MONOLITHIC, FOLDER),

    ADD_OR_REMOVE_REPLICA(3, model -> model.replicas.addOrRemove(), REPLICAS, BUCKET_LOG),
    FAIL_REPLICA(3, model -> model.replicas.fail(), REPLICAS, BUCKET_LOG),
    PAUSE_REPLICA(2, model -> model.replicas.pause(), REPLICAS, BUCKET_LOG),
    RETRY_AT_NEW_OWNER(2, model -> model.replicas.retryAtNewOwner(), REPLICAS, BUCKET_LOG),
    CUT_OFF_REPLICA(2, model -> model.replicas.cutOff(), REPLICAS, BUCKET_LOG),
    STALL_BUCKET(4, model -> model.replicas.stallBucket(), BUCKET_LOG),

    REBALANCE(3, model -> model.faults.rebalance(), MICROSERVICES),
    PAUSE_BLOCK_BUILDER(1, model -> model.faults.pauseBlockBuilderInABlock(), MICROSERVICES),
    PAUSE_SCHEDULER(1, model -> model.faults.pauseScheduler(), MICROSERVICES),
    PAUSE_LIVE_STORE(2, model -> model.faults.pauseLiveStore(), MICROSERVICES),
    CHANGE_PARTITIONS(2, model -> model.faults.changePartitions(), MICROSERVICES),
    TRUNCATE_LOG(2, model -> model.faults.truncateLog(), MICROSERVICES),
    TRUNCATE_LOG_IN_REDACTION(1, model -> model.faults.truncateLogDuringRedaction(), MICROSERVICES),
    CHANGE_BROKER_VERSION(1, model -> model.faults.upgradeOrDowngradeBroker(), MICROSERVICES),

    QUERY(12, model -> model.query(model.someTenant(), false).checkSome(3)),
    CHECK_AT_REST(2, Model::checkAtRest);

    private final int weight;

    @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
    private final Set<Mode> modes;

    @SuppressWarnings("ImmutableEnumChecker") // the lambdas have no state
    private final Consumer<Model> action;

    /** An event of the given modes, or of all if none is given. */
    Event(int weight, Consumer<Model> action, Mode... only) {
        this.weight = weight;
        this.modes = Set.of(only.length == 0 ? Mode.values() : only);
        this.action = action;
    }

    int weight(Mode mode) {
        return modes.contains(mode) ? weight : 0;
    }

    void apply(Model model) {
        action.accept(model);
    }
}
