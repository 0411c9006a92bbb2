package io.tempo.querier.diagnosis;

import io.tempo.core.search.TraceMatch;

import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Tells the traces whose spans are still arriving. Each service exports its spans on its own, so
 * the newest traces lack some, and an error would seem to begin in the call that only passes it on.
 */
final class Fragments {

    /** SDKs export every five seconds, and collectors add their own delay. */
    private static final Duration ARRIVAL = Duration.ofSeconds(30);

    private final long recentMillis;

    Fragments(Instant now) {
        this.recentMillis = now.minus(ARRIVAL).toEpochMilli();
    }

    private boolean isRecent(TraceMatch trace) {
        return Figures.unixMillis(trace.startNanos() + trace.durationNanos()) >= recentMillis;
    }

    /** Tells the errors of recent calls without a callee that other traces show to be passed on. */
    Predicate<ErrorGroup.Occurrence> passedOn(List<ErrorGroup.Occurrence> all) {
        Set<ErrorKey> passedOn =
                all.stream()
                        .flatMap(one -> one.error().getChainList().stream())
                        .map(ErrorKey::of)
                        .collect(Collectors.toCollection(HashSet::new));
        all.stream()
                .filter(one -> !isRecent(one.trace()))
                .forEach(one -> passedOn.remove(ErrorKey.of(one.error())));
        return one -> one.error().getLacksCallee() && passedOn.contains(ErrorKey.of(one.error()));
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
                        .mapToLong(trace -> trace.startNanos() + trace.durationNanos())
                        .min()
                        .orElse(Long.MAX_VALUE);
        List<WeightedTrace> earlier =
                traces.stream()
                        .filter(
                                one ->
                                        one.trace().startNanos() + one.trace().durationNanos()
                                                < firstFragment)
                        .toList();
        return 2 * earlier.size() >= traces.size() ? earlier : traces;
    }
}
