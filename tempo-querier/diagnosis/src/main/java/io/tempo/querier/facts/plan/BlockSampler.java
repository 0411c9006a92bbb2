package io.tempo.querier.facts.plan;

import com.google.common.hash.Hashing;

import io.tempo.core.counts.CountKey;
import io.tempo.core.facts.ErrorBursts;
import io.tempo.core.facts.ErrorsByBlock;
import io.tempo.core.split.SourceId;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.job.SourceSlice;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Draws a stratified sample of the blocks of a long time range. A five-minute outage may lie in two
 * of 6,000 blocks. A uniform sample would miss it, or else overestimate it hundreds of times. The
 * error counts of each block are known, and divide the blocks into strata:
 *
 * <ol>
 *   <li>A <em>burst</em> is a series of consecutive blocks in which some error is far more frequent
 *       than on average. Up to half of the sample is drawn from the largest bursts. If such a burst
 *       is short, all its blocks are read.
 *   <li>The other blocks are divided by time into strata with equal numbers of traces. One block is
 *       drawn from each stratum, with a probability that is proportional to the block's number of
 *       traces.
 *   <li>If the sample is for counting errors, blocks are added for the errors that no drawn block
 *       has.
 * </ol>
 *
 * <p>This draws far fewer blocks than a {@link ScanSample}, because the diagnosis reads each
 * sampled block several times, and also reads the blocks next to it. Each block gets its own
 * weight, because the diagnosis needs totals for the whole range rather than a value for each time
 * step. Both samplers use {@link ErrorBursts} and {@link SourceTimes}.
 *
 * <p>The same blocks give the same sample, so the requests of one UI page get consistent results.
 * Immutable.
 */
final class BlockSampler {
    private final ReadWindow window;
    private final SourceTimes times;
    private final List<SourceSlice> sources;

    /** The blocks that may be counted, by time. A block's number is its index. */
    private final List<SourceSlice> blocks;

    private final double[] tracesInRange;
    private final ErrorsByBlock errors;

    /** The errors, the most frequent first. */
    private final List<CountKey> errorsByCount;

    private final ErrorBursts scored;

    /**
     * @param rank 0 for the largest burst of its error, 1 for the next
     */
    private record Burst(CountKey error, List<Integer> blocks, double score, int rank) {}

    /**
     * Scores the errors of the blocks.
     *
     * @param sources all sources within reach of the time range
     * @param all the blocks in the range that may match the filter
     */
    BlockSampler(
            ReadWindow window,
            List<SourceSlice> sources,
            List<SourceSlice> all,
            SourceStatistics statistics)
            throws MissingStatisticsException {
        this.window = window;
        ErrorsByBlock errorsOfAll = statistics.errorsOf(all);
        times = statistics.timesOf(all);
        this.sources = byTime(sources);
        blocks = byTime(all).stream().filter(block -> shareOf(block) > 0).toList();
        tracesInRange =
                blocks.stream()
                        .mapToDouble(block -> shareOf(block) * SourceSizes.tracesOf(block))
                        .toArray();
        Map<SourceId, Integer> numbers = new HashMap<>();
        double[] scoredTraces = tracesInRange.clone();
        for (int block = 0; block < blocks.size(); block++) {
            if (shareOf(blocks.get(block)) >= ReadBudget.MIN_SHARE_FOR_ERRORS) {
                numbers.put(blocks.get(block).id(), block);
                scoredTraces[block] = (double) SourceSizes.tracesOf(blocks.get(block));
            }
        }
        int[] renumbered =
                all.stream().mapToInt(one -> numbers.getOrDefault(one.id(), -1)).toArray();
        errors = new ErrorsByBlock(blocks.size());
        errors.add(errorsOfAll, block -> renumbered[block]);

        errorsByCount = errors.mostFrequentFirst();
        scored = new ErrorBursts(errors, scoredTraces);
    }

    private double shareOf(SourceSlice block) {
        return times.of(block).shareIn(window.startSecond(), window.endSecond());
    }

    private List<SourceSlice> byTime(List<SourceSlice> some) {
        return some.stream()
                .map(one -> Map.entry(times.positionOf(one), one))
                .sorted(
                        Map.Entry.<Long, SourceSlice>comparingByKey()
                                .thenComparing(one -> one.getValue().id().toString()))
                .map(Map.Entry::getValue)
                .toList();
    }

    ReadWindow window() {
        return window;
    }

    SourceTimes times() {
        return times;
    }

    long memoryBytes() {
        return errors.memoryBytes();
    }

    /** Returns all sources within reach of the time range. */
    List<SourceSlice> sources() {
        return sources;
    }

