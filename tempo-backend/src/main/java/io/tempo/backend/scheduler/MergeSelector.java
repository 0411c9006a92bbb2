package io.tempo.backend.scheduler;

import io.tempo.backend.scheduler.index.UpcomingBlockChanges;
import io.tempo.backend.scheduler.state.MergeLimits;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.HashRange;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/**
 * Chooses which blocks of a tenant are merged, and in which order, as Tempo does.
 *
 * <p>Blocks of the last day come first, low levels before high ones, so that many small blocks soon
 * become few. Older blocks follow, grouped by window alone, so that the rest of a window ends up
 * together. In both groups, new windows come before old ones and small blocks before large ones.
 * The window at the boundary between the two is skipped; it is never the open one or the one
 * before.
 *
 * <p>Unlike in Tempo, inputs may differ in their dedicated columns: a merged block has those that
 * are configured now. And {@linkplain #selectLeftovers what is left} of a window is merged when it
 * closes, not a day later. Limits may also be {@linkplain MergeLimits#asTiered tiered}.
 */
final class MergeSelector {

    private static final Duration ACTIVE = Duration.ofHours(24);

    /** Inputs of a merge of small blocks in a window that is still open. */
    private static final int OPEN_WINDOW_INPUTS = 4;

    /**
     * For this long after a compaction window ends, its remaining blocks are merged regardless of
     * their sizes.
     */
    private static final Duration CLOSING = Duration.ofMinutes(20);

    /**
     * Limits rewrites: later on, a block is merged again only with others that have an eighth of
     * its traces.
     */
    private static final int MAX_REWRITE_FACTOR = 8;

    /**
     * The number of unmerged new blocks in a window that counts as a backlog. Fewer may just be
     * waiting for more.
     */
    private static final int PILE = 32;

    private static final Comparator<Candidate> ORDER =
            Comparator.comparing(Candidate::group)
                    .thenComparingInt(c -> c.group.isActive() ? 0 : c.meta.compactionLevel())
                    .thenComparingLong(c -> c.meta.totalObjects())
                    .thenComparing(c -> c.meta.version())
                    .thenComparing(c -> c.meta.blockId());

    /**
     * Orders blocks by time. Neighbours in time share the most traces, and give a block that few
     * queries overlap.
     */
    private static final Comparator<Candidate> BY_TIME =
            Comparator.comparing(Candidate::group)
                    .thenComparing(c -> c.meta.version())
                    .thenComparing(c -> c.group.isActive() ? c.meta.endTime() : Instant.MIN)
                    .thenComparing(ORDER);

    private MergeSelector() {}

    /**
     * Blocks that may be merged with each other.
     *
     * @param level -1 for older blocks, which are merged regardless of level
     * @param age in windows; negative for the future
     * @param replicationFactor the replication factor of all blocks in the group
     * @param part which part of the window, if a dividing time falls into it
     * @param range see {@link CompactionRanges}
     */
    private record Group(int level, long age, int replicationFactor, int part, HashRange range)
            implements Comparable<Group> {

        private static final Comparator<Group> ORDER =
                Comparator.comparing((Group g) -> !g.isActive())
                        .thenComparingInt(Group::level)
                        .thenComparingLong(Group::age)
                        .thenComparingInt(Group::replicationFactor)
                        .thenComparingInt(Group::part)
                        .thenComparingLong(g -> g.range.min())
                        .thenComparingLong(g -> g.range.max())
                        .thenComparingLong(g -> g.range.seed());

        boolean isActive() {
            return level >= 0;
        }

        @Override
        public int compareTo(Group other) {
            return ORDER.compare(this, other);
        }
    }

    private record Candidate(Group group, BlockMeta meta) {

        static Candidate of(BlockMeta meta, int level, long age, Instant divide, HashRange range) {
            int part = meta.endTime().isBefore(divide) ? 1 : 0;
            return new Candidate(
                    new Group(level, age, meta.replicationFactor(), part, range), meta);
        }

        boolean fits(Candidate other) {
            return group.equals(other.group) && meta.version() == other.meta.version();
        }
    }

    /**
     * Selects merges.
     *
     * @param blocks live blocks of one tenant that are not in a job
     * @param divide blocks that end before it are not merged with those that end later; {@link
     *     Instant#MIN} for none
     * @return the inputs of each merge, disjoint, the most useful merge first
     */
    static List<List<BlockMeta>> select(
            Collection<BlockMeta> blocks,
            MergeLimits limits,
            CompactionRanges ranges,
            Instant divide,
            Instant now) {
        List<Candidate> candidates = candidates(blocks, limits, ranges, divide, now);
        return limits.tiered()
                ? merges(
                        candidates,
                        BY_TIME,
                        limits,
                        first -> waitsForMore(first) ? limits.maxInputs() : limits.minInputs())
                : merges(candidates, ORDER, limits, _ -> limits.minInputs());
    }

