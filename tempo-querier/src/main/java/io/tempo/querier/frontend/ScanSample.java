package io.tempo.querier.frontend;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Sets;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.tracerows.ErrorBursts;
import io.tempo.core.traceql.metrics.MetricsPlan;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.job.BlockSize;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.SourceFragments;

import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * A sample of the scans of a metrics query, for the hint {@code scan_traces}. The scans of stored
 * blocks are drawn evenly over time, with at least one for each interval, and their series are
 * scaled up to the traces of all scans in the interval. Recent data is scanned completely, and so
 * are the blocks with the largest bursts of errors, or at the time that {@code compare} selects.
 */
final class ScanSample {
    /** The most scans that are drawn, besides those for intervals that would have none. */
    private static final int MAX_SCANS = 200;

    /** The most scans of blocks with bursts of errors. */
    private static final int MAX_BURST_SCANS = 100;

    private final TimeAxis axis;
    private final List<PlannedJob> scans;

    /** The blocks that are read completely, and so neither represent others nor are represented. */
    private final Set<UUID> bursts;

    private final List<PlannedJob> stored;
    private final Set<PlannedJob> drawn = Sets.newIdentityHashSet();

    /** By interval, the traces of all scans of stored blocks, and of those that are drawn. */
    private final double[] allTraces;

    private final double[] drawnTraces;

    private ScanSample(TimeAxis axis, List<PlannedJob> scans, Set<UUID> bursts) {
        this.axis = axis;
        this.scans = scans;
        this.bursts = bursts;
        stored = scans.stream().filter(this::isScaled).toList();
        allTraces = new double[axis.intervals()];
        drawnTraces = new double[axis.intervals()];
        stored.forEach(scan -> addTraces(scan, allTraces));
    }

    /**
     * Returns a sample of scans that are ordered by time; empty if they have at most {@code
     * maxTraces} traces.
     */
    static Optional<ScanSample> of(
            List<PlannedJob> scans, MetricsPlan plan, long maxTraces, DiagnosisQueries diagnosis)
            throws InterruptedException {
        TimeAxis axis = plan.request().axis();
        if (new ScanSample(axis, scans, Set.of()).traces() <= maxTraces) {
            return Optional.empty();
        }
        ScanSample sample =
                new ScanSample(axis, scans, burstsAmong(scans, plan, maxTraces / 2, diagnosis));
        double traces = sample.traces();
        sample.draw((int) Math.clamp(sample.stored.size() * (maxTraces / traces), 1, MAX_SCANS));
        return Optional.of(sample).filter(_ -> sample.drawn.size() < sample.stored.size());
    }

    private double traces() {
        return Arrays.stream(allTraces).sum();
    }

    /**
     * Returns the selected blocks and those with the worst bursts of errors, until they have so
     * many traces.
     */
    private static Set<UUID> burstsAmong(
            List<PlannedJob> scans, MetricsPlan plan, long maxTraces, DiagnosisQueries diagnosis)
            throws InterruptedException {
        ListMultimap<UUID, PlannedJob> byBlock = ArrayListMultimap.create();
        scans.forEach(scan -> blocksOf(scan).forEach(block -> byBlock.put(block.blockId(), scan)));
        List<SourceFragments> sources =
                diagnosis.sources().stream()
                        .filter(
                                one ->
                                        one.stored()
                                                .map(BlockMeta::blockId)
                                                .filter(byBlock::containsKey)
                                                .isPresent())
                        .toList();
        List<BlockMeta> blocks = sources.stream().flatMap(one -> one.stored().stream()).toList();
        ErrorBursts bursts =
                new ErrorBursts(
                        diagnosis.errorsOf(sources),
                        blocks.stream().mapToDouble(BlockMeta::totalObjects).toArray());
        Set<BlockMeta> first = new LinkedHashSet<>();
        blocks.stream()
                .filter(block -> plan.selectsTime(block.startNanos(), block.endNanos()))
                .forEach(first::add);
        for (int number : bursts.worstFirst()) {
            first.add(blocks.get(number));
        }
        Set<UUID> chosen = new HashSet<>();
        long traces = 0;
        int jobs = 0;
        for (BlockMeta block : first) {
            jobs += byBlock.get(block.blockId()).size();
            if (traces >= maxTraces || jobs > MAX_BURST_SCANS) {
                break;
            }
            traces += BlockSize.inTraces(block);
            chosen.add(block.blockId());
        }
        return chosen;
    }

