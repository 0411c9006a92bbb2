package io.tempo.querier;

import com.google.common.base.Throwables;

import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.tasks.RateLimitedLogger;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.querier.job.JobWorkStats;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/** Collects the read errors of one job, which make its result partial. Thread-safe. */
public final class ReadErrors {

    private static final RateLimitedLogger WARNINGS = new RateLimitedLogger(ReadErrors.class);

    private final List<String> problems = new ArrayList<>();
    private final Set<UUID> gone = new LinkedHashSet<>();

    /** Records that part of a block could not be read. */
    public synchronized void add(Exception e) {
        // By the kind of failure, since an outage of the bucket affects every block.
        WARNINGS.warn(
                Throwables.getRootCause(e).getClass(),
                "a block could not be read: {}",
                e.getMessage());
        problems.add(e.getMessage());
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof NoSuchObjectException missing) {
                BlockStore.blockOf(missing.key()).ifPresent(gone::add);
            }
        }
    }

    /** Records why the answer is incomplete. */
    synchronized void add(String problem) {
        problems.add(problem);
    }

    /** Records what a job that this one has asked for could not read. */
    public synchronized void add(JobWorkStats other) {
        problems.addAll(other.unreadable());
        gone.addAll(other.gone());
    }

    /** The work of a job that began at a {@link System#nanoTime}, with these errors. */
    public synchronized JobWorkStats work(SearchStats stats, int rowGroups, long beganNanos) {
        return new JobWorkStats(
                stats.inspectedTraces(),
                stats.inspectedSpans(),
                stats.inspectedBytes(),
                rowGroups,
                System.nanoTime() - beganNanos,
                problems,
                List.copyOf(gone),
                Map.of());
    }
}
