package io.tempo.querier.frontend;

import com.google.common.collect.Iterables;
import com.google.common.primitives.Ints;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.index.search.IndexPredicates;
import io.tempo.core.index.search.IndexSearch.Window;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TopTraces;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.search.TracePosition;
import io.tempo.querier.frontend.index.BlockSelection;
import io.tempo.querier.frontend.split.SplitTraces;
import io.tempo.querier.job.IndexQuery;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.plan.Coverage;
import io.tempo.querier.plan.JoinStrategy;
import io.tempo.querier.plan.ReadPlanner;
import io.tempo.querier.plan.TraceQlPlan;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs one search, or one page of it. Only the thread that runs the query may use this class.
 *
 * <p>Most searches test single spans and want the newest traces. A trace then matches if one of its
 * fragments does, and the trace cannot start later than that fragment. So these searches scan
 * fragments, and {@link MatchCompleter} fetches the remaining spans only for the few newest traces.
 * If a completed trace no longer matches or turns out to be older, the search continues from where
 * it stopped. After two such rounds, it switches to joining split traces before the scan, unless it
 * reads only a subset of the row groups. All other searches find and join the {@link SplitTraces}
 * before they scan.
 */
final class SearchRun {
    /** Each step looks for split traces in this many times as much data as the one before. */
    private static final int GROWTH = 4;

    /** A later round takes up to this many traces more than the limit. */
    private static final int MAX_EXTRA_TRACES = 1024;

    /** Limits the early jobs for an exact word, whose rows are scanned again later. */
    private static final int MAX_EXACT_JOBS = 8;

    private final QuerySession session;
    private final SearchTask asked;
    private final SearchPage page;
    private final PartialResultListener<SearchAnswer> partial;
    private final MatchCompleter wholeTraces;
    private final TraceOrder order;

    /** The plan of each round so far. */
    private final List<TraceQlPlan> plans = new ArrayList<>();

    private volatile long floorNanos;

    /**
     * The result so far, including the traces that earlier pages have shown and that sort before
     * its end.
     */
    private final TopTraces answer;

    private final int capacity;
    private final Set<TraceId> judged = new HashSet<>();

    SearchRun(
            QuerySession session,
            SearchTask asked,
            SearchPage page,
            PartialResultListener<SearchAnswer> partial) {
        this.session = session;
        this.asked = asked;
        this.page = page;
        this.partial = partial;
        this.wholeTraces = new MatchCompleter(session, asked, page.after());
        this.order = asked.order();

        this.capacity = Ints.saturatedCast((long) asked.limits().traces() + page.shown().size());
        this.answer = new TopTraces(order, capacity, () -> floorNanos, Long.MAX_VALUE);
    }

    /** Runs the search; the answer says where the next page begins only if {@code isPaged}. */
    SearchAnswer run(boolean isPaged) throws InterruptedException {
        Optional<TracePosition> position = page.after();
        long moment = Long.MAX_VALUE;
        for (int extra = 0; ; extra = Math.min(MAX_EXTRA_TRACES, GROWTH * (extra + 1))) {
            SearchTask task = asked.after(position, page.shown().size() + extra);
            TopTraces round =
                    new TopTraces(
                            order, task.limits().traces(), answer::thresholdNanos, Long.MAX_VALUE);
            SearchMerger merger = new SearchMerger(task, round, session.sources());
            scan(task, merger, extra == 0 ? round : answer);
            merger.readDeferred(session);
            moment = Math.min(moment, merger.moment());
            List<TopTraces.Kept> found = round.kept();
            add(found, merger);
            if (found.size() < task.limits().traces() || endsBy(positionOf(found.getLast()))) {
                return finish(moment, isPaged);
            }
            position = Optional.of(positionOf(found.getLast()));
            session.ranAgain("traces fell back or dropped out once they were whole");
        }
    }

