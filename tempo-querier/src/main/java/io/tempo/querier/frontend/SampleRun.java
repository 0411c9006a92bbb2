package io.tempo.querier.frontend;

import io.tempo.core.model.TraceId;
import io.tempo.core.search.TopTraces;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TraceOrder;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SearchTask;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Runs a search in {@link TraceOrder#RANDOM} order on only as much data as it needs. Blocks are
 * sorted by trace id, so a row group is a random sample of its block. Row groups are drawn in
 * rounds of growing size until enough traces match. Recent data that is not in blocks is always
 * read, and its traces are thinned to the same probability.
 */
final class SampleRun {

    /** The first round reads about so much, and at least so many row groups. */
    private static final long FIRST_BYTES = 32 << 20;

    private static final int FIRST_ROW_GROUPS = 8;
    private static final int GROWTH = 4;

    /** Multiples of the golden ratio spread the row groups of a block evenly. */
    private static final long GOLDEN_RATIO = 0x9e3779b97f4a7c15L;

    private final QuerySession session;
    private final SearchTask task;
    private final TopTraces recent;
    private final TopTraces stored;

    SampleRun(QuerySession session, SearchTask task) {
        this.session = session;
        this.task = task;
        this.recent = new TopTraces(task.order(), task.candidates(), () -> 0, Long.MAX_VALUE);
        this.stored = new TopTraces(task.order(), task.candidates(), () -> 0, Long.MAX_VALUE);
    }

    /**
     * Draws the sample.
     *
     * @param jobs one for each row group
     * @param maxShare of the stored data
     */
    SampleAnswer draw(List<PlannedJob> jobs, double maxShare, WholeTraces whole)
            throws InterruptedException {
        List<PlannedJob> rowGroups = jobs.stream().filter(job -> job.bytes() > 0).toList();
        run(jobs.stream().filter(job -> job.bytes() == 0).toList(), recent);
        double bytes = rowGroups.stream().mapToLong(PlannedJob::bytes).sum();
        double next = Math.max(FIRST_BYTES / bytes, (double) FIRST_ROW_GROUPS / rowGroups.size());
        double share = 0;
        while (share < maxShare && stored.size() < task.candidates()) {
            double from = share;
            double to = Math.min(maxShare, next);
            run(
                    rowGroups.stream().filter(job -> lot(job) >= from && lot(job) < to).toList(),
                    stored);
            share = to;
            next *= GROWTH;
        }
        return answer(share, whole);
    }

    private SampleAnswer answer(double share, WholeTraces whole) throws InterruptedException {
        Map<TraceId, SampleAnswer.Drawn> drawn = new HashMap<>();
        for (TraceMatch trace : recent.results()) {
            double key = TraceOrder.shareUpTo(trace.traceId()) / share;
            drawn.put(trace.traceId(), new SampleAnswer.Drawn(trace, key));
        }
        for (TraceMatch trace : stored.results()) {
            double key = TraceOrder.shareUpTo(trace.traceId());
            drawn.put(trace.traceId(), new SampleAnswer.Drawn(trace, key));
        }
        Comparator<SampleAnswer.Drawn> byKey = Comparator.comparingDouble(SampleAnswer.Drawn::key);
        List<TraceMatch> first =
                drawn.values().stream()
                        .filter(one -> one.key() <= 1)
                        .sorted(byKey)
                        .limit(task.candidates())
                        .map(SampleAnswer.Drawn::trace)
                        .toList();
        List<SampleAnswer.Drawn> joined =
                whole.of(first).stream()
                        .map(
                                trace ->
                                        new SampleAnswer.Drawn(
                                                trace, drawn.get(trace.traceId()).key()))
                        .sorted(byKey)
                        .toList();
        return new SampleAnswer(joined, share, session.work().unreadable());
    }

    /** A number from 0 to 1 that is the same for a row group in every query. */
    private static double lot(PlannedJob job) {
        long ofBlock = job.place().hashCode();
        return (((ofBlock + job.rowGroup()) * GOLDEN_RATIO) >>> 11) * 0x1p-53;
    }

    private void run(List<PlannedJob> jobs, TopTraces top) throws InterruptedException {
        session.run(
                jobs,
                new SearchMerger(task, top, session.sources()),
                session.config().search().concurrentJobs(),
                _ -> session.hold(recent.memoryBytes() + stored.memoryBytes()));
    }
}
