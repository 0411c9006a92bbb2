package io.tempo.backend.worker;

/** The heap of a worker's running job, which other uses of the process leave to it. */
@FunctionalInterface
public interface JobMemory {

    /**
     * Replaces the reservation; does not wait. Until it is released, the calling thread is
     * interrupted if other uses need the memory.
     *
     * @param wantedBytes 0 releases it
     * @return the bytes that are reserved now: fewer than wanted if the heap is short
     */
    long reserve(long wantedBytes);
}
