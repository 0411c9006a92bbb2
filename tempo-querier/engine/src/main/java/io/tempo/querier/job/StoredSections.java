package io.tempo.querier.job;

import com.google.common.base.Suppliers;

import io.tempo.querier.job.StoredBlocks.Naming;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Names to live-stores only those stored blocks whose sections they hold, where a day's blocks are
 * too many for each job.
 *
 * <p>A block's id does not tell its partition, so the first job on some partitions only asks for
 * their sections. Every later result lists the sections that were read, and counts only if none of
 * them is stored: another live-store may answer, or one that has read further. Thread-safe.
 */
public final class StoredSections {

    /** A live-store that catches up may have further stored sections at every attempt. */
    private static final int MOST_ATTEMPTS = 4;

    private final Predicate<UUID> stored;
    private final Supplier<StoredBlocks> all;
    private final Map<List<Integer>, StoredBlocks> held;

    /**
     * The blocks of one block list.
     *
     * @param all lists every stored block whose spans a live-store may still hold
     * @param held a concurrent map, empty at first, that all queries on this list share
     */
    public StoredSections(
            Predicate<UUID> stored,
            Supplier<StoredBlocks> all,
            Map<List<Integer>, StoredBlocks> held) {
        this.stored = stored;
        this.all = Suppliers.memoize(all::get);
        this.held = held;
    }

    boolean contains(UUID block) {
        return stored.test(block);
    }

    /** A job as it is sent to another process first; unchanged if it needs no names. */
    public static Job firstAttempt(Job job) {
        if (job.scope() instanceof Scope.Shares all) {
            return job.on(
                    new Scope.Shares(all.shares().stream().map(StoredSections::named).toList()));
        }
        return job.on(withHeld(job.scope(), StoredBlocks.NONE.withNaming(Naming.NOT_YET)));
    }

    /**
     * The job as it is to be sent again; empty if the result counts.
     *
     * @param sent the last attempt
     * @param attempts how many there were
     */
    public static Optional<Job> nextAttempt(Job job, Job sent, int attempts, JobResult result) {
        if (job.task() instanceof JoinTask && job.scope() instanceof Scope.Shares all) {
            return attempts == 1 ? withAllNames(all, result).map(job::on) : Optional.empty();
        }
        if (!(sent.scope() instanceof Scope.Partitions asked)
                || asked.stored().naming() == Naming.ALL) {
            return Optional.empty();
        }
        StoredSections sections =
                ((Scope.Partitions) job.scope()).stored().onDemand().orElseThrow();
        return sections.namesAfter(asked, attempts, result)
                .map(names -> job.on(new Scope.Partitions(asked.numbers(), names)));
    }

    /** A join counts a stored section twice if a live-store has read it, so it must run again. */
    private static Optional<Scope> withAllNames(Scope.Shares join, JobResult result) {
        List<SourceSlice> named = new ArrayList<>();
        boolean readStored = false;
        for (SourceSlice share : join.shares()) {
            Scope source = share.source();
            if (source instanceof Scope.Partitions scope && scope.stored().onDemand().isPresent()) {
                StoredSections sections = scope.stored().onDemand().orElseThrow();
                if (result.sections().orElse(List.of()).stream().anyMatch(sections.stored)) {
                    readStored = true;
                    source = new Scope.Partitions(scope.numbers(), sections.all.get());
                }
            }
            named.add(new SourceSlice(share.tenant(), source, share.times(), share.traces()));
        }
        return readStored ? Optional.of(new Scope.Shares(named)) : Optional.empty();
    }

    private Optional<StoredBlocks> namesAfter(
            Scope.Partitions asked, int attempts, JobResult result) {
        if (result.sections().isEmpty()) {
            return Optional.of(all.get()); // a querier or live-store of version 0.4 or before
        }
        List<UUID> read = result.sections().get();
        Set<UUID> names = new HashSet<>(read);
        names.removeIf(stored.negate());
        if (asked.stored().naming() == Naming.NOT_YET ? read.isEmpty() : names.isEmpty()) {
            return Optional.empty();
        }
        names.addAll(asked.stored().named());
        StoredBlocks next = StoredBlocks.of(names).withNaming(Naming.HELD);
        held.put(asked.numbers(), next);
        return Optional.of(attempts < MOST_ATTEMPTS ? next : all.get());
    }

    /**
     * Names the blocks that the live-stores are known to hold, or else the {@code unknown} ones.
     */
    private static Scope withHeld(Scope source, StoredBlocks unknown) {
        if (!(source instanceof Scope.Partitions scope) || scope.stored().onDemand().isEmpty()) {
            return source;
        }
        StoredSections sections = scope.stored().onDemand().orElseThrow();
        return new Scope.Partitions(
                scope.numbers(), sections.held.getOrDefault(scope.numbers(), unknown));
    }

    /**
     * The query has just asked these partitions. If a stored section is read all the same, its
     * traces are taken for split ones, whose repeated spans count once.
     */
    private static SourceSlice named(SourceSlice share) {
        Scope source = withHeld(share.source(), StoredBlocks.NONE);
        return new SourceSlice(share.tenant(), source, share.times(), share.traces());
    }
}
