package io.tempo.querier.facts.plan;

import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.SampleExtrapolation;
import io.tempo.core.facts.TraceTimeHistogram;
import io.tempo.core.split.SourceId;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.plan.Coverage;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A sample of the blocks of a long time range. For each sampled block, it lists the blocks that the
 * sampled block represents. {@link BlockSampler} draws it. Immutable.
 */
public final class BlockSample implements Coverage {

    private final BlockSampler sampler;
    private final SampleLimit limit;
    private final List<SourceSlice> counted;
    private final List<SourceSlice> neighbours;

    /** By each counted source, the sources that it represents, beginning with itself. */
    private final Map<SourceId, List<SourceSlice>> represented;

    private final Map<SourceId, Double> weights = new HashMap<>();

    BlockSample(
            BlockSampler sampler,
            SampleLimit limit,
            List<SourceSlice> counted,
            Map<SourceId, List<SourceSlice>> represented,
            List<SourceSlice> neighbours) {
        this.sampler = sampler;
        this.limit = limit;
        this.counted = counted;
        this.represented = represented;
        this.neighbours = neighbours;
        neighbours.forEach(block -> weights.put(block.id(), 0.0));
        represented.forEach((source, blocks) -> {
            if (blocks.size() > 1) {
                weights.put(
                        source,
                        blocks.stream().mapToDouble(this::tracesOf).sum()
                                / tracesOf(blocks.getFirst()));
            }
        });
    }

    BlockSampler sampler() {
        return sampler;
    }

    /** Returns the limit within which it was drawn. */
    public SampleLimit limit() {
        return limit;
    }

    /** Returns the sampled blocks, and all recent data. */
    public List<SourceSlice> counted() {
        return counted;
    }

    /** Returns the blocks that are read only for the fragments of split traces. */
    List<SourceSlice> neighbours() {
        return neighbours;
    }

    /** Returns the heap bytes of the error counts by which it was drawn. */
    public long memoryBytes() {
        return sampler.memoryBytes();
    }

    double weightOf(SourceId source) {
        // A job on several partitions may have been split, and its parts have other ids.
        return weights.getOrDefault(source, 1.0);
    }

    private double tracesOf(SourceSlice block) {
        return SourceSizes.tracesOf(block)
                * sampler.times()
                        .of(block)
                        .shareIn(sampler.window().startSecond(), sampler.window().endSecond());
    }

    /** Returns how the counts of a counted source are scaled up, in the steps of a plan. */
    SampleExtrapolation expansionOf(SourceId source, CountSpec spec) {
        List<SourceSlice> blocks = represented.getOrDefault(source, List.of());
        if (blocks.size() <= 1) {
            return SampleExtrapolation.NONE;
        }
        double own = tracesOf(blocks.getFirst());
        Map<Integer, Double> byStep = new TreeMap<>();
        for (SourceSlice block : blocks) {
            TraceTimeHistogram seconds = sampler.times().of(block);
            long last = spec.stepOf(seconds.quantile(1));
            for (long step = spec.stepOf(seconds.quantile(0)); step <= last; step++) {
                long from = spec.startSecond() + step * spec.stepSeconds();
                long to =
                        step == spec.steps() - 1 ? spec.endSecond() : from + spec.stepSeconds() - 1;
                double traces = SourceSizes.tracesOf(block) * seconds.shareIn(from, to);
                byStep.merge((int) step, traces / own, Double::sum);
            }
        }
        byStep.values().removeIf(weight -> weight == 0);
        return new SampleExtrapolation(weightOf(source), byStep);
    }

    /** Returns whether it leaves out any block. */
    public boolean isPartial() {
        return counted.size() < representedCount();
    }

    /** Returns the number of sources that the sample represents. */
    public int representedCount() {
        return represented.values().stream().mapToInt(List::size).sum();
    }

    @Override
    public Optional<String> warning() {
        return Optional.of(warning(""));
    }

    /** Returns the warning with a clause that names further sources of the estimates. */
    public String warning(String further) {
        return "The time range has too many traces to read them all. Figures that are marked are"
                + " estimated from %d of %d blocks, in part if they are large, including those with bursts of errors%s."
                        .formatted(counted.size(), representedCount(), further)
                + " Choose a shorter time to see all.";
    }

    @Override
    public String label() {
        return "weighted sample";
    }
}
