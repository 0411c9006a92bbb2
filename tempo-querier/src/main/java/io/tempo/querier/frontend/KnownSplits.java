package io.tempo.querier.frontend;

import com.google.common.collect.Sets;

import io.tempo.core.model.TraceIds;
import io.tempo.querier.job.PlaceShare;
import io.tempo.querier.job.Scope;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The split traces that one sample of a request has found, for its later samples. Under ingest no
 * cache has them, since recent data changes all the time. Spans that arrive during the request are
 * not joined. Thread-safe.
 */
public final class KnownSplits {

    /** No query's account has these ids between two samples, so they are limited to 8 MiB. */
    private static final int MAX_PARTS = 1 << 19;

    // All by the keys of places.
    private Set<Object> listed = Set.of();
    private Set<Object> compared = Set.of();
    private Map<Object, TraceIds> traces = Map.of();

    /**
     * Notes the parts that were found when some of the listed places were compared with the others.
     */
    synchronized void set(
            List<PlaceShare> places, Set<Object> targets, Collection<PlaceShare> parts) {
        boolean knowsMore = !hasSame(places) || targets.size() > compared.size();
        if (knowsMore
                && parts.stream().mapToLong(part -> part.traces().size()).sum() <= MAX_PARTS) {
            listed = keysOf(places);
            compared = Set.copyOf(targets);
            traces = parts.stream().collect(Collectors.toMap(PlaceShare::key, PlaceShare::traces));
        }
    }

    /**
     * The parts that comparing some of these places would find, and possibly more. Empty if one of
     * them was not compared, or if blocks have been merged since.
     */
    synchronized Optional<List<PlaceShare>> get(List<PlaceShare> places, Set<Object> targets) {
        if (!hasSame(places) || !compared.containsAll(Sets.intersection(targets, listed))) {
            return Optional.empty();
        }
        return Optional.of(
                places.stream()
                        .filter(place -> traces.containsKey(place.key()))
                        .map(place -> place.with(traces.get(place.key())))
                        .toList());
    }

    /** A new block in the bucket has taken its parts from a live-store or from other blocks. */
    private boolean hasSame(List<PlaceShare> places) {
        return !listed.isEmpty()
                && keysOf(places).containsAll(listed)
                && places.stream()
                        .allMatch(place -> listed.contains(place.key()) || isLocal(place));
    }

    private static boolean isLocal(PlaceShare share) {
        return share.place() instanceof Scope.Live || share.place() instanceof Scope.LocalBlock;
    }

    private static Set<Object> keysOf(List<PlaceShare> places) {
        return places.stream().map(PlaceShare::key).collect(Collectors.toSet());
    }
}
