package io.tempo.lifecycle;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.util.concurrent.Futures;

import io.tempo.core.ingest.kafka.PartitionCheckpoint;
import io.tempo.core.testing.kafka.SimulatedKafka;
import io.tempo.simulation.Deployment;
import io.tempo.simulation.Disk;
import io.tempo.simulation.Machine;
import io.tempo.simulation.SimulatedProcess;

import org.apache.kafka.clients.admin.MemberToRemove;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/** Kills, pauses, rebalances and old disks. */
final class FaultEvents {

    private static final String TENANT = Model.TENANTS.getFirst();
    private static final int FIRST_PARTITIONS = 4;

    private final Model model;
    private Optional<Disk.Snapshot> snapshot = Optional.empty();
    private int partitions = FIRST_PARTITIONS;
    private boolean hasHiddenTopicIds;

    FaultEvents(Model model) {
        this.model = model;
    }

    // ---- processes ----

    void restart(String name) {
        model.deployment.stop(name);
        startAgain(name);
    }

    void kill(String name) {
        model.deployment.kill(name);
        startAgain(name);
    }

    private void startAgain(String name) {
        model.oracle.hinderUntil(model.now());
        model.coverage.addIf(model.topic.hasBacklog(), Mechanism.RESTART_WITH_BACKLOG);
        model.deployment.start(name);
    }

    private String someProcess() {
        return model.pick(model.deployment.processes()).name();
    }

    void restart() {
        restart(someProcess());
    }

    void kill() {
        kill(someProcess());
    }

    /** A process dies between two writes to the bucket, during this event or a later one. */
    void crashDuringWrites() {
        model.senders.push();
        String target = model.pick(List.of("block-builder", "backend-scheduler", "backend-worker"));
        Set<String> writes =
                model.pick(List.of(Set.of("put", "create"), Set.of("rename"), Set.of("delete")));
        int[] writesLeft = {model.random.nextInt(writes.contains("rename") ? 4 : 25)};
        for (SimulatedProcess process : model.deployment.processes(target)) {
            process.crashAt((operation, key) -> {
                boolean crashes =
                        writes.contains(operation)
                                && key.startsWith(TENANT + "/")
                                && !key.startsWith(TENANT + "/index.")
                                && writesLeft[0]-- == 0;
                if (crashes && model.isInLongTick()) {
                    model.coverage.add(Mechanism.CRASH_IN_LONG_TICK);
                    model.oracle.delayDeletionFrom(model.now());
                } else if (crashes) {
                    model.oracle.hinderUntil(model.now());
                }
                return crashes;
            });
        }
        model.run(model.random.nextInt(6));
    }

    /** One of two members of a consumer group leaves for a while. */
    void rebalance() {
        String target = model.pick(List.of("distributor", "live-store", "block-builder"));
        String name = model.pick(model.deployment.processes(target)).name();
        if (model.random.nextBoolean()) {
            model.deployment.kill(name);
        } else {
            model.deployment.stop(name);
        }
        model.senders.push();
        model.run(model.random.nextInt(1, 10));
        model.query(TENANT, false).checkSome(2);
        model.deployment.start(name);
    }

    /** Meanwhile the other block-builder stores the section, which is then redacted. */
    void pauseBlockBuilderInABlock() {
        SimulatedProcess builder = model.pick(model.deployment.processes("block-builder"));
        builder.pauseAt((operation, _) -> operation.equals("create"));
        model.senders.push();
        model.run(8);
        if (builder.isPaused()) {
            endMembership(builder.name());
            model.coverage.add(Mechanism.BLOCK_BUILDER_OVERTAKEN);
        }
        model.runFor(Duration.ofMinutes(6));
        model.redactions.redactById();
        model.pass(Duration.ofHours(model.pick(List.of(4, 28))));
        builder.resume();
        // It finishes the file and then deletes it, which another pause would delay.
        model.run(1);
        model.oracle.hinderUntil(model.now());
    }

