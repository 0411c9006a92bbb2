package io.tempo.app.process;

import io.tempo.core.config.StorageBackend;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.querier.Querier;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.frontend.queue.LocalWorkers;
import io.tempo.querier.job.JobRunner;

/**
 * Creates the querier of a process, and decides how many scans it accepts. On a local disk that is
 * one per processor: more would slow all of them, and are better queued at the query-frontend. With
 * a bucket, many more can wait for their reads meanwhile.
 *
 * @param scans the scans that may compute at the same time
 * @param waitingScans the further scans that may wait for reads
 */
record QuerierFactory(JobRunner runner, int scans, int waitingScans) {

    /**
     * A querier accepts more jobs than it has processors, so that trace lookups do not wait for
     * scans.
     */
    private static final int JOBS_PER_PROCESSOR = 4;

    static QuerierFactory of(Shell shell, BlockStore store, JobRunner partitions, int processors) {
        boolean inBucket = shell.config().storage().trace().backend() != StorageBackend.LOCAL;
        Querier querier =
                new Querier(store, partitions, shell.scans(), shell.indexes(store), inBucket);
        return new QuerierFactory(
                new MeteredJobRunner(querier, shell),
                processors,
                inBucket ? shell.scans().waitingScans() : 0);
    }

    /**
     * Starts threads that take jobs from a queue in this process.
     *
     * @param otherJobs threads for jobs that wait for other processes
     */
    LocalWorkers start(JobQueue queue, int otherJobs) {
        int width = JOBS_PER_PROCESSOR * scans;
        return new LocalWorkers(queue, runner, width + otherJobs, scans, waitingScans);
    }
}
