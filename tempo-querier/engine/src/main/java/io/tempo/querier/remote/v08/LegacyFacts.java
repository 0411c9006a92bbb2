package io.tempo.querier.remote.v08;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.jobs.JobMessage;
import io.tempo.core.jobs.RecentJob;
import io.tempo.core.jobs.RecentJobOutcome;
import io.tempo.core.jobs.RowsMessages;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.job.JobFeature;

import java.io.IOException;
import java.util.Collections;
import java.util.Set;
import java.util.function.Function;

/** Exchanges diagnosis jobs with processes of version 0.8. Thread-safe. */
public final class LegacyFacts {

    /** The addresses of the live-stores and replicas whose last response was of version 0.8. */
    private static final Set<String> OLD =
            Collections.newSetFromMap(
                    Caffeine.newBuilder().maximumSize(10_000).<String, Boolean>build().asMap());

    private LegacyFacts() {}

    /** Returns a job in the form that a process with these features reads. */
    public static JobMessage encodeFor(Set<JobFeature> features, JobMessage job) {
        return job.hasRowsQuery() && !features.contains(JobFeature.ROWS_MESSAGES)
                ? job.toBuilder()
                        .setRows(ByteString.copyFrom(LegacyQueries.write(job.getRowsQuery())))
                        .build()
                : job;
    }

    /**
     * Reads the query of a job from version 0.8.
     *
     * @throws IOException if it is invalid
     */
    public static RowsMessages.Query readQuery(ByteString bytes) throws IOException {
        return LegacyQueries.read(new PageInput(bytes.asReadOnlyByteBuffer()));
    }

    /** Writes the result of a job from version 0.8. */
    public static ByteString writeResult(FactResult result) {
        return ByteString.copyFrom(LegacyResults.write(result));
    }

    /**
     * Reads a result from version 0.8.
     *
     * @throws IOException if it is invalid
     */
    public static FactResult readResult(ByteString bytes) throws IOException {
        return LegacyResults.read(new PageInput(bytes.asReadOnlyByteBuffer()));
    }

    /**
     * Sends a job to a live-store or replica, whose version shows only in its responses. If it
     * turns out to be of version 0.8, the job is sent again in that form, as later ones are.
     */
    public static ListenableFuture<RecentJobOutcome> call(
            String address,
            RecentJob job,
            Function<RecentJob, ListenableFuture<RecentJobOutcome>> send) {
        if (!job.getJob().hasRowsQuery()) {
            return send.apply(job);
        }
        boolean wasOld = OLD.contains(address);
        return Futures.transformAsync(
                send.apply(wasOld ? legacy(job) : job),
                outcome -> {
                    if (JobFeature.ofMask(outcome.getFeatures())
                            .contains(JobFeature.ROWS_MESSAGES)) {
                        OLD.remove(address);
                    } else if (!wasOld) {
                        OLD.add(address);
                        return send.apply(legacy(job));
                    }
                    return Futures.immediateFuture(outcome);
                },
                Runnable::run);
    }

    private static RecentJob legacy(RecentJob job) {
        return job.toBuilder().setJob(encodeFor(Set.of(), job.getJob())).build();
    }
}
