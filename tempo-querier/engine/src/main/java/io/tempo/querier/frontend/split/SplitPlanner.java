package io.tempo.querier.frontend.split;

import com.google.common.math.LongMath;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.index.search.IndexPredicates;
import io.tempo.core.model.HashRange;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.search.TracePosition;
import io.tempo.core.split.FragmentSource;
import io.tempo.core.split.SourceId;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.Task;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Plans the jobs that find the split traces of a query. The sources in which a matching trace must
 * have a fragment are called <em>targets</em>. They are either the sources in the query's time
 * range, or the sources that may match one of the query's filters according to their indexes. Each
 * job takes the targets of one or more hours, and compares their trace ids with those of the
 * sources that are close in time. A busy hour has one job for each hash range.
 *
 * <p>One span with a wrong clock can stretch a block's time range over years. So a block that
 * covers more than six hours is compared only with the sources near its start and its end. If its
 * index shows spans in the query's time range, the block is also compared with the sources in that
 * range.
 */
final class SplitPlanner {
    /** A job has the targets of the longest of these periods that is within its limits. */
    private static final List<Duration> PERIODS =
            List.of(Duration.ofDays(1), Duration.ofHours(6), Duration.ofHours(1));

    private static final long TRACES_PER_JOB = 500_000;
    private static final int TARGETS_PER_JOB = 256;
    private static final int MAX_RANGE_BITS = 8;

    /** Each costs a round of index reads. */
    private static final int MAX_FILTERS = 3;

    /** Asking the index of a source costs about this fraction (1/n) of comparing its ids. */
    private static final int INDEX_ADVANTAGE = 32;

    private final SplitContext context;
    private final Task.OfTables<?> task;
    private final List<SourceSlice> fragmentSources = new ArrayList<>();
    private final List<PlannedJob> jobs = new ArrayList<>();

    /** False for stretched blocks whose index shows that their spans are at other times. */
    private Predicate<BlockMeta> hasTracesNearWindow = _ -> true;

    private SplitPlanner(SplitContext context, Task.OfTables<?> task) {
        this.context = context;
        this.task = task;
    }

    /** The jobs, newest first, and all sources that their traces can reach. */
    record Plan(List<PlannedJob> jobs, List<SourceSlice> sources) {}

    static Plan plan(SplitContext context, Task.OfTables<?> task) throws InterruptedException {
        SplitPlanner planner = new SplitPlanner(context, task);
        planner.fragmentSources.addAll(context.listSources(2));
        planner.addJobs(planner.targets(), PERIODS);
        planner.jobs.sort(PlannedJob.NEWEST_FIRST);
        return new Plan(planner.jobs, planner.fragmentSources);
    }

    /** The smallest set of targets. Also drops the sources that are too far away to matter. */
    private List<SourceSlice> targets() throws InterruptedException {
        long end = endNanos();
        if (task.usesIndex()) {
            List<BlockMeta> stretched =
                    fragmentSources.stream()
                            .filter(source -> FragmentSource.isStretched(source.times()))
                            .filter(source -> FragmentSource.areNear(source.times(), window()))
                            .flatMap(source -> source.stored().stream())
                            .toList();
            long from = Math.max(0, task.startNanos() - FragmentSource.REACH.toNanos());
            long to = LongMath.saturatedAdd(task.endNanos(), FragmentSource.REACH.toNanos());
            hasTracesNearWindow = context.selector().mayOverlap(stretched, from, to);
        }
        Predicate<SourceSlice> isInTime =
                source -> source.times().min() <= end && source.times().max() >= task.startNanos();
        List<SourceSlice> targets = where(isInTime.and(this::isNearWindow));
        if (targets.isEmpty()) {
            return targets;
        }
        Bounds times = reach(SourceSlice.timesOf(targets));
        fragmentSources.removeIf(source -> !FragmentSource.areNear(source.times(), times));
        if (task instanceof SearchTask search && search.since() != 0) {
            return where(source -> source.stored().isEmpty());
        }
        if (fragmentSources.size() > INDEX_ADVANTAGE * targets.size()) {
            return targets;
        }
        List<BlockMeta> blocks =
                fragmentSources.stream().flatMap(source -> source.stored().stream()).toList();
        for (IndexPredicate predicate : conditions()) {
            Predicate<BlockMeta> passes = context.selector().mayMeet(blocks, predicate);
            List<SourceSlice> left =
                    where(source -> source.stored().map(passes::test).orElse(true));
            targets = left.size() < targets.size() ? left : targets;
        }
        return targets;
    }

    /** The times that a chain of fragments can cover, if one of them is within some times. */
    private Bounds reach(Bounds times) {
        List<Bounds> all = fragmentSources.stream().map(SourceSlice::times).toList();
        Bounds reached = times;
        for (Comparator<Bounds> outwards :
                List.of(
                        Comparator.comparingLong(Bounds::min),
                        Comparator.comparingLong(Bounds::max).reversed())) {
            for (Bounds next : all.stream().sorted(outwards).toList()) {
                reached = FragmentSource.areNear(reached, next) ? reached.union(next) : reached;
            }
        }
        return reached;
    }

