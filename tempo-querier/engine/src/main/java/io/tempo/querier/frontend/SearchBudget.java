package io.tempo.querier.frontend;

import io.tempo.core.search.TraceOrder;
import io.tempo.core.search.TracePosition;
import io.tempo.querier.job.Affinity;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SearchTask;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * The scans of a search that exceeds its hint {@code scan_traces}. A search for the newest traces
 * stops at some time, and its next page continues there. Other orders read a sample: for the
 * longest traces, the row groups that have the longest ones. Recent data is always scanned.
 *
 * @param floorNanos for the newest traces, only those that start at this unix time or later are
 *     complete; otherwise 0
 * @param warning what the response lacks if the search does not fill its list before the floor
 */
record SearchBudget(List<PlannedJob> scans, long floorNanos, String warning) {

    /** Leaves room for the jobs that join and read the traces which these scans find. */
    private static final int MAX_SCANS = 200;

    /**
     * Chooses among scans that are ordered newest first; empty if they all fit the search's limit.
     *
     * @param longestNanos gives the duration of the longest trace of a scan
     */
    static Optional<SearchBudget> of(
            List<PlannedJob> scans, SearchTask task, ToLongFunction<PlannedJob> longestNanos) {
        List<PlannedJob> stored = new ArrayList<>(scans);
        stored.removeIf(scan -> !scan.job().scope().isStored());
        long maxTraces = task.scanLimit().orElse(0L);
        if (maxTraces == 0 || fitting(stored, maxTraces) == stored.size()) {
            return Optional.empty();
        }
        if (task.order() == TraceOrder.NEWEST) {
            return Optional.of(newest(scans, stored, task, maxTraces));
        }
        boolean isLongest = task.order() == TraceOrder.LONGEST;
        ToLongFunction<PlannedJob> priority =
                isLongest
                        ? longestNanos
                        : scan -> TraceOrder.mix(Affinity.of(scan.job()).orElse(0));
        record Ranked(PlannedJob scan, long priority) {}
        List<PlannedJob> ranked =
                stored.stream()
                        .map(scan -> new Ranked(scan, priority.applyAsLong(scan)))
                        .sorted(Comparator.comparingLong(Ranked::priority).reversed())
                        .map(Ranked::scan)
                        .toList();
        int count = fitting(ranked, maxTraces);
        List<PlannedJob> chosen = new ArrayList<>(scans);
        chosen.removeIf(scan -> scan.job().scope().isStored());
        chosen.addAll(ranked.subList(0, count));
        String warning =
                "only %d of %d parts of the time range were searched%s: use a shorter range to search all"
                        .formatted(
                                count,
                                stored.size(),
                                isLongest ? ", those with the longest traces" : "");
        return Optional.of(new SearchBudget(chosen, 0, warning));
    }

    /** How many of the first scans fit; at least one if there are any. */
    private static int fitting(List<PlannedJob> stored, long maxTraces) {
        int count = 0;
        double traces = 0;
        while (count < Math.min(stored.size(), MAX_SCANS) && traces < maxTraces) {
            traces += ScanSample.tracesOf(stored.get(count++));
        }
        return count;
    }

    private static SearchBudget newest(
            List<PlannedJob> scans, List<PlannedJob> stored, SearchTask task, long maxTraces) {
        long until =
                task.after()
                        .map(TracePosition::startNanos)
                        .filter(start -> start >= 0 && start < task.endNanos())
                        .orElse(task.endNanos());
        Predicate<PlannedJob> isOnEarlierPage = scan -> scan.startNanos() > until;
        stored.removeIf(isOnEarlierPage);
        // Each page must end before the last one, however many blocks overlap there.
        long floor =
                stored.stream()
                        .skip(fitting(stored, maxTraces))
                        .mapToLong(scan -> scan.endNanos() + 1)
                        .filter(end -> end < until)
                        .findFirst()
                        .orElse(0);
        List<PlannedJob> chosen = new ArrayList<>(scans);
        chosen.removeIf(
                scan ->
                        scan.job().scope().isStored()
                                && (isOnEarlierPage.test(scan) || scan.endNanos() < floor));
        Instant time = Instant.ofEpochSecond(0, floor).truncatedTo(ChronoUnit.SECONDS);
        return new SearchBudget(
                chosen, floor, floor == 0 ? "" : "traces before " + time + " were not searched");
    }
}
