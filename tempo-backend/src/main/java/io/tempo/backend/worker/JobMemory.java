package io.tempo.backend.worker;

import io.tempo.core.memory.MemoryAccount;

/** The part of the worker's memory account that one job uses. Not thread-safe. */
final class JobMemory implements AutoCloseable {

    private final MemoryAccount account;
    private final long limitBytes;
    private long usedBytes;

    /** The limits of all jobs must fit into the account together. */
    JobMemory(MemoryAccount account, long limitBytes) {
        this.account = account;
        this.limitBytes = limitBytes;
    }

    /** Replaces the job's usage; returns the bytes that it has now: those wanted, or its limit. */
    long set(long wantedBytes) {
        long bytes = Math.min(wantedBytes, limitBytes);
        account.add(bytes - usedBytes);
        usedBytes = bytes;
        return bytes;
    }

    @Override
    public void close() {
        set(0);
    }
}
