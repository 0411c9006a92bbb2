package io.tempo.app.peers;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.peers.PeerLifecycle;
import io.tempo.core.peers.remote.PeerClient;
import io.tempo.core.tasks.PeriodicTask;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * Runs the periodic tasks of a {@link PeerLifecycle} separately, so that a long takeover or poll
 * does not delay heartbeats.
 */
public final class PeerTasks implements AutoCloseable {
    /**
     * How often takeovers are considered. It is short, since one can begin as soon as a call has
     * failed.
     */
    private static final Duration TAKEOVER_INTERVAL = Duration.ofSeconds(1);

    private final Duration tick;
    private final PeriodicTask heartbeats;
    private final PeriodicTask maintenance;
    private final PeriodicTask takeovers;
    private volatile long heartbeatNanos;

    /** Creates the tasks, which are idle until {@link #start} is called. */
    public PeerTasks(PeerLifecycle peer, PeerClient client, Duration tick, MeterRegistry metrics) {
        this.tick = tick;
        this.heartbeats =
                new PeriodicTask(
                        "peers-heartbeat",
                        "writing this replica's heartbeat to object storage failed, will retry",
                        metrics,
                        () -> heartbeat(peer, client));
        this.maintenance =
                new PeriodicTask(
                        "peers-maintenance",
                        "listing blocks or trimming the log failed, will retry",
                        metrics,
                        peer::maintain);
        this.takeovers =
                new PeriodicTask(
                        "peers-takeover",
                        "deleting the logs of former replicas failed, will retry",
                        metrics,
                        peer::takeOverMissing);
    }

    /** Announces the instance, which is normally ready when this returns, and starts the timers. */
    public void start() {
        heartbeats.runOnce();
        // Start heartbeats before the first block listing, which may exceed the heartbeat timeout.
        heartbeats.start(this::untilNextHeartbeat);
        takeovers.start(Collections.min(List.of(tick, TAKEOVER_INTERVAL)));
        takeovers.wake();
        maintenance.runOnce();
        maintenance.start(tick);
    }

    /**
     * Returns the delay until the next heartbeat, measured from the start of the last. With a slow
     * bucket, a full interval after its end would let the member list expire.
     */
    private Duration untilNextHeartbeat() {
        Duration left = tick.minusNanos(System.nanoTime() - heartbeatNanos);
        return Collections.max(List.of(left, tick.dividedBy(10)));
    }

    private void heartbeat(PeerLifecycle peer, PeerClient client) throws IOException {
        heartbeatNanos = System.nanoTime();
        peer.heartbeat();
        client.retain(peer.membership().members());
    }

    @Override
    public void close() {
        takeovers.close();
        maintenance.close();
        heartbeats.close();
    }
}
