package io.tempo.core.parquet;

/**
 * Is told when a thread waits for object storage, so that another one can use its processor, and
 * before it decodes pages. May delay both until there is memory for them. Calls come from the
 * thread that uses a {@linkplain ParquetFile#share(ReadThrottle) view} of a file. All may throw an
 * unchecked exception to end the read.
 */
public interface ReadThrottle {

    /** Delays nothing. */
    ReadThrottle OPEN =
            new ReadThrottle() {
                @Override
                public void beforeRead(long bytes) {}

                @Override
                public void afterRead() {}
            };

    /** One request, or several in parallel, will fetch this many bytes. */
    void beforeRead(long bytes);

    /** All of them have ended, successfully or not. */
    void afterRead();

    /** The columns of the view are about to take this many heap bytes more; may be 0. */
    default void beforeDecode(long bytes) {}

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
