package io.tempo.app.peers;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.backend.scheduler.BackendScheduler;
import io.tempo.core.peers.PeerLifecycle;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.ProcessLocks;
import io.tempo.core.storage.lease.SharedState;
import io.tempo.core.tasks.PeriodicTask;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Warns if a process without {@code peers.enabled} shares its store with another one. It detects
 * the other process by the scheduler's lease, so the check writes nothing.
 */
public final class SecondWriterCheck implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SecondWriterCheck.class);

    private static final Duration INTERVAL = Duration.ofSeconds(15);

    private final PeriodicTask task;

    // Used only by the task's thread.
    private boolean checked;
    private boolean warned;
    private Optional<SharedState.Holder> lastSeen = Optional.empty();

    /**
     * Starts the periodic check.
     *
     * @param self the name under which this process holds the lease
     */
    public SecondWriterCheck(
            ObjectStore store, String self, BooleanSupplier hasLease, MeterRegistry metrics) {
        task =
                new PeriodicTask(
                        "second-writer-check",
                        "cannot check whether another process writes to this store",
                        metrics,
                        () -> check(store, self, hasLease.getAsBoolean()));
        task.start(INTERVAL);
    }

    private void check(ObjectStore store, String self, boolean hasLease) throws IOException {
        if (warned || (checked && hasLease)) {
            return;
        }
        Optional<String> warning = warning(store, self, lastSeen);
        lastSeen = holder(store, self);
        warning.ifPresent(text -> LOG.warn("{}", text));
        warned = warning.isPresent();
        checked = true;
    }

    static Optional<SharedState.Holder> holder(ObjectStore store, String self) throws IOException {
        return new SharedState(store, BackendScheduler.STATE, self, Clock.systemUTC())
                .lastRenewal();
    }

    /**
     * Returns a warning if another process holds the lease. In a bucket, a holder counts only if it
     * has renewed the lease since the last check.
     */
    static Optional<String> warning(
            ObjectStore store, String self, Optional<SharedState.Holder> before)
            throws IOException {
        if (PeerLifecycle.hasMembers(store)) {
            return Optional.of(
                    "replicas with peers.enabled use this store, or have ended without flushing"
                            + " their spans. Set peers.enabled: true here too; until then results"
                            + " lack their recent spans");
        }
        Optional<String> other =
                holder(store, self)
                        .filter(now -> now.renewals().isEmpty() || !now.equals(before.orElse(now)))
                        .map(SharedState.Holder::name)
                        .filter(holder -> !holder.equals(self));
        if (other.isEmpty() || isLockFree(store)) {
            return Optional.empty();
        }
        return Optional.of(
                "another process (%s) writes to the same store, so the query results of each lack the other's recent spans. Set peers.enabled: true on all replicas to make them act as one server"
                        .formatted(other.get()));
    }

    /**
     * Returns whether no process holds the lease's file lock. A killed holder stays recorded until
     * this process has replayed its log and takes over.
     */
    private static boolean isLockFree(ObjectStore store) throws IOException {
        if (store.locks().isEmpty()) {
            return false;
        }
        Optional<ProcessLocks.Held> lock = store.locks().get().tryLock(BackendScheduler.STATE);
        lock.ifPresent(ProcessLocks.Held::close);
        return lock.isPresent();
    }

    @Override
    public void close() {
        task.close();
    }
}
