package io.tempo.querier.diagnosis;

import io.tempo.core.search.TraceMatch;
import io.tempo.querier.diagnosis.count.ErrorTally;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * Recognizes traces whose spans are still arriving, or were lost. Each service exports its spans
 * independently, so the newest traces lack some. An error would then seem to begin in a call that
 * only passes it on from a callee whose span is missing.
 */
public final class IncompleteTraces {

    /**
     * A trace that ended less than this long ago may still receive spans. SDKs export every five
     * seconds, and collectors add their own delay.
     */
    private static final Duration ARRIVAL = Duration.ofSeconds(30);

    private static final Duration BACKLOG = Duration.ofMinutes(5);

    /** Up to this share of spans is assumed to get lost, for example in a restart. */
    private static final double LOST_SHARE = 0.05;

    private final long recentMillis;

    /** Creates an instance that measures the age of traces from {@code now}. */
    public IncompleteTraces(Instant now) {
        this.recentMillis = now.minus(ARRIVAL).toEpochMilli();
    }

    private boolean isRecent(TraceMatch trace) {
        return Figures.unixMillis(endNanos(trace)) >= recentMillis;
    }

    /**
     * Returns whether failed calls without a callee span probably only passed on the error of a
     * callee whose span is missing. That requires other traces to show the same call passing errors
     * on, {@code passedOn} times. If such calls also fail in complete-looking traces that are over
     * 30 seconds old, more often than a loss of 5% of the spans explains, the error is the call's
     * own.
     */
    public boolean isPassedOn(ErrorTally withoutCallee, double passedOn) {
        return passedOn > 0
                && withoutCallee.completeBefore(recentMillis / 1000) <= LOST_SHARE * passedOn;
    }

    /**
     * Returns whether a trace ended within the last five and a half minutes, so that some of its
     * spans may still wait in a collector with a backlog.
     */
    public boolean mayLackParts(TraceMatch trace) {
        return Figures.unixMillis(endNanos(trace)) >= recentMillis - BACKLOG.toMillis();
    }

    /**
     * Returns whether a trace ended within the last {@link #ARRIVAL}, and lacks the parent of some
     * span.
     */
    private boolean lacksParent(TraceMatch trace) {
        return isRecent(trace) && trace.details().request().getIncomplete();
    }

    /**
     * Returns the traces that are old enough for their calls to be compared. If a recent trace
     * lacks a parent span, others of that age probably lack a callee span, which cannot be seen. So
     * all traces from that one on are left out, unless they are the majority.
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
