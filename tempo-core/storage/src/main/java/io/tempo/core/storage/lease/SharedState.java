package io.tempo.core.storage.lease;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectKeys;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.PreconditionFailedException;
import io.tempo.core.storage.ProcessLocks;
import io.tempo.core.storage.UnsupportedConditionException;
import io.tempo.core.storage.VersionedObject;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * A small JSON object in an object store that several processes read and change, and a {@link
 * Lease} that one of them holds. Each change is a conditional write, so none is lost.
 *
 * <p>In a folder a lock on a file keeps others from taking the lease, and is released as soon as
 * its holder ends, also by a crash. In a bucket the holder renews its lease periodically, and
 * others take over once they have seen no renewal for {@link #SILENCE}: each uses its own monotonic
 * clock, and no clocks are compared. Where a bucket has no conditional writes, a new holder waits
 * as long again to detect a concurrent takeover.
 *
 * <p>Thread-safe.
 */
public final class SharedState {

    /** How long a holder may fail to renew the lease before others take over. */
    static final Duration SILENCE = Duration.ofSeconds(60);

    /** The most attempts of a change that conflicts with other writers. */
    static final int ATTEMPTS = 20;

    private final ObjectStore store;
    private final String key;
    private final String holder;
    private final Lease.Clocks clocks;

    /** The store's conditional writes; null until it has been probed. */
    private ConditionalWrites writes;

    private JsonNode seenLease = MissingNode.getInstance();
    private long seenSince;

    /** When another holder was last seen to be alive, by the monotonic clock. */
    private volatile OptionalLong otherHolderAliveAt = OptionalLong.empty();

    /** The last one that was acquired here; null if there was none. */
    private Lease lease;

    /** A lease that another process may have taken concurrently; null if there is none. */
    private Lease settling;

    private long settlesSince;

    /** The ID of the last lease that this process wrote, or tried to write. */
    private String leaseId = "";

    /**
     * @param version null if there is no object
     */
    record Found(StoredState content, String version) {}

    /**
     * @param key the key of an object that is written only through this class
     * @param holder the name of this process in logs and status pages
     * @param clock this machine's wall clock
     */
    public SharedState(ObjectStore store, String key, String holder, Clock clock) {
        this(store, key, holder, clock, System::nanoTime);
    }

    /**
     * Creates a state with a custom monotonic clock, for simulations.
     *
     * @param nanoTime a monotonic clock, such as {@link System#nanoTime}
     */
    public SharedState(
            ObjectStore store, String key, String holder, Clock clock, LongSupplier nanoTime) {
        this.store = store;
        this.key = ObjectKeys.check(key);
        this.holder = holder;
        this.clocks = new Lease.Clocks(clock, nanoTime);
    }

    String key() {
        return key;
    }

    String holder() {
        return holder;
    }

    Found read() throws IOException {
        try {
            VersionedObject object = store.getVersioned(key);
            return new Found(StoredState.read(object.content(), key), object.version());
        } catch (NoSuchObjectException none) {
            return new Found(StoredState.NONE, null);
        }
    }

    /** The holder that the object names, which may have ended without releasing the lease. */
    public Optional<String> currentHolder() throws IOException {
        StoredState now = read().content();
        return now.isHeld() ? Optional.of(now.holder()) : Optional.empty();
    }

    /**
     * The holder that the object names.
     *
     * @param renewals grows for as long as it runs; empty in a folder, where it holds a lock
     */
    public record Holder(String name, OptionalLong renewals) {}

    /**
     * Returns the {@link #currentHolder}, for a caller that watches whether the lease is renewed.
     */
    public Optional<Holder> lastRenewal() throws IOException {
        StoredState now = read().content();
        OptionalLong renewals =
                store.locks().isPresent()
                        ? OptionalLong.empty()
                        : OptionalLong.of(now.lease().path("renewals").asLong());
        return now.isHeld() ? Optional.of(new Holder(now.holder(), renewals)) : Optional.empty();
    }

    /** The state as it is stored now, empty at first. */
    public ObjectNode state() throws IOException {
        return read().content().state();
    }

    /**
     * Changes the state without holding the lease; the holder sees it with its next renewal.
     *
     * @param change as in {@link Lease#update}
     * @throws UnsupportedConditionException if the store has no conditional writes: there only the
     *     holder of the lease changes the state
     * @throws IOException if the store has failed. The state may have been changed or not
     */
    public void update(Consumer<ObjectNode> change) throws IOException {
        ConditionalWrites conditional = writes();
        if (!conditional.areAtomic()) {
            throw new UnsupportedConditionException(
                    "the object store has no conditional writes, so only the process that"
                            + " holds the lease of "
                            + key
                            + " can change it: "
                            + currentHolder().orElse("none at the moment"));
        }
        for (int attempt = 1; ; attempt++) {
            Found found = read();
            try {
                byte[] next = found.content().changed(change).bytes();
                conditional.replace(key, next, found.version());
                return;
            } catch (PreconditionFailedException e) {
                if (attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private synchronized ConditionalWrites writes() throws IOException {
        if (writes == null) {
            writes =
                    store.locks().isPresent()
                            ? new ConditionalWrites(store, true)
                            : ConditionalWrites.probe(store, key);
        }
        return writes;
    }

    /**
     * Takes the lease if it is free. Does not wait: call it again every {@link Lease#RENEWAL}.
     *
     * @return empty while another process has it or may have it
     * @throws IllegalStateException if it was acquired here and is still held
     * @throws IOException if the store cannot be asked, or the object is damaged
     */
    public synchronized Optional<Lease> tryAcquire() throws IOException {
        if (lease != null) {
            if (lease.isHeld()) {
                throw new IllegalStateException("this process already holds the lease of " + key);
            }
            lease.lose("it is being acquired again");
        }
        Optional<ProcessLocks> locks = store.locks();
        Optional<Lease> acquired = locks.isPresent() ? acquireByLock(locks.get()) : acquireByTime();
        acquired.ifPresent(a -> lease = a);
        return acquired;
    }

    /**
     * Whether {@link #tryAcquire} has lately seen another process renew the lease, or hold its
     * lock.
     */
    public boolean isRenewedByAnother() {
        OptionalLong seen = otherHolderAliveAt;
        return seen.isPresent()
                && clocks.nanoTime().getAsLong() - seen.getAsLong() < SILENCE.toNanos() / 2;
    }

    private Optional<Lease> acquireByLock(ProcessLocks locks) throws IOException {
        Optional<ProcessLocks.Held> lock = locks.tryLock(key);
        if (lock.isEmpty()) {
            otherHolderAliveAt = OptionalLong.of(clocks.nanoTime().getAsLong());
            return Optional.empty();
        }
        Optional<Lease> taken = Optional.empty();
        try {
            taken = take(read(), lock.get());
            return taken;
        } finally {
            if (taken.isEmpty()) {
                lock.get().close();
            }
        }
    }

    private Optional<Lease> acquireByTime() throws IOException {
        if (settling != null) {
            return settle();
        }
        Found found = read();
        if (mayBeHeld(found.content())) {
            return Optional.empty();
        }
        Optional<Lease> taken = take(found, null);
        if (taken.isPresent() && !writes().areAtomic()) {
            settling = taken.get();
            settlesSince = clocks.nanoTime().getAsLong();
            return Optional.empty();
        }
        return taken;
    }

    /** Keeps a lease that is not to be used before every other writer has seen it. */
    private Optional<Lease> settle() throws IOException {
        try {
            settling.renew();
        } catch (LeaseLostException e) {
            settling = null; // a later writer holds it
            return Optional.empty();
        }
        if (clocks.nanoTime().getAsLong() - settlesSince < SILENCE.toNanos()) {
            return Optional.empty();
        }
        Lease settled = settling;
        settling = null;
        return Optional.of(settled);
    }

    /** Whether another process has the lease, as far as this one can know. */
    private boolean mayBeHeld(StoredState found) {
        // An own lease that was renewed too late is free.
        if (!found.isHeld() || found.leaseId().equals(leaseId)) {
            return false;
        }
        long now = clocks.nanoTime().getAsLong();
        if (!found.lease().equals(seenLease)) {
            // At first sight, the lease may be that of a crashed process.
            if (!seenLease.isMissingNode()) {
                otherHolderAliveAt = OptionalLong.of(now);
            }
            seenLease = found.lease();
            seenSince = now;
        }
        return now - seenSince < SILENCE.toNanos();
    }

    /** Acquires the lease; empty if another process was faster. */
    private Optional<Lease> take(Found found, ProcessLocks.Held lock) throws IOException {
        leaseId = UUID.randomUUID().toString();
        Lease next = new Lease(this, writes(), leaseId, clocks, lock, found);
        try {
            next.begin();
            return Optional.of(next);
        } catch (LeaseLostException taken) {
            return Optional.empty();
        }
    }
}
