package io.tempo.querier.diagnosis.traces;

import io.tempo.core.facts.PackedColumns;
import io.tempo.core.index.file.Cacheable;
import io.tempo.core.model.HashRange;
import io.tempo.core.split.SourceId;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.facts.FactQuery;
import io.tempo.querier.facts.FindSplitTraces;
import io.tempo.querier.facts.ListOrphans;
import io.tempo.querier.facts.OrphanSelection;
import io.tempo.querier.facts.OrphanSpans;
import io.tempo.querier.facts.frontend.FactJobs;
import io.tempo.querier.facts.plan.FactPlan;
import io.tempo.querier.facts.plan.JoinGroups;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.plan.JoinStrategy;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Lists the orphans in the sources of a {@link FactPlan}. An orphan is a span whose parent is not
 * in the same source, so its trace may be split. Immutable. Instances are compared by identity.
 */
final class OrphanListing implements Cacheable {

    private final ReadWindow window;
    private final OrphanSpans orphans;
    private final List<OrphanSpans> byGroup;

    /** The group of each source that needs only the orphans of that group. */
    private final Map<SourceId, Integer> groups;

    /** The listing if the orphans fit in memory, and their ratio to those that fit. */
    private record Attempt(Optional<OrphanListing> listing, double excess) {}

    /** The result of one job. */
    private record Listed(SourceSlice source, PackedColumns rows) {
        boolean hasRange() {
            return !source.hashRange().equals(HashRange.ALL);
        }
    }

    private OrphanListing(
            ReadWindow window,
            OrphanSpans orphans,
            List<OrphanSpans> byGroup,
            Map<SourceId, Integer> groups) {
        this.groups = groups;
        this.window = window;
        this.orphans = orphans;
        this.byGroup = byGroup;
    }

    /** Lists the orphans, and again for a smaller share of the traces if they exceed the memory. */
    static OrphanListing read(DiagnosisSession session, FactReader reader)
            throws InterruptedException {
        FactPlan plan = reader.plan();
        if (plan.join() == JoinStrategy.Simple.NONE) {
            return new OrphanListing(plan.window(), OrphanSpans.of(List.of()), List.of(), Map.of());
        }
        long fitting =
                Math.min(
                        ReadBudget.MAX_ORPHANS,
                        session.queries().maxJoinBytes()
                                / ReadBudget.JOINS_PER_REQUEST
                                / ReadBudget.BYTES_PER_ORPHAN);
        ReadWindow window = plan.window();
        if (window.skipsSuccesses()) {
            return ofFailures(session, reader, fitting);
        }
        for (boolean withRoots = plan.isSmall() && !window.onlyErrors(); ; withRoots = false) {
            ListOrphans query = new ListOrphans(window, withRoots);
            List<SourceSlice> rowGroups = plan.rowGroups(window, true);
            Attempt attempt =
                    plan.join() instanceof JoinGroups groups
                            ? listInQueriers(session, query, groups, rowGroups, fitting)
                            : listInFrontend(session, reader, query, rowGroups, fitting);
            if (attempt.listing.isPresent()) {
                return attempt.listing.get();
            }
            window = withRoots ? window : window.withShare(0.9 * window.share() / attempt.excess);
        }
    }

    /**
     * Lists the orphans of the traces with errors. An orphan's own fragment may have none, so these
     * traces are listed first. If they exceed the memory, the listing has the share 0.
     */
    private static OrphanListing ofFailures(
            DiagnosisSession session, FactReader reader, long fitting) throws InterruptedException {
        ReadWindow window = reader.plan().window();
        ReadWindow errors =
                DiagnosisFilter.around(window)
                        .window()
                        .ofAll(ReadWindow.Content.FRAGMENTS_WITH_ERRORS);
        long most =
                fitting
                        * ReadBudget.BYTES_PER_ORPHAN
                        / (ReadBudget.BYTES_PER_ORPHAN + ReadBudget.BYTES_PER_FAILING_ORPHAN);
        OrphanSelection selection = new OrphanSelection();
        // Every fragment has a root or an orphan, so this lists all that have errors.
        for (ListOrphans query :
                List.of(new ListOrphans(errors, true), new ListOrphans(window, false))) {
            reader.ask(
                    query,
                    true,
                    (_, result) -> {
                        if (selection.size() <= most && query.withRoots()) {
                            selection.addFailing(result.list());
                        } else if (selection.size() <= most) {
                            selection.add(result.list());
                        }
                        session.holdJoin(selection.memoryBytes());
                    });
            if (selection.size() > most) {
                return new OrphanListing(
                        window.withShare(0), OrphanSpans.of(List.of()), List.of(), Map.of());
            }
        }
        return new OrphanListing(window, selection.orphans(), List.of(), Map.of());
    }

