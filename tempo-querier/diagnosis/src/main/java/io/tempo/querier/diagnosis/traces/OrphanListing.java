package io.tempo.querier.diagnosis.traces;

import io.tempo.core.index.file.Cacheable;
import io.tempo.querier.facts.FindSplitTraces;
import io.tempo.querier.facts.JoinQuery;
import io.tempo.querier.facts.ListOrphans;
import io.tempo.querier.facts.OrphanSpans;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.frontend.FactJobs;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.plan.FactPlan;
import io.tempo.querier.plan.JoinGroups;
import io.tempo.querier.plan.JoinStrategy;
import io.tempo.querier.plan.ReadBudget;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The spans of a {@link FactPlan} whose parent is not in the same source. They mark the traces that
 * may be split. Immutable, and equal only to itself.
 */
final class OrphanListing implements Cacheable {

    private final ReadWindow window;
    private final OrphanSpans orphans;
    private final List<OrphanSpans> byGroup;

    /** The listing if the orphans fit in memory, and their ratio to those that fit. */
    private record Attempt(Optional<OrphanListing> listing, double excess) {}

    private OrphanListing(ReadWindow window, OrphanSpans orphans, List<OrphanSpans> byGroup) {
        this.window = window;
        this.orphans = orphans;
        this.byGroup = byGroup;
    }

    /** Lists the orphans, and again for a smaller share of the traces if they exceed the memory. */
    static OrphanListing read(DiagnosisSession session, FactReader reader)
            throws InterruptedException {
        FactPlan plan = reader.plan();
        if (plan.join() == JoinStrategy.Simple.NONE) {
            return new OrphanListing(plan.window(), OrphanSpans.of(List.of()), List.of());
        }
        long fitting =
                Math.min(
                        ReadBudget.MAX_ORPHANS,
                        session.queries().maxJoinBytes()
                                / ReadBudget.JOINS_PER_REQUEST
                                / ReadBudget.BYTES_PER_ORPHAN);
        ReadWindow window = plan.window();
        for (boolean withRoots = plan.isSmall() && !window.onlyErrors(); ; withRoots = false) {
            ListOrphans query = new ListOrphans(window, withRoots);
            List<SourceSlice> rowGroups = plan.rowGroups(window, true);
            Attempt attempt =
                    plan.join() instanceof JoinGroups groups
                            ? listInQueriers(session, query, groups.divide(rowGroups), fitting)
                            : listInFrontend(session, reader, query, rowGroups, fitting);
            if (attempt.listing.isPresent()) {
                return attempt.listing.get();
            }
            window = withRoots ? window : window.withShare(0.9 * window.share() / attempt.excess);
        }
    }

    private static Attempt listInFrontend(
            DiagnosisSession session,
            FactReader reader,
            ListOrphans query,
            List<SourceSlice> rowGroups,
            long fitting)
            throws InterruptedException {
        JoinQuery.Reducer<FindSplitTraces.Result> reducer =
                new FindSplitTraces(query, fitting).begin();
        long[] bytes = {0};
        long[] failing = {0};
        reader.ask(
                query,
                rowGroups,
                (_, result) -> {
                    failing[0] += ListOrphans.countFailing(result.list());
                    session.holdJoin(bytes[0] += reducer.add(0, 0, result));
                });
        FindSplitTraces.Result found = reducer.finish();
        long needed =
                ReadBudget.BYTES_PER_ORPHAN * found.rows()
                        + ReadBudget.BYTES_PER_FAILING_ORPHAN * failing[0];
        double excess =
                Math.max(
                        (double) found.rows() / (double) fitting,
                        (double) (ReadBudget.JOINS_PER_REQUEST * needed)
                                / (double) session.queries().maxJoinBytes());
        return new Attempt(
                found.orphans()
                        .filter(_ -> excess <= 1)
                        .map(all -> new OrphanListing(query.window(), all, List.of())),
                excess);
    }

    /** Only Bloom filters and keys stay in the frontend, so more orphans fit in all. */
    private static Attempt listInQueriers(
            DiagnosisSession session,
            ListOrphans query,
            List<List<SourceSlice>> groups,
            long fittingHere)
            throws InterruptedException {
        // A job's message also has the keys of the traces that pass the filter.
        long perGroup = Math.min(fittingHere, ReadBudget.MAX_ORPHANS / 2);
        long inAll =
                session.queries().maxJoinBytes()
                        / ReadBudget.JOINS_PER_REQUEST
                        / FindSplitTraces.ROW_BYTES;
        List<OrphanSpans> byGroup =
                new ArrayList<>(Collections.nCopies(groups.size(), OrphanSpans.of(List.of())));
        LongSummaryStatistics rows = new LongSummaryStatistics();
        List<FactJobs.Join<FindSplitTraces.Result>> joins = new ArrayList<>();
        for (int i = 0; i < groups.size(); i++) {
            int group = i;
            Consumer<FindSplitTraces.Result> result =
                    found -> {
                        rows.accept(found.rows());
                        if (found.orphans().isPresent() && rows.getSum() <= inAll) {
                            byGroup.set(group, found.orphans().get());
                        }
                    };
            if (!groups.get(group).isEmpty()) {
                joins.add(
                        new FactJobs.Join<>(
                                new FindSplitTraces(query, perGroup), groups.get(group), result));
            }
        }
        session.facts().join(joins);
        double excess =
                Math.max(
                        (double) rows.getMax() / (double) perGroup,
                        (double) rows.getSum() / (double) inAll);
        return new Attempt(
                rows.getMax() <= perGroup && rows.getSum() <= inAll
                        ? Optional.of(
                                new OrphanListing(
                                        query.window(),
                                        OrphanSpans.ofGroups(byGroup),
                                        List.copyOf(byGroup)))
                        : Optional.empty(),
                excess);
    }

    /** Returns the traces that were examined, which may be a smaller share than was planned. */
    ReadWindow window() {
        return window;
    }

    OrphanSpans orphans() {
        return orphans;
    }

    /** Returns the orphans of each of the {@link JoinGroups}; empty if the frontend joins. */
    List<OrphanSpans> byGroup() {
        return byGroup;
    }

    @Override
    public long memoryBytes() {
        return orphans.memoryBytes() + byGroup.stream().mapToLong(OrphanSpans::memoryBytes).sum();
    }
}
