package io.tempo.querier.frontend;

import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.search.TracePosition;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Says where a page of a search's results begins.
 *
 * <p>The fragments of a trace may be too far apart in time to be joined. Such a trace is returned
 * on the page that has its first matching fragment, and {@link MatchCompleter} recognizes its other
 * fragments on later pages. So as long as the blocks stay the same, the next page only needs to
 * know the last trace's position in the order. But compaction may join the fragments between two
 * pages, which gives the trace an earlier start and a longer duration. The page therefore also
 * lists the traces that could be returned a second time in this way.
 *
 * @param after the position in the search's order at which the previous page ended. A trace is
 *     skipped if it has a matching fragment before this position
 * @param shown the traces of earlier pages that may be found again
 */
public record SearchPage(Optional<TracePosition> after, List<Shown> shown) {

    /** The first page. */
    public static final SearchPage FIRST = new SearchPage(Optional.empty(), List.of());

    /** The limit on entries without a rank keeps a page token under 3 kB, which fits a URL. */
    public static final int MAX_SHOWN = 240;

    /** The most shown traces that can have a rank, which doubles the size of an entry. */
    private static final int MAX_RANKED = MAX_SHOWN / 2;

    /**
     * A trace that must not be shown again.
     *
     * @param hash the hash of the trace's ID
     * @param lowestRank no merge makes it rank lower; unsigned
     */
    public record Shown(long hash, long lowestRank) {}

    public SearchPage {
        shown = List.copyOf(shown);
    }

    private static long hash(TraceId id) {
        return id.high() * 0x9E3779B97F4A7C15L + id.low();
    }

    /** Whether the list has a trace. */
    boolean hasShown(TraceId id) {
        long hash = hash(id);
        return shown.stream().anyMatch(trace -> trace.hash == hash);
    }

    /**
     * The page that follows this one.
     *
     * @param done the fragments that this page has found, in order, up to the first of a trace that
     *     had no room
     * @param traces the answer of this page
     */
    SearchPage next(TraceOrder order, List<TracePosition> done, List<TraceMatch> traces) {
        return switch (order) {
            case LONGEST -> lagging(done, traces);
            case NEWEST, RANDOM -> following(order, done.getLast(), traces);
        };
    }

    /** The page of the newest traces that start before a time, after this one with these traces. */
    SearchPage before(long nanos, List<TraceMatch> traces) {
        TracePosition last = new TracePosition(new TraceId(-1, -1), nanos, 0);
        return following(TraceOrder.NEWEST, last, traces);
    }

    /** Merges move traces up: the position lags as far as the list allows, to find them there. */
    private SearchPage lagging(List<TracePosition> done, List<TraceMatch> traces) {
        Set<Long> hashes = new LinkedHashSet<>();
        shown.forEach(trace -> hashes.add(trace.hash));
        done.forEach(part -> hashes.add(hash(part.traceId())));
        traces.forEach(trace -> hashes.add(hash(trace.traceId())));
        Optional<TracePosition> end = after;
        for (int i = 0; i < done.size() && hashes.size() > MAX_SHOWN; i++) {
            end = Optional.of(done.get(i));
            hashes.remove(hash(done.get(i).traceId()));
        }
        return new SearchPage(end, hashes.stream().map(hash -> new Shown(hash, 0)).toList());
    }

    /** Merges move traces down: those that may end up after the position are listed. */
    private SearchPage following(TraceOrder order, TracePosition end, List<TraceMatch> traces) {
        List<Shown> carried = new ArrayList<>();
        for (TraceMatch trace : traces) {
            // A missing root may be in any older block, and looking for it takes many reads.
            TracePosition lowest =
                    trace.rootName().isEmpty()
                            ? new TracePosition(trace.traceId(), 0, 0)
                            : TracePosition.of(trace);
            if (order.isAfter(lowest, end)) {
                carried.add(new Shown(hash(trace.traceId()), order.rank(lowest)));
            }
        }
        shown.stream()
                .filter(trace -> Long.compareUnsigned(trace.lowestRank, order.rank(end)) <= 0)
                .forEach(carried::add);
        // If they are too many, those stay that the next pages will meet first.
        carried.sort(Comparator.comparing(Shown::lowestRank, Long::compareUnsigned).reversed());
        return new SearchPage(Optional.of(end), carried.stream().limit(MAX_RANKED).toList());
    }
}
