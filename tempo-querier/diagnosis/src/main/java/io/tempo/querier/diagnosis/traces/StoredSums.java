package io.tempo.querier.diagnosis.traces;

import com.google.common.collect.Sets;

import io.tempo.core.counts.CountKey.Kind;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;
import io.tempo.core.facts.RouteSeries;
import io.tempo.core.facts.RouteSeriesAccumulator;
import io.tempo.core.facts.SummedFacts;
import io.tempo.core.index.file.Cacheable;
import io.tempo.querier.facts.CountRoutes;
import io.tempo.querier.facts.FactQuery;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.facts.SumStoredCounts;
import io.tempo.querier.facts.frontend.FactJobs;
import io.tempo.querier.facts.job.SumsQuery;
import io.tempo.querier.facts.plan.FactPlan;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.scan.KeyBloomFilter;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.SelectedTraces;
import io.tempo.querier.job.SourceSlice;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Adds up the counts and route series that indexes have precomputed for all traces. A day file has
 * the sums of many blocks, and is used as long as none of these blocks has been compacted or
 * expired. Every other block gets a job, which returns the counts of the whole block, in the same
 * time steps as a day file. That result does not depend on the queried range, so the result cache
 * can serve any range. A split trace counts once in each of its blocks. Not thread-safe.
 */
final class StoredSums {
    private final DiagnosisSession session;
    private final FactJobs jobs;

    StoredSums(DiagnosisSession session) {
        this.session = session;
        this.jobs = session.facts();
    }

    /** Returns the counts of a spec to the second, with a job for each block. */
    CountTable exactCounts(CountSpec spec) throws InterruptedException {
        CountTable all = new CountTable(spec, session.countBudget());
        addExactly(spec, all);
        session.keep(all.memoryBytes());
        return all;
    }

    /**
     * Returns the counts of a spec from day files. The totals are those of {@link #exactCounts},
     * but a count can be in a step that is too early by less than a day file's step.
     */
    CountTable summedCounts(CountSpec spec) throws InterruptedException {
        CountTable all = new CountTable(spec, session.countBudget());
        for (CountSpec stored : List.of(SummedFacts.REQUEST_SPEC, SummedFacts.SPAN_SPEC)) {
            if (!Collections.disjoint(stored.kinds(), spec.kinds())) {
                addSummed(stored, all);
            }
        }
        session.keep(all.memoryBytes());
        return all;
    }

    private void addSummed(CountSpec stored, CountTable all) throws InterruptedException {
        long step = stored.stepSeconds();
        long start = all.spec().startSecond();
        long end = all.spec().endSecond() + 1;
        long from = Math.min(end, Math.ceilDiv(start, step) * step);
        long to = Math.max(from, end / step * step);
        if (from < to) {
            List<SourceSlice> rest =
                    readDayFiles(
                            new SumsQuery.Counts(stored, all.spec(), from, to),
                            ReadWindow.of(from, to - 1),
                            sum -> {
                                all.add(sum.table());
                                session.hold(all.memoryBytes());
                            });
            ask(
                    rest,
                    new SumStoredCounts(stored),
                    new SumStoredCounts(new CountSpec(from, to - 1, step, stored.kinds())),
                    (_, answer) -> {
                        all.add(answer.countTable(), from, to);
                        session.hold(all.memoryBytes());
                    });
        }
        // The range begins and ends within a stored step.
        Set<Kind> kinds = Sets.intersection(stored.kinds(), all.spec().kinds());
        if (start < from) {
            addExactly(new CountSpec(start, from - 1, 1, kinds), all);
        }
        if (to < end) {
            addExactly(new CountSpec(to, end - 1, 1, kinds), all);
        }
    }

    private void addExactly(CountSpec spec, CountTable all) throws InterruptedException {
        SumStoredCounts query = new SumStoredCounts(spec);
        jobs.ask(
                query,
                session.plan((planner, sources) -> planner.sums(sources, query.window())).sources(),
                (_, answer) -> {
                    all.add(answer.countTable());
                    session.hold(all.memoryBytes());
                });
    }

    /** Returns the series of all routes in the steps that overlap a time range. */
    RouteSeriesAccumulator routes(ReadWindow time, int stepSeconds) throws InterruptedException {
        RouteSeriesAccumulator routes = session.newSeriesList(stepSeconds);
        long from = time.startSecond() / stepSeconds * stepSeconds;
        long to = (time.endSecond() / stepSeconds + 1) * stepSeconds;
        SumsQuery.Routes query = new SumsQuery.Routes(stepSeconds, from, to, routes.maxCells());
        Consumer<RouteSeries> add =
                series -> {
                    routes.add(series);
                    session.holdJoin(routes.memoryBytes());
                };
        List<SourceSlice> rest = readDayFiles(query, time, add);
        CountRoutes ofBlocks =
                new CountRoutes(
                        SelectedTraces.ofAll(ReadWindow.ALL_TIMES, KeyBloomFilter.NONE),
                        stepSeconds);
        List<SourceSlice> stored = rest.stream().filter(one -> one.stored().isPresent()).toList();
        if (stored.size() > ReadBudget.MAX_UNSUMMED_BLOCKS) {
            jobs.sumRoutes(ofBlocks, stored, routes.maxCells(), sum -> add.accept(query.cut(sum)));
            rest = rest.stream().filter(one -> one.stored().isEmpty()).toList();
        }
        ask(
                rest,
                ofBlocks,
                new CountRoutes(SelectedTraces.ofAll(time, KeyBloomFilter.NONE), stepSeconds),
                (_, answer) -> add.accept(query.cut(answer.routes())));
        session.keepJoin(routes.memoryBytes());
        return routes;
    }

    /** Passes on the sums that day files have of a time, and returns the sources that they lack. */
    private <T extends Cacheable> List<SourceSlice> readDayFiles(
            SumsQuery<T> query, ReadWindow time, Consumer<T> sums) throws InterruptedException {
        FactPlan plan = session.decide((planner, all) -> planner.sums(all, time));
        List<SourceSlice> rest = jobs.readSums(query, plan.sources(), (sum, _) -> sums.accept(sum));
        session.planning().report(rest.size() < plan.sources().size() ? plan.fromDayFiles() : plan);
        return rest;
    }

    /** Spans in memory are asked only for the wanted time, since they may have no facts yet. */
    private void ask(
            List<SourceSlice> sources,
            FactQuery ofBlocks,
            FactQuery ofOthers,
            BiConsumer<SourceSlice, FactResult> answers)
            throws InterruptedException {
        jobs.ask(source -> source.isBlock() ? ofBlocks : ofOthers, sources, answers);
    }
}
