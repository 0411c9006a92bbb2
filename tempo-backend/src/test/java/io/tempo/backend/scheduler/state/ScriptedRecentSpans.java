package io.tempo.backend.scheduler.state;

import io.tempo.backend.redaction.RecentSpans;
import io.tempo.backend.redaction.ReplicaSnapshot;
import io.tempo.core.model.TenantId;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Recent spans whose state a test sets. At first they are stored, and have no copies. */
public final class ScriptedRecentSpans implements RecentSpans {

    /** The spans are numbered; a mark is the count of those received. */
    public int received;

    public int stored;

    /** The count of the spans whose copies in this process are deleted. */
    public int purged;

    /** The count of the spans whose requests are forgotten. */
    public int forgotten;

    /** How long ago the oldest span arrived that some replica has not stored. */
    public Duration unstoredAge = Duration.ZERO;

    public boolean failsToMark;
    public boolean failsToForget;
    public boolean failsToPurge;

    /** Null if their reports cannot be read. */
    public List<Holder> holders = List.of();

    public boolean lacksLiveStores;
    public boolean awaitsTakeover;

    public boolean monolithic = true;

    /** Asked each time that a redaction looks for other processes. */
    public Supplier<Optional<ReplicaSnapshot>> instances = Optional::empty;

    @Override
    public String mark(TenantId tenant) throws IOException {
        if (failsToMark) {
            throw new IOException("Kafka does not answer");
        }
        return Integer.toString(received);
    }

    @Override
    public boolean areStored(TenantId tenant, String mark) {
        return stored >= Integer.parseInt(mark);
    }

    @Override
    public boolean areAllStored(Duration age) {
        return unstoredAge.compareTo(age) <= 0;
    }

    @Override
    public Requests requests(TenantId tenant) {
        int covered = received;
        return () -> {
            if (failsToForget) {
                throw new IOException("the disk is failing");
            }
            forgotten = covered;
        };
    }

    @Override
    public Copies copies(TenantId tenant) {
        int covered = stored;
        return () -> {
            if (failsToPurge) {
                return Optional.of("a local block is in use");
            }
            purged = covered;
            return Optional.empty();
        };
    }

    @Override
    public Holders holders(String mark) {
        return () -> Optional.ofNullable(holders).orElseThrow(() -> new IOException("no answer"));
    }

    @Override
    public boolean lacksLiveStores() {
        return lacksLiveStores;
    }

    @Override
    public Optional<ReplicaSnapshot> instances() {
        return instances.get();
    }

    @Override
    public boolean isMonolithic() {
        return monolithic;
    }

    @Override
    public boolean awaitsTakeover() {
        return awaitsTakeover;
    }
}
