package io.tempo.livestore.bucketlog;

import io.tempo.core.peers.PeerLifecycle;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.PreconditionFailedException;
import io.tempo.core.storage.UnsupportedConditionException;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * The start-up check of an object store for the bucket log. A takeover fences a replica by creating
 * the next object of its log, so of two simultaneous creates exactly one must succeed. The log
 * never replaces an object, and so needs no {@code If-Match}.
 */
public final class LogStoreCheck {

    private static final int WRITERS = 4;

    /**
     * The rounds of the test. A race does not show every time, and the first round's writers still
     * have to connect.
     */
    private static final int ROUNDS = 3;

    private LogStoreCheck() {}

    /**
     * Writes and deletes a few trial objects in {@link PeerLifecycle#FOLDER}. Blocks; thread-safe.
     *
     * @throws IOException if the store is unfit, or a request fails
     */
    public static void run(ObjectStore store) throws IOException {
        try {
            createOnce(store, 1);
            for (int round = 0; round < ROUNDS; round++) {
                createOnce(store, WRITERS);
            }
        } catch (UnsupportedConditionException e) {
            throw unfit(e.getMessage());
        }
    }

    /** Checks that exactly one of so many simultaneous writers creates a new object. */
    private static void createOnce(ObjectStore store, int writers) throws IOException {
        String key = PeerLifecycle.FOLDER + "trial-" + UUID.randomUUID();
        List<byte[]> contents =
                IntStream.range(0, writers).mapToObj(n -> new byte[] {(byte) n}).toList();
        AtomicInteger created = new AtomicInteger();
        try (Closeable _ = () -> store.delete(key)) {
            Concurrently.forEach(
                    contents,
                    writers,
                    content -> {
                        try {
                            store.putIfAbsent(key, content);
                            created.incrementAndGet();
                        } catch (PreconditionFailedException expected) {
                            // Another writer was first.
                        }
                    });
        }
        if (created.get() == 0) {
            throw unfit("it refused to create a new object with If-None-Match");
        }
        if (created.get() > 1) {
            throw unfit(
                    "it accepted %d of %d simultaneous writes of one object despite If-None-Match"
                            .formatted(created.get(), writers));
        }
    }

    private static IOException unfit(String problem) {
        return new IOException(
                "peers.log: bucket needs an object store with conditional writes, but "
                        + problem
                        + ". Upgrade the store or use peers.log: local");
    }
}