    private static Attempt listInFrontend(
            DiagnosisSession session,
            FactReader reader,
            ListOrphans query,
            List<SourceSlice> rowGroups,
            long fitting)
            throws InterruptedException {
        List<Listed> lists = new ArrayList<>();
        long[] rows = {0};
        long[] failing = {0};
        reader.ask(
                query,
                rowGroups,
                (source, result) -> {
                    failing[0] += ListOrphans.countFailing(result.list());
                    rows[0] += result.list().rows();
                    if (rows[0] <= fitting) {
                        lists.add(new Listed(source, result.list()));
                        session.holdJoin(FindSplitTraces.ROW_BYTES * rows[0]);
                    }
                });
        long needed =
                ReadBudget.BYTES_PER_ORPHAN * rows[0]
                        + ReadBudget.BYTES_PER_FAILING_ORPHAN * failing[0];
        double excess =
                Math.max(
                        (double) rows[0] / (double) fitting,
                        (double) (ReadBudget.JOINS_PER_REQUEST * needed)
                                / (double) session.queries().maxJoinBytes());
        return new Attempt(
                rows[0] <= fitting && excess <= 1
                        ? Optional.of(divided(query.window(), lists, rows[0]))
                        : Optional.empty(),
                excess);
    }

    /**
     * Divides the orphans by the hash ranges of blocks. Those of sources without a range, such as
     * recent data, are in every group, so there are only as many groups as double their memory.
     */
    private static OrphanListing divided(ReadWindow window, List<Listed> lists, long rows) {
        long shared =
                lists.stream()
                        .filter(one -> !one.hasRange())
                        .mapToLong(one -> one.rows.rows())
                        .sum();
        JoinStrategy division =
                JoinGroups.ofBlocks(
                        lists.stream().filter(Listed::hasRange).map(Listed::source).toList(),
                        (int) (rows / Math.max(1, shared)));
        OrphanSpans all = orphansOf(lists, _ -> true);
        if (!(division instanceof JoinGroups groups)) {
            return new OrphanListing(window, all, List.of(), Map.of());
        }
        List<OrphanSpans> byGroup =
                IntStream.range(0, groups.count())
                        .mapToObj(group ->
                                orphansOf(
                                        lists,
                                        one ->
                                                !one.hasRange()
                                                        || groups.groupOf(one.source) == group))
                        .toList();
        return new OrphanListing(window, all, byGroup, groups.bySource());
    }

    private static OrphanSpans orphansOf(List<Listed> lists, Predicate<Listed> wanted) {
        return OrphanSpans.of(lists.stream().filter(wanted).map(Listed::rows).toList());
    }

    /** Only Bloom filters and keys stay in the frontend, so more orphans fit in all. */
    private static Attempt listInQueriers(
            DiagnosisSession session,
            ListOrphans query,
            JoinGroups plan,
            List<SourceSlice> rowGroups,
            long fittingHere)
            throws InterruptedException {
        List<List<SourceSlice>> groups = plan.divide(rowGroups);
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
                                        List.copyOf(byGroup),
                                        plan.bySource()))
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

    /** Returns a query for each source, with only the split traces that it can have. */
    Function<SourceSlice, FactQuery> narrow(FactQuery query) {
        List<FactQuery> narrowed = byGroup.stream().map(group -> group.narrow(query)).toList();
        return source -> {
            Integer group = groups.get(source.id());
            return group == null ? query : narrowed.get(group);
        };
    }

    /** Returns the orphans of each of the {@link JoinGroups}. */
    List<OrphanSpans> byGroup() {
        return byGroup;
    }

    @Override
    public long memoryBytes() {
        return orphans.memoryBytes() + byGroup.stream().mapToLong(OrphanSpans::memoryBytes).sum();
    }
}
