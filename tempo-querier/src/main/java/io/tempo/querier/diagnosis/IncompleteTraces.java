package io.tempo.querier.diagnosis;

import io.tempo.core.search.TraceMatch;
import io.tempo.querier.diagnosis.count.ErrorTally;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * Tells the traces whose spans are still arriving, or were lost. Each service exports its spans on
 * its own, so the newest traces lack some, and an error would seem to begin in the call that only
 * passes it on.
 */
public final class IncompleteTraces {

    /** SDKs export every five seconds, and collectors add their own delay. */
    private static final Duration ARRIVAL = Duration.ofSeconds(30);

    private static final Duration BACKLOG = Duration.ofMinutes(5);

    /** Up to this share of spans is taken to be lost, as in a restart. */
    private static final double LOST_SHARE = 0.05;

    private final long recentMillis;

    public IncompleteTraces(Instant now) {
        this.recentMillis = now.minus(ARRIVAL).toEpochMilli();
    }

    private boolean isRecent(TraceMatch trace) {
        return Figures.unixMillis(endNanos(trace)) >= recentMillis;
    }

    /**
     * Whether the errors of calls without a callee are taken to be passed on, since other traces
     * show such calls to do so. In an old trace that seems complete, the error may be the call's
     * own, unless it is far more often passed on.
     */
    public boolean isPassedOn(ErrorTally withoutCallee, double passedOn) {
        return passedOn > 0
                && withoutCallee.completeBefore(recentMillis / 1000) <= LOST_SHARE * passedOn;
    }

    /** Whether a part of a trace may still wait in a collector that has a backlog. */
    public boolean mayLackParts(TraceMatch trace) {
        return Figures.unixMillis(endNanos(trace)) >= recentMillis - BACKLOG.toMillis();
    }

    /** Whether a trace is recent, and the parent of some span is missing. */
    private boolean lacksParent(TraceMatch trace) {
        return isRecent(trace) && trace.details().request().getIncomplete();
    }

    /**
     * The traces whose calls can be compared. Once some recent traces lack a parent, others lack a
     * callee, which does not show; so all from then on are left out, unless they are most.
     */
    public List<WeightedTrace> settled(List<WeightedTrace> traces) {
        long firstFragment =
                traces.stream()
                        .map(WeightedTrace::trace)
                        .filter(this::lacksParent)
                        .mapToLong(IncompleteTraces::endNanos)
                        .min()
                        .orElse(Long.MAX_VALUE);
        List<WeightedTrace> earlier =
                traces.stream().filter(one -> endNanos(one.trace()) < firstFragment).toList();
        return 2 * earlier.size() >= traces.size() ? earlier : traces;
    }

    private static long endNanos(TraceMatch trace) {
        return trace.startNanos() + trace.durationNanos();
    }
}
