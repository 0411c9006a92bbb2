package io.tempo.querier.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.DedicatedColumns;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.testing.Ownerships;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.sources.RecentSource;
import io.tempo.querier.sources.TenantSources;

import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;

import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/** How queries are cut into jobs. */
final class JobPlannerProperties {

    private static final int WINDOW_START = 500;
    private static final int WINDOW_END = 1500;

    private static BlockMeta block(int number, int start, int seconds, int rowGroups, long bytes) {
        return new BlockMeta(
                "vParquet5",
                new UUID(1, number),
                TenantId.SINGLE_TENANT.value(),
                Instant.ofEpochSecond(start),
                Instant.ofEpochSecond(start + seconds),
                1,
                bytes,
                0,
                rowGroups,
                1,
                1,
                DedicatedColumns.DEFAULTS,
                1);
    }

    @Provide
    Arbitrary<List<BlockMeta>> blocks() {
        return Combinators.combine(
                        Arbitraries.integers().between(0, 2000),
                        Arbitraries.integers().between(1, 300),
                        Arbitraries.of(1, 1, 1, 2, 7),
                        Arbitraries.longs().between(1, 3_000_000))
                .as((start, length, groups, bytes) -> new long[] {start, length, groups, bytes})
                .list()
                .ofMaxSize(60)
                .map(
                        all -> {
                            List<BlockMeta> blocks = new ArrayList<>();
                            for (long[] b : all) {
                                blocks.add(
                                        block(
                                                blocks.size(),
                                                (int) b[0],
                                                (int) b[1],
                                                (int) b[2],
                                                b[3]));
                            }
                            return blocks;
                        });
    }

    private static List<PlannedJob> plan(List<BlockMeta> blocks, long target, int slots) {
        BlockList list = new BlockList(Clock.systemUTC());
        blocks.forEach(meta -> list.add(TenantId.SINGLE_TENANT, meta));
        TenantSources sources =
                TenantSources.open(
                        TenantId.SINGLE_TENANT,
                        new RecentSource.Partitions(() -> Ownerships.withoutOwners(0)),
                        list,
                        Instant.ofEpochSecond(WINDOW_END));
        SearchTask task =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery("{ }"),
                        new SearchTask.Limits(
                                WINDOW_START * 1_000_000_000L,
                                WINDOW_END * 1_000_000_000L,
                                20,
                                3,
                                1L << 40));
        return JobPlanner.plan(List.of(sources), task, target, slots);
    }

    @Property(tries = 300)
    void eachRowGroupOfTheWindowIsInOneJob(
            @ForAll("blocks") List<BlockMeta> blocks,
            @ForAll @LongRange(min = 1, max = 10_000_000) long target,
            @ForAll @IntRange(min = 0, max = 50) int slots) {
        List<PlannedJob> jobs = plan(blocks, target, slots);
        assertThat(jobs).isSortedAccordingTo(PlannedJob.NEWEST_FIRST);
        Map<UUID, Set<Integer>> seen = new HashMap<>();
        for (PlannedJob job : jobs) {
            List<BlockMeta> of = new ArrayList<>();
            switch (job.job().scope()) {
                case JobScope.StoredBlock stored -> {
                    of.add(stored.meta());
                    for (int g = stored.fromRowGroup(); g < stored.toRowGroup(); g++) {
                        assertThat(seen.getOrDefault(stored.meta().blockId(), Set.of())).hasSize(g);
                        once(seen, stored.meta(), g);
                    }
                }
                case JobScope.Places places -> {
                    of.addAll(places.blocks());
                    assertThat(of.stream().mapToLong(BlockMeta::size).sum())
                            .isLessThanOrEqualTo(target);
                    places.blocks().forEach(meta -> once(seen, meta, 0));
                }
                default -> throw new AssertionError(job);
            }
            assertThat(of).isNotEmpty();
            assertThat(job.startNanos())
                    .isEqualTo(of.stream().mapToLong(BlockMeta::startNanos).min().orElseThrow());
            assertThat(job.endNanos())
                    .isEqualTo(of.stream().mapToLong(BlockMeta::endNanos).max().orElseThrow());
        }
        for (BlockMeta meta : blocks) {
            boolean wanted =
                    meta.endTime().getEpochSecond() >= WINDOW_START
                            && meta.startTime().getEpochSecond() <= WINDOW_END;
            assertThat(seen.getOrDefault(meta.blockId(), Set.of()))
                    .hasSize(wanted ? meta.totalRecords() : 0);
        }
    }

    private static void once(Map<UUID, Set<Integer>> seen, BlockMeta meta, int rowGroup) {
        assertThat(seen.computeIfAbsent(meta.blockId(), id -> new HashSet<>()).add(rowGroup))
                .as(meta.blockId() + " " + rowGroup)
                .isTrue();
    }

    @Example
    void manySmallBlocksAreAJobForEachSlot() {
        List<BlockMeta> blocks = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            blocks.add(block(i, WINDOW_START + i, 1, 1, 10_000));
        }
        assertThat(plan(blocks, 100_000_000, 20)).hasSize(20);
        assertThat(plan(blocks, 100_000_000, 5)).as("of up to a megabyte").hasSize(10);
        assertThat(plan(blocks, 20_000, 20)).as("as large as jobs should be").hasSize(500);
        assertThat(plan(blocks.subList(0, 20), 100_000_000, 20)).hasSize(20);
    }

    @Example
    void neighboursInTimeShareAJob() {
        List<BlockMeta> blocks =
                List.of(
                        block(0, 600, 10, 1, 1000),
                        block(1, 900, 10, 1, 1000),
                        block(2, 605, 10, 1, 1000),
                        block(3, 905, 10, 1, 1000));
        assertThat(plan(blocks, 100_000_000, 2))
                .extracting(PlannedJob::source)
                .containsExactly(
                        "2 blocks from " + new UUID(1, 3), "2 blocks from " + new UUID(1, 2));
    }
}
