package io.tempo.querier;

import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.memory.Purpose;
import io.tempo.core.parquet.ReadGate;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobWork;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.TableVisitor;
import io.tempo.querier.job.Task;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;

/** The tables of one job, one after the other. For one thread. */
final class TableRun {

    /** What the table of live spans and a query's columns take for a span, beside the spans. */
    private static final long LIVE_SPAN_BYTES = 100;

    private final long began = System.nanoTime();
    private final TableVisitor<?> visitor;
    private final RunningJob job;
    private final ScanScheduler scheduler;
    private final SearchStats stats = new SearchStats();
    private final Unreadable unreadable = new Unreadable();
    private int tables;

    /** As {@link JobResult#starts}. */
    private Optional<Bounds> starts = Optional.empty();

    private TableRun(Task.OfTables<?> task, RunningJob job, ScanScheduler scheduler) {
        this.visitor = task.begin(job);
        this.job = job;
        this.scheduler = scheduler;
    }

    /**
     * Looks at the tables of a job.
     *
     * @param visits visits them
     */
    static JobResult of(
            Task.OfTables<?> task, RunningJob job, ScanScheduler scheduler, Consumer<TableRun> visits) {
        TableRun run = new TableRun(task, job, scheduler);
        visits.accept(run);
        return run.result();
    }

    /** Makes a table whose reads pass a gate. */
    @FunctionalInterface
    interface Opener {
        TraceTable open(ReadGate gate) throws IOException;
    }

    /** As {@link TableVisitor#isPast}. */
    boolean isPast(long endNanos) {
        return visitor.isPast(endNanos);
    }

    void visit(RecentPart part) {
        if (isPast(part.endNanos())) {
            return;
        }
        switch (part) {
            case LivePart live -> scanOrDivide(_ -> live.table(), LIVE_SPAN_BYTES * live.spanCount(), false);
            case BlockPart block ->
                    visit(new Scope.LocalBlock(block, 0, block.rowGroupCount()));
        }
    }

    void visit(Scope.LocalBlock local) {
        for (int g = local.fromRowGroup(); g < local.toRowGroup(); g++) {
            int rowGroup = g;
            scan(gate -> local.part().reader().table(rowGroup, gate));
        }
    }

    /**
     * Looks at a table, if it can still change the answer. Memory for its decoded columns is taken
     * only when their bytes have arrived.
     *
     * @throws CancellationException if the job was cancelled
     */
    void scan(Opener opener) {
        int parts = scanOrDivide(opener, 0, true);
        for (int i = 0; i < parts; i++) {
            int part = i;
            scanOrDivide(gate -> part(opener.open(gate), part, parts), 0, false);
        }
    }

    private static TraceTable part(TraceTable table, int part, int parts) {
        long traces = table.traceCount();
        return table.part((int) (traces * part / parts), (int) (traces * (part + 1) / parts));
    }

    /**
     * Returns the number of parts to scan instead; 0 if the table is done.
     *
     * @param openBytes heap that opening the table takes
     */
    private int scanOrDivide(Opener opener, long openBytes, boolean mayDivide) {
        if (visitor.isDone()) {
            return 0;
        }
        try {
            job.begin(openBytes > 0 ? Purpose.SCAN : Purpose.FETCH, openBytes);
            TraceTable table = opener.open(job);
            long bytes = table.memoryBytes(visitor.needsAttributes());
            int parts = Math.min(scheduler.parts(bytes, visitor.dependsOnParts()), table.traceCount());
            if (mayDivide && parts > 1) {
                return parts;
            }
            if (!table.isRemote() || visitor.readAhead(table)) {
                job.begin(Purpose.SCAN, openBytes + bytes);
            }
            visitor.visit(table, stats);
            Optional<Bounds> own = starts(table);
            starts = tables == 0 ? own : starts.flatMap(known -> own.map(known::union));
            tables++;
        } catch (IOException | UncheckedIOException e) {
            unreadable.add(e);
        } finally {
            job.end();
        }
        return 0;
    }

    private static Optional<Bounds> starts(TraceTable table) {
        // A trace whose duration has wrapped around may miss a window in which it starts.
        return table.bounds(NumberField.TRACE_DURATION)
                .flatMap(_ -> table.bounds(NumberField.TRACE_START))
                .flatMap(traces -> table.bounds(NumberField.SPAN_START).map(traces::union));
    }

    /** Something could not be read. */
    void unreadable(Exception e) {
        unreadable.add(e);
    }

    private JobResult result() {
        return new JobResult(
                visitor.answer(),
                JobWork.of(
                        stats,
                        tables,
                        System.nanoTime() - began,
                        unreadable.problems(),
                        unreadable.gone()),
                starts);
    }
}
