package io.tempo.simulation;

import io.grpc.stub.AbstractStub;
import io.tempo.core.model.TenantId;
import io.tempo.core.peers.Member;
import io.tempo.core.peers.PeerCalls;
import io.tempo.core.peers.PeerTimings;
import io.tempo.core.peers.PushOutcome;
import io.tempo.livestore.bucketlog.LogWriteScheduling;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.Condition;

/**
 * Makes the calls between replicas, and the writes of their logs, run one at a time and without
 * timeouts in real time.
 */
public final class ReplicaInterceptors {

    private static final String LINK = "io.tempo.core.peers.remote.PeerLink";

    private ReplicaInterceptors() {}

    /** The random part of a replica's name decides which traces it owns. */
    @Intercepts(
            value = "java.util.concurrent.ThreadLocalRandom",
            in = "io.tempo.app.peers.PeerDirectory")
    public static int nextInt(ThreadLocalRandom random) {
        return Simulation.active().nextUuid("replica names").hashCode();
    }

    @Intercepts(value = "io.tempo.core.peers.PeerCalls", in = ThreadInterceptors.ROUTER)
    public static CompletableFuture<PushOutcome> push(
            PeerCalls calls, Member member, TenantId tenant, ByteBuffer request) {
        return CompletableFuture.completedFuture(calls.push(member, tenant, request).join());
    }

    @Intercepts("io.tempo.livestore.bucketlog.LogWriteScheduling")
    public static LogWriteScheduling every(Duration interval) {
        return new LogWriteScheduling(
                interval, LogWriteScheduling.every(interval).stall(), Runnable::run, 1);
    }

    /** Only time can end this wait, because the caller itself makes all writes. */
    @Intercepts(
            value = "java.util.concurrent.locks.Condition",
            in = "io.tempo.livestore.bucketlog.BucketLog")
    public static long awaitNanos(Condition condition, long nanos) {
        Simulation.active().advance(Duration.ofMillis(Math.ceilDiv(nanos, 1_000_000)));
        return 0;
    }

    /** A busy machine must not make a running replica unreachable. */
    @Intercepts("io.tempo.core.peers.PeerTimings")
    public static Duration patience(PeerTimings times) {
        return Coroutine.HANG;
    }

    @Intercepts(value = "io.tempo.core.peerspb.PeersGrpc$PeersFutureStub", in = LINK)
    public static AbstractStub<?> withDeadlineAfter(AbstractStub<?> stub, Duration deadline) {
        return stub.withDeadlineAfter(Coroutine.HANG);
    }

    /** A simulated replica is unreachable only if it has ended, and returns as a new member. */
    @Intercepts(LINK)
    public static void pingLater(Object link) {}
}
