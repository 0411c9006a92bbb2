package io.tempo.core.peers;

import io.tempo.core.storage.lease.Lease;
import io.tempo.core.storage.lease.SharedState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Finds a process without {@code peers.enabled} on the store, as during a rolling update from a
 * single process. No query reaches its recent spans. Its only trace in the store is that it holds
 * the scheduler's lease. Thread-safe.
 */
public final class NonPeerDetector {
    /** The suffix of the name under which a member holds the lease. */
    public static final String MEMBER_SUFFIX = " (peer)";

    private static final Logger LOG = LoggerFactory.getLogger(NonPeerDetector.class);

    /**
     * How long a holder may be silent. One that misses two renewals has ended, although its lease
     * lasts longer.
     */
    private static final Duration SILENCE = Lease.RENEWAL.multipliedBy(5).dividedBy(2);

    private final SharedState state;
    private final Predicate<String> seemsEnded;
    private volatile SharedState.Holder holder;

    // Guarded by this.
    private SharedState.Holder seen;
    private long changedNanos;
    private boolean renewed;

    /**
     * Creates a detector that watches the scheduler's lease.
     *
     * @param seemsEnded whether a holder's name is that of an ended process of this host
     */
    public NonPeerDetector(SharedState state, Predicate<String> seemsEnded) {
        this.state = state;
        this.seemsEnded = seemsEnded;
    }

    /** Reads the lease. A failure is the scheduler's to report, and changes nothing here. */
    void read() {
        try {
            holder = state.lastRenewal().orElse(null);
        } catch (IOException e) {
            LOG.debug("cannot read the scheduler's lease", e);
        }
    }

    /** The running non-member that held the lease at the last read. */
    synchronized Optional<String> nonMember(PeerTimings times) {
        SharedState.Holder now = holder;
        if (now == null || now.name().endsWith(MEMBER_SUFFIX)) {
            return Optional.empty();
        }
        if (!now.equals(seen)) {
            renewed = seen != null && seen.name().equals(now.name());
            seen = now;
            changedNanos = times.now();
        }
        boolean silent = now.renewals().isPresent() && times.hasPassed(SILENCE, changedNanos);
        boolean runs = !silent && (renewed || !seemsEnded.test(now.name()));
        return Optional.of(now.name()).filter(_ -> runs);
    }
}
