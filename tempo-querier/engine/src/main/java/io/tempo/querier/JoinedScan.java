package io.tempo.querier;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.search.MatchingTraces;
import io.tempo.core.search.SearchRequest;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.split.JoinedTable;
import io.tempo.core.split.SplitTraceBatches;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.TableVisitor;
import io.tempo.querier.job.Task;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * Evaluates a job's query on split traces after their fragments have been joined. It processes the
 * traces in batches. Not thread-safe.
 */
final class JoinedScan implements SplitTraceBatches.Visitor {
    /**
     * A search begins with its limit of traces if these are at most one in this many of a batch.
     */
    private static final int FIRST_PART = 8;

    private final Task.OfTables<?> task;
    private final TableVisitor<?> visitor;
    private final JobResources job;
    private final List<SplitTraceBatches.Share> shares;
    private final SearchStats stats;
    private final ReadErrors unreadable;
    private final List<MatchingTraces> fragmentFilters;

    JoinedScan(
            Task.OfTables<?> task,
            TableVisitor<?> visitor,
            JobResources job,
            List<SplitTraceBatches.Share> shares,
            SearchStats stats,
            ReadErrors unreadable) {
        this.task = task;
        this.visitor = visitor;
        this.job = job;
        this.shares = shares;
        this.stats = stats;
        this.unreadable = unreadable;
        this.fragmentFilters = FragmentPrefilter.filtersOf(task);
    }

    @Override
    public boolean needsAttributes() {
        return visitor.needsAttributes();
    }

    @Override
    public ReadThrottle nextBatch() {
        job.end();
        job.begin(MemoryCategory.FETCH, 0);
        return job;
    }

    @Override
    public IntPredicate wanted(TraceTable traces) {
        long[] starts = traces.numbers(NumberField.TRACE_START);
        long[] durations = traces.numbers(NumberField.TRACE_DURATION);
        SearchRequest window =
                new SearchRequest(task.startNanos(), task.endNanos(), 0, job::isCancelled);
        // Log records widen the stored times, which then only bound the true ones.
        boolean areExact = !traces.mayHaveLogRecords();
        return t ->
                window.overlaps(starts[t], durations[t])
                        && (!areExact || visitor.wants(traces.traceId(t), starts[t], durations[t]));
    }

    @Override
    public void visit(JoinedTable all, long bytes) {
        job.begin(MemoryCategory.SCAN, bytes);
        if (task instanceof SearchTask search
                && search.order() == TraceOrder.NEWEST
                && all.traceCount() / FIRST_PART > search.limits().traces()) {
            // The newest traces often fill the answer, and the pages of the others are never read.
            long[] starts = all.numbers(NumberField.TRACE_START);
            long least =
                    Arrays.stream(starts, 0, all.traceCount())
                            .sorted()
                            .skip(all.traceCount() - search.limits().traces())
                            .findFirst()
                            .orElseThrow();
            judge(all.where(trace -> starts[trace] >= least), new SearchStats());
            judge(all.where(wanted(all).and(trace -> starts[trace] < least)), stats);
        } else {
            judge(all, stats);
        }
    }

    private void judge(JoinedTable all, SearchStats stats) {
        JoinedTable traces = all;
        for (MatchingTraces filter : fragmentFilters) {
            traces = traces.whereAnyFragment(filter.columns(traces), filter::find);
        }
        if (traces.traceCount() > 0 && (!traces.isRemote() || visitor.readAhead(traces, true))) {
            visitor.visit(traces, stats);
        } else {
            stats.add(0, 0, all.bytesRead());
        }
    }

    @Override
    public void tooLarge(TraceId trace) throws IOException {
        for (MatchingTraces filter : fragmentFilters) {
            if (!mayPass(TraceIds.of(List.of(trace)), filter)) {
                return;
            }
        }
        unreadable.add(
                "trace %s is too large to be assembled from its parts".formatted(trace.toHex()));
    }

    /**
     * Tests a trace fragment by fragment, so that it makes only those answers partial that it may
     * be in.
     */
    private boolean mayPass(TraceIds trace, MatchingTraces filter) throws IOException {
        for (SplitTraceBatches.Share share : shares) {
            if (share.traces().contains(trace.last())) {
                Optional<List<TraceTable>> fragments = share.source().fragments(trace, nextBatch());
                if (fragments.isEmpty()
                        || fragments.get().stream()
                                .anyMatch(fragment -> !filter.find(fragment).isEmpty())) {
                    return true;
                }
            }
        }
        return false;
    }
}
