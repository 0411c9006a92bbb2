package io.tempo.core.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.TcpRelay;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.FutureTask;

/**
 * Checks a store all of whose pooled connections have gone silent. They never time out, so a
 * request succeeds only on a new one.
 */
public final class DeadConnections {

    private static final Duration NEVER = Duration.ofMinutes(10);
    private static final String KEY = "t/x";
    private static final byte[] CONTENT = {1, 2, 3};

    /** Opens an empty bucket. */
    @FunctionalInterface
    public interface Opener {
        ObjectStore open(int port, Duration silence) throws IOException;
    }

    private DeadConnections() {}

    public static void checkRead(int port, Opener opener) throws IOException {
        try (TcpRelay relay = new TcpRelay(port);
                ObjectStore store = opener.open(relay.port(), NEVER)) {
            fillPoolAndSilenceIt(store, relay);

            assertThat(store.get(KEY)).isEqualTo(CONTENT);
        }
    }

    /** Repeats a conditional write while it runs, as a replica's log does. */
    public static void checkRepeatedWrite(int port, Opener opener) throws IOException {
        try (TcpRelay relay = new TcpRelay(port);
                ObjectStore store = opener.open(relay.port(), NEVER)) {
            fillPoolAndSilenceIt(store, relay);
            FutureTask<String> first = new FutureTask<>(() -> store.putIfAbsent("log", CONTENT));
            Thread.startVirtualThread(first);
            Eventually.until("the first write is lost", () -> relay.droppedBytes() > 0);

            store.putIfAbsent("log", CONTENT);

            assertThat(store.get("log")).isEqualTo(CONTENT);
            first.cancel(true);
        }
    }

    private static void fillPoolAndSilenceIt(ObjectStore store, TcpRelay relay) throws IOException {
        store.put(KEY, CONTENT);
        List<String> keys = Collections.nCopies(16, KEY);
        Eventually.until(
                "the pool has several connections",
                () -> {
                    Concurrently.forEach(keys, keys.size(), store::get);
                    return relay.connections() >= 4;
                });
        relay.forgetConnections();
    }
}
