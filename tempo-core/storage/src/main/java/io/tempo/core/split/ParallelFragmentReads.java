package io.tempo.core.split;

import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.storage.Concurrently;

import java.io.IOException;
import java.util.List;

/**
 * Lets the fragments of a batch be read from object storage in parallel, although the job's {@link
 * ReadThrottle} is for one thread. The job's gate sees a whole {@linkplain #round round} of
 * parallel reads as one wait, during which the reads take turns to reserve their bytes.
 */
final class ParallelFragmentReads implements ReadThrottle {
    private static final int CONCURRENT_FRAGMENTS = 32;

    private final ReadThrottle gate;
    private volatile boolean isInRound;

    /**
     * The exception with which the gate has ended the job, or null. Further reads throw it at once,
     * since they must not wait while the job still holds memory.
     */
    private RuntimeException refusal;

    ParallelFragmentReads(ReadThrottle gate) {
        this.gate = gate;
    }

    /**
     * Runs {@code work} for each fragment in parallel, and waits for all. Only the gate's thread
     * may call this.
     */
    <T> void round(List<T> fragments, Concurrently.Work<T> work) throws IOException {
        if (fragments.isEmpty()) {
            return;
        }
        gate.beforeRead(0);
        isInRound = true;
        try {
            Concurrently.forEach(fragments, CONCURRENT_FRAGMENTS, work);
        } finally {
            isInRound = false;
        }
        gate.afterRead();
    }

    @Override
    public synchronized void beforeRead(long bytes) {
        if (refusal != null) {
            throw refusal;
        }
        try {
            gate.beforeRead(bytes);
        } catch (RuntimeException e) {
            refusal = e;
            throw e;
        }
    }

    @Override
    public void afterRead() {
        if (!isInRound) {
            gate.afterRead();
        }
    }

    @Override
    public boolean isOnlyReading() {
        return isInRound;
    }

    @Override
    public void beforeDecode(long bytes) {
        if (isInRound) {
            beforeRead(bytes);
        } else {
            gate.beforeDecode(bytes);
        }
    }
}
