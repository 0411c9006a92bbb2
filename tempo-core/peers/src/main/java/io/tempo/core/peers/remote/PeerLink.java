package io.tempo.core.peers.remote;

import com.google.common.util.concurrent.ListenableFuture;
import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.client.UnprocessedRequestException;

import io.tempo.core.peers.Member;
import io.tempo.core.peerspb.Incarnation;
import io.tempo.core.peerspb.PeersGrpc;
import io.tempo.core.peerspb.PingRequest;
import io.tempo.core.peerspb.RefreshRequest;
import io.tempo.core.server.GrpcChannels;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/**
 * The connection to one member, and what its calls have shown about it. A call may take long while
 * the member answers pings. After a connection or a ping has failed, the member has a {@link
 * #problem} until it answers again, so that requests do not wait for it again and again.
 * Thread-safe.
 */
final class PeerLink {
    private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);
    private static final Duration REFRESH_DEADLINE = Duration.ofSeconds(5);
    private static final long PING_PAUSE_MILLIS = 250;

    /** How long a member gets no scans after it could not read the store. */
    private static final Duration AVOIDED = Duration.ofSeconds(30);

    /** A late reply makes a member's clock seem behind, so the estimate falls only this fast. */
    private static final long CLOCK_STEP_MILLIS = 10;

    private final Member member;
    private final GrpcChannels channels;
    private final Duration patience;
    private final Map<Class<?>, Object> stubs = new ConcurrentHashMap<>();

    /** Why the member is unreachable; null if it is not. */
    private final AtomicReference<String> problem = new AtomicReference<>();

    /** The number of responses from the expected incarnation. */
    private final AtomicLong answers = new AtomicLong();

    private final AtomicLong storeCheckedNanos = new AtomicLong(System.nanoTime());
    private volatile long avoidedUntilNanos = System.nanoTime();

    /** The member's clock minus this process's. */
    private volatile long clockOffsetMillis;

    private volatile boolean closed;

    /** The last ping, which callers share while it runs. Guarded by this. */
    private CompletableFuture<Boolean> ping = CompletableFuture.completedFuture(false);

    PeerLink(Member member, GrpcChannels channels, Duration patience) {
        this.member = member;
        this.channels = channels;
        this.patience = patience;
    }

    Member member() {
        return member;
    }

    /** Why the member is not called now; empty if it is. */
    Optional<String> problem() {
        return Optional.ofNullable(problem.get());
    }

    /** Whether the member itself has answered at its address. */
    boolean isVerified() {
        return answers.get() > 0;
    }

    /** The member's clock now, estimated; meaningful once it {@link #isVerified}. */
    long clockMillis() {
        return PeerServer.clockMillis() + clockOffsetMillis;
    }

    /** Stops pinging the member. */
    void close() {
        closed = true;
    }

    <T> T stub(Class<T> type) throws IOException {
        Object stub = stubs.get(type);
        if (stub == null) {
            try {
                stub = channels.client(Endpoint.parse(member.address()), type);
            } catch (IllegalArgumentException e) {
                throw new IOException("invalid address '" + member.address() + "'", e);
            }
            stubs.put(type, stub);
        }
        return type.cast(stub);
    }

    /** Calls the service {@code Peers}. */
    <T> CompletableFuture<T> call(
            Duration deadline, Function<PeersGrpc.PeersFutureStub, ListenableFuture<T>> method) {
        try {
            return GrpcFutures.completable(
                    method.apply(
                            stub(PeersGrpc.PeersFutureStub.class).withDeadlineAfter(deadline)));
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(UnprocessedRequestException.of(e));
        }
    }

    /** Records that a call has failed; returns the reason in a few words. */
    String failed(Throwable failure) {
        String reason = GrpcChannels.describe(failure);
        markUnreachable(reason);
        return reason;
    }

    private void markUnreachable(String reason) {
        if (problem.getAndSet(reason) == null && !closed) {
            LOG.warn("{} is unreachable: {}", member, reason);
            pingLater();
        }
    }

    private void pingLater() {
        CompletableFuture.delayedExecutor(PING_PAUSE_MILLIS, TimeUnit.MILLISECONDS)
                .execute(this::pingUntilReachable);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback handles both outcomes.
    private void pingUntilReachable() {
        if (closed) {
            return;
        }
        ping().whenComplete((runs, failure) -> {
            if (failure == null && runs) {
                problem.set(null);
                LOG.info("{} is reachable again", member);
            } else {
                pingLater();
            }
        });
    }

    /** See {@link io.tempo.core.peers.PeerCalls#ping}. A failure marks the member unreachable. */
    synchronized CompletableFuture<Boolean> ping() {
        if (ping.isDone()) {
            long before = answers.get();
            ping =
                    call(patience, stub -> stub.ping(PingRequest.getDefaultInstance()))
                            .handle((answer, failure) -> pinged(before, answer, failure));
        }
        return ping;
    }

    private boolean pinged(long answersBefore, Incarnation answer, Throwable failure) {
        if (failure != null && GrpcFutures.isTimeout(failure)) {
            if (answers.get() > answersBefore) {
                return true; // The ping has waited behind spans, on a connection that works.
            }
            markUnreachable("no answer to a ping within " + patience.toMillis() + " ms");
        } else if (failure != null) {
            failed(failure);
        }
        return runs(answer, failure);
    }

    /** See {@link io.tempo.core.peers.PeerCalls#refresh}. */
    CompletableFuture<Boolean> refresh() {
        return refresh(REFRESH_DEADLINE).handle(this::runs);
    }

    private CompletableFuture<Incarnation> refresh(Duration deadline) {
        return call(deadline, stub -> stub.refresh(RefreshRequest.getDefaultInstance()));
    }

    private boolean runs(Incarnation answer, Throwable failure) {
        if (failure == null) {
            return answered(answer);
        }
        if (GrpcFutures.wasRefused(failure)) {
            return false;
        }
        throw new CompletionException(failure);
    }

    /** Records an answer from the member's address; returns whether it is the member's own. */
    boolean answered(Incarnation answer) {
        if (!answer.getId().equals(member.id().toString())) {
            markUnreachable(
                    "another instance answers at its address; if both are running, set"
                            + " peers.advertise_address");
            return false;
        }
        long offset = answer.getClockMillis() - PeerServer.clockMillis();
        clockOffsetMillis =
                isVerified() ? Math.max(offset, clockOffsetMillis - CLOCK_STEP_MILLIS) : offset;
        answers.incrementAndGet();
        return true;
    }

    /** Fails a call with a {@link TimeoutException} if the member hangs; returns the call. */
    <T> CompletableFuture<T> watch(CompletableFuture<T> call) {
        checkLater(call, System.nanoTime());
        return call;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callbacks only complete the call.
    private void checkLater(CompletableFuture<?> call, long beganNanos) {
        CompletableFuture<Boolean> timer =
                new CompletableFuture<Boolean>()
                        .completeOnTimeout(true, patience.toNanos() / 2, TimeUnit.NANOSECONDS);
        call.whenComplete((_, _) -> timer.cancel(false));
        timer.thenComposeAsync(_ -> problem().isPresent() ? timer : ping())
                .whenComplete((_, _) -> check(call, beganNanos));
    }

    private void check(CompletableFuture<?> call, long beganNanos) {
        String reason = problem.get();
        // Do not give up earlier, because the member refuses only spans that have waited this long.
        if (reason != null && System.nanoTime() - beganNanos >= patience.toNanos()) {
            call.completeExceptionally(new TimeoutException(reason));
        } else if (!call.isDone()) {
            checkLater(call, beganNanos);
        }
    }

    /** See {@link PeerClient#canReadStore}. */
    boolean canReadStore() {
        return problem.get() == null && System.nanoTime() - avoidedUntilNanos >= 0;
    }

    /** See {@link PeerClient#checkStore}. */
    @SuppressWarnings("FutureReturnValueIgnored") // The callback handles the failure.
    boolean checkStore(long sinceNanos) {
        long now = System.nanoTime();
        long last = storeCheckedNanos.get();
        if (Math.min(now - sinceNanos, now - last) >= patience.toNanos() / 2
                && storeCheckedNanos.compareAndSet(last, now)) {
            refresh(patience)
                    .exceptionally(_ -> {
                        avoidedUntilNanos = System.nanoTime() + AVOIDED.toNanos();
                        return null;
                    });
        }
        return canReadStore();
    }
}
