package io.tempo.querier.job;

import java.util.Arrays;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A kind or form of job that an earlier release does not know. Processes announce their features,
 * so that consecutive releases work together during a rolling upgrade.
 *
 * <p>The query-frontend plans jobs that need a feature only while some querier supports it. If the
 * last such querier leaves, the query is planned again. Live-stores and replicas send their
 * features with each result, and a result that lacks a required feature counts as a failure.
 */
public enum JobFeature {
    /** Reads the jobs of the diagnosis as protobuf messages. */
    ROWS_MESSAGES(0),

    /** Runs a {@link JoinTask}. */
    RANGE_JOINS(1),

    /** Runs jobs that read index files. */
    INDEX_JOBS(8),

    /** Answers {@link SumsQuery.Times}. */
    BLOCK_TIMES(9);

    /** The features of this release. */
    public static final Set<JobFeature> ALL = Set.of(values());

    /**
     * The features that every release since 0.9 has. A process without them is refused, so no job
     * names them as required. They are still announced, because other processes check them.
     */
    public static final Set<JobFeature> MINIMUM = Set.of(ROWS_MESSAGES, RANGE_JOINS, INDEX_JOBS);

    /** The position in a mask. It never changes, and is never used again for another feature. */
    private final int bit;

    JobFeature(int bit) {
        this.bit = bit;
    }

    /** Returns the bit mask that messages carry. */
    public static long toMask(Set<JobFeature> features) {
        return features.stream().mapToLong(each -> 1L << each.bit).sum();
    }

    /** Returns the features in a bit mask, without those of later releases. */
    public static Set<JobFeature> ofMask(long mask) {
        return Arrays.stream(values())
                .filter(each -> (mask & (1L << each.bit)) != 0)
                .collect(Collectors.toUnmodifiableSet());
    }
}
