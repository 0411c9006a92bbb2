package io.tempo.backend.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.scheduler.state.MergeLimits;
import io.tempo.core.block.BlockMeta;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

class MergeSelectorTest {

    private static final Instant NOW = Instant.parse("2026-01-02T12:30:00Z");
    private static final MergeLimits LIMITS =
            new MergeLimits(Duration.ofHours(1), 1000, 1000, 2, 4, 0);

    /**
     * An hour of received blocks of 6.5 MB, from a quiet tenant's rate to 25 MB of spans a second.
     */
    @ParameterizedTest
    @ValueSource(ints = {2, 10, 16})
    void tieredMergesWriteEachSpanAtMostThreeTimes(int blocksAtATime) {
        MergeLimits limits =
                new MergeLimits(Duration.ofHours(1), 6_000_000, 100L << 30, 2, 4, 0).asTiered();
        int rounds = blocksAtATime == 16 ? 94 : 12;
        List<BlockMeta> live = new ArrayList<>();
        int number = 0;
        for (int round = 0; round <= rounds; round++) {
            List<List<BlockMeta>> merges =
                    MergeSelector.selectLeftovers(
                            live,
                            List.of(),
                            limits,
                            CompactionRanges.of(live, limits),
                            Instant.MIN,
                            NOW.plusSeconds(2200));
            if (round < rounds) {
                for (int i = 0; i < blocksAtATime; i++) {
                    live.add(block(number++, NOW.plusSeconds(round), 0, 2_000, 6_500_000));
                }
                merges =
                        MergeSelector.select(
                                live, limits, CompactionRanges.of(live, limits), Instant.MIN, NOW);
            }
            for (List<BlockMeta> inputs : merges) {
                live.removeAll(inputs);
                live.add(
                        block(
                                number++,
                                inputs.getLast().endTime(),
                                1
                                        + inputs.stream()
                                                .mapToInt(BlockMeta::compactionLevel)
                                                .max()
                                                .orElseThrow(),
                                inputs.stream().mapToLong(BlockMeta::totalObjects).sum(),
                                inputs.stream().mapToLong(BlockMeta::size).sum()));
            }
            assertThat(live).hasSizeLessThan(45);
        }

        assertThat(live)
                .allMatch(block -> block.compactionLevel() <= 2)
                .hasSize(Math.ceilDiv(rounds, 12));
    }

    @Test
    void smallBlocksOfAWindowAreMergedFirst() {
        List<BlockMeta> blocks =
                IntStream.range(0, 6)
                        .mapToObj(i -> block(i, NOW.minusSeconds(i), 0, 100 - i, 1))
                        .toList();

        assertThat(select(blocks, LIMITS))
                .containsExactly(List.of(5L, 4L, 3L, 2L), List.of(1L, 0L));
    }

    @Test
    void recentLevelsAreKeptApartAndLowOnesComeFirst() {
        Instant end = NOW.minus(Duration.ofHours(3));

        assertThat(
                        select(
                                List.of(
                                        block(1, end, 1, 1, 1),
                                        block(2, end, 0, 1, 1),
                                        block(3, end, 1, 1, 1),
                                        block(4, end, 0, 1, 1)),
                                LIMITS))
                .containsExactly(List.of(2L, 4L), List.of(1L, 3L));
    }

    @Test
    void whatIsLeftOfAnOldWindowIsMergedWhateverItsLevels() {
        Instant end = NOW.minus(Duration.ofHours(30));

        assertThat(select(List.of(block(1, end, 5, 1, 1), block(2, end, 0, 1, 1)), LIMITS))
                .containsExactly(List.of(2L, 1L));
    }

    @Test
    void theWindowADayAgoIsLeftAlone() {
        Instant end = NOW.minus(Duration.ofHours(24));

        assertThat(select(List.of(block(1, end, 0, 1, 1), block(2, end, 0, 1, 1)), LIMITS))
                .isEmpty();
    }

    @Test
    void aMergedBlockStaysWithinTheLimits() {
        List<BlockMeta> large = List.of(block(1, NOW, 0, 1, 600), block(2, NOW, 0, 1, 401));
        List<BlockMeta> many = List.of(block(1, NOW, 0, 600, 1), block(2, NOW, 0, 401, 1));
        List<BlockMeta> justRight = List.of(block(1, NOW, 0, 600, 600), block(2, NOW, 0, 400, 400));

        assertThat(select(large, LIMITS)).isEmpty();
        assertThat(select(many, LIMITS)).isEmpty();
        assertThat(select(justRight, LIMITS)).containsExactly(List.of(2L, 1L));
    }

    @Test
    void blocksOfTheHighestLevelAreFinished() {
        MergeLimits limits = new MergeLimits(Duration.ofHours(1), 1000, 1000, 2, 4, 2);

        assertThat(select(List.of(block(1, NOW, 2, 1, 1), block(2, NOW, 2, 1, 1)), limits))
                .isEmpty();
        assertThat(select(List.of(block(1, NOW, 1, 1, 1), block(2, NOW, 1, 1, 1)), limits))
                .hasSize(1);
    }

