package io.tempo.querier.diagnosis;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.tempopb.TraceCause;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Tells the traces whose spans are still arriving, or were lost. Each service exports its spans on
 * its own, so the newest traces lack some, and an error would seem to begin in the call that only
 * passes it on.
 */
final class Fragments {

    /** SDKs export every five seconds, and collectors add their own delay. */
    private static final Duration ARRIVAL = Duration.ofSeconds(30);

    /** Up to this share of spans is taken to be lost, as in a restart. */
    private static final double LOST_SHARE = 0.05;

    private final long recentMillis;

    Fragments(Instant now) {
        this.recentMillis = now.minus(ARRIVAL).toEpochMilli();
    }

    boolean isRecent(TraceMatch trace) {
        return Figures.unixMillis(endNanos(trace)) >= recentMillis;
    }

    /**
     * Tells the errors of calls without a callee that other traces show to be passed on. In an old
     * trace that seems complete, such an error may be the call's own, unless it is far more often
     * passed on.
     */
    Predicate<TraceCause> passedOn(List<ErrorGroup.Occurrence> all) {
        Map<ErrorKey, Double> passedOn = new HashMap<>();
        Map<ErrorKey, Double> begun = new HashMap<>();
        for (ErrorGroup.Occurrence one : all) {
            one.error()
                    .getChainList()
                    .forEach(call -> passedOn.merge(ErrorKey.of(call), one.weight(), Double::sum));
            if (one.error().getLacksCallee()
                    && !isRecent(one.trace())
                    && !one.trace().details().request().getIncomplete()) {
                begun.merge(ErrorKey.of(one.error()), one.weight(), Double::sum);
            }
        }
        passedOn.keySet()
                .removeIf(key -> begun.getOrDefault(key, 0.0) > LOST_SHARE * passedOn.get(key));
        return error -> error.getLacksCallee() && passedOn.containsKey(ErrorKey.of(error));
    }

    /** Whether a trace is recent, and the parent of some span is missing. */
    private boolean lacksParent(TraceMatch trace) {
        return isRecent(trace) && trace.details().request().getIncomplete();
    }

    /**
     * The traces whose calls can be compared. Once some recent traces lack a parent, others lack a
     * callee, which does not show; so all from then on are left out, unless they are most.
     */
    List<WeightedTrace> settled(List<WeightedTrace> traces) {
        long firstFragment =
                traces.stream()
                        .map(WeightedTrace::trace)
                        .filter(this::lacksParent)
                        .mapToLong(Fragments::endNanos)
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
