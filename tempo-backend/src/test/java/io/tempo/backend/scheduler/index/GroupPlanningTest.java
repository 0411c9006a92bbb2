package io.tempo.backend.scheduler.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.job.BlockJob;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.facts.FactsPart;
import io.tempo.core.index.IndexCatalog;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.CompactedBlock;
import io.tempo.core.storage.blocks.KnownBlocks;
import io.tempo.core.storage.blocks.TenantBlocks;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.MemoryObjectStore;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/** The groups of large blocks over time. The blocks have metas and catalog entries, but no data. */
@FullSuite
class GroupPlanningTest {
    private static final TenantId TENANT = new TenantId("tenant");
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration AT_80000_SPANS = Duration.ofSeconds(200);
    private static final long LARGE = 622_000_000;

    private final BlockStore store =
            new BlockStore(new MemoryObjectStore(), 1 << 20, 1 << 20, new ColumnCache(0));
    private final TenantIndexFiles files =
            new TenantIndexFiles(TENANT, new IndexStore(store, 0, List.of(new FactsPart())));
    private final IndexPlanner planner = new IndexPlanner(TENANT, new NoMerges(), HOUR);
    private final List<BlockMeta> live = new ArrayList<>();
    private final List<CompactedBlock> expired = new ArrayList<>();
    private Instant now = Instant.parse("2026-01-20T12:30:00Z");
    private long ids;

    private record NoMerges() implements UpcomingBlockChanges {
        @Override
        public Set<UUID> changing(TenantId tenant) {
            return Set.of();
        }

        @Override
        public Duration window(TenantId tenant) {
            return HOUR;
        }

        @Override
        public boolean dropsTraces(TenantId tenant) {
            return false;
        }
    }

    private KnownBlocks known() {
        return new KnownBlocks(new TenantBlocks(live, expired), List.of());
    }

    private IndexEntry addBlock(Instant end, long bytes) {
        UUID id = new UUID(1, ++ids);
        live.add(
                new BlockMeta(
                        "vParquet5",
                        id,
                        TENANT.value(),
                        end.minusSeconds(200),
                        end,
                        1,
                        bytes,
                        1,
                        7,
                        1,
                        1,
                        List.of(),
                        1,
                        List.of(),
                        List.of(),
                        0,
                        HashRange.ALL));
        return new IndexEntry(BlockStore.key(TENANT, id, IndexStore.BLOCK_INDEX), 1, List.of(id));
    }

    private void addHistory(Duration length, Duration between) throws IOException {
        files.refreshCatalog(known(), now);
        List<IndexEntry> indexes = new ArrayList<>();
        for (Instant end = now.minus(length); end.isBefore(now); end = end.plus(between)) {
            indexes.add(addBlock(end, LARGE));
        }
        files.add(indexes);
    }

    /** Does all jobs; returns the number of blocks in each. */
    private List<Integer> work() throws IOException {
        List<Integer> jobs = new ArrayList<>();
        KnownBlocks known = known();
        while (true) {
            files.update(known, true, now);
            Optional<BlockJob> job =
                    planner.next(
                            new IndexPlanner.State(
                                    known.blocks(), live, catalog(), Set.of(), Set.of(), now));
            if (job.isEmpty()) {
                return jobs;
            }
            LocalDate day = ((BlockJob.IndexDay) job.get().operation()).day();
            List<UUID> members = job.get().inputs().stream().map(BlockMeta::blockId).toList();
            String key = "%s%s/%s-%d.idx".formatted(IndexStore.FOLDER, TENANT.value(), day, ++ids);
            files.add(List.of(new IndexEntry(key, 1, members)));
            jobs.add(members.size());
            assertThat(jobs).as("planning must end").hasSizeLessThan(1000);
        }
    }

    private IndexCatalog catalog() {
        return files.catalog().orElseThrow();
    }

    /** The files that a query over all blocks opens. */
    private List<IndexEntry> opened() {
        return live.stream()
                .map(block -> catalog().fileOf(block.blockId()).orElseThrow())
                .collect(Collectors.toMap(IndexEntry::key, file -> file, (file, _) -> file))
                .values()
                .stream()
                .toList();
    }

    @Test
    void twoWeeksOfLargeBlocksNeedFewFilesOfBoundedSize() throws IOException {
        addHistory(Duration.ofDays(14), AT_80000_SPANS);

        List<Integer> jobs = work();

        assertThat(live).hasSize(6048);
        assertThat(jobs).allMatch(blocks -> blocks <= 128);
        assertThat(jobs.stream().mapToInt(blocks -> blocks).sum())
                .as("each block once")
                .isLessThanOrEqualTo(live.size());
        assertThat(opened()).hasSizeLessThan(75);
    }

    @Test
    void atAMillionSpansGroupsKeepToAHashRange() throws IOException {
        addHistory(Duration.ofDays(1), Duration.ofSeconds(19));
        live.replaceAll(block ->
                block.withHashRange(
                        HashRange.part(1, 4, block.blockId().getLeastSignificantBits() % 16)));
        Map<UUID, HashRange> ranges =
                live.stream().collect(Collectors.toMap(BlockMeta::blockId, BlockMeta::hashRange));

        work();

        assertThat(catalog().dayFiles())
                .hasSizeBetween(live.size() / 128, 80)
                .allMatch(file -> file.blocks().stream().map(ranges::get).distinct().count() == 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 3600})
    void ingestAndRetentionKeepFilesFewAndCopyEachBlockAFewTimes(int secondsOfBlock)
            throws IOException {
        Duration between = Duration.ofSeconds(secondsOfBlock);
        Duration retention = Duration.ofHours(50);
        addHistory(retention, between);
        work();
        long blocks = Duration.ofHours(26).dividedBy(between);
        int copied = 0;
        for (int block = 0; block < blocks; block++) {
            files.add(List.of(addBlock(now, LARGE)));
            now = now.plus(between);
            expired.add(new CompactedBlock(live.removeFirst(), now));
            expired.removeIf(each -> !each.compactedTime().plus(HOUR).isAfter(now));

            copied += work().stream().mapToInt(members -> members).sum();

            Set<UUID> existing = known().blocks().ids();
            assertThat(catalog().dayFiles()).allMatch(file -> existing.containsAll(file.blocks()));
            assertThat(opened()).hasSizeLessThan(65);
            assertThat(opened()).filteredOn(file -> !file.isDayFile()).hasSizeLessThan(48);
        }
        assertThat(copied)
                .as("when new, in a full group, and when expiring")
                .isLessThan((int) (3.2 * blocks));
    }

    @Test
    void redactingABlockRebuildsOnlyItsGroup() throws IOException {
        addHistory(Duration.ofDays(3), AT_80000_SPANS);
        work();
        BlockMeta redacted = live.remove(500);

        files.delete(file -> file.blocks().contains(redacted.blockId()));
        files.add(List.of(addBlock(redacted.endTime(), LARGE)));

        assertThat(work()).containsExactly(128);
    }

    @Test
    void smallBlocksKeepADayFileOfTheirOwn() throws IOException {
        addHistory(Duration.ofDays(2), AT_80000_SPANS);
        work();
        Instant yesterday = now.minus(Duration.ofDays(1));

        files.add(List.of(addBlock(yesterday, 1000), addBlock(yesterday.plus(HOUR), 1000)));

        assertThat(work()).containsExactly(2);
        assertThat(work()).isEmpty();
    }
}
