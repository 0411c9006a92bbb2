package io.tempo.core.parquet;

/**
 * Is told when a thread waits for object storage, so that another one can use its processor, and
 * may delay the read until there is memory for it. Calls come in pairs, from the thread that uses a
 * {@linkplain ParquetFile#share(ReadGate) view} of a file. Both may throw {@link
 * java.util.concurrent.CancellationException}.
 */
public interface ReadGate {

    /** Delays nothing. */
    ReadGate OPEN =
            new ReadGate() {
                @Override
                public void beforeRead(long bytes) {}

                @Override
                public void afterRead() {}
            };

    /** One request, or several in parallel, will fetch this many bytes. */
    void beforeRead(long bytes);

    /** All of them have ended, successfully or not. */
    void afterRead();
}
