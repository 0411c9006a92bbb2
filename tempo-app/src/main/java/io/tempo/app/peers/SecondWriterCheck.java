package io.tempo.app.peers;

import io.tempo.backend.scheduler.BackendScheduler;
import io.tempo.core.peers.Peer;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.lease.SharedState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Warns if a process without {@code peers.enabled} shares its store with another one. The sign is
 * that the other holds the scheduler's lease, so nothing is written for this purpose.
 */
public final class SecondWriterCheck implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SecondWriterCheck.class);

    /** In a folder, a lease ends with its process. */
    private static final Duration FOLDER_DELAY = Duration.ofSeconds(15);

    /** In a bucket, the lease of a killed process lasts for another minute. */
    private static final Duration BUCKET_DELAY = Duration.ofSeconds(90);

    private final Thread thread;

    /**
     * Starts to watch.
     *
     * @param self the name under which this process holds the lease
     */
    public SecondWriterCheck(ObjectStore store, String self, BooleanSupplier hasLease) {
        thread = Thread.ofVirtual().name("second-writer").start(() -> watch(store, self, hasLease));
    }

    private static void watch(ObjectStore store, String self, BooleanSupplier hasLease) {
        for (boolean first = true; ; first = false) {
            try {
                Thread.sleep(store.locks().isPresent() ? FOLDER_DELAY : BUCKET_DELAY);
                Optional<String> warning =
                        first || !hasLease.getAsBoolean() ? warning(store, self) : Optional.empty();
                if (warning.isPresent()) {
                    LOG.warn("{}", warning.get());
                    return;
                }
            } catch (IOException e) {
                LOG.debug("cannot check for a second writer", e);
            } catch (InterruptedException closed) {
                return;
            }
        }
    }

    static Optional<String> warning(ObjectStore store, String self) throws IOException {
        if (Peer.hasMembers(store)) {
            return Optional.of(
                    "instances with peers.enabled use this store, or have ended without flushing"
                            + " their spans. Set peers.enabled: true here too; until then answers"
                            + " lack their recent spans");
        }
        return new SharedState(store, BackendScheduler.STATE, self, Clock.systemUTC())
                .currentHolder()
                .filter(holder -> !holder.equals(self))
                .map(
                        holder ->
                                "another process (%s) writes to the same store, and each answers without the other's recent spans. Set peers.enabled: true on all instances to make them act as one server"
                                        .formatted(holder));
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
