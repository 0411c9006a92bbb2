package io.tempo.querier.frontend;

import static java.util.stream.Collectors.toSet;

import com.google.common.collect.Sets;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.core.search.Caveats;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.PartialSeries;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.SeriesLimitException;
import io.tempo.core.traceql.metrics.SlicedSeries;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.frontend.index.BlockSelection;
import io.tempo.querier.frontend.index.BlockSelector;
import io.tempo.querier.frontend.split.SplitTraces;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.IndexQuery;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.plan.JoinStrategy;
import io.tempo.querier.plan.ReadPlanner;
import io.tempo.querier.plan.TraceQlPlan;
import io.tempo.querier.plan.WeightedScans;
import io.tempo.querier.sources.TenantSources;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * Runs a metrics query. It uses the precomputed counts in rollups where possible, scans the
 * remaining data, and adds up the series. Results are added in a fixed order, since the order
 * affects the rounding of floating-point sums.
 */
final class SeriesMerger implements ResultMerger {

    /** Jobs to begin with; their results show how many fit in memory. */
    private static final int FIRST_JOBS = 32;

    /** Each reads the data again. That is enough for 64 slices, after the attempts with fewer. */
    private static final int MAX_SLICE_SCANS = 70;

    private final QuerySession session;
    private final int maxSeries;
    private SeriesTask task;
    private PartialSeries all;

    /** The memory of the series from earlier slices of the groups. */
    private long keptBytes;

    private Optional<WeightedScans> sample = Optional.empty();
    private final List<String> warningsOfSample = new ArrayList<>();

    /** The blocks whose rollups have split traces that this query cannot subtract. */
    private Predicate<BlockMeta> mustBeScanned = _ -> false;

    /** The answer has at most {@code maxSeries} series; 0 for no limit. */
    SeriesMerger(QuerySession session, SeriesTask task, int maxSeries) {
        this.session = session;
        this.task = task;
        this.maxSeries = maxSeries;
        this.all = noSeries();
    }

    /**
     * Answers the query. With a limit on series, groups that exceed the memory are counted in
     * slices.
     */
    MetricsAnswer answer(PartialResultListener<MetricsAnswer> partial) throws InterruptedException {
        try {
            count(partial);
            return finish(0, true);
        } catch (SeriesLimitException | AnswerTooLargeException e) {
            if (maxSeries == 0 || !task.plan().canHaveFewerGroups()) {
                throw e;
            }
            session.ranAgain("the series exceeded the memory");
            return countInSlices(e);
        }
    }

    /**
     * Counts one slice after another, until the limit or the response's memory is full. All values
     * are exact.
     *
     * @param tooLarge thrown if {@code topk} or {@code bottomk} would not see all groups
     */
    private MetricsAnswer countInSlices(RuntimeException tooLarge) throws InterruptedException {
        SlicedSeries slices = new SlicedSeries(task.plan());
        Set<String> notes = new LinkedHashSet<>();
        Caveats caveats = Caveats.NONE;
        MetricsRequest request = task.plan().request().withFewerGroups();
        boolean isComplete = false;
        for (int scans = MAX_SLICE_SCANS;
                scans > 0 && !isComplete && (slices.needsAllSlices() || hasRoom(slices.series()));
                scans--) {
            if (slices.needsAllSlices() && request.furtherSlices() >= scans) {
                throw tooLarge;
            }
            task = new SeriesTask(task.query(), request);
            all = noSeries();
            sample = Optional.empty();
            warningsOfSample.clear();
            try {
                count(PartialResultListener.unwanted());
            } catch (SeriesLimitException | AnswerTooLargeException e) {
                if (!task.plan().canHaveFewerGroups()) {
                    throw e;
                }
                request = request.withFewerGroups();
                continue;
            }
            // The number in a note would be that of one slice.
            slices.add(all, note -> notes.add(note.replaceFirst("\\d+ series", "series")));
            keptBytes = slices.memoryBytes();
            caveats = caveats.plus(caveats(false));
            isComplete = request.furtherSlices() == 0;
            request = request.withNextSlice();
        }
        List<Series> series = slices.series();
        List<Series> shown = List.copyOf(series.subList(0, fitting(series)));
        if (slices.needsAllSlices()
                && (!isComplete || shown.size() < Math.min(maxSeries, series.size()))) {
            throw tooLarge;
        }
        all = noSeries();
        session.hold(shown.stream().mapToLong(SeriesMerger::responseBytes).sum());
        if (shown.size() < maxSeries && (!isComplete || shown.size() < series.size())) {
            caveats =
                    Caveats.limited(
                                    "Only %d series fit into the query's memory, and others are left out. Group by fewer attributes, filter, or use a longer step"
                                            .formatted(shown.size()))
                            .plus(caveats);
        }
        caveats = caveats(shown.size() == maxSeries).plus(caveats);
        return new MetricsAnswer(
                request.axis(), shown, 0, caveats, List.copyOf(notes), session.work());
    }

