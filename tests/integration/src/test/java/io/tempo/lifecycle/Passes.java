package io.tempo.lifecycle;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * The times at which all periodic tasks have run. A change reaches queries after a few such passes,
 * so deadlines are minutes away with short ticks, and hours away only with long ones.
 */
final class Passes {

    /** Twice the default {@code blocklist_poll}, which is the longest interval but retention's. */
    private static final Duration SPACING = Duration.ofMinutes(10);

    /**
     * One pass.
     *
     * @param retention retention has run at this time or later
     */
    private record Pass(Instant time, Instant retention) {}

    private final List<Pass> passes = new ArrayList<>();
    private final Duration retentionInterval;
    private Instant retention;

    Passes(Instant start, Duration retentionInterval) {
        this.retentionInterval = retentionInterval;
        this.retention = start;
        passes.add(new Pass(start, start));
    }

    void ticked(Instant now, Duration tick) {
        Instant due = tick.compareTo(retentionInterval) > 0 ? now : now.minus(retentionInterval);
        retention = due.isAfter(retention) ? due : retention;
        if (!now.isBefore(passes.getLast().time.plus(SPACING))) {
            passes.add(new Pass(now, retention));
        }
    }

    /** Whether this many passes have happened since a time. */
    boolean haveRun(int count, Instant since) {
        return passes.size() >= count && passes.get(passes.size() - count).time.isAfter(since);
    }

    /** As {@link #haveRun}, where the first of the passes must follow a run of retention. */
    boolean haveRunWithRetention(int count, Instant since) {
        return passes.size() >= count && passes.get(passes.size() - count).retention.isAfter(since);
    }
}
