package io.tempo.core.storage.blocks;

import io.tempo.core.model.TenantId;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * When polls last found out what blocks each tenant has. Immutable.
 *
 * @param reliable how long after it began a poll's result can be relied on
 * @param last begin of the last poll that succeeded, {@link Instant#MIN} if none has yet
 * @param failing tenants that failed in that poll, and the same of the last one in which they did
 *     not
 */
record PollAges(Duration reliable, Instant last, Map<TenantId, Instant> failing) {

    /**
     * After so many intervals, live-stores begin to let go of spans because all queries ought to
     * know the blocks that have them.
     */
    private static final int INTERVALS = 3;

    /** Polls that are made every few seconds may be late by more than their interval. */
    private static final Duration AT_LEAST = Duration.ofMinutes(1);

    /** Before the first poll. */
    static PollAges none(Duration interval) {
        return new PollAges(reliableFor(interval), Instant.MIN, Map.of());
    }

    static Duration reliableFor(Duration interval) {
        Duration reliable = interval.multipliedBy(INTERVALS);
        return reliable.compareTo(AT_LEAST) < 0 ? AT_LEAST : reliable;
    }

    /** After one more poll that succeeded, though some tenants failed. */
    PollAges polled(Instant began, Set<TenantId> failed) {
        Map<TenantId, Instant> failingNow = new HashMap<>();
        for (TenantId tenant : failed) {
            failingNow.put(tenant, last(tenant));
        }
        return new PollAges(reliable, began, Map.copyOf(failingNow));
    }

    /** The same, but the lists of failing tenants count as unknown until they are polled again. */
    PollAges distrustingFailed() {
        Map<TenantId, Instant> unknown = new HashMap<>();
        failing.keySet().forEach(tenant -> unknown.put(tenant, Instant.MIN));
        return new PollAges(reliable, last, Map.copyOf(unknown));
    }

    /** Limits the times to now. After the clock was set back, old polls would otherwise count as recent. */
    PollAges notAfter(Instant now) {
        Map<TenantId, Instant> limited = new HashMap<>(failing);
        limited.replaceAll((_, time) -> time.isAfter(now) ? now : time);
        return new PollAges(reliable, last.isAfter(now) ? now : last, Map.copyOf(limited));
    }

    private Instant last(TenantId tenant) {
        return failing.getOrDefault(tenant, last);
    }

    /** Which blocks of a tenant may be unknown for too long. */
    Optional<String> missing(TenantId tenant, Instant now) {
        Instant known = last(tenant);
        if (known.equals(Instant.MIN)) {
            return Optional.of("the stored blocks of tenant " + tenant + " are not known yet");
        }
        return known.isBefore(now.minus(reliable))
                ? Optional.of("blocks of tenant " + tenant + " that were stored since " + known)
                : Optional.empty();
    }
}
