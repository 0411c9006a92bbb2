package io.tempo.querier.remote;

import io.tempo.core.jobs.JobDone;
import io.tempo.core.jobs.JobFailed;
import io.tempo.core.jobs.JobFailureKind;
import io.tempo.core.jobs.JobMessage;
import io.tempo.core.jobs.RecentJobOutcome;
import io.tempo.core.memory.MemoryRefusedException;
import io.tempo.core.recent.RecentPartitions;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.core.traceql.engine.TraceQlEvaluationException;
import io.tempo.core.traceql.metrics.SeriesLimitException;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobTooLargeException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.CancellationException;

/**
 * Decodes a job from its message, runs it, and encodes its result or failure. Thread-safe.
 *
 * @param maxMessageBytes the largest answer that fits in a message
 */
record JobExecution(int maxMessageBytes) {

    private static final Logger log = LoggerFactory.getLogger(JobExecution.class);

    /** Ends the message about a process whose release is no longer supported. */
    static final String TOO_OLD = "runs a release that is too old; upgrade one release at a time";

    /**
     * The protocol of jobs, which queriers, live-stores and replicas announce. It is a set of bits,
     * and a process is refused if it lacks one of them.
     */
    static final long PROTOCOL = 0x303;

    /** Runs a decoded job. */
    @FunctionalInterface
    interface Work {
        JobResult run(Job job, JobControl control) throws RecentPartitions.NotOwnedException;
    }

    /** Runs a job, and converts any failure into an outcome. The outcome's ID is not set. */
    RecentJobOutcome.Builder run(JobMessage message, JobControl control, Work work) {
        Job job;
        try {
            job = JobCodec.decode(message);
        } catch (IllegalArgumentException e) {
            // This is usual during an upgrade, so it needs no stack trace.
            log.warn("a job could not be read: {}", e.getMessage());
            return failure(JobFailureKind.LOST, "the job could not be read: " + e.getMessage());
        } catch (Throwable t) {
            log.error("a job could not be read", t);
            return failure(JobFailureKind.LOST, "the job could not be read: " + t);
        }
        try {
            JobResult result = work.run(job, control);
            JobDone.Builder done =
                    AnswerCodec.encode(result, job);
            int bytes = done.buildPartial().getSerializedSize();
            return bytes <= maxMessageBytes
                    ? RecentJobOutcome.newBuilder().setDone(done)
                    : failure(
                            JobFailureKind.TOO_LARGE,
                            "a part of the response has "
                                    + bytes
                                    + " bytes, more than fit in a message between components: ask"
                                    + " for less");
        } catch (CancellationException e) {
            return failure(JobFailureKind.LOST, "the job was cancelled");
        } catch (JobTooLargeException e) {
            RecentJobOutcome.Builder split = failure(JobFailureKind.SPLIT, e.getMessage());
            split.getFailedBuilder().setPartitionsPerJob(e.partitionsPerJob());
            return split;
        } catch (RecentPartitions.NotOwnedException e) {
            return failure(JobFailureKind.NOT_OWNED, e.getMessage());
        } catch (TraceQlEvaluationException e) {
            return failure(JobFailureKind.NOT_EVALUABLE, e.getMessage());
        } catch (AnswerTooLargeException | SeriesLimitException e) {
            return failure(JobFailureKind.TOO_LARGE, e.getMessage());
        } catch (MemoryRefusedException e) {
            RecentJobOutcome.Builder refusal =
                    failure(
                            e.isRetryable() ? JobFailureKind.LOST : JobFailureKind.TOO_LARGE,
                            e.getMessage());
            refusal.getFailedBuilder().setShortOfMemory(e.isRetryable());
            return refusal;
        } catch (Throwable t) {
            // Somebody waits for an outcome, whatever it is. Where it is an error, another querier
            // may have the memory that this one lacks.
            log.error("a job failed", t);
            return failure(
                    t instanceof Error ? JobFailureKind.LOST : JobFailureKind.INTERNAL,
                    t instanceof OutOfMemoryError 
                            ? MemoryRefusedException.tooLarge().getMessage()
                            : t.toString());
        }
    }

    static boolean isSupported(long protocol) {
        return (protocol & PROTOCOL) == PROTOCOL;
    }

    /** Returns the outcome of a live-store or replica, or a failure if its release is too old. */
    static RecentJobOutcome checkProtocol(RecentJobOutcome outcome) {
        return isSupported(outcome.getProtocol())
                ? outcome
                : failure(JobFailureKind.LOST, "it " + TOO_OLD).build();
    }

    static RecentJobOutcome.Builder failure(JobFailureKind kind, String message) {
        return RecentJobOutcome.newBuilder()
                .setFailed(JobFailed.newBuilder().setKind(kind).setMessage(message));
    }
}
