package io.tempo.backend.scheduler.index;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.JobKind;
import io.tempo.backend.scheduler.state.MergeLimits;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexCatalog;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.TenantBlocks;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Chooses the next index job of one tenant, the newest data first. Not thread-safe.
 *
 * <p>A span is merged several times in its first hour, so a block is indexed only when its window
 * has closed, the tenant has gone quiet, or it is too large to be merged again soon. While a day's
 * blocks still change, they get partial day files. One file replaces these when the day closes, and
 * again once its blocks are final. Large blocks have files of their own: see {@link
 * IndexGroupPlanner}.
 */
final class IndexPlanner {

    /** After this time, compaction has merged the late blocks of a window too. */
    private static final Duration FINAL = Duration.ofHours(26);

    /**
     * Day files omit blocks that expire within this time, since deleting any block deletes its day
     * file.
     */
    private static final Duration EXPIRING = Duration.ofHours(6);

    private static final int JOB_BLOCKS = 16;
    private static final long JOB_BYTES = 128 << 20;

    /** Limits the size of a job's message, which contains the meta of each block. */
    private static final int DAY_FILE_BLOCKS = 500;

    private static final int FIRST_PARTIAL_BLOCKS = 4;

    private final TenantId tenant;
    private final UpcomingBlockChanges compaction;
    private final Duration quiet;

    /** For each day, a hash of the block IDs that were last consolidated into one day file. */
    private final Map<LocalDate, Integer> consolidated = new HashMap<>();

    /**
     * The inputs for planning a job.
     *
     * @param worthwhile the live blocks that should have an index
     * @param running blocks in index jobs
     * @param failed blocks whose last job failed not long ago
     */
    record State(
            TenantBlocks blocks,
            List<BlockMeta> worthwhile,
            IndexCatalog catalog,
            Set<UUID> running,
            Set<UUID> failed,
            Instant now) {}

    /**
     * Creates a planner for one tenant.
     *
     * @param quiet the tenant counts as idle if its last block ended this long ago
     */
    IndexPlanner(TenantId tenant, UpcomingBlockChanges compaction, Duration quiet) {
        this.tenant = tenant;
        this.compaction = compaction;
        this.quiet = quiet;
    }

    Optional<BlockJob> next(State state) {
        Map<LocalDate, List<BlockMeta>> days = new TreeMap<>(Comparator.reverseOrder());
        state.worthwhile.stream()
                .filter(block -> !state.failed.contains(block.blockId()))
                .sorted(Comparator.comparing(BlockMeta::endTime).thenComparing(BlockMeta::blockId))
                .forEach(b ->
                        days.computeIfAbsent(IndexStore.dayOf(b), _ -> new ArrayList<>()).add(b));
        consolidated.keySet().retainAll(days.keySet());
        Choice choice = new Choice(state);
        for (Map.Entry<LocalDate, List<BlockMeta>> day : days.entrySet()) {
            Optional<BlockJob> job =
                    choice.blockJob(day.getValue())
                            .or(() -> choice.groupJob(day.getKey(), day.getValue()))
                            .or(() -> choice.dayJob(day.getKey(), day.getValue()));
            if (job.isPresent()) {
                return job;
            }
        }
        return Optional.empty();
    }

    /** Records that a day's job wrote no file, so that the job is planned again. */
    void madeNothing(LocalDate day) {
        consolidated.remove(day);
    }

    private final class Choice {
        private final State state;
        private final IndexCatalog catalog;
        private final Duration window = compaction.window(tenant);
        private final boolean isQuiet;
        private final Set<UUID> large;
        private final Map<Optional<LocalDate>, List<IndexEntry>> dayFiles;

        /** The end of the oldest live block; {@link Instant#MIN} unless blocks are expiring. */
        private final Instant expiredUntil;

        /**
         * Compaction windows with blocks that are about to change. The whole window waits, since
         * one merge may trigger another.
         */
        private Set<Long> changing;

        private Set<UUID> changingBlocks;

        Choice(State state) {
            this.state = state;
            this.catalog = state.catalog;
            TenantBlocks blocks = state.blocks;
            List<Instant> ends = blocks.live().stream().map(BlockMeta::endTime).sorted().toList();
            this.isQuiet = ends.getLast().plus(quiet).isBefore(state.now);
            boolean expiring =
                    blocks.compacted().stream()
                            .anyMatch(block ->
                                    !blocks.isReplaced(block.meta().blockId())
                                            && !block.meta().endTime().isAfter(ends.getFirst()));
            this.expiredUntil = expiring ? ends.getFirst() : Instant.MIN;
            this.large =
                    blocks.live().stream()
                            .filter(MergeLimits::isLarge)
                            .map(BlockMeta::blockId)
                            .collect(Collectors.toSet());
            this.dayFiles =
                    catalog.dayFiles().stream().collect(Collectors.groupingBy(IndexEntry::day));
        }

