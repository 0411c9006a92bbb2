package io.tempo.backend.scheduler.state;

import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.storage.lease.Lease;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Stores the scheduler's state. A {@linkplain #change change} is written before it takes effect.
 *
 * <p>The frequent changes, those of jobs, are deferred, so that no lock is held while they are
 * stored and one write serves many workers. Some stores allow only one write a second to the
 * state's object; there they wait for the next commit or renewal of the lease. Thread-safe.
 */
public final class SchedulerStateStore {

    private static final Logger LOG = LoggerFactory.getLogger(SchedulerStateStore.class);

    private record Deferred(UnaryOperator<SchedulerState> change, boolean isInEffect) {}

    private final Lease lease;
    private final boolean limitsWrites;

    /**
     * Held during writes. It is fair, so that all callers whose changes were written return before
     * the next write.
     */
    private final ReentrantLock writing = new ReentrantLock(true);

    /**
     * The changes that are not written yet, oldest first. This list's lock also guards writes of
     * {@link #state}, and is not held during I/O.
     */
    private final List<Deferred> deferred = new ArrayList<>();

    private volatile SchedulerState stored;
    private volatile SchedulerState state;

    /**
     * Loads the state of the previous lease holder.
     *
     * @param limitsWrites whether the store limits the writes of an object
     * @throws IOException if it is malformed
     */
    public SchedulerStateStore(Lease lease, boolean limitsWrites) throws IOException {
        this.lease = lease;
        this.limitsWrites = limitsWrites;
        this.stored = SchedulerStateJson.read(lease.state());
        this.state = stored;
    }

    /** The state in effect. */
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
    public void change(UnaryOperator<SchedulerState> change) throws IOException {
        changeDocument(document -> apply(change, document));
    }

    private static void apply(UnaryOperator<SchedulerState> change, ObjectNode document) {
        try {
            SchedulerStateJson.write(change.apply(SchedulerStateJson.read(document)), document);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Changes the state like {@link #change}, but the change may take effect before it is stored.
     *
     * @param change one whose loss in a crash costs only work, and that can be applied twice
     */
    public void changeNowStoreLater(UnaryOperator<SchedulerState> change) throws IOException {
        defer(new Deferred(change, /* isInEffect= */ true));
    }

    /**
     * Changes the state like {@link #change}, but the change may be stored, and take effect, only
     * with the next write.
     *
     * @param change one that can be applied twice
     */
    public void changeLater(UnaryOperator<SchedulerState> change) throws IOException {
        defer(new Deferred(change, /* isInEffect= */ false));
    }

    private void defer(Deferred next) throws IOException {
        check();
        synchronized (deferred) {
            deferred.add(next);
            if (next.isInEffect()) {
                state = next.change().apply(state);
            }
        }
    }

    /**
     * Stores the deferred changes, unless the stored state already meets a condition. Callers that
     * arrive during a write share the next one.
     *
     * @throws IOException as {@link #change}; the changes stay deferred
     */
    public void flushUnless(Predicate<SchedulerState> isStored) throws IOException {
        inTurn(() -> {
            if (!isStored.test(stored)) {
                flush();
            }
        });
    }

    /**
     * Stores the changes that were deferred so far, unless the store limits writes.
     *
     * @throws IOException as {@link #change}; the changes stay deferred
     */
    public void flushIfCheap() throws IOException {
        List<Deferred> waiting = deferredChanges();
        if (!limitsWrites && !waiting.isEmpty()) {
            flushUnless(_ -> !deferredChanges().contains(waiting.getLast()));
        }
    }

    private interface Write {
        void run() throws IOException;
    }

    private void inTurn(Write write) throws IOException {
        writing.lock();
        try {
            write.run();
        } finally {
            writing.unlock();
        }
    }

    /**
     * Stores the deferred changes, if there are any.
     *
     * @throws IOException as {@link #change}; the changes stay deferred
     */
    public void flush() throws IOException {
        if (!deferredChanges().isEmpty()) {
            changeDocument(_ -> {});
        }
    }

    private List<Deferred> deferredChanges() {
        synchronized (deferred) {
            return List.copyOf(deferred);
        }
    }

    /**
     * Changes the document that the state is in.
     *
     * @param change may be called several times
     * @throws IOException as {@link #change(UnaryOperator)}
     */
    public void changeDocument(Consumer<ObjectNode> change) throws IOException {
        inTurn(() -> write(change));
    }

    private void write(Consumer<ObjectNode> change) throws IOException {
        List<Deferred> batch = deferredChanges();
        try {
            lease.update(document -> {
                if (!batch.isEmpty()) {
                    apply(before -> after(batch, before), document);
                }
                change.accept(document);
            });
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        reload(batch.size());
    }

    private static SchedulerState after(List<Deferred> changes, SchedulerState before) {
        SchedulerState result = before;
        for (Deferred next : changes) {
            result = next.change().apply(result);
        }
        return result;
    }

    /** Reloads the state from the lease, after the oldest deferred changes were written. */
    private void reload(int written) throws IOException {
        stored = SchedulerStateJson.read(lease.state());
        synchronized (deferred) {
            deferred.subList(0, written).clear();
            state = after(deferred.stream().filter(Deferred::isInEffect).toList(), stored);
        }
    }

    /**
     * Renews the lease and reloads the state, which shows the outcome of failed changes.
     *
     * @throws IOException as {@link Lease#renew}
     */
    public void renew() throws IOException {
        inTurn(() -> {
            if (deferredChanges().isEmpty()) {
                lease.renew();
                reload(0);
            } else {
                flush();
            }
        });
    }

    /**
     * Checks that this process still holds the lease; call it before each change of blocks.
     *
     * @throws IOException as {@link Lease#check}
     */
    public void check() throws IOException {
        lease.check();
    }

    /** Stores the deferred changes, and releases the lease. */
    public void close() {
        try {
            flush();
        } catch (IOException e) {
            LOG.warn(
                    "cannot save the scheduler's state at shutdown, so the next backend-scheduler"
                            + " may repeat the last jobs: {}",
                    e.getMessage());
        }
        lease.close();
    }
}
