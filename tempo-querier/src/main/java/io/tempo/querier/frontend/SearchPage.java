package io.tempo.querier.frontend;

import io.tempo.core.model.TraceId;
import io.tempo.core.search.TopTraces;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.search.TracePosition;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Where a page of a search's results begins.
 *
 * <p>A position is not enough. A trace in several blocks is found by its best part, so one that a
 * page has shown may have other parts after the page's end; after a compaction all of it may be
 * there. Such traces are carried along until the pages have passed them.
 *
 * @param after the pages before had all traces with a matching part up to here
 * @param shown traces of the pages before that may be found again
 */
public record SearchPage(Optional<TracePosition> after, List<Shown> shown) {

    /** The beginning. */
    public static final SearchPage FIRST = new SearchPage(Optional.empty(), List.of());

    /** So many keep a token under 3 kB, which fits a URL. */
    public static final int MAX_SHOWN = 120;

    /**
     * A trace that must not be shown again.
     *
     * @param hash of its id
     * @param lowestRank none of its parts ranks lower; unsigned
     */
    public record Shown(long hash, long lowestRank) {}

    public SearchPage {
        shown = List.copyOf(shown);
    }

    private static long hash(TraceId id) {
        return id.high() * 0x9E3779B97F4A7C15L + id.low();
    }

    /** Whether a page before had the trace. */
    boolean hasShown(TraceId id) {
        long hash = hash(id);
        return shown.stream().anyMatch(trace -> trace.hash == hash);
    }

    /**
     * The page that follows this one.
     *
     * @param found all that the search for this page has kept; not empty
     * @param left those of them that match, but had no room
     * @param traces the answer of this page
     * @param split those of them that are in several places
     */
    SearchPage next(
            TraceOrder order,
            List<TopTraces.Kept> found,
            Set<TraceId> left,
            List<TraceMatch> traces,
            Set<TraceId> split) {
        Optional<TracePosition> end =
                found.stream()
                        .takeWhile(trace -> !left.contains(trace.best().traceId()))
                        .map(trace -> TracePosition.of(trace.best()))
                        .reduce((_, later) -> later)
                        .or(() -> after);
        long endRank = end.map(order::rank).orElse(-1L);
        List<Shown> carried =
                shown.stream()
                        .filter(trace -> Long.compareUnsigned(trace.lowestRank, endRank) <= 0)
                        .collect(Collectors.toCollection(ArrayList::new));
        for (TraceMatch trace : traces) {
            TracePosition whole = TracePosition.of(trace);
            if (order == TraceOrder.LONGEST && split.contains(trace.traceId())) {
                // A part starts no earlier than its trace, but may be of any shorter duration.
                carried.add(new Shown(hash(trace.traceId()), 0));
            } else if (end.isEmpty() || order.isAfter(whole, end.get())) {
                carried.add(new Shown(hash(trace.traceId()), order.rank(whole)));
            }
        }
        // If they are too many, those stay that the next pages will meet first.
        carried.sort(Comparator.comparing(Shown::lowestRank, Long::compareUnsigned).reversed());
        return new SearchPage(end, carried.subList(0, Math.min(carried.size(), MAX_SHOWN)));
    }
}
