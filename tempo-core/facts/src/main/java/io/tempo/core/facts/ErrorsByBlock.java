package io.tempo.core.facts;

import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;
import io.tempo.core.index.file.Cacheable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.IntUnaryOperator;

/**
 * How many traces have each error in each of some blocks, which are numbered from 0. A sample of
 * blocks is chosen with these counts, so that it does not miss an outage. It has the size limits of
 * a {@link CountTable}, and is thread-safe only as long as nothing is added.
 */
public final class ErrorsByBlock implements Cacheable {
    /** Has one step for each block. */
    private final CountTable counts;

    /** Creates counts of zero for a number of blocks. */
    public ErrorsByBlock(int blocks) {
        this(new CountTable(new CountSpec(0, blocks, 1, Set.of(CountKey.Kind.ERROR))));
    }

    private ErrorsByBlock(CountTable counts) {
        this.counts = counts;
    }

    /** Adds the errors among the {@link FactSums} of a block. */
    public void add(int block, CountTable sums) {
        sums.of(CountKey.Kind.ERROR).forEach((error, tally) -> add(block, error, tally.count()));
    }

    /** Adds other counts; {@code numbers} renumbers their blocks, and gives -1 to skip one. */
    public void add(ErrorsByBlock other, IntUnaryOperator numbers) {
        for (var error : other.counts.tallies().entrySet()) {
            error.getValue()
                    .cells()
                    .forEach((block, _, traces) ->
                            add(numbers.applyAsInt((int) block), error.getKey(), traces));
        }
    }

    private void add(int block, CountKey error, long traces) {
        if (block >= 0) {
            counts.tally(error).add(counts.spec(), block, 0, traces);
        }
    }

    /**
     * Returns the errors that any block has, in an order that depends only on their counts and ids.
     */
    public List<CountKey> mostFrequentFirst() {
        return counts.tallies().keySet().stream()
                .sorted(
                        Comparator.comparingLong((CountKey error) -> -totalOf(error))
                                .thenComparingLong(CountKey::error)
                                .thenComparingLong(CountKey::message))
                .toList();
    }

    /** Returns the traces with one of these errors in all blocks together. */
    public long totalOf(CountKey error) {
        return counts.tallies().get(error).count();
    }

    /** Returns the traces with one of these errors in each block. */
    public double[] tracesWith(CountKey error) {
        return counts.tallies().get(error).bySteps((int) counts.spec().steps());
    }

    @Override
    public long memoryBytes() {
        return counts.memoryBytes();
    }

    byte[] toBytes() {
        return counts.toBytes();
    }

    static ErrorsByBlock fromBytes(ByteBuffer bytes) throws IOException {
        return new ErrorsByBlock(CountTable.fromBytes(bytes));
    }
}