    @Test
    void formatsAreNotMixedAndThoseThatCannotBeWrittenStay() {
        assertThat(
                        select(
                                List.of(
                                        format(1, "vParquet3"),
                                        format(2, "vParquet3"),
                                        format(3, "vParquet4"),
                                        format(4, "vParquet5"),
                                        format(5, "vParquet4"),
                                        format(6, "vParquet6-preview"),
                                        format(7, "vParquet6-preview")),
                                LIMITS))
                .containsExactly(List.of(3L, 5L));
    }

    @Test
    void blocksFromBeforeTheDividingTimeStayAmongThemselves() {
        List<BlockMeta> blocks =
                IntStream.range(0, 4)
                        .mapToObj(i -> block(i, NOW.minusSeconds(i), 0, 1, 1))
                        .toList();

        assertThat(
                        ids(
                                MergeSelector.select(
                                        blocks,
                                        LIMITS,
                                        CompactionRanges.of(blocks, LIMITS),
                                        NOW.minusSeconds(1),
                                        NOW)))
                .containsExactly(List.of(0L, 1L), List.of(2L, 3L));
    }

    @Test
    void theSmallestLeftoversOfAClosedWindowAreMergedFirst() {
        Instant end = NOW.minus(Duration.ofHours(1));
        List<BlockMeta> blocks =
                IntStream.range(0, 6).mapToObj(i -> block(i, end, i, 1L << i, 1)).toList();

        assertThat(leftovers(blocks, List.of(), NOW)).containsExactly(List.of(0L, 1L, 2L, 3L));
    }

    @Test
    void leftoversWaitUntilTheirWindowIsClosedAndNothingElseInItChanges() {
        Instant closes = Instant.parse("2026-01-02T13:05:00Z");
        List<BlockMeta> blocks = List.of(block(1, NOW, 0, 1, 1), block(2, NOW, 2, 80, 1));

        assertThat(leftovers(blocks, List.of(), closes.minusSeconds(1))).isEmpty();
        assertThat(leftovers(blocks, List.of(block(3, NOW, 0, 1, 1)), closes)).isEmpty();
        assertThat(leftovers(blocks, List.of(block(3, closes, 0, 1, 1)), closes)).hasSize(1);
    }

    @Test
    void lateBlocksDoNotRewriteAWindow() {
        Instant end = NOW.minus(Duration.ofHours(3));
        BlockMeta whole = block(1, end, 5, 500, 1);
        BlockMeta late = block(2, end, 0, 2, 1);

        assertThat(leftovers(List.of(whole, late), List.of(), NOW)).isEmpty();
        assertThat(leftovers(List.of(whole, late, block(3, end, 1, 4, 1)), List.of(), NOW))
                .containsExactly(List.of(2L, 3L));
    }

    private static List<List<Long>> leftovers(
            List<BlockMeta> blocks, List<BlockMeta> changing, Instant now) {
        return ids(
                MergeSelector.selectLeftovers(
                        blocks,
                        changing,
                        LIMITS,
                        CompactionRanges.of(blocks, LIMITS),
                        Instant.MIN,
                        now));
    }

    private static BlockMeta format(int number, String format) {
        return Metas.meta(new UUID(0, number), format, NOW, 0, 1, 1);
    }

    private static BlockMeta block(int number, Instant end, int level, long traces, long size) {
        return Metas.meta(new UUID(0, number), "vParquet5", end, level, traces, size);
    }

    private static List<List<Long>> select(List<BlockMeta> blocks, MergeLimits limits) {
        return ids(
                MergeSelector.select(
                        blocks, limits, CompactionRanges.of(blocks, limits), Instant.MIN, NOW));
    }

    private static List<List<Long>> ids(List<List<BlockMeta>> merges) {
        return merges.stream()
                .map(m -> m.stream().map(b -> b.blockId().getLeastSignificantBits()).toList())
                .toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {72, 720})
    void theOpenWindowIsMergedHoweverLongItIs(int hours) {
        MergeLimits limits = LIMITS.withWindow(Duration.ofHours(hours));
        for (int day = 0; day < 31; day++) {
            Instant now = NOW.plus(Duration.ofDays(day));
            List<BlockMeta> blocks = List.of(block(1, now, 0, 1, 1), block(2, now, 0, 1, 1));
            assertThat(
                            MergeSelector.select(
                                    blocks,
                                    limits,
                                    CompactionRanges.of(blocks, limits),
                                    Instant.MIN,
                                    now))
                    .hasSize(1);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {24, 72})
    void theLeftoversOfALongWindowAreMergedWhenItCloses(int hours) {
        MergeLimits limits = LIMITS.withWindow(Duration.ofHours(hours));
        Instant end = Instant.EPOCH.plus(Duration.ofHours(hours * 5000L));
        List<BlockMeta> blocks =
                List.of(
                        block(1, end.minusSeconds(1), 0, 1, 1),
                        block(2, end.minusSeconds(1), 1, 1, 1));
        assertThat(
                        MergeSelector.selectLeftovers(
                                blocks,
                                List.of(),
                                limits,
                                CompactionRanges.of(blocks, limits),
                                Instant.MIN,
                                end.plusSeconds(600)))
                .hasSize(1);
    }
}