    private PartialSeries noSeries() {
        return task.plan().empty(bytes -> session.hold(keptBytes + bytes));
    }

    private boolean hasRoom(List<Series> series) {
        return series.size() < maxSeries && fitting(series) == series.size();
    }

    /** How many of the first series a response can have, by the limit and by its memory. */
    private int fitting(List<Series> series) {
        long room = session.maxBytes();
        for (int i = 0; i < series.size(); i++) {
            room -= responseBytes(series.get(i));
            if (room < 0 || i == maxSeries) {
                return i;
            }
        }
        return series.size();
    }

    private static long responseBytes(Series series) {
        return (long) series.values().length * Double.BYTES
                + series.sampleCount() * Series.SAMPLE_BYTES;
    }

    /** Asks the rollups, and scans what they cannot answer. */
    private void count(PartialResultListener<MetricsAnswer> partial) throws InterruptedException {

        BlockSelection selection = session.selector().all(session.blocks(), task);
        Predicate<BlockMeta> answered = addRollups(selection);
        session.selector().narrow(selection, new IndexQuery.Match(task.window(), task.condition()));
        List<PlannedJob> scans = new ArrayList<>();
        for (PlannedJob job : session.newestFirst(task, selection)) {
            if (job.job().scope().block().filter(answered).isPresent()) {
                session.query().explanation().skipped(job, "its rollup answered");
            } else {
                scans.add(job);
            }
        }
        boolean mayRepeat = task.plan().comparesAttributes() && task.wholeSides() == 0;
        ToIntFunction<QueryRun> complete =
                run -> firstIntervalAfter(mayRepeat ? Long.MAX_VALUE : run.completeFromNanos());
        Bounds times = new Bounds(task.startNanos(), task.endNanos());
        List<TenantSources> duplicates =
                task.needsWholeTraces() ? List.of() : DuplicateSources.find(session, times);
        boolean knewOfRecent = DuplicateSources.areRecentMarked(session);
        sample =
                task.scanLimit().isPresent()
                        ? SamplerPlugin.INSTANCE
                                .get()
                                .sample(session, scans, task.plan(), task.scanLimit().get())
                        : Optional.empty();
        sample.flatMap(WeightedScans::warning).ifPresent(warningsOfSample::add);
        TraceQlPlan plan = ReadPlanner.DEFAULT.metrics(task, scans, sample, !duplicates.isEmpty());
        List<PlannedJob> jobs = plan.scans();
        if (plan.join() != JoinStrategy.Simple.NONE) {
            List<TenantSources> joined =
                    plan.join() == JoinStrategy.Simple.DUPLICATES ? duplicates : session.sources();
            Optional<List<PlannedJob>> withJoins = withJoins(jobs, answered, joined, partial);
            if (withJoins.isEmpty()) {
                session.ranAgain("rollups have added up fragments of split traces");
                all = noSeries();
                count(partial);
                return;
            }
            jobs = withJoins.get();
        }
        session.run(
                task,
                jobs,
                this,
                run -> partial.changed(() -> finish(complete.applyAsInt(run), false)));
        if (sample.isPresent()) {
            session.duplicatesWarning(times).ifPresent(warningsOfSample::add);
        } else if (!task.needsWholeTraces()
                && !knewOfRecent
                && DuplicateSources.areRecentMarked(session)
                && DuplicateSources.includeRecent(DuplicateSources.find(session, times))) {
            // Asking the replicas beforehand would slow down every query of a healthy cluster.
            session.ranAgain("replicas may have stored recent spans twice");
            all = noSeries();
            count(partial);
            return;
        }
        if (mayRepeat && sample.isEmpty() && all.rareSides() != 0) {
            session.ranAgain("the sample had too few traces of one side");
            task = new SeriesTask(task.query(), task.plan().request(), all.rareSides());
            all = noSeries();
            count(partial);
            return;
        }
        // Only the results tell whether compare() has sampled.
        session.query()
                .explanation()
                .planned(all.hasSampledSides() ? plan.withSampledSpans() : plan);
    }

    /** The series of the traces that some jobs have. */
    MetricsAnswer answer(List<PlannedJob> jobs) throws InterruptedException {
        session.run(task, jobs, this, _ -> {});
        return finish(0, true);
    }

