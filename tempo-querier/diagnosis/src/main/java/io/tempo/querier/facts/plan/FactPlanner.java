package io.tempo.querier.facts.plan;

import static io.tempo.querier.facts.plan.SourceSizes.near;
import static io.tempo.querier.facts.plan.SourceSizes.secondsOf;
import static io.tempo.querier.facts.plan.SourceSizes.traces;
import static io.tempo.querier.plan.JoinStrategy.Simple.IN_FRONTEND;
import static io.tempo.querier.plan.JoinStrategy.Simple.NONE;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;

import io.tempo.core.model.HashRange;
import io.tempo.core.split.SourceId;
import io.tempo.core.traceql.metrics.MetricsPlan;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.ReadWindow.Content;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.plan.Coverage;
import io.tempo.querier.plan.JoinStrategy;
import io.tempo.querier.plan.WeightedScans;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Turns a request of the diagnosis into a {@link FactPlan}. It runs no job: if a decision needs
 * statistics that it lacks, it throws {@link MissingStatisticsException}. Immutable.
 */
public record FactPlanner(SourceStatistics statistics, ReadBudget budget) {

    /** Returns a sample of a metrics query's scans; empty if they have at most so many traces. */
    public Optional<WeightedScans> sample(List<PlannedJob> scans, MetricsPlan plan, long maxTraces)
            throws MissingStatisticsException {
        return ScanSample.of(scans, plan, maxTraces, statistics);
    }

    /**
     * Plans the reading of facts. Only if the range is too large to be read completely does the
     * filter narrow down the blocks, so requests with different filters mostly get equal plans.
     *
     * @param all the sources of the tenants
     */
    public FactPlan facts(List<SourceSlice> all, FactRequest request)
            throws MissingStatisticsException {
        ReadWindow time = request.time();
        long margin = marginOf(all, time);
        ReadWindow window =
                new ReadWindow(time.startSecond(), time.endSecond(), margin, 1, Content.ALL);
        List<SourceSlice> sources = near(all, time, margin);
        long limit = budget.maxTraces() / (request.filter().isEmpty() ? 1 : 2);
        SampleLimit sample = request.limit();
        boolean isLong = sample.isForced() || isLong(sources, time, limit);
        Predicate<SourceSlice> mayMatch = _ -> true;
        if (request.filter().isPresent() && (isLong || tracesIn(sources, time, limit) > limit)) {
            mayMatch = statistics.matchesOf(sources, request.filter().get());
            sources = nearMatches(sources, mayMatch, margin);
        }
        // If the indexes leave few blocks of a long range, these are read completely.
        long few = (long) ((double) limit * sample.blocks() / ReadBudget.SAMPLE.blocks());
        if (sample.isForced() || (isLong && sizeIn(sources, time, few) > few)) {
            List<SourceSlice> candidates =
                    near(sources, time, 0).stream()
                            .filter(SourceSlice::isBlock)
                            .filter(block -> SourceSizes.tracesOf(block) > 0)
                            .filter(mayMatch)
                            .toList();
            BlockSample blocks =
                    new BlockSampler(window, sources, candidates, statistics).draw(sample, false);
            int groups =
                    blocks.counted().stream().mapToInt(SourceSlice::rowGroupCount).max().orElse(1);
            // Every block has this share of its traces in its first row group.
            return FactPlan.of(window.withShare(groups <= 1 ? 1 : 0.9 / groups), blocks);
        }
        double traces = tracesIn(sources, time, limit);
        if (traces > limit) {
            window =
                    window.withShare(
                            (double) budget.maxTraces() / ReadBudget.SAMPLE_DIVISOR / traces);
        }
        // A filter that relates spans is decided with the fragments of all split traces.
        return FactPlan.of(
                window, sources, request.relatesSpans() ? IN_FRONTEND : joinOf(sources, window));
    }

    /**
     * Lowers the share of a plan for all blocks if it selects more traces than a request wants to
     * read. The blocks stay the same, and {@link #failures} reads what the sample must not miss.
     *
     * @param selected the fraction of the range's traces that pass the filter
     */
    public FactPlan within(long maxTraces, FactPlan plan, double selected)
            throws MissingStatisticsException {
        if (plan.samplesBlocks() || maxTraces >= budget.maxTraces()) {
            return plan;
        }
        double traces = selected * tracesIn(plan.sources(), plan.window(), maxTraces);
        if (traces <= (double) maxTraces) {
            return plan;
        }
        ReadWindow window =
                plan.window().sampledAt((double) maxTraces / ReadBudget.SAMPLE_DIVISOR / traces);
        return FactPlan.of(
                window,
                plan.sources(),
                plan.join() == IN_FRONTEND ? IN_FRONTEND : joinOf(plan.sources(), window));
    }

