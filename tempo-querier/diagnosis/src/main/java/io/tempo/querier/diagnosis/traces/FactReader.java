package io.tempo.querier.diagnosis.traces;

import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.index.file.Cacheable;
import io.tempo.core.split.SourceId;
import io.tempo.querier.facts.CountTraces;
import io.tempo.querier.facts.FactQuery;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.facts.JoinQuery;
import io.tempo.querier.facts.JoinResult;
import io.tempo.querier.facts.OrphanSpans;
import io.tempo.querier.facts.TraceCounts;
import io.tempo.querier.facts.frontend.FactJobs;
import io.tempo.querier.facts.plan.FactPlan;
import io.tempo.querier.facts.plan.JoinGroups;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.SelectedTraces;
import io.tempo.querier.frontend.split.SharedJoinCache;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.plan.JoinStrategy;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Executes a {@link FactPlan}: it runs queries on the row groups that the plan selects. It finds
 * and joins the split traces of these row groups only once, so requests with different filters can
 * share one reader. Not thread-safe.
 */
public final class FactReader {

    private final DiagnosisSession session;
    private final FactPlan plan;
    private OrphanListing listing;
    private JoinedSplitTraces joined;

    /** Equal for readers of the same traces from the same sources. */
    record Key(ReadWindow window, JoinStrategy join, List<SourceId> sources) {}

    /** The key of a listing that requests share. */
    private record SharedKey(ReadWindow window, JoinStrategy join, boolean isSmall) {}

    /** A join is valid only with the very listing from which it was made. */
    private record JoinKey(OrphanListing listing, int unsureTraces) {}

    FactReader(DiagnosisSession session, FactPlan plan) {
        this.session = session;
        this.plan = plan;
    }

    /** Returns what is read; {@link #listing} may find that fewer traces can be joined. */
    public FactPlan plan() {
        return plan;
    }

    Key key() {
        return new Key(
                plan.window(), plan.join(), plan.sources().stream().map(SourceSlice::id).toList());
    }

    /** Returns the row groups in and near a window. */
    public List<SourceSlice> rowGroupsNear(ReadWindow window) {
        return plan.rowGroups(window, true);
    }

    /** Runs a query on all row groups in its time range, and passes on the result of each job. */
    public void ask(
            FactQuery query, boolean withNeighbours, BiConsumer<SourceSlice, FactResult> results)
            throws InterruptedException {
        ask(query, plan.rowGroups(query.window(), withNeighbours), results);
    }

    /** Runs a query on some row groups. */
    void ask(
            FactQuery query,
            List<SourceSlice> rowGroups,
            BiConsumer<SourceSlice, FactResult> results)
            throws InterruptedException {
        Function<SourceSlice, FactQuery> exact =
                listing == null ? _ -> query : listing.narrow(query);
        List<SourceSlice> again = new ArrayList<>();
        session.facts()
                .ask(
                        source -> FullyCoveredBlocks.queryFor(source, exact.apply(source), plan),
                        rowGroups,
                        (source, result) -> {
                            if (FullyCoveredBlocks.serves(result, query)) {
                                results.accept(source, result);
                            } else {
                                again.add(source);
                            }
                        });
        session.facts().ask(exact, again, results);
    }

    /** Counts the selected traces that lie in one block, which needs no join. */
    double countUnsplit(SelectedTraces selected, CountSpec spec) throws InterruptedException {
        CountSpec ofTraces = spec.of(CountKey.Kind.TRACE);
        TraceCounts whole = new TraceCounts(ofTraces, session.countBudget());
        ask(
                new CountTraces(selected, ofTraces, List.of(), false, false),
                false,
                (_, result) -> whole.add(result));
        return whole.strata().traces();
    }

    /** Returns whether queriers join the split traces, so that {@link #joined} has only a few. */
    boolean isJoinedInQueriers() {
        return plan.join() instanceof JoinGroups;
    }

    /**
     * Runs a job for each of the {@link JoinGroups}, on the row groups in and near a window.
     *
     * @param queries gives the query of a group from its orphans; empty if it needs no job
     * @param results takes each result with the row groups of its job
     */
    <R extends JoinResult> void join(
            ReadWindow window,
            Function<OrphanSpans, Optional<JoinQuery<R>>> queries,
            BiConsumer<List<SourceSlice>, R> results)
            throws InterruptedException {
        if (!(plan.join() instanceof JoinGroups groups)) {
            return;
        }
        List<List<SourceSlice>> rowGroups = groups.divide(rowGroupsNear(window));
        List<FactJobs.Join<R>> joins = new ArrayList<>();
        for (int group = 0; group < groups.count(); group++) {
            List<SourceSlice> own = rowGroups.get(group);
            Optional<JoinQuery<R>> query = queries.apply(listing().byGroup().get(group));
            if (query.isPresent() && !own.isEmpty()) {
                joins.add(
                        new FactJobs.Join<>(
                                query.get(), own, result -> results.accept(own, result)));
            }
        }
        session.facts().join(joins);
    }

    /**
     * Works like {@link #join}, for some of the split traces. A group without any needs no job.
     *
     * @param wantedOrphans gives the wanted orphans of a group
     * @param queries gives the query of a group from all its orphans and the wanted ones
     */
    <R extends JoinResult> void joinSelected(
            ReadWindow window,
            UnaryOperator<OrphanSpans> wantedOrphans,
            BiFunction<OrphanSpans, OrphanSpans, JoinQuery<R>> queries,
            BiConsumer<List<SourceSlice>, R> results)
            throws InterruptedException {
        join(
                window,
                group ->
                        Optional.of(wantedOrphans.apply(group))
                                .filter(wanted -> wanted.count() > 0)
                                .map(wanted -> queries.apply(group, wanted)),
                results);
    }

    /**
     * Returns the orphans that mark the split traces. The first call runs jobs, unless it is
     * shared.
     */
    OrphanListing listing() throws InterruptedException {
        if (listing == null) {
            listing =
                    shared(
                            new SharedKey(plan.window(), plan.join(), plan.isSmall()),
                            OrphanListing.class,
                            () -> OrphanListing.read(session, this));
            session.keepJoin(listing.memoryBytes());
            if (listing.window().share() < plan.window().share()) {
                session.planning().report(plan.withShare(listing.window().share()));
            }
        }
        return listing;
    }

    /** Returns the split traces. The first call runs jobs, unless the join is shared. */
    JoinedSplitTraces joined() throws InterruptedException {
        if (joined == null) {
            int unsure = plan.unsureTraces(session.budget());
            joined =
                    shared(
                            new JoinKey(listing(), unsure),
                            JoinedSplitTraces.class,
                            () -> JoinedSplitTraces.read(session, this, unsure));
            session.keepJoin(joined.memoryBytes());
        }
        return joined;
    }

    private <T extends Cacheable> T shared(
            Record key, Class<T> type, SharedJoinCache.Joining<T> making)
            throws InterruptedException {
        return plan.join() != JoinStrategy.Simple.NONE
                ? session.shared(key, plan.sources(), type, making)
                : making.join();
    }

    /** Returns whether other requests for the same range get the same listing and join. */
    boolean sharesJoin() {
        return session.shares(plan.sources());
    }
}
