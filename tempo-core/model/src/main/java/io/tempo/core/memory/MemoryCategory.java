package io.tempo.core.memory;

/**
 * The purposes for which a query holds memory. Each category has its own limit in {@link
 * QueryMemory}.
 */
public enum MemoryCategory {
    /** The answer, until the client has received it. */
    ANSWER(0),

    /** The result of a job until it is merged, or another input of the answer. */
    RESULT(0),

    /** A job that fetches stored bytes before it decodes any. */
    FETCH(1.0 / 8),

    /** A job that decodes and evaluates columns. */
    SCAN(3.0 / 8),

    /** A job that reads traces by id. It is short, and should not wait for scans. */
    LOOKUP(1.0 / 4);

    /** This category's share of the memory for jobs. */
    final double share;

    MemoryCategory(double share) {
        this.share = share;
    }

    /** Whether the memory is that of a running job, which releases it without anybody's help. */
    boolean isJob() {
        return share > 0;
    }
}