    /**
     * Plans to read every trace with errors in the blocks of a plan. Unlike {@link #errors}, it
     * also reads their fragments without errors, so their outcomes are exact.
     */
    public FactPlan failures(FactPlan all) {
        ReadWindow window = all.window().ofAll(Content.TRACES_WITH_ERRORS);
        return FactPlan.of(window, all.sources(), IN_FRONTEND);
    }

    /** Returns the sources that may match, and those within {@code margin} seconds of them. */
    private static List<SourceSlice> nearMatches(
            List<SourceSlice> sources, Predicate<SourceSlice> mayMatch, long margin) {
        RangeSet<Long> times = TreeRangeSet.create();
        sources.stream().filter(mayMatch).forEach(source -> times.add(secondsOf(source, margin)));
        return sources.stream().filter(source -> times.intersects(secondsOf(source, 0))).toList();
    }

    private JoinStrategy joinOf(List<SourceSlice> sources, ReadWindow window)
            throws MissingStatisticsException {
        double traces = window.share() * traces(sources, window, window.marginSeconds());
        int wanted = (int) Math.min(sources.size(), traces / (double) budget.tracesPerJoin());
        List<SourceSlice> blocks =
                sources.stream().filter(one -> one.stored().isPresent()).toList();
        // Live-stores are asked for their ranges only if that can help.
        if (wanted < 2
                || sources.stream().anyMatch(one -> one.source().isOfView())
                || JoinGroups.ofBlocks(blocks, wanted) == IN_FRONTEND) {
            return IN_FRONTEND;
        }
        Map<SourceId, List<HashRange>> ofRecent = statistics.rangesOfRecent();
        return JoinGroups.of(
                sources, one -> ofRecent.getOrDefault(one.id(), List.of(one.hashRange())), wanted);
    }

    /**
     * Plans to read only the traces with errors of another plan's range, each only in the row
     * groups in which it has errors. That is much cheaper, so it covers more.
     */
    public FactPlan errors(FactPlan all) {
        ReadWindow window = all.window().ofAll(Content.FRAGMENTS_WITH_ERRORS);
        if (!(all.coverage() instanceof BlockSample sample)) {
            return FactPlan.of(window, all.sources(), IN_FRONTEND);
        }
        BlockSampler sampler = sample.sampler();
        return !sample.limit().isForced()
                        && sampler.sources().size() <= ReadBudget.MAX_BLOCKS_OF_ERRORS
                ? FactPlan.of(window, sampler.sources(), IN_FRONTEND)
                : FactPlan.of(window, sampler.draw(sample.limit().ofErrors(), true));
    }

    /** Plans to read a few row groups, spread evenly over a time, which show what is typical. */
    public FactPlan sketch(List<SourceSlice> all, ReadWindow time) {
        List<SourceSlice> some = new ArrayList<>();
        long left = ReadBudget.SKETCH_TRACES;
        for (SourceSlice group : FactPlan.of(time, all, NONE).spreadRowGroups(time)) {
            if (left > 0) {
                some.add(group);
                left -= SourceSizes.tracesOf(group) / Math.max(1, group.rowGroupCount());
            }
        }
        return new FactPlan(time, some, new Coverage.Subset(Optional.empty()), NONE);
    }

    /** Plans to add up what the index of each block has precomputed for all traces of a time. */
    public FactPlan sums(List<SourceSlice> all, ReadWindow time) {
        return new FactPlan(time, near(all, time, 0), new FactCoverage.Precomputed(false), NONE);
    }

    /**
     * Returns the limits of a search for incidents.
     *
     * @param hasLongSteps whether the range is too long for the steps of stored route series
     */
    public IncidentLimits incidents(List<SourceSlice> all, ReadWindow time, boolean hasLongSteps)
            throws MissingStatisticsException {
        long dayBefore = Math.max(0, time.startSecond() - Duration.ofDays(1).toSeconds());
        return new IncidentLimits(
                hasLongSteps && isLong(all, time),
                isLong(all, ReadWindow.of(dayBefore, time.endSecond())));
    }

