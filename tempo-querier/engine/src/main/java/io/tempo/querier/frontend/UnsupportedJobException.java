package io.tempo.querier.frontend;

import io.tempo.querier.job.JobFeature;

import java.util.Set;

/**
 * Queriers are connected, but none has the features that a job requires: the last one left after
 * the job was planned. The query is planned again.
 */
final class UnsupportedJobException extends RuntimeException {

    UnsupportedJobException(Set<JobFeature> required) {
        super("no connected querier supports a job that requires " + required);
    }
}
