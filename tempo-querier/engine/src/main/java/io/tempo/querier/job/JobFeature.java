package io.tempo.querier.job;

import java.util.Arrays;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A kind or form of job that an earlier release does not know. Processes announce their features,
 * so that consecutive releases work together during a rolling upgrade. Version 0.8 announces none.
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