        private boolean isFree(BlockMeta block) {
            if (changing == null) {
                changingBlocks = compaction.changing(tenant);
                changing =
                        state.blocks.live().stream()
                                .filter(live -> changingBlocks.contains(live.blockId()))
                                .map(live -> windowOf(live.endTime()))
                                .collect(Collectors.toSet());
            }
            return !state.running.contains(block.blockId())
                    && !(MergeLimits.isLarge(block)
                            ? changingBlocks.contains(block.blockId())
                            : changing.contains(windowOf(block.endTime())));
        }

        private boolean isIndexed(BlockMeta block) {
            return catalog.hasBlockIndex(block.blockId());
        }

        private long windowOf(Instant time) {
            return Math.floorDiv(time.getEpochSecond(), Math.max(1, window.toSeconds()));
        }

        private boolean isSettled(BlockMeta block) {
            return isQuiet
                    || MergeLimits.isLarge(block)
                    || window.toSeconds() == 0
                    || windowOf(block.endTime())
                            < windowOf(state.now.minus(UpcomingBlockChanges.LATE));
        }

        Optional<BlockJob> blockJob(List<BlockMeta> ofDay) {
            List<BlockMeta> inputs = new ArrayList<>();
            long bytes = 0;
            for (BlockMeta block : ofDay.reversed()) {
                if (inputs.size() < JOB_BLOCKS
                        && bytes < JOB_BYTES
                        && !isIndexed(block)
                        && isSettled(block)
                        && isFree(block)) {
                    inputs.add(block);
                    bytes += block.size();
                }
            }
            return inputs.isEmpty() ? Optional.empty() : job(inputs, new BlockJob.IndexBlocks());
        }

        Optional<BlockJob> groupJob(LocalDate day, List<BlockMeta> ofDay) {
            List<IndexEntry> lasting =
                    filesOf(day).stream()
                            .filter(file -> !TenantIndexFiles.isExpiring(file, state.blocks))
                            .toList();
            List<BlockMeta> group =
                    new IndexGroupPlanner(lasting, expiredUntil)
                            .next(
                                    ofDay.stream().filter(MergeLimits::isLarge).toList(),
                                    block -> isIndexed(block) && isFree(block),
                                    endOf(day).isBefore(state.now));
            return group.isEmpty() ? Optional.empty() : job(group, new BlockJob.IndexDay(day));
        }

        private List<IndexEntry> filesOf(LocalDate day) {
            return dayFiles.getOrDefault(Optional.of(day), List.of());
        }

        private static Instant endOf(LocalDate day) {
            return day.plusDays(1).atStartOfDay(ZoneOffset.UTC).toInstant();
        }

        Optional<BlockJob> dayJob(LocalDate day, List<BlockMeta> ofDay) {
            Instant expiringBefore = expiredUntil.plus(EXPIRING);
            List<BlockMeta> members =
                    ofDay.stream()
                            .filter(b -> !MergeLimits.isLarge(b))
                            .filter(b -> isIndexed(b) && !b.endTime().isBefore(expiringBefore))
                            .toList();
            List<BlockMeta> uncovered = members.stream().filter(b -> !isInDayFile(b)).toList();
            long files =
                    filesOf(day).stream()
                            .filter(file -> file.blocks().stream().noneMatch(large::contains))
                            .count();
            if (members.size() < 2 || (uncovered.isEmpty() && files == 1)) {
                return Optional.empty();
            }
            BlockJob.Operation operation = new BlockJob.IndexDay(day);
            Instant end = endOf(day);
            if (end.isBefore(state.now)) {
                if (!ofDay.stream().allMatch(block -> isIndexed(block) && isFree(block))) {
                    return Optional.empty();
                }
                int hash = members.stream().map(BlockMeta::blockId).toList().hashCode();
                Integer before = consolidated.get(day);
                if (before == null || files == 0 || (before != hash && isFinal(ofDay, end))) {
                    consolidated.put(day, hash);
                    return job(members, operation);
                }
            }
            List<BlockMeta> partial = uncovered.stream().filter(this::isFree).toList();
            // The threshold grows with each file, so that a busy day gets few files.
            return partial.size() >= FIRST_PARTIAL_BLOCKS + 2 * files
                    ? job(partial, operation)
                    : Optional.empty();
        }

        private boolean isInDayFile(BlockMeta block) {
            return catalog.fileOf(block.blockId()).filter(IndexEntry::isDayFile).isPresent();
        }

        private boolean isFinal(List<BlockMeta> ofDay, Instant end) {
            return window.toSeconds() == 0
                    || end.plus(FINAL).isBefore(state.now)
                    || ofDay.stream().map(b -> windowOf(b.endTime())).distinct().count()
                            == ofDay.size();
        }
    }

    private Optional<BlockJob> job(List<BlockMeta> inputs, BlockJob.Operation operation) {
        UUID id = UUID.randomUUID();
        List<BlockMeta> limited = inputs.subList(0, Math.min(inputs.size(), DAY_FILE_BLOCKS));
        return Optional.of(new BlockJob(id, JobKind.INDEX, tenant, limited, id, operation));
    }
}
