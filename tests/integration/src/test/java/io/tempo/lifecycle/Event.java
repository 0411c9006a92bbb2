package io.tempo.lifecycle;

import io.tempo.simulation.Deployment.Mode;

import java.util.Set;
import java.util.function.Consumer;

/** What can happen in a scenario, with its relative frequency. */
enum Event {
    PUSH(14, model -> model.senders.push()),
    PUSH_BURST(4, model -> model.senders.pushBurst()),
    PUSH_WITH_WRONG_TIME(4, model -> model.senders.pushWithWrongTime()),
    PUSH_EVEN_TRAFFIC(1, model -> model.senders.pushEvenTraffic()),
    RETRY(6, model -> model.senders.retry()),
    SEND_REDACTED_AGAIN(2, model -> model.senders.sendRedactedAgain()),
    FOLLOW(2, model -> model.senders.follow()),
    PRODUCE(3, model -> model.topic.produce()),
    PRODUCE_BACKLOG(2, model -> model.topic.produceBacklog()),
    OVERTAKE_RECEIVER(1, model -> model.topic.overtake()),
    ADD_RECEIVER_PARTITION(1, model -> model.topic.addPartition()),
    STORE_TEMPO_2_BLOCKS(3, model -> model.tempo2.storeHistory()),

    RUN_SOME_STEPS(10, Model::runSomeSteps),
    RUN_MINUTES(8, model -> model.run(model.random.nextInt(1, 16))),
    PASS_HOURS(5, model -> model.retention.passHours()),
    PASS_DAYS(2, model -> model.retention.passDays()),
    PASS_SIX_WEEKS(0, model -> model.retention.passSixWeeks()),
    PASS_UNTIL_ALL_HAS_EXPIRED(0, model -> model.retention.passUntilAllHasExpired()),

    CHANGE_POLICY(4, model -> model.retention.changePolicy()),
    MISTYPE_POLICY(1, model -> model.retention.mistypePolicy()),
    SET_CLOCK_AHEAD(1, model -> model.retention.setClockAhead()),
    REDACT_BY_ID(3, model -> model.redactions.redactById()),
    REDACT_USER(2, model -> model.redactions.redactUser()),
    REDACT_LOGGING_SERVICE(2, model -> model.redactions.redactLoggingService()),
    CLEAR(1, model -> model.redactions.clear()),
    AWAIT_REDACTIONS(3, model -> model.redactions.awaitAll()),

    RESTART(4, model -> model.faults.restart()),
    KILL(4, model -> model.faults.kill()),
    CRASH_DURING_WRITES(3, model -> model.faults.crashDuringWrites()),
    FAIL_REQUESTS(3, model -> model.faults.failRequests()),
    FAIL_TO_DELETE_ONE_BLOCK(1, model -> model.faults.failToDeleteOneBlock()),
    LOSE_A_META(1, model -> model.faults.loseAMeta()),
    LOSE_A_MERGED_BLOCK(1, model -> model.faults.loseAMergedBlock()),
    TAKE_SNAPSHOT_OF_DISK(2, Mode.MONOLITHIC, model -> model.faults.takeSnapshotOfDisk()),
    RESTORE_SNAPSHOT_OF_DISK(2, Mode.MONOLITHIC, model -> model.faults.restoreSnapshotOfDisk()),
    DELETE_FOLDER_OF_LOG(0, Mode.MONOLITHIC, model -> model.faults.deleteFolderOfLog()),
    REBALANCE(3, Mode.MICROSERVICES, model -> model.faults.rebalance()),
    PAUSE_BLOCK_BUILDER(1, Mode.MICROSERVICES, model -> model.faults.pauseBlockBuilderInABlock()),
    PAUSE_SCHEDULER(1, Mode.MICROSERVICES, model -> model.faults.pauseScheduler()),
    CHANGE_PARTITIONS(2, Mode.MICROSERVICES, model -> model.faults.changePartitions()),
    CHANGE_BROKER_VERSION(1, Mode.MICROSERVICES, model -> model.faults.upgradeOrDowngradeBroker()),

    QUERY(12, model -> model.query(model.someTenant(), false).checkSome(3)),
    CHECK_AT_REST(2, Model::checkAtRest);

    private final int weight;

    @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
    private final Set<Mode> modes;

    @SuppressWarnings("ImmutableEnumChecker") // the lambdas have no state
    private final Consumer<Model> action;

    Event(int weight, Consumer<Model> action) {
        this.weight = weight;
        this.modes = Set.of(Mode.values());
        this.action = action;
    }

    Event(int weight, Mode only, Consumer<Model> action) {
        this.weight = weight;
        this.modes = Set.of(only);
        this.action = action;
    }

    int weight(Mode mode) {
        return modes.contains(mode) ? weight : 0;
    }

    void apply(Model model) {
        action.accept(model);
    }
}
