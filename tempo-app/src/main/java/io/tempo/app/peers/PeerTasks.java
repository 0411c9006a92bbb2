package io.tempo.app.peers;

import io.tempo.core.peers.Peer;
import io.tempo.core.peers.remote.PeerClient;
import io.tempo.core.storage.ThreadPools;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Runs the periodic work of a {@link Peer}; a long takeover or poll delays no heartbeat. */
public final class PeerTasks implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerTasks.class);
    private static final int TASKS = 3;

    private final Peer peer;
    private final PeerClient client;
    private final Duration tick;
    private final ScheduledExecutorService threads =
            Executors.newScheduledThreadPool(
                    TASKS, Thread.ofPlatform().daemon().name("peers-", 0).factory());

    @FunctionalInterface
    private interface Task {
        void run() throws IOException;
    }

    public PeerTasks(Peer peer, PeerClient client, Duration tick) {
        this.peer = peer;
        this.client = client;
        this.tick = tick;
    }

    /** Announces the instance, which is normally ready when this returns, and starts the timers. */
    public void start() {
        Runnable heartbeat = logged("the heartbeat", this::heartbeat);
        Runnable maintenance = logged("listing blocks or trimming the log", peer::maintain);
        heartbeat.run();
        // The first listing of the blocks may take longer than the heartbeat timeout.
        schedule(heartbeat, tick, tick);
        maintenance.run();
        schedule(maintenance, tick, tick);
        schedule(logged("a takeover", peer::takeOverMissing), Duration.ZERO, Duration.ofSeconds(1));
    }

    private void heartbeat() throws IOException {
        peer.heartbeat();
        client.retain(peer.roster().members());
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The tasks log their failures.
    private void schedule(Runnable task, Duration delay, Duration period) {
        threads.scheduleWithFixedDelay(
                task, delay.toNanos(), period.toNanos(), TimeUnit.NANOSECONDS);
    }

    private Runnable logged(String name, Task task) {
        return () -> {
            try {
                task.run();
            } catch (IOException e) {
                if (!threads.isShutdown()) {
                    LOG.warn("peers: {} failed, will retry: {}", name, e.getMessage());
                }
            } catch (RuntimeException | Error e) {
                LOG.error("peers: {} failed, will retry", name, e);
            }
        };
    }

    @Override
    public void close() {
        threads.shutdownNow();
        ThreadPools.awaitEnd(threads, LOG, "a periodic task of peers");
    }
}
