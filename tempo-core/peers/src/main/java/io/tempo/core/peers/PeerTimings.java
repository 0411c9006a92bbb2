package io.tempo.core.peers;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * The intervals of the protocol, and the clock that measures them. Clocks of different machines are
 * never compared.
 *
 * @param timeout {@code peers.heartbeat_timeout}, 45 s by default
 * @param nanoTime a monotonic clock, such as {@link System#nanoTime}
 */
public record PeerTimings(Duration timeout, LongSupplier nanoTime) {

    /** Between two reads of the member list; 5 s by default. */
    public Duration tick() {
        return timeout.dividedBy(9);
    }

    /**
     * A member that answers nothing for this long after a ping is unreachable; 2.5 s by default,
     * and never less. A call is followed by a ping after half of this time.
     */
    public Duration patience() {
        return Collections.max(List.of(timeout.dividedBy(18), Duration.ofMillis(2500)));
    }

    /** A member renews its object at the first tick after this time, so at every second tick. */
    Duration renewal() {
        return timeout.dividedBy(6);
    }

    /** Returns the age at which the member list makes query results partial; 15 s by default. */
    Duration outdated() {
        return timeout.dividedBy(3);
    }

    /** Silence after which a member with a local log is removed; 10 min by default. */
    Duration removal() {
        return timeout.multipliedBy(40).dividedBy(3);
    }

    long now() {
        return nanoTime.getAsLong();
    }

    boolean hasPassed(Duration time, long sinceNanos) {
        return now() - sinceNanos >= time.toNanos();
    }
}
