package io.tempo.core.storage.lease;

import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.files.FileFailure;
import io.tempo.core.storage.PreconditionFailedException;
import io.tempo.core.storage.ProcessLocks;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

/**
 * An exclusive right of one process, recorded in a {@link SharedState}. It ends when it is closed
 * or lost. A lost lease never comes back, but another one can be acquired.
 *
 * <p>{@linkplain #renew Renew} it every {@link #RENEWAL}, best on a thread that does nothing else
 * for long. A holder that was late, because it was stopped or the machine slept, continues unless
 * another process has taken over.
 *
 * <p>A process can be stopped between any two instructions and go on after another one has taken
 * over. So {@linkplain #update write down} the planned work first: that fails after a takeover,
 * regardless of clocks. Then work in idempotent steps, which the next holder may repeat; and
 * {@linkplain #check check} the lease before each.
 *
 * <p>Thread-safe.
 */
public final class Lease implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Lease.class);

    /** How often a lease must be renewed. An update also renews it. */
    public static final Duration RENEWAL = Duration.ofSeconds(10);

    /**
     * How long after the last renewal a holder need not ask whether it still has the lease. Others
     * wait longer ({@link SharedState#SILENCE}), so that it has time to finish its current step.
     */
    static final Duration CERTAINTY = Duration.ofSeconds(40);

    private final SharedState shared;
    private final ConditionalWrites writes;
    private final String id;
    private final Clocks clocks;
    private final ProcessLocks.Held lock; // null in a bucket
    private SharedState.Found found;
    private volatile Moment renewed;
    private volatile String lost; // why; null until then

    /**
     * The clocks of a machine. Neither is reliable alone: the wall clock can be set, and the
     * monotonic one may stand still while the machine sleeps.
     */
    record Clocks(Clock wall, LongSupplier nanoTime) {

        Moment now() {
            return new Moment(wall.instant(), nanoTime.getAsLong());
        }

        /** Whether the time has passed by any of the two. */
        boolean mayHavePassed(Duration time, Moment since) {
            return nanoTime.getAsLong() - since.nanoTime >= time.toNanos()
                    || !wall.instant().isBefore(since.wall.plus(time));
        }
    }

    /** A point in time by both the wall clock and the monotonic clock. */
    record Moment(Instant wall, long nanoTime) {}

    /**
     * Creates a lease, which is not held until {@link #begin} is called.
     *
     * @param lock null in a bucket
     */
    Lease(
            SharedState shared,
            ConditionalWrites writes,
            String id,
            Clocks clocks,
            ProcessLocks.Held lock,
            SharedState.Found found) {
        this.shared = shared;
        this.writes = writes;
        this.id = id;
        this.clocks = clocks;
        this.lock = lock;
        this.found = found;
        this.renewed = clocks.now();
    }

    /**
     * Returns a copy of the state as this process last read or wrote it, which happens at each
     * renewal.
     */
    public synchronized ObjectNode state() {
        return found.content().state();
    }

    /**
     * Changes the state, on the condition that this process has the lease.
     *
     * @param change is given the newest state. It may be called several times, so it changes
     *     nothing else, and keeps unknown fields
     * @throws LeaseLostException if another process has taken over; nothing is changed then
     * @throws IOException if the store has failed. The state may have been changed or not; the next
     *     renewal tells
     */
    public synchronized void update(Consumer<ObjectNode> change) throws IOException {
        write(now -> held(now.changed(change)));
    }

    /**
     * Renews the lease.
     *
     * @throws LeaseLostException if another process has taken over
     * @throws IOException if the store cannot be asked; the lease may still be this process'
     */
    public synchronized void renew() throws IOException {
        if (lock == null) {
            write(this::held);
        } else {
            checkNotLost();
            read();
            checkNotLost();
        }
    }

    /** Acquires the lease, unless the object has changed since it was read. */
    synchronized void begin() throws IOException {
        write(this::held);
    }

    private StoredState held(StoredState now) {
        return now.heldBy(id, shared.holder(), clocks.wall.instant());
    }

    /**
     * Whether this process has the lease, as far as it knows without asking the store. May be false
     * until the next renewal if that is late.
     */
    public boolean isHeld() {
        return lost == null && !isStale();
    }

    /**
     * Verifies that this process holds the lease. Asks the store if the last renewal was too long
     * ago.
     *
     * @throws LeaseLostException if another process has taken over
     * @throws IOException if the store had to be asked and could not
     */
    public void check() throws IOException {
        if (isStale()) {
            renew();
        }
        checkNotLost();
    }

    private boolean isStale() {
        return lock == null && clocks.mayHavePassed(CERTAINTY, renewed);
    }

    private void checkNotLost() throws LeaseLostException {
        if (lost != null) {
            throw new LeaseLostException("the lease of " + shared.key() + " is lost: " + lost);
        }
    }

    private void write(UnaryOperator<StoredState> change) throws IOException {
        if (!writes.areAtomic() && isStale()) {
            // Writing now could overwrite a write of the next holder.
            lose("it was not renewed for " + CERTAINTY.toSeconds() + " s");
        }
        for (int attempt = 1; ; attempt++) {
            checkNotLost();
            Moment before = clocks.now();
            StoredState next = change.apply(found.content());
            try {
                String version = writes.replace(shared.key(), next.bytes(), found.version());
                found = new SharedState.Found(next, version);
                renewed = before;
                return;
            } catch (PreconditionFailedException e) {
                if (attempt == SharedState.ATTEMPTS) {
                    throw e;
                }
                read();
            }
        }
    }

    /** Reads other processes' changes, or an own write whose response was lost. */
    private void read() throws IOException {
        SharedState.Found now = shared.read();
        if (now.content().leaseId().equals(id)) {
            found = now;
        } else {
            lose(
                    now.content().isHeld()
                            ? now.content().holder() + " has taken over"
                            : "another process changed or deleted the object");
        }
    }

    /** Ends the lease here, and leaves the object as it is. */
    synchronized void lose(String why) {
        if (lost == null) {
            lost = why;
            if (lock != null) {
                lock.close();
            }
        }
    }

    /** Releases the lease, so that the next holder need not wait; the state stays. */
    @Override
    public synchronized void close() {
        if (lost != null) {
            return;
        }
        // Requests fail on an interrupted thread, and this one must be sent.
        boolean interrupted = Thread.interrupted();
        try {
            write(StoredState::free);
        } catch (IOException e) {
            LOG.warn(
                    "releasing the lease of {} failed, so other processes must wait until it"
                            + " expires: {}",
                    shared.key(),
                    FileFailure.describe(e));
        } finally {
            lose("it was released");
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