    /** Each merge of these costs a new index too, and saves queries little. */
    private static boolean waitsForMore(Candidate first) {
        return first.group.level > 0
                || (first.group.isActive() && first.meta.size() >= IndexStore.LEAST_EARLY_BYTES);
    }

    /**
     * Selects merges of small blocks, like {@link #select} but in wide windows and regardless of
     * level. The open window waits for several inputs, because replaced blocks stay listed for a
     * while.
     */
    static List<List<BlockMeta>> selectSmall(
            Collection<BlockMeta> blocks,
            MergeLimits limits,
            WideCompactionWindows windows,
            Instant divide,
            Instant now) {
        List<Candidate> candidates = new ArrayList<>();
        for (BlockMeta meta : blocks) {
            if (isMergeable(meta, limits)) {
                boolean recent = meta.endTime().isAfter(now.minus(ACTIVE));
                Duration length = recent ? windows.recent() : windows.old();
                long age = window(now, length) - window(meta.endTime(), length);
                candidates.add(Candidate.of(meta, recent ? 0 : -1, age, divide, HashRange.ALL));
            }
        }
        int open = Math.clamp(OPEN_WINDOW_INPUTS, limits.minInputs(), limits.maxInputs());
        return merges(
                candidates,
                ORDER,
                limits,
                first -> first.group.age == 0 ? open : limits.minInputs());
    }

    /**
     * Selects merges of the blocks that {@link #select} leaves in closed windows of the last day,
     * one of each level. They are about to be indexed, and merging them later would mean indexing
     * them again. A window has one such merge at a time in each hash range, of its smallest blocks.
     *
     * @param changing blocks that are in a merge or wait for one; their windows are passed over
     */
    static List<List<BlockMeta>> selectLeftovers(
            Collection<BlockMeta> blocks,
            Collection<BlockMeta> changing,
            MergeLimits limits,
            CompactionRanges ranges,
            Instant divide,
            Instant now) {
        Duration length = limits.window();
        long open = window(now.minus(UpcomingBlockChanges.LATE), length);
        long closing = window(now.minus(CLOSING), length);
        long edge = edge(now, length);
        Set<Long> busy =
                changing.stream().map(b -> window(b.endTime(), length)).collect(Collectors.toSet());
        Map<Group, List<Candidate>> groups = new TreeMap<>();
        for (BlockMeta meta : blocks) {
            long window = window(meta.endTime(), length);
            if (edge < window
                    && window < open
                    && !busy.contains(window)
                    && isMergeable(meta, limits)) {
                Candidate candidate =
                        Candidate.of(meta, 0, open - window, divide, ranges.rangeOf(meta));
                groups.computeIfAbsent(candidate.group, _ -> new ArrayList<>()).add(candidate);
            }
        }
        return groups.values().stream()
                .flatMap(group ->
                        merges(group, ORDER, limits, _ -> limits.minInputs()).stream().limit(1))
                .map(inputs ->
                        window(inputs.getFirst().endTime(), length) < closing
                                ? worthRewriting(inputs)
                                : inputs)
                .filter(inputs -> inputs.size() >= limits.minInputs())
                .toList();
    }

    /**
     * Matches the merges that should wait for the output of a running one: those of merged blocks
     * in its window that have room for more inputs. Otherwise parallel jobs would rewrite spans
     * more often than a single worker does.
     *
     * @param busy the blocks of running jobs
     */
    static Predicate<List<BlockMeta>> premature(Collection<BlockMeta> busy, MergeLimits limits) {
        Set<Long> windows =
                busy.stream()
                        .map(b -> window(b.endTime(), limits.window()))
                        .collect(Collectors.toSet());
        return inputs -> {
            long bytes = inputs.stream().mapToLong(BlockMeta::size).sum();
            long traces = inputs.stream().mapToLong(BlockMeta::totalObjects).sum();
            return windows.contains(window(inputs.getLast().endTime(), limits.window()))
                    && inputs.getLast().compactionLevel() > 0
                    && inputs.size() < limits.maxInputs()
                    && !limits.isEnough(bytes)
                    && bytes <= limits.maxBytes() / 2
                    && traces <= limits.maxTraces() / 2;
        };
    }

