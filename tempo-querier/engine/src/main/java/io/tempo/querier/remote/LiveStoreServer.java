package io.tempo.querier.remote;

import com.linecorp.armeria.common.grpc.GrpcSerializationFormats;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.grpc.GrpcService;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.tempo.core.jobs.JobFailureKind;
import io.tempo.core.jobs.RecentJob;
import io.tempo.core.jobs.RecentJobOutcome;
import io.tempo.core.jobs.RecentJobsGrpc;
import io.tempo.core.recent.RecentPartitions.NotOwnedException;
import io.tempo.core.server.RequestLengthOverride;
import io.tempo.core.server.RoutePermission;
import io.tempo.querier.PartitionJobRunner;
import io.tempo.querier.job.ExcludedStoredBlocks;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobRunner;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * A live-store's side: does jobs on its partitions for queriers. Each job has a thread, so that
 * it waits for memory and a processor by its urgency, and not in the order of arrival. A job whose querier has gone, or waits no more, is
 * given up. Thread-safe.
 */
public final class LiveStoreServer extends RecentJobsGrpc.RecentJobsImplBase
        implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(LiveStoreServer.class);

    private static final Duration STOP_TIME = Duration.ofSeconds(10);

    private final PartitionJobRunner reader;
    private final Settings settings;
    private final ExecutorService workers;
    private volatile Scans scans;
    private volatile boolean closed;

    private record Scans(JobRunner runner, ExecutorService threads, Predicate<String> isSelf) {}

    /**
     * What a server is set to do.
     *
     * @param maxJobs jobs that run or wait at a time; more are turned away
     * @param maxRequestBytes the largest message that is taken
     * @param maxAnswerBytes the largest message that is sent
     */
    public record Settings(
            int maxJobs, int maxRequestBytes, int maxAnswerBytes) {}

    public LiveStoreServer(PartitionJobRunner reader, Settings settings) {
        this.reader = reader;
        this.settings = settings;
        this.workers = threads("recent-", settings.maxJobs());
    }

    private static ExecutorService threads(String prefix, int most) {
        return new ThreadPoolExecutor(
                0,
                most,
                1,
                TimeUnit.MINUTES,
                new SynchronousQueue<>(),
                Thread.ofPlatform().daemon().name(prefix, 0).factory());
    }

    /**
     * Also takes scans of stored blocks from identical instances; see {@link ReplicaScanRouter}. They have
     * threads of their own, since they wait for the bucket.
     *
     * @param concurrency scans at a time; more are turned away
     * @param isSelf whether an incarnation's id is this process's
     */
    public void takeScans(JobRunner runner, int concurrency, Predicate<String> isSelf) {
        scans = new Scans(runner, threads("peer-scan-", concurrency), isSelf);
    }

    /** Adds the service to a server. */
    public void register(ServerBuilder server) {
        server.service(
                GrpcService.builder()
                        .addService(this)
                        // Components speak nothing else.
                        .supportedSerializationFormats(GrpcSerializationFormats.PROTO)
                        .maxRequestMessageLength(settings.maxRequestBytes())
                        .build(),
                RoutePermission.INTERNAL,
                service ->
                        service.decorate(
                                (next, ctx, request) -> {
                                    // Queriers know when to give up, and cancel the call then.
                                    ctx.setShouldReportUnloggedExceptions(false);
                                    ctx.clearRequestTimeout();
                                    return next.serve(ctx, request);
                                }),
                RequestLengthOverride::new);
    }

    @Override
    public void run(RecentJob job, StreamObserver<RecentJobOutcome> querier) {
        Serving serving = new Serving(job, (ServerCallStreamObserver<RecentJobOutcome>) querier);
        try {
            (isScan(job) ? scans.threads : workers).execute(serving);
        } catch (RejectedExecutionException full) {
            serving.answer(
                    JobExecution.failure(
                            JobFailureKind.LOST,
                            closed
                                    ? "the live-store is stopping"
                                    : settings.maxJobs() + " jobs are already under way"));
        }
    }

    private boolean isScan(RecentJob job) {
        return scans != null && !job.getJob().hasPartition();
    }

    /** A job that a querier waits for. */
    private final class Serving implements JobControl, Runnable {

        private final RecentJob job;
        private final ServerCallStreamObserver<RecentJobOutcome> querier;
        private Duration lag = Duration.ZERO;
        private ExcludedStoredBlocks older = ExcludedStoredBlocks.NONE;
        private volatile boolean abandoned;

        Serving(RecentJob job, ServerCallStreamObserver<RecentJobOutcome> querier) {
            this.job = job;
            this.querier = querier;
            querier.setOnCancelHandler(() -> abandoned = true);
        }

        @Override
        public boolean isCancelled() {
            return abandoned || closed;
        }

        @Override
        public long floorNanos() {
            return job.getFloorNanos();
        }

        @Override
        public long maxAnswerBytes() {
            return Math.min(job.getMaxAnswerBytes(), settings.maxAnswerBytes());
        }

        @Override
        public void run() {
            if (isCancelled()) {
                answer(JobExecution.failure(JobFailureKind.LOST, "the live-store is stopping"));
                return;
            }
            JobExecution execution = new JobExecution(settings.maxAnswerBytes());
            answer(execution.run(job.getJob(), this, isScan(job) ? this::scan : this::read));
        }

        private JobResult scan(Job asked, JobControl control) throws NotOwnedException {
            // Another installation has another bucket.
            if (!scans.isSelf.test(job.getIncarnation())) {
                throw new NotOwnedException(0);
            }
            return scans.runner.run(asked, control);
        }

        private JobResult read(Job asked, JobControl control) throws NotOwnedException {
            PartitionJobRunner.Outcome outcome = reader.run(asked, control);
            lag = outcome.lag();
            older = ExcludedStoredBlocks.of(outcome.older());
            return outcome.result();
        }

        void answer(RecentJobOutcome.Builder outcome) {
            if (abandoned) {
                return;
            }
            if (outcome.hasDone()) {
                outcome.setLagNanos(lag.toNanos()).setOlderBlocks(older.toBytes());
            }
            try {
                querier.onNext(outcome.setProtocol(JobExecution.PROTOCOL).build());
                querier.onCompleted();
            } catch (RuntimeException gone) {
                // Between the question whether it waits and the answer it may have gone.
                log.debug("sending a response to a querier failed", gone);
            }
        }
    }

    /** Gives up jobs, which queriers take to other live-stores, and waits until they have ended. */
    @Override
    public void close() throws InterruptedException {
        closed = true;
        workers.shutdown();
        if (scans != null) {
            scans.threads.shutdown();
        }
        if (!workers.awaitTermination(STOP_TIME.toSeconds(), TimeUnit.SECONDS)) {
            log.warn("jobs did not end within {} s", STOP_TIME.toSeconds());
        }
    }
}