    /** Adds the series from rollups, and returns a test for the blocks that these cover. */
    private Predicate<BlockMeta> addRollups(BlockSelection stored) throws InterruptedException {
        Set<BlockMeta> answered = Sets.newIdentityHashSet();
        BlockSelector selector = session.selector();
        for (BlockSelection blocks : List.of(stored, selector.allLocal(session.recent(), task))) {
            selector.addRollups(
                    blocks,
                    task,
                    mustBeScanned,
                    found -> all.add(((Answer.Series) found).series()));
            answered.addAll(blocks.answered());
        }
        return answered::contains;
    }

    /**
     * The scans without split traces, and the jobs that join these. Rollups have counted their
     * fragments, so that is subtracted first. If the split traces take several rounds, all but the
     * last are run here.
     *
     * @return empty if the function cannot subtract, so that the query must begin again without the
     *     rollups of {@link #mustBeScanned}
     */
    private Optional<List<PlannedJob>> withJoins(
            List<PlannedJob> scans,
            Predicate<BlockMeta> answered,
            List<TenantSources> joined,
            PartialResultListener<MetricsAnswer> partial)
            throws InterruptedException {
        SplitTraces split = new SplitTraces(new SessionSplitContext(session, joined), task);
        while (true) {
            List<PlannedJob> joins = split.findMore(Integer.MAX_VALUE, _ -> true);
            if (!task.plan().canSubtract() && split.blocksWithFragments().anyMatch(answered)) {
                Set<UUID> shared =
                        split.blocksWithFragments().map(BlockMeta::blockId).collect(toSet());
                // Later rounds may find more, and each would begin the query again.
                mustBeScanned =
                        split.isComplete()
                                ? mustBeScanned.or(block -> shared.contains(block.blockId()))
                                : _ -> true;
                return Optional.empty();
            }
            session.runInOrder(
                    split.fragmentsIn(answered),
                    (_, result) -> all.subtract(task.answerOf(result).series()));
            Map<Boolean, List<PlannedJob>> ready = split.byKnown(scans);
            List<PlannedJob> jobs =
                    Stream.concat(joins.stream(), ready.get(true).stream().flatMap(split::without))
                            .sorted(PlannedJob.NEWEST_FIRST)
                            .toList();
            if (split.isComplete()) {
                return Optional.of(jobs);
            }
            int none = firstIntervalAfter(Long.MAX_VALUE);
            session.run(task, jobs, this, _ -> partial.changed(() -> finish(none, false)));
            scans = ready.get(false);
            split.release(scans);
        }
    }

    @Override
    public void merge(PlannedJob job, JobResult result) {
        PartialSeries series = task.answerOf(result).series();
        if (sample.isPresent() && sample.get().isScaled(job)) {
            series.scale(sample.get().factors());
        }
        all.add(series);
    }

    @Override
    public long memoryBytes() {
        return keptBytes + all.memoryBytes();
    }

    @Override
    public JobRampUp rampUp(List<PlannedJob> jobs) {
        return JobRampUp.ofStored(FIRST_JOBS, () -> 0);
    }

    private MetricsAnswer finish(int fromInterval, boolean isFinal) {
        List<String> notes = new ArrayList<>();
        // While jobs are running, a series may still get its partner.
        List<Series> series = task.plan().finish(all, isFinal ? notes::add : _ -> {});
        boolean truncated = maxSeries > 0 && series.size() >= maxSeries;
        List<Series> shown = truncated ? List.copyOf(series.subList(0, maxSeries)) : series;
        long samples = shown.stream().mapToLong(Series::sampleCount).sum();
        session.hold(all.memoryBytes() + samples * Series.SAMPLE_BYTES);
        return new MetricsAnswer(
                task.plan().request().axis(),
                shown,
                fromInterval,
                caveats(truncated),
                notes,
                session.work());
    }

    private Caveats caveats(boolean truncated) {
        List<String> warnings = new ArrayList<>();
        if (truncated) {
            // Clients look for how this begins.
            warnings.add(
                    "Response exceeds maximum series limit of "
                            + maxSeries
                            + " (metrics.max_response_series): other series are left out, and"
                            + " values of these may be too low. Group by fewer attributes, or"
                            + " filter");
        }
        return new Caveats(List.of(), warnings, all.warnings())
                .plus(new Caveats(List.of(), all.limits(), warningsOfSample));
    }

    /** Returns the first interval that lies entirely after a time. */
    private int firstIntervalAfter(long nanos) {
        TimeAxis axis = task.plan().request().axis();
        if (nanos < axis.startNanos()) {
            return 0;
        }
        int interval = axis.interval(nanos);
        return interval < 0 ? axis.intervals() : interval + 1;
    }
}
