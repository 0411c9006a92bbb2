package io.tempo.core.parquet;

import java.io.IOException;

/**
 * A callback that is notified before a thread waits for object storage, so that another thread can
 * use its processor, and before it decodes pages. It may delay both until there is memory for them.
 * Calls come from the thread that uses a {@linkplain ParquetFile#share(ReadThrottle) view} of a
 * file. Any method may throw an unchecked exception to end the read.
 */
public interface ReadThrottle {

    /** A throttle that delays nothing. */
    ReadThrottle OPEN =
            new ReadThrottle() {
                @Override
                public void beforeRead(long bytes) {}

                @Override
                public void afterRead() {}
            };

    /** Called before one request, or several in parallel, fetch this many bytes. */
    void beforeRead(long bytes);

    /** Called when all these requests have ended, successfully or not. */
    void afterRead();

    /** The columns of the view are about to take this many heap bytes more; may be 0. */
    default void beforeDecode(long bytes) {}

    /** A read that may fail. */
    interface Read<T> {
        T run() throws IOException;
    }

    /** Runs a read of this many bytes between {@link #beforeRead} and {@link #afterRead}. */
    default <T> T read(long bytes, Read<T> read) throws IOException {
        beforeRead(bytes);
        try {
            return read.run();
        } finally {
            afterRead();
        }
    }

    /** Runs a wait for another thread, during which this one needs no processor. */
    default void await(Runnable wait) {
        beforeRead(0);
        wait.run();
        afterRead();
    }

    /** Whether the thread stays without a processor even after its reads have ended. */
    default boolean isOnlyReading() {
        return false;
    }
}
