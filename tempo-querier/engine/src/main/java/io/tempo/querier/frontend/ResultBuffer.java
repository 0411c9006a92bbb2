package io.tempo.querier.frontend;

import io.tempo.core.memory.MemoryReservation;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.PlannedJob;

import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Supplier;

/**
 * Holds the results of a query's jobs from their arrival until they are merged, and tracks which
 * jobs have not been merged yet. Not thread-safe.
 */
final class ResultBuffer {

    private final boolean inOrder;
    private final PriorityQueue<Entry> entries =
            new PriorityQueue<>(Comparator.comparing(Entry::position));

    /** For each job of the plan, how many {@link PlannedJob#pieces} are still to be merged. */
    private final int[] pending;

    private int firstPending;

    /**
     * A job's position in the merge order.
     *
     * @param index the index in the plan of the job, or of the job that it was split from
     * @param following how many pieces of that job come after it
     */
    record Position(int index, int following) implements Comparable<Position> {
        @Override
        public int compareTo(Position other) {
            return index != other.index
                    ? Integer.compare(index, other.index)
                    : Integer.compare(other.following, following);
        }
    }

    /** A buffered result. The caller that takes it closes its reservation. */
    record Entry(
            Position position,
            PlannedJob job,
            Supplier<JobResult> result,
            MemoryReservation memory) {}

    ResultBuffer(List<PlannedJob> jobs, boolean inOrder) {
        this.pending = jobs.stream().mapToInt(PlannedJob::pieces).toArray();
        this.inOrder = inOrder;
    }

    void add(Entry entry) {
        entries.add(entry);
    }

    /** Records that a job of the plan will have no result. */
    void skip(int index) {
        pending[index] = 0;
    }

    /** The next result to merge; null if it has not arrived. */
    Entry poll() {
        Entry first = entries.peek();
        if (first == null || (inOrder && !isNext(first.position, first.job))) {
            return null;
        }
        pending[first.position.index] -= first.job.pieces();
        return entries.remove();
    }

    /** Whether the result of a job would be merged next, if it arrived now. */
    boolean isNext(Position position, PlannedJob job) {
        if (!inOrder) {
            return entries.isEmpty();
        }
        while (firstPending < pending.length && pending[firstPending] == 0) {
            firstPending++;
        }
        return position.index == firstPending
                && position.following + job.pieces() == pending[firstPending];
    }

    boolean isPending(int index) {
        return pending[index] > 0;
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    /** Drops all results, and frees their memory. */
    void clear() {
        entries.forEach(entry -> entry.memory.close());
        entries.clear();
    }
}
