package io.tempo.core.split;

import io.tempo.core.columns.Bounds;
import io.tempo.core.model.TraceIds;

import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Function;

/**
 * Determines where the other fragments of a trace can be: in the sources that are {@linkplain
 * FragmentSource#areNear near} a source with a fragment, then in the sources near each fragment
 * found there, and so on until no fragment is added.
 *
 * <p>This class reads nothing itself. The caller looks up what {@link #next} returns, reports the
 * fragments with {@link #add}, and repeats this until {@code next} is empty. Not thread-safe.
 *
 * @param <P> identifies a source; used as a map key
 */
public final class FragmentChains<P> {
    private final List<P> candidates;
    private final Function<P, Bounds> times;
    private final BiPredicate<Bounds, Bounds> areNear;
    private final Map<P, TraceIds> fragments = new LinkedHashMap<>();
    private final Map<P, TraceIds> unfollowed = new HashMap<>();
    private final Map<P, TraceIds> asked = new HashMap<>();

    /**
     * Begins without any fragment.
     *
     * @param candidates the sources that have not been searched for the traces yet
     * @param times returns the time range of a source's spans, in Unix nanoseconds
     */
    public FragmentChains(Collection<P> candidates, Function<P, Bounds> times) {
        this(candidates, times, FragmentSource::areNear);
    }

    /**
     * Begins without any fragment; {@code areNear} decides from the times of two sources whether a
     * chain leads from one to the other.
     */
    public FragmentChains(
            Collection<P> candidates,
            Function<P, Bounds> times,
            BiPredicate<Bounds, Bounds> areNear) {
        this.areNear = areNear;
        this.candidates = List.copyOf(candidates);
        this.times = times;
    }

    /** Notes that a source, which need not be a candidate, has fragments of some traces. */
    public void add(P source, TraceIds traces) {
        if (!traces.isEmpty()) {
            fragments.merge(source, traces, (a, b) -> a.union(b));
            unfollowed.merge(source, traces, (a, b) -> a.union(b));
        }
    }

    /** The traces to look for next, by source. No source is asked for a trace twice. */
    public Map<P, TraceIds> next() {
        Map<P, TraceIds> lookups = new LinkedHashMap<>();
        for (P source : candidates) {
            TraceIds before = asked.getOrDefault(source, TraceIds.NONE);
            TraceIds known = fragments.getOrDefault(source, TraceIds.NONE);
            TraceIds wanted =
                    unfollowedNear(times.apply(source))
                            .filter(id -> !before.contains(id) && !known.contains(id));
            if (!wanted.isEmpty()) {
                lookups.put(source, wanted);
                asked.merge(source, wanted, (a, b) -> a.union(b));
            }
        }
        unfollowed.clear();
        return lookups;
    }

    private TraceIds unfollowedNear(Bounds range) {
        return TraceIds.union(
                unfollowed.entrySet().stream()
                        .filter(fragment -> areNear.test(range, times.apply(fragment.getKey())))
                        .map(Map.Entry::getValue)
                        .toList());
    }

    /** All fragments that were added, by source. */
    public Map<P, TraceIds> fragments() {
        return Collections.unmodifiableMap(fragments);
    }
}
