package io.tempo.querier;

import io.tempo.core.columns.TraceTable;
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
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;

/** The tables of one job, one after the other. For one thread. */
final class TableRun {

    private final long began = System.nanoTime();
    private final TableVisitor<?> visitor;
    private final JobControl control;
    private final TableMemory memory;
    private final SearchStats stats = new SearchStats();
    private final Unreadable unreadable = new Unreadable();
    private int tables;

    private TableRun(Task.OfTables<?> task, JobControl control, TableMemory memory) {
        this.visitor = task.begin(control);
        this.control = control;
        this.memory = memory;
    }

    /**
     * Looks at the tables of a job. If memory runs out, it begins again while no other job has any.
     *
     * @param visits visits them
     */
    static JobResult of(
            Task.OfTables<?> task, JobControl control, TableMemory memory, Consumer<TableRun> visits) {
        try {
            return once(task, control, memory, visits);
        } catch (OutOfMemoryError e) {
            try (var _ = memory.takeAll(control::isCancelled)) {
                return once(task, control, TableMemory.unlimited(), visits);
            }
        }
    }

    private static JobResult once(
            Task.OfTables<?> task, JobControl control, TableMemory memory, Consumer<TableRun> visits) {
        TableRun run = new TableRun(task, control, memory);
        visits.accept(run);
        return run.result();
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

    /**
     * Looks at a table, if it can still change the answer.
     *
     * @throws CancellationException if the job was cancelled
     */
    void visit(Opener opener) {
        if (visitor.isDone()) {
            return;
        }
        if (control.isCancelled()) {
            throw new CancellationException("the job was cancelled");
        }
        try {
            TraceTable table = opener.open();
            long bytes = table.memoryBytes(visitor.needsAttributes());
            try (var _ = memory.take(bytes, control::isCancelled)) {
                visitor.visit(table, stats);
            }
            tables++;
        } catch (IOException | UncheckedIOException e) {
            unreadable.add(e);
        }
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
                        unreadable.gone()));
    }
}