    /**
     * Returns how many seconds before a Unix second the traces of a filter are searched for
     * incidents. That is halved from {@code most} until it fits, or is at most {@code enough}.
     */
    public long lookBack(List<SourceSlice> all, long second, long most, long enough)
            throws MissingStatisticsException {
        long back = most;
        while (back > enough
                && tracesIn(all, ReadWindow.of(second - back, second))
                        > ReadBudget.LOOK_BACK_TRACES) {
            back /= 2;
        }
        return back;
    }

    /** Returns whether a time has more traces than the baseline of an incident needs. */
    public boolean exceedsBaseline(List<SourceSlice> all, ReadWindow time)
            throws MissingStatisticsException {
        return tracesIn(all, time) > budget.baselineTraces();
    }

    /** Returns whether one join of a UI page's time is cheaper than a join for each part of it. */
    public boolean joinsPageOnce(List<SourceSlice> all, ReadWindow time)
            throws MissingStatisticsException {
        return tracesIn(all, time) <= budget.pageTraces();
    }

    /**
     * Returns the traces of a window that give the route series of a filter with so many matches.
     */
    public ReadWindow routeSample(ReadWindow window, double matches) {
        return window.sampledAt(budget.sampleTraces() / matches);
    }

    /**
     * Plans to count the slow requests of an incident.
     *
     * @param traces the plan for all traces of its time, or of a longer one
     * @param window those of these traces that may be read
     * @param expected about how many stored requests are slow
     */
    public FactPlan slowRequests(
            List<SourceSlice> all,
            FactPlan traces,
            ReadWindow window,
            boolean isFiltered,
            double expected)
            throws MissingStatisticsException {
        double stored = tracesIn(all, window);
        double read =
                !isFiltered && stored > 2 * ReadBudget.SLOW_REQUEST_TRACES
                        ? ReadBudget.UNFILTERED_SLOW_REQUEST_TRACES
                        : ReadBudget.SLOW_REQUEST_TRACES;
        double share = Math.max(read / stored, ReadBudget.MIN_SLOW_REQUESTS / expected);
        FactPlan plan = traces.in(window.sampledAt(share));
        // Only a filter needs the split traces to be joined.
        return isFiltered
                ? plan
                : new FactPlan(plan.window(), plan.sources(), plan.coverage(), NONE);
    }

    /** Returns how many seconds beyond a time the spans of its traces are looked for. */
    public static long marginOf(List<SourceSlice> all, ReadWindow time) {
        List<SourceSlice> near = near(all, time, ReadBudget.MARGINS.getFirst());
        double inside = traces(near, time, 0);
        return ReadBudget.MARGINS.stream()
                .filter(margin -> traces(near, time, margin) - inside <= ReadBudget.MARGIN_TRACES)
                .findFirst()
                .orElse(ReadBudget.MARGINS.getLast());
    }

    /**
     * Returns whether a time has too many traces, in so many blocks that not each can get a job.
     */
    public boolean isLong(List<SourceSlice> all, ReadWindow time)
            throws MissingStatisticsException {
        return isLong(all, time, budget.maxTraces());
    }

    private boolean isLong(List<SourceSlice> sources, ReadWindow time, long limit)
            throws MissingStatisticsException {
        return near(sources, time, 0).stream().filter(SourceSlice::isBlock).count()
                        > ReadBudget.MAX_BLOCKS
                && sizeIn(sources, time, limit) > limit;
    }

    /** Estimates the traces of a time, well enough to compare them with the budget. */
    public double tracesIn(List<SourceSlice> all, ReadWindow time)
            throws MissingStatisticsException {
        return tracesIn(all, time, budget.maxTraces());
    }

    private double tracesIn(List<SourceSlice> sources, ReadWindow time, long limit)
            throws MissingStatisticsException {
        return statistics.sizeIn(sources, secondsIn(time), SourceSizes::tracesOf, limit);
    }

    private double sizeIn(List<SourceSlice> sources, ReadWindow time, long limit)
            throws MissingStatisticsException {
        return statistics.sizeIn(sources, secondsIn(time), SourceSizes::sizeOf, limit);
    }

    private static Range<Long> secondsIn(ReadWindow time) {
        return Range.closed(time.startSecond(), time.endSecond());
    }
}
