package io.tempo.backend.scheduler;

import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.storage.lease.Lease;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * The scheduler's state, which is written down before anything is done that follows from it.
 * Thread-safe.
 */
final class Ledger {

    private final Lease lease;
    private volatile SchedulerState state;

    /**
     * Takes over what the last holder of the lease has left.
     *
     * @throws IOException if that cannot be understood
     */
    Ledger(Lease lease) throws IOException {
        this.lease = lease;
        this.state = SchedulerStateJson.read(lease.state());
    }

    SchedulerState state() {
        return state;
    }

    /** A copy of the document that contains the state, as last read or written. */
    ObjectNode document() {
        return lease.state();
    }

    /**
     * Changes the state.
     *
     * @param change may be called several times
     * @throws IOException if it is not known whether the state was changed; the next {@linkplain
     *     #renew renewal} tells
     */
    synchronized void change(UnaryOperator<SchedulerState> change) throws IOException {
        try {
            lease.update(
                    stored -> {
                        try {
                            SchedulerState next = change.apply(SchedulerStateJson.read(stored));
                            SchedulerStateJson.write(next, stored);
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                    });
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        state = SchedulerStateJson.read(lease.state());
    }

    /**
     * Changes the document that the state is in.
     *
     * @param change may be called several times
     * @throws IOException as {@link #change(UnaryOperator)}
     */
    synchronized void changeDocument(Consumer<ObjectNode> change) throws IOException {
        lease.update(change);
        state = SchedulerStateJson.read(lease.state());
    }

    /**
     * Keeps the lease, and sees what became of changes that failed.
     *
     * @throws IOException as {@link Lease#renew}
     */
    synchronized void renew() throws IOException {
        lease.renew();
        state = SchedulerStateJson.read(lease.state());
    }

    /**
     * Makes sure that nobody else has taken over: before each step that changes blocks.
     *
     * @throws IOException as {@link Lease#check}
     */
    void check() throws IOException {
        lease.check();
    }

    /** Lets another process take over. */
    void close() {
        lease.close();
    }
}
