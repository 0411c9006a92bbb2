package io.tempo.cost;

import java.util.Arrays;
import java.util.function.ToLongFunction;

/** An amount of each kind of work. Immutable. */
final class Cost {

    enum Count {
        JOBS,
        /** Each ends when the query-frontend must merge results before it has another job. */
        ROUNDS,
        /** Messages from the query-frontend to queriers, and from these to live-stores. */
        JOB_BYTES,
        /** Messages in the other direction. */
        RESULT_BYTES,
        /** Reads, writes, lists and deletions. */
        BUCKET_REQUESTS,
        READ_BYTES,
        ALLOCATED_BYTES
    }

    private static final Count[] COUNTS = Count.values();

    static final Cost NONE = of(_ -> 0);

    private final long[] amounts;

    private Cost(long[] amounts) {
        this.amounts = amounts;
    }

    static Cost of(ToLongFunction<Count> amount) {
        long[] amounts = new long[COUNTS.length];
        Arrays.setAll(amounts, i -> amount.applyAsLong(COUNTS[i]));
        return new Cost(amounts);
    }

    long get(Count count) {
        return amounts[count.ordinal()];
    }

    Cost plus(Cost other) {
        return of(count -> get(count) + other.get(count));
    }

    Cost minus(Cost other) {
        return of(count -> get(count) - other.get(count));
    }
}