    private void scan(SearchTask task, SearchMerger merger, TopTraces streamed)
            throws InterruptedException {
        List<PlannedJob> scans = plan(task);
        if (joinsAfterScan()) {
            Optional<IndexPredicate> exact =
                    task.fragmentFilters().stream()
                            .filter(_ ->
                                    partial.areWanted() && task.usesIndex() && task.since() == 0)
                            .flatMap(filter -> IndexPredicates.ofExactWord(filter).stream())
                            .findFirst();
            if (exact.isPresent()) {
                // A word may be a part of any value, but an ID is usually a whole value.
                List<PlannedJob> local = inLocalBlocks(task, exact.get(), scans);
                runJobs(
                        Stream.concat(local.stream(), inStoredBlocks(task, exact.get())).toList(),
                        merger,
                        streamed);
                if (streamed.size() > 0) {
                    partial.changedNotably(() -> partialResult(streamed));
                }
                scans = scans.stream().filter(job -> !local.contains(job)).toList();
            }
            runJobs(scans, merger, streamed);
            return;
        }
        SplitTraces split =
                new SplitTraces(
                        new SessionSplitContext(session),
                        task.since() == 0 ? task : task.among(arrived()));
        long step = order == TraceOrder.NEWEST ? 1 : Integer.MAX_VALUE;
        do {
            List<PlannedJob> joins = split.findMore(Ints.saturatedCast(step), merger::needs);
            Map<Boolean, List<PlannedJob>> ready = split.byKnown(scans);
            runJobs(ready.get(true).stream().flatMap(split::without).toList(), merger, streamed);
            // Join after the scans, since most split traces then rank too low, or are known not to
            // match.
            runJobs(merger.narrow(joins), merger, streamed);
            scans = ready.get(false);
            split.release(scans);
            step *= GROWTH;
        } while (!split.isComplete());
    }

    private List<PlannedJob> plan(SearchTask task) throws InterruptedException {
        boolean isFollowed = task.since() != 0;
        BlockSelection selection =
                session.selector().select(isFollowed ? List.of() : session.blocks(), task);
        List<PlannedJob> scans =
                isFollowed ? session.arrivals(task) : session.newestFirst(task, selection);
        // Every round has the same limit, which is that of the page.
        TraceQlPlan plan =
                ReadPlanner.DEFAULT.search(
                        asked.after(page.after(), 0), scans, selection::longestNanos, plans);
        session.query().explanation().planned(plan);
        plans.add(plan);
        floorNanos = plan.coverage() instanceof Coverage.Newest newest ? newest.floorNanos() : 0;
        return isFollowed ? plan.scans() : DeferredMatches.allowedIn(plan.scans(), task);
    }

    private boolean joinsAfterScan() {
        return plans.getLast().join() == JoinStrategy.Simple.AFTER_SCAN;
    }

    /** Returns the first scans of local blocks whose value index contains a value. */
    private List<PlannedJob> inLocalBlocks(
            SearchTask task, IndexPredicate value, List<PlannedJob> scans)
            throws InterruptedException {
        BlockSelection selection = session.selector().allLocal(session.recent(), task);
        session.selector().narrow(selection, new IndexQuery.Match(Window.NONE, value));
        Predicate<BlockMeta> hasValue =
                block -> selection.isIndexed(block) && selection.isScanned(block);
        return scans.stream()
                .filter(job -> job.job().scope().block().filter(hasValue).isPresent())
                .limit(MAX_EXACT_JOBS)
                .toList();
    }

    /**
     * Returns further jobs, on the first stripes of stored blocks whose value index contains a
     * value.
     */
    private Stream<PlannedJob> inStoredBlocks(SearchTask task, IndexPredicate value)
            throws InterruptedException {
        BlockSelection selection = session.selector().all(session.blocks(), task);
        session.selector()
                .narrow(selection, new IndexQuery.Match(task.window(), value, true, false));
        return JobPlanner.plan(session.sources(), task, 1, 1).stream()
                .filter(job ->
                        job.job().scope() instanceof JobScope.StoredBlock block
                                && selection.isIndexed(block.meta()))
                .flatMap(job -> selection.cut(job).stream())
                .limit(MAX_EXACT_JOBS);
    }

    private Predicate<TraceId> arrived() {
        List<Predicate<TraceId>> ofTenants =
                session.sources().stream()
                        .map(sources -> sources.since(asked.since()).traces())
                        .toList();
        return id -> Iterables.any(ofTenants, arrived -> arrived.test(id));
    }