    private static List<BlockMeta> blocksOf(PlannedJob scan) {
        return switch (scan.job().scope()) {
            case Scope.StoredBlock block -> List.of(block.meta());
            case Scope.Places places -> places.blocks();
            default -> List.of();
        };
    }

    /** Returns whether the series of a scan are to be multiplied by the {@link #factors}. */
    boolean isScaled(PlannedJob scan) {
        return scan.job().scope().isStored()
                && blocksOf(scan).stream().map(BlockMeta::blockId).noneMatch(bursts::contains);
    }

    private void draw(int size) {
        List<PlannedJob> candidates = stored.stream().filter(scan -> !isRemainder(scan)).toList();
        for (int i = 0; i < size && !candidates.isEmpty(); i++) {
            add(candidates.get((int) ((2L * i + 1) * candidates.size() / (2L * size))));
        }
        for (List<PlannedJob> some : List.of(candidates, stored)) {
            for (PlannedJob scan : some) {
                int middle = intervalOf(scan.startNanos() / 2 + scan.endNanos() / 2);
                if (drawnTraces[middle] < tracesIn(scan, middle) / 2) {
                    add(scan);
                }
            }
        }
    }

    private void add(PlannedJob scan) {
        if (drawn.add(scan)) {
            addTraces(scan, drawnTraces);
        }
    }

    /** The size of the last row group of a block is unknown, so it represents others badly. */
    private static boolean isRemainder(PlannedJob scan) {
        return scan.job().scope() instanceof Scope.StoredBlock block
                && block.fromRowGroup() > 0
                && block.toRowGroup() >= block.meta().totalRecords();
    }

    private void addTraces(PlannedJob scan, double[] traces) {
        for (int i = intervalOf(scan.startNanos()); i <= intervalOf(scan.endNanos()); i++) {
            traces[i] += tracesIn(scan, i);
        }
    }

    private int intervalOf(long nanos) {
        return axis.interval(Math.clamp(nanos, axis.startNanos() + 1, axis.endNanos()));
    }

    private double tracesIn(PlannedJob scan, int interval) {
        long from = Math.max(scan.startNanos(), axis.edgeNanos(interval - 1));
        long to = Math.min(scan.endNanos(), axis.edgeNanos(interval));
        return tracesOf(scan)
                * Math.max(0, to - from + 1.0)
                / (scan.endNanos() - scan.startNanos() + 1.0);
    }

    /** Returns about how many traces a scan of stored blocks has. */
    static double tracesOf(PlannedJob scan) {
        if (scan.job().scope() instanceof Scope.StoredBlock block) {
            // The last row group is half full on average.
            double groups = Math.max(1, block.meta().totalRecords()) - 0.5;
            double own = Math.min(groups, block.toRowGroup()) - block.fromRowGroup();
            return (double) BlockSize.inTraces(block.meta()) * Math.max(0, own) / groups;
        }
        return ((Scope.Places) scan.job().scope())
                .blocks().stream().mapToDouble(BlockSize::inTraces).sum();
    }

    /** Returns the scans to run, in their order. */
    List<PlannedJob> scans() {
        return scans.stream().filter(scan -> !isScaled(scan) || drawn.contains(scan)).toList();
    }

    /** Returns the factor for each interval of the series from stored blocks. */
    double[] factors() {
        double[] factors = new double[allTraces.length];
        Arrays.setAll(
                factors, i -> drawnTraces[i] == 0 ? 1 : Math.max(1, allTraces[i] / drawnTraces[i]));
        return factors;
    }

    /** Returns the sentence that marks the result as an estimate. */
    String warning() {
        return "Values are estimated from %d of %d scans of blocks, without joining split traces. Rare series and short peaks may be missing: choose a shorter time to see all"
                .formatted(drawn.size(), stored.size());
    }
}
