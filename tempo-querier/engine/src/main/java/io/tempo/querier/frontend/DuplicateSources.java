package io.tempo.querier.frontend;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.storage.blocks.PossiblyDuplicateBlock;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.sources.TenantSources;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds the sources of a query that may have the same span: those of Tempo 2, and those in which
 * replicas may have stored a retried request twice. A join of these sources counts it once.
 */
final class DuplicateSources {
    private DuplicateSources() {}

    /**
     * The sources of each tenant that has any, for a range of unix nanoseconds. It runs jobs only
     * if a block of the range is marked, or {@link #areRecentMarked}.
     */
    static List<TenantSources> find(QuerySession session, Bounds times)
            throws InterruptedException {
        List<TenantSources> found = new ArrayList<>();
        for (TenantSources all : session.sources()) {
            Optional<Bounds> recent =
                    !all.partitions().isEmpty()
                                    && (areRecentMarked(session) || hasMarkedBlock(all, times))
                            ? recentTimes(session, all, times)
                            : Optional.empty();
            TenantSources some =
                    all.onlyDuplicates(times.min(), times.max(), recent, areRecentMarked(session));
            if (!some.blocks().isEmpty() || !some.partitions().isEmpty()) {
                found.add(some);
            }
        }
        return found;
    }

    /** Whether a replica has reported possible duplicates with the result of a job so far. */
    static boolean areRecentMarked(QuerySession session) {
        return session.steps().containsKey(JobWorkStats.POSSIBLE_DUPLICATES);
    }

    /** Whether recent data is among the sources that were found. */
    static boolean includeRecent(List<TenantSources> found) {
        return found.stream().anyMatch(some -> !some.partitions().isEmpty());
    }

    /** The warning for a result that has not joined the sources that were found. */
    static Optional<String> warning(List<TenantSources> found) {
        if (found.isEmpty()) {
            return Optional.empty();
        }
        boolean isOfReplicas =
                includeRecent(found)
                        || found.stream()
                                .flatMap(some -> some.blocks().stream())
                                .anyMatch(BlockMeta::hasPossibleDuplicates);
        return Optional.of(
                (isOfReplicas
                                ? "Retried spans of this time may be stored twice, because a server"
                                        + " stalled, started or stopped."
                                : "Tempo 2 may have stored spans of this time in several blocks.")
                        + " They may count twice or more until compaction has removed the"
                        + " duplicates.");
    }

    private static boolean hasMarkedBlock(TenantSources all, Bounds times) {
        return all.listed().possibleDuplicates().stream()
                .map(PossiblyDuplicateBlock::block)
                .anyMatch(block ->
                        block.hasPossibleDuplicates() && block.overlaps(times.min(), times.max()));
    }

    private static Optional<Bounds> recentTimes(
            QuerySession session, TenantSources all, Bounds times) throws InterruptedException {
        return session.slices().stream()
                .filter(one ->
                        one.tenant().equals(all.tenant())
                                && one.source() instanceof JobScope.Partitions)
                .map(SourceSlice::times)
                .filter(own -> own.min() <= times.max() && own.max() >= times.min())
                .reduce(Bounds::union);
    }
}
