package io.tempo.querier.plan;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.search.TracePosition;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.QuerierAffinity;
import io.tempo.querier.job.SearchTask;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Chooses which scans run if a search or a tag query exceeds its limit. The results of these scans
 * are not scaled up, unlike those of {@link WeightedScans}. Recent data is always scanned.
 */
final class ScanLimits {

    private ScanLimits() {}

    record Choice(List<PlannedJob> scans, Coverage coverage) {}

    /**
     * Applies the hint {@code scan_traces} to scans that are ordered newest first. A search for the
     * newest traces stops at some time. Other orders read a sample: for the longest traces, the row
     * groups that have the longest ones.
     *
     * @param longestNanos gives the duration of the longest trace of a scan
     */
    static Choice ofSearch(
            List<PlannedJob> scans, SearchTask task, ToLongFunction<PlannedJob> longestNanos) {
        List<PlannedJob> stored = new ArrayList<>(scans);
        stored.removeIf(scan -> !scan.job().scope().isStored());
        long maxTraces = task.scanLimit().orElse(0L);
        if (maxTraces == 0 || fitting(stored, maxTraces) == stored.size()) {
            return new Choice(scans, Coverage.Complete.ALL);
        }
        if (task.order() == TraceOrder.NEWEST) {
            return newest(scans, stored, task, maxTraces);
        }
        boolean isLongest = task.order() == TraceOrder.LONGEST;
        ToLongFunction<PlannedJob> priority =
                isLongest
                        ? longestNanos
                        : scan -> TraceOrder.mix(QuerierAffinity.of(scan.job()).orElse(0));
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
                "only %d of %d parts of the time range were searched%s%s: use a shorter range to search all"
                        .formatted(
                                count,
                                stored.size(),
                                isLongest ? ", those with the longest traces" : "",
                                task.needsWholeTraces() ? ", without joining split traces" : "");
        return new Choice(chosen, new Coverage.Subset(Optional.of(warning)));
    }

    /** How many of the first scans fit; at least one if there are any. */
    private static int fitting(List<PlannedJob> stored, long maxTraces) {
        int count = 0;
        double traces = 0;
        while (count < Math.min(stored.size(), ReadPlanner.MAX_SCANS) && traces < maxTraces) {
            traces += ScanSizes.tracesOf(stored.get(count++));
        }
        return count;
    }

    private static Choice newest(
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
        chosen.removeIf(scan ->
                scan.job().scope().isStored()
                        && (isOnEarlierPage.test(scan) || scan.endNanos() < floor));
        return new Choice(chosen, floor == 0 ? Coverage.Complete.ALL : new Coverage.Newest(floor));
    }

    /** Chooses all scans if they fit, and otherwise the first and others at even distances. */
    static Choice ofTags(List<PlannedJob> scans, long maxBytes) {
        long total = scans.stream().mapToLong(ScanLimits::storedBytes).sum();
        double share = (double) maxBytes / (double) total;
        List<PlannedJob> chosen = new ArrayList<>();
        double credit = 0;
        for (PlannedJob scan : scans) {
            long bytes = storedBytes(scan);
            if (total <= maxBytes || bytes == 0 || credit >= 0) {
                chosen.add(scan);
                credit -= (double) bytes;
            }
            credit += share * (double) bytes;
        }
        if (chosen.size() == scans.size()) {
            return new Choice(scans, Coverage.Complete.ALL);
        }
        String warning =
                "the tags are from a sample of the time range (%d of %d jobs): use a shorter range to get all"
                        .formatted(chosen.size(), scans.size());
        return new Choice(chosen, new Coverage.Subset(Optional.of(warning)));
    }

    private static long storedBytes(PlannedJob scan) {
        return switch (scan.job().scope()) {
            case JobScope.StoredBlock(BlockMeta meta, int from, int to, _) ->
                    meta.size() / Math.max(1, meta.totalRecords()) * (to - from);
            case JobScope.Places places ->
                    places.blocks().stream().mapToLong(BlockMeta::size).sum();
            case JobScope.Live _, JobScope.LocalBlock _, JobScope.Partitions _, JobScope.Shares _ ->
                    0;
        };
    }
}
