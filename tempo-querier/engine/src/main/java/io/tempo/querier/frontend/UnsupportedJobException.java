package io.tempo.querier.frontend;

import io.tempo.querier.job.JobFeature;

import java.util.Set;

/**
 * Thrown if no connected querier has the features that a job requires, because the last such
 * querier left after the job was planned. The query is then planned again.
 */
final class UnsupportedJobException extends RuntimeException {

    UnsupportedJobException(Set<JobFeature> required) {
        super("no connected querier supports a job that requires " + required);
    }
}
