package io.tempo.querier.frontend;

import io.tempo.core.model.TraceId;
import io.tempo.core.search.TopTraces;
import io.tempo.core.search.TraceMatch;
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
        // Later pages use no reserve, so that each of them moves the position on.
        int taken =
                Math.min(fresh.size(), page.equals(SearchPage.FIRST) ? task.candidates() : limit);
        List<TraceMatch> matching = whole.all(fresh.subList(0, taken));
        List<TraceMatch> traces =
                List.copyOf(matching.subList(0, Math.min(limit, matching.size())));
        Set<TraceId> left = new HashSet<>();
        Stream.concat(matching.stream().skip(limit), fresh.stream().skip(taken))
                .forEach(trace -> left.add(trace.traceId()));
        return new PageAssembly(
                traces,
                isFull || !left.isEmpty()
                        ? Optional.of(page.next(task.order(), found, left, traces, whole.split()))
                        : Optional.empty());
    }
}