    private void runJobs(List<PlannedJob> jobs, SearchMerger merger, TopTraces streamed)
            throws InterruptedException {
        session.run(asked, jobs, merger, _ -> partial.changed(() -> partialResult(streamed)));
    }

    private SearchAnswer partialResult(TopTraces streamed) {
        return new SearchAnswer(unshown(streamed.kept()), session.work(), 0, Optional.empty());
    }

    /**
     * Adds traces to the result, unless their other fragments show that they do not belong there.
     */
    private void add(List<TopTraces.Kept> found, SearchMerger merger) throws InterruptedException {
        List<TopTraces.Kept> fresh =
                found.stream().filter(trace -> judged.add(trace.best().traceId())).toList();
        // A fragment may have reached a live-store after the split traces were found.
        List<TopTraces.Kept> doubtful =
                fresh.stream()
                        .filter(trace ->
                                joinsAfterScan()
                                        || page.after().isPresent()
                                        || merger.isOfLiveStore(trace.best().traceId()))
                        .toList();
        Map<TraceId, List<TraceMatch>> whole = wholeTraces.of(doubtful, !joinsAfterScan());
        for (TopTraces.Kept trace : fresh) {
            List<TraceMatch> matches = whole.get(trace.best().traceId());
            // With a filter on single spans, only a trace that could not be read has no match.
            if (matches == null || (matches.isEmpty() && !asked.needsWholeTraces())) {
                matches = Stream.of(trace.best(), trace.merged()).distinct().toList();
            } else if (matches.stream().anyMatch(this::isOnEarlierPage)) {
                continue;
            }
            matches.forEach(answer::add);
        }
        session.hold(answer.memoryBytes());
    }

    private boolean isOnEarlierPage(TraceMatch match) {
        return page.after().filter(end -> !order.isAfter(TracePosition.of(match), end)).isPresent();
    }

    /** Whether no trace after a position can enter the answer. */
    private boolean endsBy(TracePosition position) {
        return answer.size() == capacity
                && (order == TraceOrder.RANDOM
                        || !order.isAfter(positionOf(answer.kept().getLast()), position));
    }

    private static TracePosition positionOf(TopTraces.Kept trace) {
        return TracePosition.of(trace.best());
    }

    private List<TraceMatch> unshown(List<TopTraces.Kept> found) {
        return found.stream()
                .map(TopTraces.Kept::merged)
                .filter(trace -> !page.hasShown(trace.traceId()))
                .limit(asked.limits().traces())
                .sorted(order.comparator())
                .toList();
    }

    private SearchAnswer finish(long moment, boolean isPaged) {
        // A whole trace can start before the floor although its matching fragment does not. It
        // belongs to a later page: newer traces may be in the blocks that were not scanned.
        List<TopTraces.Kept> found =
                answer.kept().stream()
                        .filter(trace ->
                                Long.compareUnsigned(trace.best().startNanos(), floorNanos) >= 0)
                        .toList();
        List<TraceMatch> traces = unshown(found);
        Set<TraceId> ids = traces.stream().map(TraceMatch::traceId).collect(Collectors.toSet());
        List<TracePosition> done =
                found.stream()
                        .map(SearchRun::positionOf)
                        .takeWhile(trace ->
                                ids.contains(trace.traceId()) || page.hasShown(trace.traceId()))
                        .toList();
        boolean isFull = found.size() == capacity || done.size() < found.size();
        boolean endsAtFloor = !isFull && floorNanos > 0;
        Coverage coverage = plans.getLast().coverage();
        if (endsAtFloor || coverage instanceof Coverage.Subset) {
            coverage.warning().ifPresent(warning -> session.leftOut(0, warning));
        }
        Optional<SearchPage> next = Optional.empty();
        if (isPaged && (isFull || endsAtFloor)) {
            next =
                    Optional.of(
                            isFull
                                    ? page.next(order, done, traces)
                                    : page.before(floorNanos, traces));
        }
        return new SearchAnswer(traces, session.work(), moment, next);
    }
}