    /** Drops the largest of sorted inputs, so that late blocks do not each rewrite a window. */
    private static List<BlockMeta> worthRewriting(List<BlockMeta> inputs) {
        int worthwhile = 0;
        long smaller = 0;
        for (int i = 0; i < inputs.size(); i++) {
            if (inputs.get(i).totalObjects() <= MAX_REWRITE_FACTOR * smaller) {
                worthwhile = i + 1;
            }
            smaller += inputs.get(i).totalObjects();
        }
        return inputs.subList(0, worthwhile);
    }

    private static List<List<BlockMeta>> merges(
            List<Candidate> candidates,
            Comparator<Candidate> order,
            MergeLimits limits,
            ToIntFunction<Candidate> minInputs) {
        candidates.sort(order);
        List<List<BlockMeta>> merges = new ArrayList<>();
        int from = 0;
        while (from < candidates.size()) {
            int to = runEnd(candidates, from, limits);
            List<BlockMeta> inputs =
                    candidates.subList(from, to).stream().map(Candidate::meta).toList();
            boolean isEnough = limits.isEnough(inputs.stream().mapToLong(BlockMeta::size).sum());
            if (inputs.size()
                    >= (isEnough
                            ? limits.minInputs()
                            : minInputs.applyAsInt(candidates.get(from)))) {
                merges.add(inputs);
            }
            from = to;
        }
        return merges;
    }

    private static List<Candidate> candidates(
            Collection<BlockMeta> blocks,
            MergeLimits limits,
            CompactionRanges ranges,
            Instant divide,
            Instant now) {
        long current = window(now, limits.window());
        long edge = edge(now, limits.window());
        List<Candidate> candidates = new ArrayList<>();
        for (BlockMeta meta : blocks) {
            long window = window(meta.endTime(), limits.window());
            if (window != edge && isMergeable(meta, limits)) {
                int level = window > edge ? meta.compactionLevel() : -1;
                candidates.add(
                        Candidate.of(meta, level, current - window, divide, ranges.rangeOf(meta)));
            }
        }
        return candidates;
    }

    /** The window between the active ones and the older ones. */
    private static long edge(Instant now, Duration length) {
        return Math.min(window(now.minus(ACTIVE), length), window(now, length) - 2);
    }

    /**
     * The age of the oldest block of received spans in a window and hash range where they pile up;
     * zero if there is none. It does not depend on what is selected, so it also shows faults of the
     * selection.
     */
    static Duration unmergedAge(Collection<BlockMeta> blocks, MergeLimits limits, Instant now) {
        CompactionRanges ranges = CompactionRanges.of(blocks, limits);
        return blocks.stream()
                .filter(meta -> meta.compactionLevel() == 0 && isMergeable(meta, limits))
                .collect(
                        Collectors.groupingBy(
                                meta ->
                                        List.of(
                                                window(meta.endTime(), limits.window()),
                                                ranges.rangeOf(meta)),
                                Collectors.mapping(BlockMeta::endTime, Collectors.toList())))
                .values()
                .stream()
                .filter(ends -> ends.size() >= Math.max(PILE, limits.maxInputs()))
                .map(ends -> Duration.between(Collections.min(ends), now))
                .reduce(Duration.ZERO, BinaryOperator.maxBy(Comparator.naturalOrder()));
    }

    private static boolean isMergeable(BlockMeta meta, MergeLimits limits) {
        BlockVersion version = meta.version();
        return version != null
                && version.isWritable()
                && !(limits.tiered() && MergeLimits.isLarge(meta))
                && (limits.maxLevel() <= 0 || meta.compactionLevel() < limits.maxLevel());
    }

    private static long window(Instant time, Duration length) {
        return Math.floorDiv(time.getEpochSecond(), length.toSeconds());
    }

    /** The end index of the merge that begins at {@code from}; it may have only that block. */
    private static int runEnd(List<Candidate> candidates, int from, MergeLimits limits) {
        Candidate first = candidates.get(from);
        long traces = first.meta.totalObjects();
        long bytes = first.meta.size();
        int to = from + 1;
        while (to < candidates.size()
                && to - from < limits.maxInputs()
                && (to - from < limits.minInputs() || !limits.isEnough(bytes))
                && first.fits(candidates.get(to))) {
            traces += candidates.get(to).meta.totalObjects();
            bytes += candidates.get(to).meta.size();
            if (traces > limits.maxTraces() || bytes > limits.maxBytes()) {
                break;
            }
            to++;
        }
        return to;
    }
}
