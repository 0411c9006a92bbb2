package io.tempo.backend.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.scheduler.state.MergeLimits;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.HashRange;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;

/**
 * Simulates three hours of compaction on metas, with the default settings and the sizes of the load
 * generator's spans. Merges take no time and save no bytes. The figures are of the second hour.
 */
final class CompactionRangesTest {

    private static final Instant START = Instant.parse("2026-01-02T00:00:00Z");
    private static final MergeLimits LIMITS =
            new MergeLimits(Duration.ofHours(1), 6_000_000, 100L << 30, 2, 4, 0).asTiered();
    private static final int HOUR = 3600;
    private static final int CYCLE = 300;
    private static final double SECTION_SPANS = (256 << 20) / 447.0;
    private static final int SPAN_BYTES = 50;
    private static final int SPANS_PER_TRACE = 16;

    @Test
    void atAMillionSpansMostSplitTracesAreJoined() {
        Simulation byRange = new Simulation(1_000_000, _ -> 64, 0);
        Simulation without = new Simulation(1_000_000, _ -> 64, 1);

        assertThat(without.joinedShare()).isLessThan(0.01);
        assertThat(byRange.joinedShare()).isGreaterThan(0.85);
        assertThat(without.blocksPerLookup()).isGreaterThan(150);
        assertThat(byRange.blocksPerLookup()).isLessThan(15);
        assertThat(byRange.rewrites()).isLessThan(1.05 * without.rewrites());
        assertThat(byRange.longestUnmerged).isLessThan(Duration.ofMinutes(15));
    }

    @ParameterizedTest
    @CsvSource({"12, 12, 0", "48, 64, 0", "12, 64, 0", "64, 64, 0.05"})
    void soTheyAreAfterPartitionsWereAddedAndAmongBlocksWithoutARange(
            int partitions, int later, double withoutRange) {
        Simulation simulation =
                new Simulation(
                        1_000_000,
                        second -> second < 1.5 * HOUR ? partitions : later,
                        withoutRange);

        assertThat(simulation.joinedShare()).isGreaterThan(0.75);
        assertThat(simulation.rewrites()).isLessThan(1.2);
    }

    /** One process has no partitions, so its rate does not matter. */
    @ParameterizedTest
    @CsvSource({"10, 1", "70000, 1", "250000, 1", "10, 64", "10000, 12", "68000, 64"})
    void slowerTenantsAndMonolithicModeMergeAsWithoutRanges(int rate, int partitions) {
        assertThat(new Simulation(rate, _ -> partitions, 0).merges)
                .isNotEmpty()
                .isEqualTo(new Simulation(rate, _ -> partitions, 1).merges);
    }

    @Test
    void newBlocksOfAllRangesAreMergedBeforeMergedOnes() {
        List<BlockMeta> live = new ArrayList<>();
        for (int i = 0; i < 800; i++) {
            live.add(
                    Metas.meta(
                                    new UUID(0, i),
                                    "vParquet5",
                                    START.plusSeconds(i),
                                    i / 4 % 2,
                                    1000,
                                    30_000_000)
                            .withHashRange(HashRange.part(1, 2, i % 4)));
        }
        List<List<BlockMeta>> merges =
                MergeSelector.select(
                        live,
                        LIMITS,
                        CompactionRanges.of(live, LIMITS),
                        Instant.MIN,
                        START.plusSeconds(800));

        assertThat(merges)
                .extracting(inputs -> inputs.getFirst().compactionLevel())
                .contains(0, 1)
                .isSorted();
        assertThat(merges)
                .allMatch(inputs ->
                        inputs.stream().map(BlockMeta::hashRange).distinct().count() == 1);
    }

    private record Section(int partition, int number) {}

    private static final class Simulation {
        final List<Set<UUID>> merges = new ArrayList<>();
        Duration longestUnmerged = Duration.ZERO;
        private final List<BlockMeta> live = new ArrayList<>();
        private final Map<UUID, List<Section>> sections = new HashMap<>();
        private final Map<Integer, Integer> numbers = new HashMap<>();
        private final Random random = new Random(1);
        private long mergedBytes;

        /**
         * @param withoutRange the share of blocks whose meta has none; with 1, no block has one
         */
        Simulation(int rate, IntUnaryOperator partitions, double withoutRange) {
            for (int second = 0; second < 4 * HOUR; second += CYCLE) {
                for (int p = 0; second < 3 * HOUR && p < partitions.applyAsInt(second); p++) {
                    receive(second, p, partitions.applyAsInt(second), rate, withoutRange);
                }
                Instant now = START.plusSeconds(second + CYCLE);
                for (var planned = plan(now); !planned.isEmpty(); planned = plan(now)) {
                    planned.forEach(this::merge);
                }
                Duration unmerged = MergeSelector.unmergedAge(live, LIMITS, now);
                longestUnmerged =
                        unmerged.compareTo(longestUnmerged) > 0 ? unmerged : longestUnmerged;
            }
        }

