package io.tempo.lifecycle;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.util.concurrent.Futures;

import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.simulation.Deployment;
import io.tempo.simulation.Machine;
import io.tempo.simulation.SimulatedProcess;

import org.apache.kafka.clients.admin.MemberToRemove;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.BiPredicate;
import java.util.function.Predicate;

/** Kills, pauses, rebalances, old disks, and a bucket that fails or loses objects. */
final class FaultEvents {

    private static final String TENANT = Model.TENANTS.getFirst();

    private final Model model;
    private Optional<Machine.Snapshot> snapshot = Optional.empty();
    private int partitions = 4;

    FaultEvents(Model model) {
        this.model = model;
    }

    // ---- processes ----

    void restart(String name) {
        model.deployment.stop(name);
        model.deployment.start(name);
    }

    private String someProcess() {
        return model.pick(model.deployment.processes()).name();
    }

    void restart() {
        restart(someProcess());
    }

    void kill() {
        String name = someProcess();
        model.deployment.kill(name);
        model.deployment.start(name);
    }

    /** A process dies between two writes to the bucket, during this event or a later one. */
    void crashDuringWrites() {
        model.senders.push();
        String target = model.pick(List.of("block-builder", "backend-scheduler", "backend-worker"));
        Set<String> writes =
                model.pick(List.of(Set.of("put", "create"), Set.of("rename"), Set.of("delete")));
        int[] writesLeft = {model.random.nextInt(writes.contains("rename") ? 4 : 25)};
        for (SimulatedProcess process : model.deployment.processes(target)) {
            process.crashAt(
                    (operation, key) -> {
                        boolean crashes =
                                writes.contains(operation)
                                        && key.startsWith(TENANT + "/")
                                        && !key.startsWith(TENANT + "/index.")
                                        && writesLeft[0]-- == 0;
                        if (crashes) {
                            // That can be hours later, and the outage can begin a deletion delay.
                            model.oracle.disturb();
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
        }
        model.runFor(Duration.ofMinutes(6));
        model.redactions.redactById();
        model.pass(Duration.ofHours(model.pick(List.of(4, 28))));
        builder.resume();
        model.oracle.disturb();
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
        model.oracle.disturb();
    }

    void takeSnapshotOfDisk() {
        model.senders.push();
        model.runSomeSteps();
        snapshot = Optional.of(model.deployment.processes().getFirst().machine().snapshot());
    }

    /** The process stops in order, so no span is only on the disk that is replaced. */
    void restoreSnapshotOfDisk() {
        if (snapshot.isPresent()) {
            Machine machine = model.deployment.processes().getFirst().machine();
            model.deployment.stop(machine.name());
            machine.restore(snapshot.get());
            model.deployment.start(machine.name());
            model.senders.retryNoEarlierRequest();
            model.oracle.disturb();
            // A redaction does not reach a snapshot, whose copies go when the process has seen
            // them.
            model.runFor(Duration.ofMinutes(30));
        }
    }

    /** While the process runs. No block may wait for its upload, since that would be lost. */
    void deleteFolderOfLog() {
        model.runFor(Duration.ofMinutes(10));
        model.senders.push();
        model.deployment
                .processes()
                .getFirst()
                .machine()
                .restore(new Machine.Snapshot(Map.of(), Map.of()));
        model.senders.retryNoEarlierRequest();
        model.runFor(Duration.ofMinutes(2));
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

    void upgradeOrDowngradeBroker() {
        model.simulation.kafka().reportTopicIds(model.random.nextBoolean());
    }

    // ---- the bucket ----

    /** Some requests fail, and the responses of others are lost. */
    void failRequests() {
        model.senders.push();
        model.simulation.bucket().failWhen(failure(someRequests()));
        model.simulation.bucket().loseAnswerWhen(failure(someRequests()));
        model.run(model.random.nextInt(3, 12));
        if (model.random.nextBoolean()) {
            // Windows close, and blocks expire and are deleted.
            model.tick(Model.LONG_TICK);
            model.tick(Model.LONG_TICK);
        }
        model.simulation.bucket().heal();
        model.oracle.disturb();
        model.run(3);
    }

    /** Chosen by operation and file name, so that the order of requests does not matter. */
    private BiPredicate<String, String> someRequests() {
        long salt = model.random.nextLong();
        return (operation, key) -> {
            String kind = operation + key.substring(key.lastIndexOf('/') + 1);
            return new Random(salt * 31 + kind.hashCode() * 0x9e3779b9L).nextInt(12) == 0;
        };
    }

    private static FaultyObjectStore.Fault failure(BiPredicate<String, String> requests) {
        return (operation, key) -> {
            if (requests.test(operation, key)) {
                throw new IOException("the simulated bucket fails to " + operation + " " + key);
            }
        };
    }

    /** For days, one replaced block cannot be deleted. Blocks of other hours must still go. */
    void failToDeleteOneBlock() {
        model.redactions.awaitAll();
        model.senders.pushBurst();
        model.pass(Duration.ofHours(4));
        String[] stuck = {""};
        BiPredicate<String, String> isStuck =
                (operation, key) -> {
                    if (operation.equals("delete") && stuck[0].isEmpty() && isReplacedBlock(key)) {
                        stuck[0] = Model.folder(key);
                        model.oracle.undeletable = spansNear(stuck[0]);
                    }
                    return operation.equals("delete") && key.equals(stuck[0] + "data.parquet");
                };
        model.simulation.bucket().failWhen(failure(isStuck));
        model.senders.pushBurst();
        model.pass(Policy.LONGEST.plusDays(1));
        model.simulation.bucket().heal();
        model.oracle.disturb();
        model.oracle.undeletable = _ -> false;
    }

    private boolean isReplacedBlock(String key) {
        String folder = Model.folder(key);
        return folder.startsWith(TENANT + "/")
                && model.exists(folder + "meta.compacted.json")
                && model.exists(folder + "data.parquet")
                && !model.exists(folder + "expired.json");
    }

    /** The spans that can be in the same merged block as those of a folder, now or later. */
    private Predicate<ModelSpan> spansNear(String folder) {
        Map<String, SortedSet<String>> holders = model.storage.holders();
        List<Instant> arrivals =
                model.oracle.spans(TENANT).stream()
                        .filter(span -> StorageChecks.blocks(holders, span).contains(folder))
                        .map(span -> span.latestArrival)
                        .distinct()
                        .toList();
        // A span of the Kafka receiver has arrived at some time before a query first found it.
        Duration near = Duration.ofHours(2);
        return span ->
                arrivals.stream()
                        .anyMatch(
                                t ->
                                        t.plus(near).isAfter(span.earliestArrival)
                                                && t.minus(near).isBefore(span.latestArrival));
    }

    /** As a copy of the bucket does that meets the renaming of a meta. */
    void loseAMeta() {
        model.flush();
        // A block of Tempo has no copy of its meta, and without a meta it looks unfinished.
        List<String> live = new ArrayList<>(model.blocksWith(TENANT, "meta.json"));
        live.retainAll(model.blocksWith(TENANT, "meta.copy.json"));
        if (!live.isEmpty()) {
            model.simulation.objects().delete(model.pick(live) + "meta.json");
            recover();
        }
    }

    /**
     * The folder of a block that was just merged is missing, as in a copy that was made during the
     * merge. It may come back after its inputs have been restored.
     */
    void loseAMergedBlock() {
        model.redactions.awaitAll();
        Optional<String> merged = awaitMerge();
        if (merged.isEmpty()) {
            return;
        }
        Map<String, byte[]> files = new HashMap<>();
        for (String key : model.keys(merged.get())) {
            files.put(key, model.read(key));
            model.simulation.objects().delete(key);
        }
        boolean returns = model.random.nextBoolean();
        if (!returns) {
            // A restored bucket is used by new processes.
            for (String target : List.of("backend-scheduler", "query-frontend")) {
                String name = model.deployment.processes(target).getFirst().name();
                model.deployment.kill(name);
                model.deployment.start(name);
            }
        }
        model.run(model.random.nextInt(12));
        if (returns) {
            files.forEach(model.simulation.objects()::put);
        }
        recover();
    }

    /** Runs until a block appears whose inputs all still exist. */
    private Optional<String> awaitMerge() {
        for (int push = 0; push < 2; push++) {
            model.senders.send(model.senders.newRequests(TENANT, 2));
            model.flush();
        }
        model.senders.sendLateSpansBefore(Instant.MAX);
        model.flush();
        model.senders.send(model.senders.newRequests(TENANT, 2));
        for (int tick = 0; tick < 12; tick++) {
            List<String> before = model.blocksWith(TENANT, "meta.json");
            model.run(1);
            Optional<String> merged =
                    model.blocksWith(TENANT, "meta.json").stream()
                            .filter(folder -> !before.contains(folder))
                            .filter(
                                    folder ->
                                            new String(model.read(folder + "meta.json"), UTF_8)
                                                    .contains("\"replaces\""))
                            .findFirst();
            if (merged.isPresent()) {
                return merged;
            }
        }
        return Optional.empty();
    }

    /** Until the scheduler has repaired the bucket, results may only be right or marked. */
    private void recover() {
        model.oracle.disturb();
        model.run(model.random.nextInt(4, 8));
        model.query(TENANT, false).checkSome(2);
        model.pass(Duration.ofHours(6));
    }
}