    /** As when its session times out. Block-builders with fixed partitions are no members. */
    private void endMembership(String builder) {
        var member = new RemoveMembersFromConsumerGroupOptions(Set.of(new MemberToRemove(builder)));
        model.topic.admin().removeMembersFromConsumerGroup("block-builder", member);
    }

    /** Another scheduler takes over, and the first wakes up with its old state and jobs. */
    void pauseScheduler() {
        model.senders.push();
        model.runSomeSteps();
        List<SimulatedProcess> paused =
                List.of(
                        model.deployment.processes("backend-scheduler").getFirst(),
                        model.deployment.processes("backend-worker").getFirst());
        paused.forEach(SimulatedProcess::pause);
        model.deployment.start("backend-scheduler-1");
        model.runFor(Duration.ofMinutes(10));
        model.redactions.redactById();
        model.run(model.random.nextInt(30));
        paused.forEach(SimulatedProcess::resume);
        model.run(model.random.nextInt(1, 5));
        model.deployment.stop("backend-scheduler-1");
        model.oracle.delayDeletionFrom(model.now());
    }

    /** A redaction must wait for its copies, or name it in a warning. */
    void pauseLiveStore() {
        model.senders.send(model.senders.newRequests(TENANT, 12));
        model.flush();
        SimulatedProcess store = model.pick(model.deployment.processes("live-store"));
        store.pause();
        model.redactions.redactRecent(TENANT);
        for (int ticks = model.random.nextInt(10, 50); ticks > 0; ticks--) {
            model.run(1);
            model.redactions.follow();
        }
        store.resume();
        model.run(3);
        model.redactions.expectAllReached();
        model.query(TENANT, false).checkSome(2);
    }

    void takeSnapshotOfDisk() {
        model.senders.push();
        model.runSomeSteps();
        snapshot = Optional.of(model.deployment.processes().getFirst().machine().disk().snapshot());
    }

    /** The process stops in order, so no span is only on the disk that is replaced. */
    void restoreSnapshotOfDisk() {
        model.hasEffect = snapshot.isPresent();
        if (snapshot.isPresent()) {
            Machine machine = model.deployment.processes().getFirst().machine();
            model.deployment.stop(machine.name());
            machine.disk().restore(snapshot.get());
            model.deployment.start(machine.name());
            model.senders.retryNoEarlierRequest();
            model.oracle.hinderUntil(model.now());
            // A redaction does not reach a snapshot, whose copies go when the process has seen
            // them.
            model.runFor(Duration.ofMinutes(30));
        }
    }

    /** While the process runs. No block may wait for its upload, since that would be lost. */
    void deleteFolderOfLog() {
        model.runFor(Duration.ofMinutes(10));
        model.senders.push();
        model.deployment.processes().getFirst().machine().disk().restore(Disk.Snapshot.EMPTY);
        model.senders.retryNoEarlierRequest();
        // The note of the store's id returns after 15 checks, and a tick runs only one.
        model.runFor(Duration.ofMinutes(32));
    }

    // ---- Kafka ----

    /** Traces that are under way at such a change may be evaluated in parts. */
    void changePartitions() {
        model.senders.sendLateSpansBefore(Instant.MAX);
        model.senders.retryNoEarlierRequest();
        model.topic.awaitConsumed();
        if (partitions < 8 && model.random.nextBoolean()) {
            NewPartitions more = NewPartitions.increaseTo(++partitions);
            Futures.getUnchecked(
                    model.topic.admin().createPartitions(Map.of(Deployment.SPAN_LOG, more)).all());
        } else {
            model.setShardSize(model.random.nextInt(4));
        }
        model.run(3);
    }