    private List<IndexPredicate> conditions() {
        return !task.usesIndex() || fragmentSources.size() < 2
                ? List.of()
                : task.fragmentFilters().stream()
                        .map(IndexPredicates::of)
                        .filter(predicate -> !predicate.equals(IndexPredicate.ALWAYS))
                        .limit(MAX_FILTERS)
                        .toList();
    }

    /** Each trace that matters has a fragment between the start of the window and this time. */
    private long endNanos() {
        if (!(task instanceof SearchTask search)) {
            return task.endNanos();
        }
        long end =
                search.after()
                        .filter(_ -> search.order() == TraceOrder.NEWEST)
                        .map(TracePosition::startNanos)
                        .filter(start -> start >= 0 && start < task.endNanos())
                        .orElse(task.endNanos());
        // A search also finds a trace if its window lies between two fragments.
        return Math.max(end, task.startNanos() + FragmentSource.REACH.toNanos());
    }

    private List<SourceSlice> where(Predicate<SourceSlice> wanted) {
        return fragmentSources.stream().filter(wanted).toList();
    }

    /** Periods are aligned, so that a query whose window moves finds most jobs in the cache. */
    private void addJobs(List<SourceSlice> targets, List<Duration> periods) {
        long nanos = periods.getFirst().toNanos();
        for (List<SourceSlice> some :
                targets.stream()
                        .collect(Collectors.groupingBy(source -> source.times().max() / nanos))
                        .values()) {
            long traces =
                    some.stream()
                            .flatMap(source -> source.stored().stream())
                            .mapToLong(BlockMeta::totalObjects)
                            .sum();
            if (traces <= TRACES_PER_JOB && some.size() <= TARGETS_PER_JOB) {
                addJob(some, HashRange.ALL);
            } else if (periods.size() > 1) {
                addJobs(some, periods.subList(1, periods.size()));
            } else {
                addJobsByRange(some, traces);
            }
        }
    }

    /** A wider source is a target of several jobs, each of which finds the traces of its range. */
    private void addJobsByRange(List<SourceSlice> targets, long traces) {
        double jobsNeeded =
                Math.max(
                        (double) traces / TRACES_PER_JOB,
                        (double) targets.size() / TARGETS_PER_JOB);
        HashRange typical = typicalRange(targets, traces);
        int bits =
                Math.min(
                        Math.min(typical.bits(), MAX_RANGE_BITS), Math.getExponent(jobsNeeded) + 1);
        for (int number = 0; number < 1 << bits; number++) {
            HashRange range = HashRange.part(typical.seed(), bits, number);
            List<SourceSlice> inRange =
                    targets.stream().filter(target -> rangeOf(target).overlaps(range)).toList();
            if (!inRange.isEmpty()) {
                addJob(inRange, range);
            }
        }
    }

    /**
     * Returns the range of the block with the median width, weighted by traces. A job reads all ids
     * of its blocks, so narrower jobs would read most ids several times.
     */
    private HashRange typicalRange(List<SourceSlice> targets, long traces) {
        long seen = 0;
        for (SourceSlice target :
                targets.stream()
                        .sorted(Comparator.comparingInt(one -> rangeOf(one).bits()))
                        .toList()) {
            seen += target.stored().map(BlockMeta::totalObjects).orElse(0L);
            if (2 * seen >= traces) {
                return rangeOf(target);
            }
        }
        return HashRange.ALL;
    }

    private HashRange rangeOf(SourceSlice source) {
        return task.usesIndex() ? source.hashRange() : HashRange.ALL;
    }

    /**
     * Returns whether the IDs of two sources must be compared. In the middle of a source that a
     * wrong clock has stretched, only the spans at the query's time matter.
     */
    private boolean areCompared(SourceSlice a, SourceSlice b) {
        if (!rangeOf(a).overlaps(rangeOf(b))) {
            return false;
        }
        return FragmentSource.areNeighbours(a.times(), b.times())
                || (FragmentSource.areNear(a.times(), b.times())
                        && isNearWindow(a)
                        && isNearWindow(b));
    }

    private boolean isNearWindow(SourceSlice source) {
        return FragmentSource.areNear(source.times(), window())
                && source.stored().map(hasTracesNearWindow::test).orElse(true);
    }

    private Bounds window() {
        return new Bounds(task.startNanos(), task.endNanos());
    }

    private void addJob(List<SourceSlice> targets, HashRange range) {
        Map<SourceId, SourceSlice> compared = new LinkedHashMap<>();
        targets.forEach(target -> compared.put(target.id(), target));
        Bounds times = SourceSlice.timesOf(targets);
        List<SourceSlice> near =
                where(source ->
                        FragmentSource.areNear(source.times(), times)
                                && rangeOf(source).overlaps(range));
        for (SourceSlice source : near) {
            if (targets.stream().anyMatch(target -> areCompared(target, source))) {
                compared.putIfAbsent(source.id(), source);
            }
        }
        if (compared.size() > 1) {
            jobs.add(
                    JoinPlanner.jobOn(
                            new Task.FindSplit(
                                    targets.size(), SplitTraces.maxFragments(context), range),
                            List.copyOf(compared.values()),
                            times));
        }
    }
}
