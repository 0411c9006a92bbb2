package io.tempo.backend.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.scheduler.state.MergeLimits;
import io.tempo.core.block.BlockMeta;

import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;

class MergeSelectorProperties {

    private static final Instant NOW = Instant.parse("2026-01-02T12:30:00Z");

    /** Tempo's algorithm: sorts keys as text, and cuts out runs of equal ones. */
    @Property(tries = 300)
    void choosesWhatTheReferenceChooses(
            @ForAll("blocks") List<BlockMeta> blocks, @ForAll("limits") MergeLimits limits) {
        List<List<BlockMeta>> merges = select(blocks, limits);

        assertThat(merges).isEqualTo(byTexts(blocks, limits));
    }

    @Property(tries = 300)
    void theOrderOfTheBlocksDoesNotMatter(
            @ForAll("blocks") List<BlockMeta> blocks,
            @ForAll("limits") MergeLimits limits,
            @ForAll long seed) {
        List<BlockMeta> others = new ArrayList<>(blocks);
        Collections.shuffle(others, new Random(seed));

        assertThat(select(others, limits)).isEqualTo(select(blocks, limits));
    }

    /** Merging comes to an end, and no window has two blocks then that could still be merged. */
    @Property(tries = 200)
    void mergingEnds(@ForAll("blocks") List<BlockMeta> blocks) {
        MergeLimits limits = new MergeLimits(Duration.ofHours(1), 1 << 30, 1 << 30, 2, 4, 0);
        List<BlockMeta> live = new ArrayList<>(blocks);
        int number = blocks.size();
        for (var merges = select(live, limits); !merges.isEmpty(); merges = select(live, limits)) {
            Set<UUID> gone = new HashSet<>();
            for (List<BlockMeta> merge : merges) {
                merge.forEach(input -> assertThat(gone.add(input.blockId())).isTrue());
                live.removeAll(merge);
                live.add(merged(number++, merge));
            }
            assertThat(number).isLessThan(2 * blocks.size());
        }
        Set<Long> windows = new HashSet<>();
        for (BlockMeta block : live) {
            long hoursAgo = hour(NOW) - hour(block.endTime());
            assertThat(hoursAgo <= 24 || windows.add(hoursAgo)).isTrue();
        }
    }

    private static BlockMeta merged(int number, List<BlockMeta> inputs) {
        return Metas.meta(
                new UUID(0, number),
                "vParquet5",
                inputs.stream()
                        .map(BlockMeta::endTime)
                        .max(Comparator.naturalOrder())
                        .orElseThrow(),
                inputs.stream().mapToInt(BlockMeta::compactionLevel).max().orElseThrow() + 1,
                inputs.stream().mapToLong(BlockMeta::totalObjects).sum(),
                inputs.stream().mapToLong(BlockMeta::size).sum());
    }

    private static List<List<BlockMeta>> select(List<BlockMeta> blocks, MergeLimits limits) {
        return MergeSelector.select(
                blocks, limits, CompactionRanges.of(blocks, limits), Instant.MIN, NOW);
    }

    private static long hour(Instant time) {
        return time.getEpochSecond() / 3600;
    }

    private record Entry(String group, String order, BlockMeta meta) {}

    private static List<List<BlockMeta>> byTexts(List<BlockMeta> blocks, MergeLimits limits) {
        List<Entry> entries = new ArrayList<>();
        for (BlockMeta b : blocks) {
            long age = hour(NOW) - hour(b.endTime());
            int level = b.compactionLevel();
            if (age == 24 || (limits.maxLevel() != 0 && level >= limits.maxLevel())) {
                continue;
            }
            String objects = "%016X".formatted(b.totalObjects());
            String id = b.blockId().toString();
            entries.add(
                    age < 24
                            ? new Entry("A-%d-%016X".formatted(level, age), objects + id, b)
                            : new Entry("B-%016X".formatted(age), level + "-" + objects + id, b));
        }
        entries.sort(Comparator.comparing(Entry::group).thenComparing(Entry::order));
        List<List<BlockMeta>> merges = new ArrayList<>();
        while (!entries.isEmpty()) {
            List<BlockMeta> run = new ArrayList<>();
            long objects = 0;
            long bytes = 0;
            for (Entry e : entries) {
                objects += e.meta.totalObjects();
                bytes += e.meta.size();
                boolean fits =
                        e.group.equals(entries.getFirst().group)
                                && objects <= limits.maxTraces()
                                && bytes <= limits.maxBytes()
                                && run.size() < limits.maxInputs();
                if (!fits && !run.isEmpty()) {
                    break;
                }
                run.add(e.meta);
            }
            if (run.size() >= limits.minInputs()) {
                merges.add(run);
            }
            entries.subList(0, run.size()).clear();
        }
        return merges;
    }

    @Provide
    Arbitrary<List<BlockMeta>> blocks() {
        Arbitrary<BlockMeta> block =
                Combinators.combine(
                                Arbitraries.integers().between(0, 30 * 60),
                                Arbitraries.integers().between(0, 9),
                                Arbitraries.integers().between(1, 50),
                                Arbitraries.integers().between(1, 50))
                        .as((minutes, level, traces, size) ->
                                Metas.meta(
                                        new UUID(0, 0),
                                        "vParquet5",
                                        NOW.minus(Duration.ofMinutes(minutes)),
                                        level,
                                        traces,
                                        size));
        return block.list()
                .ofMaxSize(60)
                .map(blocks -> {
                    List<BlockMeta> numbered = new ArrayList<>();
                    for (BlockMeta b : blocks) {
                        numbered.add(
                                Metas.meta(
                                        new UUID(0, numbered.size()),
                                        b.format(),
                                        b.endTime(),
                                        b.compactionLevel(),
                                        b.totalObjects(),
                                        b.size()));
                    }
                    return numbered;
                });
    }

    @Provide
    Arbitrary<MergeLimits> limits() {
        return Combinators.combine(
                        Arbitraries.integers().between(1, 200),
                        Arbitraries.integers().between(1, 200),
                        Arbitraries.integers().between(2, 3),
                        Arbitraries.integers().between(3, 6),
                        Arbitraries.integers().between(0, 6))
                .as((traces, bytes, min, max, level) ->
                        new MergeLimits(Duration.ofHours(1), traces, bytes, min, max, level));
    }
}
