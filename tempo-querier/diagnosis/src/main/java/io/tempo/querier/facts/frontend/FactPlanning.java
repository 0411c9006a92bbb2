package io.tempo.querier.facts.frontend;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.counts.CountTable;
import io.tempo.core.facts.ErrorsByBlock;
import io.tempo.core.facts.SummedFacts;
import io.tempo.core.facts.TraceTimeHistogram;
import io.tempo.core.model.HashRange;
import io.tempo.core.split.SourceId;
import io.tempo.querier.facts.SumStoredCounts;
import io.tempo.querier.facts.job.SumsQuery;
import io.tempo.querier.facts.plan.FactPlanner;
import io.tempo.querier.facts.plan.MissingStatisticsException;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.plan.SourceStatistics;
import io.tempo.querier.facts.plan.SourceTimes;
import io.tempo.querier.frontend.QuerySession;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.Task;
import io.tempo.querier.plan.ReadPlan;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * Calls the {@link FactPlanner} for one query, and runs jobs to get the statistics that the planner
 * asks for. A query may be planned several times, so this class remembers two kinds of statistics:
 * how each block's traces are distributed over time, and the hash ranges of live-stores. Only the
 * thread that runs the query may use this class.
 */
public final class FactPlanning {

    private final QuerySession session;
    private final FactJobs jobs;
    private SourceTimes times = SourceTimes.NONE;
    private Optional<Map<SourceId, List<HashRange>>> recentRanges = Optional.empty();

    /** A call of the planner. It is repeated, so it must have no side effects. */
    @FunctionalInterface
    public interface Step<T> {
        T of(FactPlanner planner) throws MissingStatisticsException;
    }

    private FactPlanning(QuerySession session) {
        this.session = session;
        this.jobs = new FactJobs(session);
    }

    /** Returns the instance that all plans for a session's current sources share. */
    public static FactPlanning of(QuerySession session) {
        return session.pluginState(FactPlanning.class, () -> new FactPlanning(session));
    }

    /** Returns a plan, and reports it to {@code explain}. */
    public <P extends ReadPlan> P plan(ReadBudget budget, Step<P> step)
            throws InterruptedException {
        return report(decide(budget, step));
    }

    /** Reports a plan to {@code explain}, and returns it. */
    public <P extends ReadPlan> P report(P plan) {
        session.query().explanation().planned(plan);
        return plan;
    }

    /** Returns a decision of the planner that is no plan. */
    public <T> T decide(ReadBudget budget, Step<T> step) throws InterruptedException {
        Optional<Predicate<SourceSlice>> matches = Optional.empty();
        Optional<Map.Entry<List<SourceSlice>, ErrorsByBlock>> errors = Optional.empty();
        while (true) {
            try {
                return step.of(
                        new FactPlanner(
                                new SourceStatistics(times, matches, errors, recentRanges),
                                budget));
            } catch (MissingStatisticsException missing) {
                switch (missing.need()) {
                    case MissingStatisticsException.Times need -> readTimes(need.blocks());
                    case MissingStatisticsException.Errors need ->
                            errors =
                                    Optional.of(
                                            Map.entry(need.blocks(), readErrors(need.blocks())));
                    case MissingStatisticsException.Matches need ->
                            matches = Optional.of(readMatches(need));
                    case MissingStatisticsException.RecentRanges _ ->
                            recentRanges = Optional.of(readRecentRanges());
                }
            }
        }
    }

    /** Only a block that is in no day file takes a job. */
    private void readTimes(List<SourceSlice> blocks) throws InterruptedException {
        Map<UUID, Optional<TraceTimeHistogram>> read = new HashMap<>();
        List<SourceSlice> rest =
                jobs.readSums(
                        new SumsQuery.Times(),
                        blocks,
                        (sum, members) ->
                                sum.times()
                                        .forEach((member, own) ->
                                                read.putIfAbsent(
                                                        members.get(member).blockId(),
                                                        Optional.of(own))));
        countAll(rest, (_, _) -> {});
        // A block that tells no times must not be asked for again.
        blocks.forEach(block -> read.putIfAbsent(metaOf(block).blockId(), Optional.empty()));
        times = times.withUnread(read);
    }

    /** The blocks are numbered as in the list. Only those that are in no day file take a job. */
    private ErrorsByBlock readErrors(List<SourceSlice> blocks) throws InterruptedException {
        IdentityHashMap<BlockMeta, Integer> numbers = new IdentityHashMap<>();
        Map<SourceId, Integer> numbersById = new HashMap<>();
        for (int i = 0; i < blocks.size(); i++) {
            numbers.put(metaOf(blocks.get(i)), i);
            numbersById.put(blocks.get(i).id(), i);
        }
        ErrorsByBlock errors = new ErrorsByBlock(blocks.size());
        List<SourceSlice> rest =
                jobs.readSums(
                        new SumsQuery.Errors(),
                        blocks,
                        (sum, members) ->
                                errors.add(
                                        sum,
                                        member -> numbers.getOrDefault(members.get(member), -1)));
        countAll(rest, (block, counts) -> errors.add(numbersById.get(block.id()), counts));
        return errors;
    }

    /** Asks blocks for their precomputed counts, which also tell their times. */
    private void countAll(List<SourceSlice> blocks, BiConsumer<SourceSlice, CountTable> counts)
            throws InterruptedException {
        Map<UUID, Optional<TraceTimeHistogram>> read = new HashMap<>();
        jobs.ask(
                new SumStoredCounts(SummedFacts.REQUEST_SPEC),
                blocks,
                (block, result) -> {
                    counts.accept(block, result.countTable());
                    read.put(
                            metaOf(block).blockId(),
                            Optional.of(
                                    TraceTimeHistogram.of(result.countTable())
                                            .orElseGet(() -> SourceTimes.NONE.of(block))));
                });
        times = times.withUnread(read);
    }

    private static BlockMeta metaOf(SourceSlice block) {
        return block.source().block().orElseThrow();
    }

    private Predicate<SourceSlice> readMatches(MissingStatisticsException.Matches need)
            throws InterruptedException {
        List<BlockMeta> blocks =
                need.sources().stream().flatMap(source -> source.stored().stream()).toList();
        Predicate<BlockMeta> passes = session.selector().mayMeet(blocks, need.predicate());
        return source -> source.stored().map(passes::test).orElse(true);
    }

    private Map<SourceId, List<HashRange>> readRecentRanges() throws InterruptedException {
        Task.ListRecent task = Task.ListRecent.RANGES;
        List<PlannedJob> planned = new ArrayList<>();
        for (SourceSlice source : jobs.sources()) {
            if (source.source() instanceof JobScope.Partitions partitions) {
                planned.add(PlannedJob.of(new Job.Recent(source.tenant(), task, partitions)));
            }
        }
        Map<SourceId, List<HashRange>> ranges = new HashMap<>();
        session.runInOrder(
                planned,
                (done, result) -> ranges.put(done.slice().id(), task.answerOf(result).ranges()));
        ranges.values().removeIf(List::isEmpty);
        return ranges;
    }
}
