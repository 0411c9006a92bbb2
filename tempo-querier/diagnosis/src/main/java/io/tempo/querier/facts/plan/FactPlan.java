package io.tempo.querier.facts.plan;

import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.SampleExtrapolation;
import io.tempo.core.split.SourceId;
import io.tempo.querier.facts.join.JoinedTrace;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.SelectedTraces;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.plan.Coverage;
import io.tempo.querier.plan.JoinStrategy;
import io.tempo.querier.plan.ReadPlan;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Says which sources a diagnosis reads for a time range, how much of them, and where their split
 * traces are joined. Immutable.
 *
 * @param window the time range, how far around it to look for fragments of split traces, and the
 *     share of each source's traces that is read
 * @param sources the sources in the time range, and those nearby that may complete its split traces
 */
public record FactPlan(
        ReadWindow window, List<SourceSlice> sources, Coverage coverage, JoinStrategy join)
        implements ReadPlan {

    static FactPlan of(ReadWindow window, List<SourceSlice> sources, JoinStrategy join) {
        Coverage coverage =
                window.share() < 1
                        ? new FactCoverage.FirstRows(window.share())
                        : Coverage.Complete.ALL;
        return new FactPlan(window, sources, coverage, join);
    }

    static FactPlan of(ReadWindow window, BlockSample sample) {
        List<SourceSlice> sources =
                Stream.concat(sample.counted().stream(), sample.neighbours().stream()).toList();
        return new FactPlan(window, sources, sample, JoinStrategy.Simple.IN_FRONTEND);
    }

    /** Returns this plan for a smaller share of the traces, whose join fits in memory. */
    public FactPlan withShare(double share) {
        return share == window.share() ? this : in(window.withShare(share));
    }

    /** Returns the plan to read another window of the same sources. */
    FactPlan in(ReadWindow other) {
        return samplesBlocks()
                ? new FactPlan(other, sources, coverage, join)
                : of(other, sources, join);
    }

    /** Returns this plan for sums, after day files have answered for some of its blocks. */
    public FactPlan fromDayFiles() {
        return new FactPlan(window, sources, new FactCoverage.Precomputed(true), join);
    }

    /** Returns the sample; empty if every block is read. */
    public Optional<BlockSample> sample() {
        return coverage instanceof BlockSample sample ? Optional.of(sample) : Optional.empty();
    }

    /** Returns whether only some blocks are read. */
    public boolean samplesBlocks() {
        return coverage instanceof BlockSample;
    }

    /** Returns whether every selected trace is read, and was tested against the filter. */
    public boolean isExact(SelectedTraces selectedTraces) {
        return withShare(selectedTraces.window().share()).coverage instanceof Coverage.Complete
                && selectedTraces.splitWeight() == 1;
    }

    /** Returns the factor for what is counted in a source; 0 if it only completes split traces. */
    public double weightOf(SourceId source) {
        return coverage instanceof BlockSample sample ? sample.weightOf(source) : 1;
    }

    /** Returns the factor for a split trace, which counts in only one of its sources. */
    public double weightOf(JoinedTrace trace) {
        return samplesBlocks() ? weightOf(trace.countedSource()) : 1;
    }

    /** Returns how the counts of a source whose weight is not 0 are scaled up, step by step. */
    public SampleExtrapolation expansionOf(SourceId source, CountSpec spec) {
        return sample().map(sample -> sample.expansionOf(source, spec))
                .orElse(SampleExtrapolation.NONE);
    }

    /** Guesses from their metas how many traces the sources have in the time range. */
    public double traces() {
        return SourceSizes.traces(sources, window, 0);
    }

    /** Returns whether its sources have many traces, as a compacted block has for any range. */
    public boolean hasLargeSources() {
        return sources.stream().mapToDouble(SourceSizes::tracesOf).sum() > ReadBudget.SMALL_TRACES;
    }

    /**
     * Returns whether the range has so few traces that reading the spans of any of them is cheap.
     */
    public boolean isSmall() {
        return !samplesBlocks() && traces() <= ReadBudget.SMALL_TRACES;
    }

    /** Returns the most split traces whose spans are read to find their outcome. */
    public int unsureTraces(ReadBudget budget) {
        double size =
                sources.stream()
                        .mapToDouble(one ->
                                SourceSizes.shareIn(one, window, 0) * SourceSizes.sizeOf(one))
                        .sum();
        boolean isCheap = !samplesBlocks() && size <= ReadBudget.SMALL_TRACES;
        return budget.unsureTraces() / (isCheap ? 1 : ReadBudget.LARGE_RANGE_DIVISOR);
    }

    /** Returns whether spans are looked for as far outside the range as a search does. */
    public boolean hasFullMargin() {
        return window.marginSeconds() == ReadBudget.MARGINS.getFirst();
    }

    /**
     * Returns the row groups for a part of the window, each to be read by a job of its own.
     *
     * @param withNeighbours whether to include those that may only complete split traces
     */
    public List<SourceSlice> rowGroups(ReadWindow part, boolean withNeighbours) {
        List<SourceSlice> read =
                withNeighbours ? sources : sample().map(BlockSample::counted).orElse(sources);
        List<SourceSlice> slices = new ArrayList<>();
        for (SourceSlice source :
                SourceSizes.near(read, part, withNeighbours ? part.marginSeconds() : 0)) {
            int groups = source.rowGroupCount();
            // The traces with errors are so few that one job reads those of a whole block.
            if (groups <= 1 || isRowGroup(source.source()) || part.onlyErrors()) {
                slices.add(source);
                continue;
            }
            // A sample consists of the first traces of a block, so only its first row groups are
            // read. Add 10%, since row groups differ a little in size.
            double share = Math.min(1, 1.1 * part.share());
            for (int group = 0; group < share * groups; group++) {
                slices.add(rowGroup(source, group, groups));
            }
        }
        return slices;
    }

    /** Returns the row group in the middle of a block. */
    public static SourceSlice middleRowGroup(SourceSlice block) {
        int groups = block.rowGroupCount();
        return groups <= 1 || isRowGroup(block.source())
                ? block
                : rowGroup(block, groups / 2, groups);
    }

    private static SourceSlice rowGroup(SourceSlice source, int group, int groups) {
        // Leave the last range open: metadata from another writer may list fewer row groups than
        // the file has.
        int end = group == groups - 1 ? Integer.MAX_VALUE : group + 1;
        return source.on(rowGroups(source.source(), group, end));
    }

    private static JobScope.Source rowGroups(JobScope.Source source, int from, int to) {
        return switch (source) {
            case JobScope.LocalBlock local -> new JobScope.LocalBlock(local.part(), from, to);
            case JobScope.StoredBlock stored -> new JobScope.StoredBlock(stored.meta(), from, to);
            case JobScope.Live _, JobScope.Partitions _ -> source;
        };
    }

    private static boolean isRowGroup(JobScope.Source source) {
        return switch (source) {
            case JobScope.LocalBlock local -> local.fromRowGroup() > 0 || local.toRowGroup() == 1;
            case JobScope.StoredBlock stored ->
                    stored.fromRowGroup() > 0 || stored.toRowGroup() == 1;
            case JobScope.Live _, JobScope.Partitions _ -> false;
        };
    }

    /**
     * Returns the row groups in a time, so that every prefix of the list is spread evenly over it.
     */
    public List<SourceSlice> spreadRowGroups(ReadWindow part) {
        List<SourceSlice> byTime =
                rowGroups(part, false).stream()
                        .sorted(Comparator.comparingLong(one -> -one.times().max()))
                        .toList();
        return IntStream.range(0, byTime.size())
                .boxed()
                .sorted((a, b) -> Integer.compareUnsigned(Integer.reverse(a), Integer.reverse(b)))
                .map(byTime::get)
                .toList();
    }
}
