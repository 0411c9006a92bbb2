package io.tempo.backend.scheduler;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockVersion;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * Chooses which blocks of a tenant are merged, and in which order, as Tempo does.
 *
 * <p>Blocks of the last day come first, low levels before high ones, so that many small blocks soon
 * become few. Older blocks follow, grouped by window alone, so that the rest of a window ends up
 * together. In both groups, new windows come before old ones and small blocks before large ones.
 * The window at the boundary between the two is skipped.
 *
 * <p>Unlike in Tempo, inputs may differ in their dedicated columns: a merged block has those that
 * are configured now.
 */
final class MergeSelection {

    private static final Duration ACTIVE = Duration.ofHours(24);

    private static final Comparator<Candidate> ORDER =
            Comparator.comparing(Candidate::group)
                    .thenComparingInt(c -> c.group.isActive() ? 0 : c.meta.compactionLevel())
                    .thenComparingLong(c -> c.meta.totalObjects())
                    .thenComparing(c -> c.meta.version())
                    .thenComparing(c -> c.meta.blockId());

    private MergeSelection() {}

    /**
     * Blocks that may be merged with each other.
     *
     * @param level -1 for older blocks, which are merged regardless of level
     * @param age in windows; negative for the future
     * @param replicationFactor of all blocks
     * @param part of the window, if a dividing time falls into it
     */
    private record Group(int level, long age, int replicationFactor, int part)
            implements Comparable<Group> {

        private static final Comparator<Group> ORDER =
                Comparator.comparing((Group g) -> !g.isActive())
                        .thenComparingInt(Group::level)
                        .thenComparingLong(Group::age)
                        .thenComparingInt(Group::replicationFactor)
                        .thenComparingInt(Group::part);

        boolean isActive() {
            return level >= 0;
        }

        @Override
        public int compareTo(Group other) {
            return ORDER.compare(this, other);
        }
    }

    private record Candidate(Group group, BlockMeta meta) {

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
            Collection<BlockMeta> blocks, MergeLimits limits, Instant divide, Instant now) {
        List<Candidate> candidates = candidates(blocks, limits, divide, now);
        List<List<BlockMeta>> merges = new ArrayList<>();
        int from = 0;
        while (from < candidates.size()) {
            int to = runEnd(candidates, from, limits);
            if (to - from >= limits.minInputs()) {
                merges.add(candidates.subList(from, to).stream().map(Candidate::meta).toList());
            }
            from = to;
        }
        return merges;
    }

    private static List<Candidate> candidates(
            Collection<BlockMeta> blocks, MergeLimits limits, Instant divide, Instant now) {
        long current = window(now, limits);
        long edge = window(now.minus(ACTIVE), limits);
        List<Candidate> candidates = new ArrayList<>();
        for (BlockMeta meta : blocks) {
            BlockVersion version = meta.version();
            long window = window(meta.endTime(), limits);
            if (version == null
                    || !version.isWritable()
                    || window == edge
                    || (limits.maxLevel() > 0 && meta.compactionLevel() >= limits.maxLevel())) {
                continue;
            }
            Group group =
                    new Group(
                            window > edge ? meta.compactionLevel() : -1,
                            current - window,
                            meta.replicationFactor(),
                            meta.endTime().isBefore(divide) ? 1 : 0);
            candidates.add(new Candidate(group, meta));
        }
        candidates.sort(ORDER);
        return candidates;
    }

    private static long window(Instant time, MergeLimits limits) {
        return Math.floorDiv(time.getEpochSecond(), limits.window().toSeconds());
    }

    /** The end index of the merge that begins at {@code from}; it may have only that block. */
    private static int runEnd(List<Candidate> candidates, int from, MergeLimits limits) {
        Candidate first = candidates.get(from);
        long traces = first.meta.totalObjects();
        long bytes = first.meta.size();
        int to = from + 1;
        while (to < candidates.size()
                && to - from < limits.maxInputs()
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
