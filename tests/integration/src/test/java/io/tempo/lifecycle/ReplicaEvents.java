package io.tempo.lifecycle;

import io.tempo.simulation.Deployment.Mode;
import io.tempo.simulation.Disk;
import io.tempo.simulation.SimulatedProcess;
import io.tempo.simulation.StoreFaults;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Replicas that join, leave, fail, pause or lose the bucket. */
final class ReplicaEvents {

    private static final String TENANT = Model.TENANTS.getFirst();
    private static final String THIRD = "all-2";

    /** A redaction waits this long for a silent process that is not a missing replica. */
    private static final Duration LONG_PAUSE = Duration.ofMinutes(5);

    private final Model model;

    ReplicaEvents(Model model) {
        this.model = model;
    }

    private SimulatedProcess someReplica() {
        return model.pick(model.deployment.processes());
    }

    void addOrRemove() {
        model.senders.push();
        if (model.deployment.processes().stream().anyMatch(p -> p.name().equals(THIRD))) {
            model.deployment.stop(THIRD);
        } else {
            model.deployment.start(THIRD);
            // No redaction has reached its disk meanwhile.
            model.redactions.follow();
            model.storage.checkErased();
        }
    }

    /** It returns before the others remove it. With the log in the bucket, its disk is new. */
    void fail() {
        model.senders.push();
        SimulatedProcess replica = someReplica();
        model.deployment.kill(replica.name());
        if (model.deployment.mode() == Mode.BUCKET_LOG) {
            replica.machine().disk().restore(Disk.Snapshot.EMPTY);
        }
        goOnWithoutIt();
        model.deployment.start(replica.name());
    }

    /** With the log in the bucket it is taken over, and joins again. */
    void pause() {
        model.senders.push();
        SimulatedProcess replica = someReplica();
        replica.pause();
        boolean isRedacting = model.redactions.areOpen();
        Instant longAfter = model.now().plus(LONG_PAUSE);
        model.senders.whileOwnersStall(this::goOnWithoutIt);
        model.coverage.addIf(
                isRedacting && model.now().isAfter(longAfter),
                Mechanism.LONG_PAUSE_DURING_REDACTION);
        replica.resume();
        model.senders.whileOwnersStall(() -> model.run(2));
    }

    /**
     * Requests are retried after a replica has joined or left, so that other owners store some
     * spans again. Queries meet the copies in memory and in blocks.
     */
    void retryAtNewOwner() {
        // Until the last change of members is forgotten, so that only the second copy is marked.
        model.runFor(Duration.ofMinutes(6));
        model.deployment.awaitReady(model.random);
        Runnable retry = model.senders.sendForRetry(TENANT);
        model.run(model.random.nextInt(2));
        addOrRemove();
        model.deployment.awaitReady(model.random);
        retry.run();
        for (int i = 0; i < 3; i++) {
            model.query(TENANT, false).checkSome(4);
            model.run(2);
        }
        model.coverage.addIf(
                model.oracle.spans(TENANT).stream()
                        .anyMatch(span ->
                                span.repeats > 0
                                        && StorageChecks.blocks(model.storage.holders(), span)
                                                        .size()
                                                > 1),
                Mechanism.RETRY_STORED_TWICE);
    }

    /** One replica cannot reach the bucket. */
    void cutOff() {
        model.senders.push();
        StoreFaults faults = someReplica().storeFaults();
        faults.fail((_, _) -> true);
        model.senders.whileOwnersStall(() -> {
            model.senders.push();
            model.run(model.random.nextInt(1, 7));
            model.senders.push();
            faults.heal();
            model.run(3);
        });
        model.oracle.hinderUntil(model.now());
    }

    private void goOnWithoutIt() {
        model.run(model.random.nextInt(6));
        model.senders.push();
        if (model.random.nextBoolean()) {
            model.redactions.redactById();
        }
        model.run(model.random.nextInt(3));
        model.query(TENANT, false).checkSome(2);
        model.oracle.hinderUntil(model.now());
    }

    /**
     * For some seconds, no replica can write its log. Each request has one span, and the first ones
     * have the same owner, which therefore notices the outage before the others. Every span must
     * count once after its retry.
     */
    void stallBucket() {
        model.deployment.awaitReady(model.random);
        model.simulation.storeFaults().fail((_, key) -> key.startsWith("@peers/log/"));
        List<List<ModelSpan>> refused = new ArrayList<>();
        for (ModelSpan span : model.senders.newRequests(TENANT, 3)) {
            long stalledBefore = stalledLogs();
            refused.add(List.of(span));
            if (model.senders.sendOnce(refused.getLast())) {
                throw new AssertionError("acknowledged without a log: " + refused.getLast());
            }
            // The owner knew of its stall, and has not passed the spans on to the other replica.
            model.coverage.addIf(
                    stalledBefore == 1 && stalledLogs() == 1,
                    Mechanism.REFUSED_BY_THE_ONLY_STALLED_LOG);
        }
        model.simulation.storeFaults().heal();
        refused.forEach(model.senders::send);
        model.query(TENANT, false).checkSome(1);
    }

    private long stalledLogs() {
        return model.deployment.processes().stream()
                .filter(p -> !model.deployment.isReady(p))
                .count();
    }
}
