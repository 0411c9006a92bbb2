package io.tempo.querier.remote;

import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobRunner;

/** Passes jobs and their results through their messages, without a connection. */
public final class Wire {
    private Wire() {}

    public static JobRunner to(JobRunner runner) {
        return (job, control) ->
                AnswerCodec.decode(
                        AnswerCodec.encode(
                                        runner.run(JobCodec.decode(JobCodec.encode(job)), control))
                                .build(),
                        job);
    }

    /** As to a version that knows nothing of split traces. */
    public static JobRunner toOlder(JobRunner runner) {
        return (job, control) -> {
            Job understood = JobCodec.decode(JobCodec.encode(job).toBuilder().clearSplit().build());
            return AnswerCodec.decode(
                    AnswerCodec.encode(runner.run(understood, control))
                            .clearKnowsSplitTraces()
                            .build(),
                    job);
        };
    }
}