    /**
     * Draws a sample.
     *
     * @param ofErrors whether it should have as many different errors as possible
     */
    BlockSample draw(SampleLimit limit, boolean ofErrors) {
        // For each block, the sampled block that represents it; -1 until that is decided.
        int[] representatives = new int[blocks.size()];
        Arrays.setAll(representatives, block -> blocks.size() <= limit.blocks() ? block : -1);
        if (blocks.size() > limit.blocks() && !(ofErrors && drawNeeded(limit, representatives))) {
            drawFocus(limit, representatives);
            drawBursts(limit.blocks() / 2 - drawn(representatives).size(), representatives);
            int left = limit.blocks() - drawn(representatives).size();
            drawByTime(
                    ofErrors && !limit.isForced() ? Math.ceilDiv(left, 3) : left, representatives);
            drawMissingErrors(limit.blocks(), representatives);
        }
        Map<SourceId, List<SourceSlice>> represented = new LinkedHashMap<>();
        List<SourceSlice> counted = new ArrayList<>();
        drawn(representatives).forEach(block -> counted.add(blocks.get(block)));
        sources.stream().filter(source -> !source.isBlock()).forEach(counted::add);
        counted.forEach(source -> represented.put(source.id(), new ArrayList<>(List.of(source))));
        for (int block = 0; block < blocks.size(); block++) {
            if (representatives[block] != block) {
                represented.get(blocks.get(representatives[block]).id()).add(blocks.get(block));
            }
        }
        return new BlockSample(
                this,
                limit,
                counted,
                represented,
                neighboursOf(represented.keySet(), limit.neighbours()));
    }

    private static List<Integer> drawn(int[] representatives) {
        return IntStream.range(0, representatives.length)
                .filter(block -> representatives[block] == block)
                .boxed()
                .toList();
    }

    /**
     * Draws one block for each needed error and each time in which it occurs, since blocks of the
     * same time differ only by chance. Returns false, and draws nothing, unless that makes a
     * smaller sample. It favours blocks with errors, so the sums of all blocks must correct its
     * counts. They cannot for an error that they count together with others.
     */
    private boolean drawNeeded(SampleLimit limit, int[] representatives) {
        List<Integer> drawn = new ArrayList<>();
        for (CountKey error : errorsByCount) {
            boolean isNeeded = limit.needed().test(error);
            if (error.error() == 0 || (isNeeded && error.message() == 0)) {
                return false;
            }
            if (isNeeded) {
                drawEachTime(errors.tracesWith(error), drawn, limit.blocks());
            }
        }
        if (drawn.isEmpty() || drawn.size() >= limit.blocks()) {
            return false;
        }
        Arrays.setAll(
                representatives,
                block ->
                        drawn.contains(block)
                                ? block
                                : Collections.min(
                                        drawn,
                                        Comparator.comparingLong(one ->
                                                Math.abs(positionOf(one) - positionOf(block)))));
        return true;
    }

    private void drawEachTime(double[] counts, List<Integer> drawn, int size) {
        double[] left = counts.clone();
        for (int block = highest(left);
                left[block] > 0 && drawn.size() < size;
                block = highest(left)) {
            long second = positionOf(block);
            if (drawn.stream()
                    .noneMatch(one ->
                            counts[one] > 0 && times.bulkOf(blocks.get(one)).contains(second))) {
                drawn.add(block);
            }
            left[block] = 0;
        }
    }

    private long positionOf(int block) {
        return times.positionOf(blocks.get(block));
    }

    private void drawFocus(SampleLimit limit, int[] representatives) {
        errorsByCount.stream()
                .filter(limit.focus())
                .limit(1)
                .map(error -> highest(errors.tracesWith(error)))
                .forEach(block -> representatives[block] = block);
    }

    private static int highest(double[] counts) {
        int highest = 0;
        for (int block = 1; block < counts.length; block++) {
            highest = counts[block] >= counts[highest] ? block : highest;
        }
        return highest;
    }

    private void drawBursts(int size, int[] representatives) {
        List<Burst> bursts = burstsAmong(representatives);
        List<Burst> chosen = bursts.subList(0, Math.clamp(size, 0, bursts.size()));
        // A burst that is left out joins the smallest chosen one of its error.
        Map<CountKey, List<Integer>> smallest = new HashMap<>();
        chosen.forEach(burst -> smallest.put(burst.error, burst.blocks));
        for (Burst burst : bursts.subList(chosen.size(), bursts.size())) {
            if (smallest.containsKey(burst.error)) {
                smallest.get(burst.error).addAll(burst.blocks);
            }
        }
        int spare = size - chosen.size();
        for (Burst burst : chosen) {
            if (burst.blocks.size() - 1 <= spare) {
                spare -= burst.blocks.size() - 1;
                burst.blocks.forEach(block -> representatives[block] = block);
            } else {
                int typical = typicalOf(burst);
                burst.blocks.forEach(block -> representatives[block] = typical);
            }
        }
    }

