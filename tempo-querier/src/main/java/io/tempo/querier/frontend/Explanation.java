package io.tempo.querier.frontend;

import io.tempo.querier.frontend.index.IndexUse;
import io.tempo.querier.job.JobWork;
import io.tempo.querier.job.PlannedJob;

import java.util.List;

/** Is told what is looked at for a query, what is not, and why. Thread-safe. */
public interface Explanation {

    /** Keeps nothing. */
    Explanation NONE =
            new Explanation() {
                @Override
                public void opened(List<Sources> sources) {}

                @Override
                public void skipped(PlannedJob job, String reason) {}

                @Override
                public void done(PlannedJob job, JobWork work) {}

                @Override
                public void ended(QueryContext query, QueryWork work) {}
            };

    /**
     * The data that there is. Only valid during the call. If it is told again, the query has begun
     * anew, and what was told before does not count.
     */
    void opened(List<Sources> sources);

    /** What indexes did before the jobs were planned. */
    default void indexed(IndexUse use) {}

    /** A job did not have to be done. */
    void skipped(PlannedJob job, String reason);

    /** A job's result came from the {@link ResultCache}; {@link #done} is told of it as well. */
    default void cached(PlannedJob job) {}

    /** A job was done. */
    void done(PlannedJob job, JobWork work);

    /** The query has its answer, or has failed. */
    void ended(QueryContext query, QueryWork work);
}