    /**
     * The broker loses power, and with it records that are in blocks already, so the oracle loses
     * nothing. New records get their offsets.
     */
    void truncateLog() {
        SimulatedKafka kafka = model.simulation.kafka();
        // Without topic ids, no checkpoint makes up for lost commits.
        boolean losesCommits = !hasHiddenTopicIds && model.random.nextInt(4) > 0;
        boolean hasEpochs = !losesCommits || model.random.nextBoolean();
        model.deployment.processes().forEach(SimulatedProcess::resume);
        model.clocks.correct();
        model.store.awaitRepairs();
        model.topic.awaitConsumed();
        model.senders.push();
        SimulatedKafka.Flushed flushed = kafka.flush(Deployment.SPAN_LOG);
        model.senders.send(model.senders.newRequests(TENANT, 12));
        model.senders.sendLateSpansBefore(Instant.MAX);
        model.flush();
        // Live-stores lose these spans too, so the block lists must have them.
        model.runFor(Duration.ofMinutes(16));
        model.senders.retryNoEarlierRequest();

        List<String> builders = names("block-builder");
        boolean buildersAreDown = !hasEpochs || model.random.nextBoolean();
        if (buildersAreDown) {
            builders.forEach(model.deployment::kill);
        }
        kafka.losePower(flushed, losesCommits);
        if (hasEpochs) {
            model.senders.send(model.senders.newRequests(TENANT, model.pick(List.of(1, 12, 30))));
        } else {
            removeEpochsFromCheckpoints();
        }
        kill(model.pick(names("live-store")));
        if (buildersAreDown) {
            builders.forEach(this::startAgain);
        }
        // Without epochs, records are lost unless their partition's block-builder has seen the
        // truncation before. Added partitions may first have to be adopted.
        model.run(hasEpochs || partitions == FIRST_PARTITIONS ? 4 : 16);
        model.senders.push();
        model.query(TENANT, false).checkSome(2);
    }

    /** The log becomes shorter than the mark of a redaction that waits for the block-builders. */
    void truncateLogDuringRedaction() {
        SimulatedKafka kafka = model.simulation.kafka();
        model.deployment.processes().forEach(SimulatedProcess::resume);
        model.store.awaitRepairs();
        model.topic.awaitConsumed();
        model.senders.sendLateSpansBefore(Instant.MAX);
        List<String> builders = names("block-builder");
        builders.forEach(model.deployment::kill);
        Model.TENANTS.forEach(tenant -> model.senders.send(model.senders.newRequests(tenant, 12)));
        model.senders.sendLateSpansBefore(Instant.MAX);
        model.run(1);
        SimulatedKafka.Flushed flushed = kafka.flush(Deployment.SPAN_LOG);
        // Only these are lost, so the oracle loses nothing.
        IntStream.range(0, partitions).forEach(model.topic::tick);
        // By a query, since its search finds only what is in blocks by then.
        model.redactions.redactUser();
        model.run(2);
        kafka.losePower(flushed, /* losesCommits= */ false);
        for (int ticks = 0; ticks < 12; ticks++) {
            model.run(1);
            model.redactions.follow();
        }
        builders.forEach(this::startAgain);
        model.run(4);
    }

    private List<String> names(String target) {
        return model.deployment.processes(target).stream().map(SimulatedProcess::name).toList();
    }

    /** As release 0.11 wrote them. */
    private void removeEpochsFromCheckpoints() {
        for (int partition = 0; partition < partitions; partition++) {
            String key = PartitionCheckpoint.key(Deployment.SPAN_LOG, partition);
            if (model.exists(key)) {
                String json = new String(model.read(key), UTF_8);
                byte[] former = json.replaceAll(",\"\\w+Epoch\":\\d+", "").getBytes(UTF_8);
                model.deployment.storage().write(key, former);
            }
        }
    }

    void upgradeOrDowngradeBroker() {
        boolean reportsIds = model.random.nextBoolean();
        hasHiddenTopicIds |= !reportsIds;
        model.simulation.kafka().reportTopicIds(reportsIds);
    }
}