    /**
     * The largest burst of each error comes first, so that a nightly one cannot take all places.
     */
    private List<Burst> burstsAmong(int[] representatives) {
        Map<CountKey, List<List<Integer>>> runs = new LinkedHashMap<>();
        for (int block = 0; block < blocks.size(); block++) {
            if (scored.errorOf(block).isEmpty() || representatives[block] >= 0) {
                continue;
            }
            List<List<Integer>> own =
                    runs.computeIfAbsent(
                            scored.errorOf(block).orElseThrow(), _ -> new ArrayList<>());
            if (own.isEmpty()
                    || times.bulkOf(blocks.get(block)).lowerEndpoint()
                                    - times.bulkOf(blocks.get(own.getLast().getLast()))
                                            .upperEndpoint()
                            > ReadBudget.BURST_GAP_SECONDS) {
                own.add(new ArrayList<>());
            }
            own.getLast().add(block);
        }
        List<Burst> bursts = new ArrayList<>();
        runs.forEach((error, own) -> {
            own.sort(Comparator.comparingDouble(run -> -scoreOf(run)));
            for (int rank = 0; rank < own.size(); rank++) {
                bursts.add(new Burst(error, own.get(rank), scoreOf(own.get(rank)), rank));
            }
        });
        bursts.sort(Comparator.comparingInt(Burst::rank).thenComparingDouble(one -> -one.score));
        return bursts;
    }

    private double scoreOf(List<Integer> run) {
        return run.stream().mapToDouble(scored::scoreOf).sum();
    }

    /** Returns the block whose error rate is closest to that of its whole burst. */
    private int typicalOf(Burst burst) {
        double[] counts = errors.tracesWith(burst.error);
        double rate =
                burst.blocks.stream().mapToDouble(block -> counts[block]).sum()
                        / burst.blocks.stream().mapToDouble(block -> tracesInRange[block]).sum();
        return Collections.min(
                burst.blocks,
                Comparator.comparingDouble(
                        block -> Math.abs(counts[block] / tracesInRange[block] - rate)));
    }

    private void drawByTime(int size, int[] representatives) {
        List<Integer> rest =
                IntStream.range(0, blocks.size())
                        .filter(block -> representatives[block] < 0)
                        .boxed()
                        .toList();
        double all = rest.stream().mapToDouble(block -> tracesInRange[block]).sum();
        Map<Integer, List<Integer>> runs = new HashMap<>();
        double before = 0;
        for (int block : rest) {
            int run = (int) Math.min(size - 1, size * (before + tracesInRange[block] / 2) / all);
            runs.computeIfAbsent(run, _ -> new ArrayList<>()).add(block);
            before += tracesInRange[block];
        }
        for (List<Integer> run : runs.values()) {
            // A burst that did not get a place must not represent hundreds of ordinary blocks.
            int drawn =
                    Collections.min(
                            run,
                            Comparator.comparing(
                                            (Integer block) -> scored.errorOf(block).isPresent())
                                    .thenComparingDouble(this::drawOrderOf));
            run.forEach(block -> representatives[block] = drawn);
        }
    }

    /**
     * An exponential variate from the block's id, whose rate is the block's traces (Efraimidis and
     * Spirakis, "Weighted random sampling with a reservoir", 2006). A range that has moved on a
     * little thus keeps most of its sample, which queriers have cached.
     */
    private double drawOrderOf(int block) {
        long hash =
                Hashing.farmHashFingerprint64()
                        .hashString(blocks.get(block).id().toString(), StandardCharsets.UTF_8)
                        .asLong();
        return -Math.log(Math.scalb((double) (hash >>> 11) + 1, -53)) / tracesInRange[block];
    }

    private void drawMissingErrors(int size, int[] representatives) {
        List<Integer> drawn = new ArrayList<>(drawn(representatives));
        for (CountKey error : errorsByCount) {
            if (drawn.size() >= size) {
                return;
            }
            double[] counts = errors.tracesWith(error);
            if (drawn.stream().allMatch(block -> counts[block] == 0)) {
                int block = highest(counts);
                representatives[block] = block;
                drawn.add(block);
            }
        }
    }

    /** Returns the blocks just before and after the counted ones, in their hash ranges. */
    private List<SourceSlice> neighboursOf(Set<SourceId> counted, int size) {
        Set<Integer> neighbours = new LinkedHashSet<>();
        for (int at = 0; at < sources.size(); at++) {
            SourceSlice source = sources.get(at);
            if (!counted.contains(source.id())) {
                continue;
            }
            var reach = SourceSizes.secondsOf(source, window.marginSeconds());
            for (int direction : List.of(-1, 1)) {
                int next = at + direction;
                while (next >= 0
                        && next < sources.size()
                        && !sources.get(next).hashRange().overlaps(source.hashRange())) {
                    next += direction;
                }
                if (next >= 0
                        && next < sources.size()
                        && !counted.contains(sources.get(next).id())
                        && reach.isConnected(SourceSizes.secondsOf(sources.get(next), 0))) {
                    neighbours.add(next);
                }
            }
        }
        return neighbours.stream().limit(size).map(sources::get).toList();
    }
}
