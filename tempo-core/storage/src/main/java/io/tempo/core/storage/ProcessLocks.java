package io.tempo.core.storage;

import java.io.IOException;
import java.util.Optional;

/** Locks that are released when their process ends, also by a crash. Thread-safe. */
public interface ProcessLocks {

    /** A lock that this process holds. */
    interface Held extends AutoCloseable {

        /** Releases the lock; does nothing the second time. */
        @Override
        void close();
    }

    /**
     * Takes a lock without waiting.
     *
     * @param name a valid object key; the object need not exist
     * @return empty if another process, or another part of this one, holds the lock
     */
    Optional<Held> tryLock(String name) throws IOException;
}
