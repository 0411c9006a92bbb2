package io.tempo.core.split;

import io.tempo.core.parquet.ReadGate;
import io.tempo.core.storage.Concurrently;

import java.io.IOException;
import java.util.List;

/**
 * Lets the parts of a batch read from object storage in parallel, behind a gate that is for one
 * thread. That gate sees such a round as one wait, during which the parts take turns to reserve
 * their bytes.
 */
final class FragmentReads implements ReadGate {
    private static final int CONCURRENT_FRAGMENTS = 32;

    private final ReadGate gate;
    private volatile boolean isInRound;

    /** The gate has ended the job, so further parts must not wait while it still holds memory. */
    private RuntimeException refusal;

    FragmentReads(ReadGate gate) {
        this.gate = gate;
    }

    /** Does work for each of some parts, and waits for all. For the gate's thread. */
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
    public void beforeDecode(long bytes) {
        if (isInRound) {
            beforeRead(bytes);
        } else {
            gate.beforeDecode(bytes);
        }
    }
}
