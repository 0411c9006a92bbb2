package io.tempo.core.storage.lease;

import io.tempo.core.storage.ObjectStore;
import io.tempo.core.testing.MutableClock;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** One of several processes that want a lease, with clocks of its own. */
final class SimulatedProcess {

    private final MutableClock wall = new MutableClock(Instant.parse("2025-01-01T00:00:00Z"));
    private long nanoTime = Long.MAX_VALUE - 1_000_000_000; // overflows soon
    final SharedState shared;

    /** Null until it has one; may be lost. */
    Lease lease;

    SimulatedProcess(ObjectStore store, String name) {
        this.shared = new SharedState(store, "state.json", name, wall, () -> nanoTime);
    }

    /** Time goes on, whatever the process does. */
    void pass(Duration time) {
        nanoTime += time.toNanos();
        wall.advance(time);
    }

    /** The machine sleeps, and its monotonic clock with it. */
    void sleep(Duration time) {
        wall.advance(time);
    }

    /** The wall clock is set. */
    void setClock(Duration by) {
        wall.advance(by);
    }

    /** The periodic step of a holder or a candidate; true if this process holds the lease. */
    boolean turn() throws IOException {
        if (lease != null) {
            try {
                lease.renew();
                return true;
            } catch (LeaseLostException e) {
                lease = null;
            }
        }
        Optional<Lease> acquired = shared.tryAcquire();
        lease = acquired.orElse(null);
        return lease != null;
    }

    /** Appends to the state, which only the holder may do. */
    void act(String what) throws IOException {
        lease.update(state -> state.withArray("/done").add(what));
    }
}
