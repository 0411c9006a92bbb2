package io.tempo.querier.diagnosis;

import io.tempo.core.search.TraceMatch;
import io.tempo.querier.facts.ErrorTally;
import io.tempo.querier.facts.ReportNumbers;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * Recognizes traces whose spans are still arriving, or were lost. Each service exports its spans
 * independently, so the newest traces still lack some spans. If the span of a failed callee is
 * missing, its error wrongly seems to begin in the caller.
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
        return ReportNumbers.unixMillis(endNanos(trace)) >= recentMillis;
    }

    /**
     * Decides who is to blame for failed calls whose callee has no span: the call itself, or a
     * callee whose span is missing. Returns true for the callee. That requires other traces in
     * which the same call passed on an error of its callee; {@code passedOn} is their number. Also,
     * the missing spans must be recent enough to be still on their way, or so few that a loss of 5%
     * of all spans explains them.
     */
    public boolean isPassedOn(ErrorTally withoutCallee, double passedOn) {
        return passedOn > 0
                && withoutCallee.completeBefore(recentMillis / 1000) <= LOST_SHARE * passedOn;
    }

    /**
     * Returns whether a trace ended within the last five and a half minutes, so that some of its
     * spans may still wait in a collector with a backlog.
     */
    public boolean mayLackFragments(TraceMatch trace) {
        return ReportNumbers.unixMillis(endNanos(trace)) >= recentMillis - BACKLOG.toMillis();
    }

    /**
     * Returns whether a trace ended within the last {@link #ARRIVAL}, and lacks the parent of some
     * span.
     */
    public boolean lacksParent(TraceMatch trace) {
        return isRecent(trace) && trace.details().request().getIncomplete();
    }

    /**
     * Leaves out the newest traces if their spans are evidently still arriving, since a missing
     * span would look like a change in behaviour. A missing parent span can be detected, but a
     * missing child cannot. So once a recent trace lacks a parent, all traces that ended with it or
     * later are left out, unless they are the majority.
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
