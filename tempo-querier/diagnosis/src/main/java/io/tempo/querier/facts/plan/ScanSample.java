package io.tempo.querier.facts.plan;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Range;
import com.google.common.collect.Sets;
import com.google.common.math.LongMath;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.facts.ErrorBursts;
import io.tempo.core.facts.TraceTimeHistogram;
import io.tempo.core.traceql.metrics.MetricsPlan;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.job.BlockSize;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.plan.ReadPlanner;
import io.tempo.querier.plan.ScanSizes;
import io.tempo.querier.plan.WeightedScans;

import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.ToDoubleFunction;

/**
 * A sample of the scan jobs of a metrics query, which is drawn if the query would read more traces
 * than the hint {@code scan_traces} allows. The jobs on stored blocks are drawn evenly over time,
 * with at least one for each time step of the chart. The values of each step are then multiplied by
 * the ratio of all traces in that step to the scanned ones. {@link SourceTimes} estimates these
 * numbers of traces.
 *
 * <p>Recent data is always scanned completely. Up to a limit, so are the blocks with the largest
 * bursts of errors, and the blocks in the time range that {@code compare()} selects.
 *
 * <p>A chart needs data for every time step, and reads the data only once. So this class draws
 * hundreds of row groups, and computes a weight for each step. In contrast, {@link BlockSampler}
 * draws a few whole blocks, and computes a weight for each block.
 */
public final class ScanSample implements WeightedScans {

    private static final long SECOND = 1_000_000_000;

    private final TimeAxis axis;
    private final SourceTimes times;
    private final List<PlannedJob> scans;

    /** The blocks that are read completely, and so neither represent others nor are represented. */
    private final Set<UUID> bursts;

    private final List<PlannedJob> stored;
    private final Set<PlannedJob> drawn = Sets.newIdentityHashSet();

    /** By interval, the traces of all scans of stored blocks, and of those that are drawn. */
    private final double[] allTraces;

    private final double[] drawnTraces;

    private ScanSample(TimeAxis axis, List<PlannedJob> scans, Set<UUID> bursts, SourceTimes times) {
        this.axis = axis;
        this.scans = scans;
        this.bursts = bursts;
        this.times = times;
        stored = scans.stream().filter(this::isScaled).toList();
        allTraces = new double[axis.intervals()];
        drawnTraces = new double[axis.intervals()];
        stored.forEach(scan -> visitIntervals(scan, (i, traces) -> allTraces[i] += traces));
    }

    /**
     * Returns a sample of scans that are ordered by time; empty if they have at most {@code
     * maxTraces} traces.
     */
    static Optional<WeightedScans> of(
            List<PlannedJob> scans, MetricsPlan plan, long maxTraces, SourceStatistics statistics)
            throws MissingStatisticsException {
        TimeAxis axis = plan.request().axis();
        ListMultimap<UUID, PlannedJob> byBlock = ArrayListMultimap.create();
        Map<UUID, SourceSlice> blocks = new LinkedHashMap<>();
        for (PlannedJob scan : scans) {
            for (BlockMeta block : ScanSizes.blocksOf(scan)) {
                byBlock.put(block.blockId(), scan);
                blocks.computeIfAbsent(block.blockId(), _ -> sourceOf(scan, block));
            }
        }
        List<SourceSlice> sources = List.copyOf(blocks.values());
        ToDoubleFunction<SourceSlice> scanned =
                source -> {
                    BlockMeta block = source.stored().orElseThrow();
                    return byBlock.get(block.blockId()).stream()
                            .mapToDouble(scan -> ScanSizes.tracesOf(scan, block))
                            .sum();
                };

        Range<Long> seconds = Range.closed(axis.startNanos() / SECOND, axis.endNanos() / SECOND);
        if (statistics.sizeIn(sources, seconds, scanned, maxTraces) <= maxTraces) {
            return Optional.empty();
        }
        Set<UUID> bursts = blocksToReadWhole(sources, byBlock, plan, maxTraces / 2, statistics);
        ScanSample sample = new ScanSample(axis, scans, bursts, statistics.times());
        double traces = Arrays.stream(sample.allTraces).sum();
        sample.draw(
                (int)
                        Math.clamp(
                                sample.stored.size() * (maxTraces / traces),
                                1,
                                ReadPlanner.MAX_SCANS));
        return Optional.<WeightedScans>of(sample)
                .filter(_ -> sample.drawn.size() < sample.stored.size());
    }

    private static SourceSlice sourceOf(PlannedJob scan, BlockMeta block) {
        return SourceSlice.of(scan.job().tenant(), block);
    }

