package io.tempo.querier.remote;

import io.tempo.core.jobs.RecentJob;
import io.tempo.core.jobs.RecentJobOutcome;
import io.tempo.core.jobs.RecentJobsGrpc;
import io.tempo.core.peers.Member;
import io.tempo.core.peers.remote.PeerClient;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobScope;

import java.io.IOException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Sends a job to another replica, and waits for the result. It gives up when the query is cancelled
 * or the replica becomes unhealthy.
 */
record PeerJobCall(PeerClient client, Member member, Job job, JobControl control) {
    private static final long CANCEL_CHECK_MILLIS = 50;

    private RecentJob message() {
        return RecentJob.newBuilder()
                .setJob(JobCodec.encode(job))
                .setIncarnation(member.id().toString())
                .setFloorNanos(control.floorNanos())
                .setMaxAnswerBytes(Math.min(control.maxAnswerBytes(), client.maxReceiveBytes()))
                .build();
    }

    /**
     * Runs the job on the member's recent data, or on stored blocks.
     *
     * @throws IOException if the member does not answer, or cannot read the store
     */
    RecentJobOutcome run() throws IOException {
        boolean readsStore = !(job.scope() instanceof JobScope.Partitions);
        var stub = client.stub(member, RecentJobsGrpc.RecentJobsFutureStub.class);
        Future<RecentJobOutcome> call = client.watch(member, stub.run(message()));
        long began = System.nanoTime();
        try {
            while (true) {
                try {
                    return JobExecution.checkProtocol(
                            call.get(CANCEL_CHECK_MILLIS, TimeUnit.MILLISECONDS));
                } catch (TimeoutException stillRunning) {
                    if (control.isCancelled()) {
                        throw new CancellationException("the job was cancelled");
                    }
                    if (readsStore && !client.checkStore(member, began)) {
                        throw new IOException("it cannot read object storage", stillRunning);
                    }
                }
            }
        } catch (ExecutionException e) {
            // A scan may fail for its size, which must not make the member's recent data absent.
            throw new IOException(
                    readsStore ? e.getMessage() : client.failed(member, e.getCause()), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("interrupted");
        } finally {
            call.cancel(true);
        }
    }
}
