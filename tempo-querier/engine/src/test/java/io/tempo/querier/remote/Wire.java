package io.tempo.querier.remote;

import io.tempo.querier.job.JobRunner;

/** Passes jobs and their results through their messages, without a connection. */
public final class Wire {
    private Wire() {}

    public static JobRunner to(JobRunner runner) {
        return (job, control) ->
                AnswerCodec.decode(
                        AnswerCodec.encode(
                                        runner.run(JobCodec.decode(JobCodec.encode(job)), control),
                                        job)
                                .build(),
                        job);
    }
}
