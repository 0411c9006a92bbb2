package io.tempo.querier.job;

import com.google.common.base.Suppliers;

import io.tempo.querier.job.ExcludedStoredBlocks.Naming;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Tells live-stores which of their sections are already in stored blocks, so that a query does not
 * count these spans twice. A section is the range of a partition's records that becomes one block.
 * To list all stored blocks in each job would make the jobs too large, so this lists only those
 * that the live-store holds.
 *
 * <p>A block's id does not reveal its partition. So a query first asks the live-store which
 * sections it holds for its partitions. Each later result lists the sections that the job read.
 * These may include a stored section that the job did not exclude, if a different live-store
 * answered or if the live-store has consumed more records since. The job is then sent again, with
 * that section excluded too. Thread-safe.
 */
public final class StoredSections {

    /** A live-store that catches up may have further stored sections at every attempt. */
    private static final int MOST_ATTEMPTS = 4;

    private final Predicate<UUID> stored;
    private final Supplier<ExcludedStoredBlocks> all;
    private final Map<List<Integer>, ExcludedStoredBlocks> held;

    /**
     * The blocks of one block list.
     *
     * @param all lists every stored block whose spans a live-store may still hold
     * @param held a concurrent map, empty at first, that all queries on this list share
     */
    public StoredSections(
            Predicate<UUID> stored,
            Supplier<ExcludedStoredBlocks> all,
            Map<List<Integer>, ExcludedStoredBlocks> held) {
        this.stored = stored;
        this.all = Suppliers.memoize(all::get);
        this.held = held;
    }

    boolean contains(UUID block) {
        return stored.test(block);
    }

    /** A job as it is sent to another process first; unchanged if it needs no names. */
    public static Job firstAttempt(Job job) {
        // The query has just asked the partitions of a join. If a stored section is read all the
        // same, its traces are taken for split ones, whose repeated spans count once.
        ExcludedStoredBlocks unknown =
                job.scope() instanceof JobScope.Shares
                        ? ExcludedStoredBlocks.NONE
                        : ExcludedStoredBlocks.NONE.withNaming(Naming.NOT_YET);
        return job.withPartitions(scope -> withHeld(scope, unknown));
    }

    /**
     * The job as it is to be sent again; empty if the result counts.
     *
     * @param sent the last attempt
     * @param attempts the number of attempts so far
     */
    public static Optional<Job> nextAttempt(Job job, Job sent, int attempts, JobResult result) {
        if (job instanceof Job.PluginJoin) {
            Job named =
                    attempts == 1 ? job.withPartitions(scope -> withAllNames(scope, result)) : job;
            return Optional.of(named).filter(other -> !other.equals(job));
        }
        if (!(sent.scope() instanceof JobScope.Partitions asked)
                || asked.stored().naming() == Naming.ALL) {
            return Optional.empty();
        }
        StoredSections sections =
                ((JobScope.Partitions) job.scope()).stored().onDemand().orElseThrow();
        return sections.namesAfter(asked, attempts, result)
                .map(names ->
                        job.withPartitions(_ -> new JobScope.Partitions(asked.numbers(), names)));
    }

    private Optional<ExcludedStoredBlocks> namesAfter(
            JobScope.Partitions asked, int attempts, JobResult result) {
        List<UUID> read = result.sections().orElseThrow();
        Set<UUID> names = new HashSet<>(read);
        names.removeIf(stored.negate());
        if (asked.stored().naming() == Naming.NOT_YET ? read.isEmpty() : names.isEmpty()) {
            return Optional.empty();
        }
        names.addAll(asked.stored().named());
        ExcludedStoredBlocks next = ExcludedStoredBlocks.of(names).withNaming(Naming.HELD);
        held.put(asked.numbers(), next);
        return Optional.of(attempts < MOST_ATTEMPTS ? next : all.get());
    }

    /** A join counts a stored section twice if a live-store has read it, so it must run again. */
    private static JobScope.Partitions withAllNames(JobScope.Partitions scope, JobResult result) {
        return scope.stored()
                .onDemand()
                .filter(sections ->
                        result.sections().orElse(List.of()).stream().anyMatch(sections.stored))
                .map(sections -> new JobScope.Partitions(scope.numbers(), sections.all.get()))
                .orElse(scope);
    }

    /**
     * Names the blocks that the live-stores are known to hold, or else the {@code unknown} ones.
     */
    private static JobScope.Partitions withHeld(
            JobScope.Partitions scope, ExcludedStoredBlocks unknown) {
        return scope.stored()
                .onDemand()
                .map(sections ->
                        new JobScope.Partitions(
                                scope.numbers(),
                                sections.held.getOrDefault(scope.numbers(), unknown)))
                .orElse(scope);
    }
}
