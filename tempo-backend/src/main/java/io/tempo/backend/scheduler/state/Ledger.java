package io.tempo.backend.scheduler.state;

import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.storage.lease.Lease;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** The scheduler's state, in which each change is stored before it takes effect. Thread-safe. */
public final class Ledger {

    private final Lease lease;
    private volatile SchedulerState state;

    /**
     * Loads the state of the previous lease holder.
     *
     * @throws IOException if it is malformed
     */
    public Ledger(Lease lease) throws IOException {
        this.lease = lease;
        this.state = SchedulerStateJson.read(lease.state());
    }

    public SchedulerState state() {
        return state;
    }

    /** A copy of the document that contains the state, as last read or written. */
    public ObjectNode document() {
        return lease.state();
    }

    /**
     * Changes the state.
     *
     * @param change may be called several times
     * @throws IOException if it is not known whether the state was changed; the next {@linkplain
     *     #renew renewal} tells
     */
    public synchronized void change(UnaryOperator<SchedulerState> change) throws IOException {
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
    public synchronized void changeDocument(Consumer<ObjectNode> change) throws IOException {
        lease.update(change);
        state = SchedulerStateJson.read(lease.state());
    }

    /**
     * Renews the lease and reloads the state, which shows the outcome of failed changes.
     *
     * @throws IOException as {@link Lease#renew}
     */
    public synchronized void renew() throws IOException {
        lease.renew();
        state = SchedulerStateJson.read(lease.state());
    }

    /**
     * Checks that this process still holds the lease; call it before each change of blocks.
     *
     * @throws IOException as {@link Lease#check}
     */
    public void check() throws IOException {
        lease.check();
    }

    /** Releases the lease. */
    public void close() {
        lease.close();
    }
}
