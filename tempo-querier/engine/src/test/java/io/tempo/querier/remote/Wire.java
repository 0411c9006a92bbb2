package io.tempo.querier.remote;

import io.tempo.core.jobs.JobMessage;
import io.tempo.core.jobs.RecentJobOutcome;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.remote.v08.LegacyFacts;

import java.util.Set;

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

    /** As to a version that knows nothing of split traces. */
    public static JobRunner toOlder(JobRunner runner) {
        return (job, control) -> {
            Job understood = JobCodec.decode(JobCodec.encode(job).toBuilder().clearSplit().build());
            return AnswerCodec.decode(
                    AnswerCodec.encode(runner.run(understood, control), understood)
                            .clearKnowsSplitTraces()
                            .build(),
                    job);
        };
    }

    /** As to version 0.8, which has its own encoding of rows, and ignores hash ranges. */
    public static JobRunner toVersion08(JobRunner runner) {
        return (job, control) -> {
            JobMessage.Builder sent =
                    LegacyFacts.encodeFor(Set.of(), JobCodec.encode(job)).toBuilder();
            if (sent.hasRowsQuery() || sent.hasJoinQuery()) {
                throw new AssertionError("version 0.8 cannot read " + sent.getTaskCase());
            }
            if (sent.hasSplit()) {
                sent.getSplitBuilder().clearHashRange().clearWithRanges();
            }
            RecentJobOutcome.Builder outcome =
                    new JobExecution(Integer.MAX_VALUE).run(sent.build(), control, runner::run);
            if (!outcome.hasDone() || outcome.getDone().hasRowsResult()) {
                throw new AssertionError("not a result of version 0.8: " + outcome.getFailed());
            }
            return AnswerCodec.decode(outcome.getDone(), job);
        };
    }
}
