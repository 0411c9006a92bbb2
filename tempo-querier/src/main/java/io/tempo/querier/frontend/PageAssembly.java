package io.tempo.querier.frontend;

import io.tempo.core.model.TraceId;
import io.tempo.core.search.TopTraces;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TracePosition;
import io.tempo.querier.job.SearchTask;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The traces of one page, of those that the jobs of its search have found.
 *
 * @param next empty if there are no more
 */
record PageAssembly(List<TraceMatch> traces, Optional<SearchPage> next) {

    /**
     * Chooses the traces, and puts those together that are in several places.
     *
     * @param task as it was asked
     * @param isFull whether the jobs have left out traces for lack of room
     */
    static PageAssembly of(
            SearchTask task,
            SearchPage page,
            List<TopTraces.Kept> found,
            boolean isFull,
            WholeTraces whole)
            throws InterruptedException {
        int limit = task.limits().traces();
        List<TraceMatch> fresh =
                found.stream()
                        .map(TopTraces.Kept::merged)
                        .filter(trace -> !page.hasShown(trace.traceId()))
                        .toList();
        // With the reserve, a page has traces out of turn, which the next one must be able to list.
        boolean usesReserve = page.equals(SearchPage.FIRST) && limit <= SearchPage.MAX_SHOWN;
        int taken = Math.min(fresh.size(), usesReserve ? task.candidates() : limit);
        List<TraceMatch> matching = whole.all(fresh.subList(0, taken));
        List<TraceMatch> traces = matching.stream().limit(limit).toList();
        Set<TraceId> left = new HashSet<>();
        Stream.concat(matching.stream().skip(limit), fresh.stream().skip(taken))
                .forEach(trace -> left.add(trace.traceId()));
        List<TracePosition> done =
                found.stream()
                        .map(trace -> TracePosition.of(trace.best()))
                        .takeWhile(part -> !left.contains(part.traceId()))
                        .toList();
        return new PageAssembly(
                traces,
                isFull || !left.isEmpty()
                        ? Optional.of(page.next(task.order(), done, traces))
                        : Optional.empty());
    }
}
