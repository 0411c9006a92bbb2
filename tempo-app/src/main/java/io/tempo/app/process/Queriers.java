package io.tempo.app.process;

import io.tempo.core.config.StorageBackend;
import io.tempo.querier.Querier;
import io.tempo.querier.ScanScheduler;
import io.tempo.querier.frontend.JobQueue;
import io.tempo.querier.frontend.LocalWorkers;
import io.tempo.querier.job.JobRunner;

/**
 * The querier of a process, and how many scans it takes. On a local disk that is one for each
 * processor: more would all be slower, and wait better at the query-frontend. With a bucket, many
 * more wait for their reads meanwhile.
 *
 * @param scans that compute at a time
 * @param waitingScans beyond these
 */
record Queriers(JobRunner runner, int scans, int waitingScans) {

    /** Look-ups of traces in a bucket mostly wait, but each may decode a large trace. */
    private static final int LOOK_UPS_PER_PROCESSOR = 3;

    static Queriers of(Shell shell, Querier querier, int processors) {
        if (shell.config().storage().trace().backend() == StorageBackend.LOCAL) {
            return new Queriers(new MeasuredJobs(querier, shell), processors, 0);
        }
        ScanScheduler scheduler = ScanScheduler.of(processors, shell.memory().tables());
        return new Queriers(
                new MeasuredJobs(querier.with(scheduler), shell),
                processors,
                scheduler.waitingScans());
    }

    /**
     * Starts threads that take jobs from a queue in this process.
     *
     * @param otherJobs threads for jobs that wait for other processes
     */
    LocalWorkers start(JobQueue queue, int otherJobs) {
        int width = waitingScans == 0 ? scans : LOOK_UPS_PER_PROCESSOR * scans;
        return new LocalWorkers(queue, runner, width + otherJobs, scans, waitingScans);
    }
}
