package io.tempo.querier;

import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.parquet.ReadGate;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.querier.job.JobControl;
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

    /** Series are counted in steps of this size, and not at all below it. */
    private static final long SERIES_STEP = 256 << 10;

    private final long began = System.nanoTime();
    private final TableVisitor<?> visitor;
    private final JobControl control;
    private final TableMemory memory;
    private final ScanScheduler scheduler;
    private final Object query;
    private final SearchStats stats = new SearchStats();
    private final Unreadable unreadable = new Unreadable();
    private int tables;
    private long seriesBytes;

    /** Whether the job has reserved all memory, and so needs no further claims. */
    private final boolean alone;

    /** As {@link JobResult#starts}. */
    private Optional<Bounds> starts = Optional.empty();

    private TableRun(
            Task.OfTables<?> task,
            JobControl control,
            TableMemory memory,
            ScanScheduler scheduler,
            boolean alone) {
        this.visitor = task.begin(control);
        this.alone = alone;
        this.control = control;
        this.memory = memory;
        this.scheduler = scheduler;
        this.query = task.key();
    }

    /**
     * Looks at the tables of a job. If memory runs out, it begins again while no other job has any.
     *
     * @param visits visits them
     */
    static JobResult of(
            Task.OfTables<?> task, JobControl control, TableMemory memory, Consumer<TableRun> visits) {
        return of(task, control, memory, ScanScheduler.UNLIMITED, visits);
    }

    /** Likewise, taking turns with other jobs. */
    static JobResult of(
            Task.OfTables<?> task,
            JobControl control,
            TableMemory memory,
            ScanScheduler scheduler,
            Consumer<TableRun> visits) {
        try {
            return new TableRun(task, control, memory, scheduler, false).run(visits);
        } catch (NoRoomException | OutOfMemoryError e) {
            // It cannot wait for a processor: those who have one wait for this memory.
            try (var _ = memory.takeAll(control::isCancelled)) {
                return new TableRun(task, control, memory, ScanScheduler.UNLIMITED, true)
                        .run(visits);
            }
        }
    }

    private JobResult run(Consumer<TableRun> visits) {
        visitor.reportMemoryTo(this::holdSeries);
        try {
            visits.accept(this);
            return result();
        } finally {
            holdSeries(0);
        }
    }

    private void holdSeries(long bytes) {
        long more = bytes - bytes % SERIES_STEP - seriesBytes;
        if (more != 0 && !alone) {
            if (!memory.tryAddSeries(more)) {
                throw new NoRoomException();
            }
            seriesBytes += more;
        }
    }

    /** The series of a job do not fit beside those of the others. */
    private static final class NoRoomException extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    /** Makes a table whose requests to object storage pass a gate. */
    @FunctionalInterface
    interface GatedOpener {
        TraceTable open(ReadGate gate) throws IOException;
    }

    /** Makes a table, or reads it. */
    @FunctionalInterface
    interface Opener {
        TraceTable open() throws IOException;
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
            case LivePart live -> visit(live::table);
            case BlockPart block ->
                    visit(new Scope.LocalBlock(block, 0, block.rowGroupCount()));
        }
    }

    void visit(Scope.LocalBlock local) {
        for (int g = local.fromRowGroup(); g < local.toRowGroup(); g++) {
            int rowGroup = g;
            visit(() -> local.part().reader().table(rowGroup));
        }
    }

    /** As {@link #scan}, for a table in memory or on the local disk. */
    void visit(Opener opener) {
        scan(gate -> opener.open());
    }

    /**
     * Looks at a table, if it can still change the answer. Memory for its decoded columns is taken
     * only when their bytes have arrived.
     *
     * @throws CancellationException if the job was cancelled
     */
    void scan(GatedOpener opener) {
        int parts = scanOrDivide(opener, visitor.takesParts());
        for (int i = 0; i < parts; i++) {
            int part = i;
            scanOrDivide(gate -> part(opener.open(gate), part, parts), false);
        }
    }

    private static TraceTable part(TraceTable table, int part, int parts) {
        long traces = table.traceCount();
        return table.part((int) (traces * part / parts), (int) (traces * (part + 1) / parts));
    }

    /** Returns the number of parts to scan instead; 0 if the table is done. */
    private int scanOrDivide(GatedOpener opener, boolean mayDivide) {
        if (visitor.isDone()) {
            return 0;
        }
        if (control.isCancelled()) {
            throw new CancellationException("the job was cancelled");
        }
        try (ScanScheduler.Scan scan = scheduler.begin(query, control::isCancelled)) {
            TraceTable table = opener.open(scan);
            long bytes = table.memoryBytes(visitor.needsAttributes());
            int parts = mayDivide ? Math.min(memory.parts(bytes), table.traceCount()) : 1;
            if (parts > 1) {
                return parts;
            }
            boolean decodes = !table.isRemote() || visitor.readAhead(table);
            try (var _ = memory.take(decodes && !alone ? bytes : 0, control::isCancelled)) {
                scan.beginDecoding();
                visitor.visit(table, stats);
            }
            Optional<Bounds> own = starts(table);
            starts = tables == 0 ? own : starts.flatMap(known -> own.map(known::union));
            tables++;
        } catch (IOException | UncheckedIOException e) {
            unreadable.add(e);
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
