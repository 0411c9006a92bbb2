package io.tempo.core.split;

import io.tempo.core.parquet.ReadGate;
import io.tempo.core.storage.Concurrently;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Lets the parts of a batch read from object storage in parallel, behind a gate that is for one
 * thread. That gate sees such a round as one wait, and its bytes afterwards.
 */
final class PartReads implements ReadGate {
    private static final int CONCURRENT_PARTS = 32;

    private final ReadGate gate;
    private final AtomicLong roundBytes = new AtomicLong();
    private volatile boolean isInRound;

    PartReads(ReadGate gate) {
        this.gate = gate;
    }

    /** Does work for each of some parts, and waits for all. For the gate's thread. */
    <T> void round(List<T> parts, Concurrently.Work<T> work) throws IOException {
        if (parts.isEmpty()) {
            return;
        }
        gate.beforeRead(0);
        isInRound = true;
        try {
            Concurrently.forEach(parts, CONCURRENT_PARTS, work);
        } finally {
            isInRound = false;
        }
        gate.beforeRead(roundBytes.getAndSet(0));
        gate.afterRead();
    }

    @Override
    public void beforeRead(long bytes) {
        if (isInRound) {
            roundBytes.addAndGet(bytes);
        } else {
            gate.beforeRead(bytes);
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
            roundBytes.addAndGet(bytes);
        } else {
            gate.beforeDecode(bytes);
        }
    }
}