    /**
     * Returns the selected blocks and those with the worst bursts of errors, until they have this
     * many traces.
     */
    private static Set<UUID> blocksToReadWhole(
            List<SourceSlice> sources,
            ListMultimap<UUID, PlannedJob> byBlock,
            MetricsPlan plan,
            long maxTraces,
            SourceStatistics statistics)
            throws MissingStatisticsException {
        List<BlockMeta> blocks = sources.stream().flatMap(one -> one.stored().stream()).toList();
        ErrorBursts bursts =
                new ErrorBursts(
                        statistics.errorsOf(sources),
                        blocks.stream().mapToDouble(BlockMeta::totalObjects).toArray());
        SourceTimes times = statistics.timesOf(sources);
        TimeAxis axis = plan.request().axis();
        Set<BlockMeta> first = new LinkedHashSet<>();
        Set<BlockMeta> inRange = Sets.newIdentityHashSet();
        for (SourceSlice source : sources) {
            Range<Long> bulk = times.bulkOf(source);
            long from = LongMath.saturatedMultiply(bulk.lowerEndpoint(), SECOND);
            long to = LongMath.saturatedMultiply(bulk.upperEndpoint() + 1, SECOND);
            if (plan.selectsTime(from, to)) {
                first.add(source.stored().orElseThrow());
            }
            if (from <= axis.endNanos() && to > axis.startNanos()) {
                inRange.add(source.stored().orElseThrow());
            }
        }
        bursts.worstFirst().stream().map(blocks::get).filter(inRange::contains).forEach(first::add);
        Set<UUID> chosen = new HashSet<>();
        long traces = 0;
        int jobs = 0;
        for (BlockMeta block : first) {
            jobs += byBlock.get(block.blockId()).size();
            if (traces >= maxTraces || jobs > ReadBudget.MAX_BURST_SCANS) {
                break;
            }
            traces += BlockSize.inTraces(block);
            chosen.add(block.blockId());
        }
        return chosen;
    }

    @Override
    public boolean isScaled(PlannedJob scan) {
        return scan.job().scope().isStored()
                && ScanSizes.blocksOf(scan).stream()
                        .map(BlockMeta::blockId)
                        .noneMatch(bursts::contains);
    }

    private void draw(int size) {
        List<PlannedJob> candidates = stored.stream().filter(scan -> !isRemainder(scan)).toList();
        for (int i = 0; i < size && !candidates.isEmpty(); i++) {
            add(candidates.get((int) ((2L * i + 1) * candidates.size() / (2L * size))));
        }
        coverIntervals(candidates);
        coverIntervals(stored);
    }

    /** Draws an interval's largest scan unless the sample has half as many of its traces. */
    private void coverIntervals(List<PlannedJob> some) {
        PlannedJob[] largest = new PlannedJob[allTraces.length];
        double[] most = new double[allTraces.length];
        for (PlannedJob scan : some) {
            visitIntervals(
                    scan,
                    (interval, traces) -> {
                        if (traces > most[interval]) {
                            most[interval] = traces;
                            largest[interval] = scan;
                        }
                    });
        }
        for (int interval = 0; interval < most.length; interval++) {
            if (drawnTraces[interval] < most[interval] / 2) {
                add(largest[interval]);
            }
        }
    }

    private void add(PlannedJob scan) {
        if (drawn.add(scan)) {
            visitIntervals(scan, (interval, traces) -> drawnTraces[interval] += traces);
        }
    }

    /** The size of the last row group of a block is unknown, so it represents others badly. */
    private static boolean isRemainder(PlannedJob scan) {
        return scan.job().scope() instanceof JobScope.StoredBlock block
                && block.fromRowGroup() > 0
                && block.toRowGroup() >= block.meta().totalRecords();
    }

    private interface IntervalVisitor {
        void accept(int interval, double traces);
    }

    /** Visits the intervals in which a scan has traces, in ascending order. */
    private void visitIntervals(PlannedJob scan, IntervalVisitor visitor) {
        SortedMap<Integer, Double> byInterval = new TreeMap<>();
        for (BlockMeta block : ScanSizes.blocksOf(scan)) {
            TraceTimeHistogram own = times.of(sourceOf(scan, block));
            int last = intervalOf(own.quantile(1) + 1);
            for (int i = intervalOf(own.quantile(0)); i <= last; i++) {
                // A step can be shorter than a second, and then shares that with others.
                long from = axis.edgeNanos(i - 1) / SECOND;
                long to = Math.ceilDiv(axis.edgeNanos(i), SECOND) - 1;
                double share = own.shareIn(from, to);
                if (share > 0) {
                    byInterval.merge(i, share * ScanSizes.tracesOf(scan, block), Double::sum);
                }
            }
        }
        byInterval.forEach(visitor::accept);
    }

    private int intervalOf(long second) {
        long nanos = LongMath.saturatedMultiply(second, SECOND);
        return axis.interval(Math.clamp(nanos, axis.startNanos() + 1, axis.endNanos()));
    }

    @Override
    public List<PlannedJob> scans() {
        return scans.stream().filter(scan -> !isScaled(scan) || drawn.contains(scan)).toList();
    }

    @Override
    public double[] factors() {
        double[] factors = new double[allTraces.length];
        Arrays.setAll(
                factors, i -> drawnTraces[i] == 0 ? 1 : Math.max(1, allTraces[i] / drawnTraces[i]));
        return factors;
    }

    @Override
    public Optional<String> warning() {
        return Optional.of(
                "Values are estimated from %d of %d scans of blocks, without joining split traces. Rare series and short peaks may be missing: choose a shorter time to see all"
                        .formatted(drawn.size(), stored.size()));
    }
}