        private void receive(
                int cycle, int partition, int partitions, int rate, double withoutRange) {
            double own = (double) rate / partitions;
            for (double start = 0, end; start < CYCLE; start = end) {
                end = Math.min(CYCLE, start + SECTION_SPANS / own * random.nextDouble(0.97, 1.03));
                long traces = Math.max(1, (long) ((end - start) * own / SPANS_PER_TRACE));
                double high = Math.pow(random.nextDouble(), 1.0 / (double) traces);
                double low =
                        traces == 1
                                ? high
                                : high
                                        * (1
                                                - Math.pow(
                                                        random.nextDouble(),
                                                        1.0 / (double) (traces - 1)));
                double width = 0x1p32 / partitions;
                HashRange range =
                        new HashRange(
                                1,
                                (long) ((partition + low) * width),
                                (long) ((partition + high) * width));
                BlockMeta block =
                        Metas.meta(
                                        new UUID(0, sections.size()),
                                        "vParquet5",
                                        START.plusMillis((long) (1000 * (cycle + end)) - 1),
                                        0,
                                        traces,
                                        traces * SPANS_PER_TRACE * SPAN_BYTES)
                                .withHashRange(
                                        random.nextDouble() < withoutRange ? HashRange.ALL : range);
                live.add(block);
                sections.put(
                        block.blockId(),
                        List.of(new Section(partition, numbers.merge(partition, 1, Integer::sum))));
            }
        }

        private List<List<BlockMeta>> plan(Instant now) {
            CompactionRanges ranges = CompactionRanges.of(live, LIMITS);
            List<List<BlockMeta>> planned =
                    new ArrayList<>(MergeSelector.select(live, LIMITS, ranges, Instant.MIN, now));
            List<BlockMeta> changing = planned.stream().flatMap(List::stream).toList();
            planned.addAll(
                    MergeSelector.selectLeftovers(
                            live, changing, LIMITS, ranges, Instant.MIN, now));
            return planned;
        }

        private void merge(List<BlockMeta> inputs) {
            Set<UUID> ids = inputs.stream().map(BlockMeta::blockId).collect(Collectors.toSet());
            List<HashRange> ranges = inputs.stream().map(BlockMeta::hashRange).toList();
            BlockMeta merged =
                    Metas.meta(
                                    new UUID(0, sections.size()),
                                    "vParquet5",
                                    inputs.stream()
                                            .map(BlockMeta::endTime)
                                            .max(Comparator.naturalOrder())
                                            .orElseThrow(),
                                    1
                                            + inputs.stream()
                                                    .mapToInt(BlockMeta::compactionLevel)
                                                    .max()
                                                    .orElseThrow(),
                                    inputs.stream().mapToLong(BlockMeta::totalObjects).sum(),
                                    inputs.stream().mapToLong(BlockMeta::size).sum())
                            .withHashRange(
                                    ranges.contains(HashRange.ALL)
                                            ? HashRange.ALL
                                            : new HashRange(
                                                    1,
                                                    ranges.stream()
                                                            .mapToLong(HashRange::min)
                                                            .min()
                                                            .orElseThrow(),
                                                    ranges.stream()
                                                            .mapToLong(HashRange::max)
                                                            .max()
                                                            .orElseThrow()));
            sections.put(
                    merged.blockId(),
                    ids.stream().flatMap(id -> sections.get(id).stream()).toList());
            live.removeIf(block -> ids.contains(block.blockId()));
            live.add(merged);
            merges.add(ids);
            mergedBytes += isJudged(merged) ? merged.size() : 0;
        }

        private static boolean isJudged(BlockMeta block) {
            return Duration.between(START, block.endTime()).toHours() == 1;
        }

        private List<BlockMeta> judged() {
            return live.stream().filter(Simulation::isJudged).toList();
        }

        /** The share of a partition's consecutive sections that have ended up in one block. */
        double joinedShare() {
            double joined = 0;
            double all = 0;
            for (BlockMeta block : judged()) {
                Set<Section> own = Set.copyOf(sections.get(block.blockId()));
                all += own.size();
                joined +=
                        (double)
                                own.stream()
                                        .filter(one ->
                                                own.contains(
                                                        new Section(one.partition, one.number + 1)))
                                        .count();
            }
            return joined / all;
        }

        double blocksPerLookup() {
            return judged().stream()
                    .map(BlockMeta::hashRange)
                    .mapToDouble(range -> (double) (range.max() - range.min()) / 0x1p32)
                    .sum();
        }

        double rewrites() {
            return (double) mergedBytes
                    / (double) judged().stream().mapToLong(BlockMeta::size).sum();
        }
    }
}
