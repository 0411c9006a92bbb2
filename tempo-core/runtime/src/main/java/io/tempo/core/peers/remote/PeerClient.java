package io.tempo.core.peers.remote;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.UnsafeByteOperations;
import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.client.UnprocessedRequestException;
import com.linecorp.armeria.common.stream.ClosedStreamException;

import io.grpc.Status;
import io.netty.channel.ConnectTimeoutException;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.model.TenantId;
import io.tempo.core.peers.Member;
import io.tempo.core.peers.PeerCalls;
import io.tempo.core.peers.PushOutcome;
import io.tempo.core.peerspb.Incarnation;
import io.tempo.core.peerspb.PeersGrpc;
import io.tempo.core.peerspb.PingRequest;
import io.tempo.core.peerspb.PushPartsRequest;
import io.tempo.core.peerspb.PushRequest;
import io.tempo.core.peerspb.RefreshRequest;
import io.tempo.core.server.GrpcChannels;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Calls other members. A call may take long while its member answers pings. After a connection or a
 * ping has failed, the member is {@linkplain #unreachable unreachable} until it answers again, so
 * that requests do not wait for it again and again. Thread-safe.
 */
public final class PeerClient implements PeerCalls, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerClient.class);

    /** Longer than a member waits for its log in the bucket. */
    private static final Duration PUSH_DEADLINE = Duration.ofSeconds(30);

    private static final Duration REFRESH_DEADLINE = Duration.ofSeconds(5);
    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final long PING_PAUSE_MILLIS = 250;

    /** How long a member gets no scans after it could not read the store. */
    private static final Duration AVOIDED = Duration.ofSeconds(30);

    /** A late reply makes a member's clock seem behind, so the estimate falls only this fast. */
    private static final long CLOCK_STEP_MILLIS = 10;

    private final GrpcChannels channels;
    private final Duration patience;
    private final Duration pushSpacing;
    private final Map<Member, Link> links = new ConcurrentHashMap<>();
    private volatile boolean closed;

    /** What is known of the connection to one member. */
    private final class Link {
        final Map<Class<?>, Object> stubs = new ConcurrentHashMap<>();
        final PushBatches pushes;

        /** Why it is unreachable; null if it is not. */
        volatile String problem;

        /** How often the right incarnation has answered. */
        final AtomicLong answers = new AtomicLong();

        final AtomicLong storeCheckedNanos = new AtomicLong(System.nanoTime());
        volatile long avoidedUntilNanos = System.nanoTime();

        /** Its clock minus this process's. */
        volatile long clockOffsetMillis;

        /** The last ping, which callers share while it runs. Guarded by this. */
        CompletableFuture<Boolean> ping = CompletableFuture.completedFuture(false);

        Link(Member member) {
            pushes = new PushBatches(pushSpacing, parts -> send(member, parts));
        }
    }

    /**
     * A client that closes the channels with itself.
     *
     * @param patience {@link io.tempo.core.peers.PeerTimes#patience}
     * @param pushSpacing how long spans may wait for others to share a call with
     */
    public PeerClient(GrpcChannels channels, Duration patience, Duration pushSpacing) {
        this.channels = channels;
        this.patience = patience;
        this.pushSpacing = pushSpacing;
    }

    /** The largest answer that a member may send, in bytes. */
    public int maxReceiveBytes() {
        return channels.maxReceiveBytes();
    }

    /**
     * A gRPC stub for a member.
     *
     * @throws IOException if the member's address is invalid
     */
    public <T> T stub(Member member, Class<T> type) throws IOException {
        Map<Class<?>, Object> stubs = link(member).stubs;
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

    private Link link(Member member) {
        return links.computeIfAbsent(member, Link::new);
    }

    /** Forgets all other members, and stops pinging them. */
    public void retain(Collection<Member> members) {
        links.keySet().retainAll(Set.copyOf(members));
    }

    /** Why a member is not called now; empty if it is. */
    public Optional<String> unreachable(Member member) {
        Link link = links.get(member);
        return Optional.ofNullable(link == null ? null : link.problem);
    }

    @Override
    public boolean isUnreachable(Member member) {
        return unreachable(member).isPresent();
    }

    /** Whether a member is reachable, and has not failed a {@link #checkStore} lately. */
    public boolean canReadStore(Member member) {
        Link link = link(member);
        return link.problem == null && System.nanoTime() - link.avoidedUntilNanos >= 0;
    }

    /**
     * For a caller that waits for a member's reads of the store. If that takes long, the member is
     * asked now and then to read the member list, which tells a long job from a store that hangs.
     * Does not wait.
     *
     * @param sinceNanos when the caller began to wait, by {@link System#nanoTime}
     * @return {@link #canReadStore}
     */
    @SuppressWarnings("FutureReturnValueIgnored") // The callback handles the failure.
    public boolean checkStore(Member member, long sinceNanos) {
        Link link = link(member);
        long now = System.nanoTime();
        long last = link.storeCheckedNanos.get();
        if (Math.min(now - sinceNanos, now - last) >= patience.toNanos() / 2
                && link.storeCheckedNanos.compareAndSet(last, now)) {
            call(member, patience, stub -> stub.refresh(RefreshRequest.getDefaultInstance()))
                    .exceptionally(
                            _ -> {
                                link.avoidedUntilNanos = System.nanoTime() + AVOIDED.toNanos();
                                return null;
                            });
        }
        return canReadStore(member);
    }

    /**
     * Records that a call has failed, and starts to ping the member.
     *
     * @return the reason, in a few words
     */
    public String failed(Member member, Throwable failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        // Netty writes "finishConnect(..) failed with error(-111): Connection refused".
        String reason =
                root instanceof ClosedStreamException
                        ? "the connection was closed, or pings went unanswered"
                        : Objects.toString(root.getMessage(), root.getClass().getSimpleName())
                                .replaceFirst("^\\w+\\(\\.\\.\\) failed.*: ", "");
        markUnreachable(member, reason);
        return reason;
    }

    private void markUnreachable(Member member, String reason) {
        Link link = link(member);
        boolean first;
        synchronized (link) {
            first = link.problem == null;
            link.problem = reason;
        }
        if (first && !closed) {
            LOG.warn("{} is unreachable: {}", member, reason);
            pingLater(member, link);
        }
    }

    private void pingLater(Member member, Link link) {
        CompletableFuture.delayedExecutor(PING_PAUSE_MILLIS, TimeUnit.MILLISECONDS)
                .execute(() -> pingUntilReachable(member, link));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback handles both outcomes.
    private void pingUntilReachable(Member member, Link link) {
        if (closed || links.get(member) != link) {
            return;
        }
        // A host name may resolve to another address by now.
        link.stubs.clear();
        ping(member)
                .whenComplete(
                        (runs, failure) -> {
                            if (failure == null && runs) {
                                link.problem = null;
                                LOG.info("{} is reachable again", member);
                            } else {
                                pingLater(member, link);
                            }
                        });
    }

    @Override
    public CompletableFuture<Boolean> ping(Member member) {
        Link link = link(member);
        synchronized (link) {
            if (link.ping.isDone()) {
                long answers = link.answers.get();
                link.ping =
                        call(member, patience, stub -> stub.ping(PingRequest.getDefaultInstance()))
                                .handle(
                                        (answer, failure) ->
                                                pinged(member, answers, answer, failure));
            }
            return link.ping;
        }
    }

    private boolean pinged(
            Member member, long answersBefore, Incarnation answer, Throwable failure) {
        if (failure != null && isTimeout(failure)) {
            if (link(member).answers.get() > answersBefore) {
                return true; // The ping has waited behind spans, on a connection that works.
            }
            markUnreachable(member, "no answer to a ping within " + patience.toMillis() + " ms");
        } else if (failure != null) {
            failed(member, failure);
        }
        return runs(member, answer, failure);
    }

    @Override
    public CompletableFuture<Boolean> refresh(Member member) {
        return call(
                        member,
                        REFRESH_DEADLINE,
                        stub -> stub.refresh(RefreshRequest.getDefaultInstance()))
                .handle((answer, failure) -> runs(member, answer, failure));
    }

    private boolean runs(Member member, Incarnation answer, Throwable failure) {
        if (failure == null) {
            return answered(member, answer);
        }
        if (causedBy(failure, ConnectException.class)
                && !causedBy(failure, ConnectTimeoutException.class)) {
            return false;
        }
        throw new CompletionException(failure);
    }

    /** Records an answer from a member's address; returns whether it is the member's own. */
    private boolean answered(Member member, Incarnation answer) {
        if (!answer.getId().equals(member.id().toString())) {
            markUnreachable(
                    member,
                    "another instance answers at its address; if both are running, set"
                            + " peers.advertise_address");
            return false;
        }
        Link link = link(member);
        long offset = answer.getClockMillis() - PeerServer.clockMillis();
        link.clockOffsetMillis =
                link.answers.get() > 0
                        ? Math.max(offset, link.clockOffsetMillis - CLOCK_STEP_MILLIS)
                        : offset;
        link.answers.incrementAndGet();
        return true;
    }

    @Override
    public CompletableFuture<PushOutcome> push(Member member, TenantId tenant, ByteBuffer spans) {
        Link link = link(member);
        String problem = link.problem;
        if (problem != null) {
            return CompletableFuture.completedFuture(
                    new PushOutcome.Refused(refusal(member, problem)));
        }
        PushRequest request =
                PushRequest.newBuilder()
                        .setTenant(tenant.value())
                        .setSpans(UnsafeByteOperations.unsafeWrap(spans))
                        .build();
        if (!member.isOld()) {
            return link.pushes.add(request);
        }
        if (link.answers.get() == 0) {
            // An old member does not check whom spans are meant for. A failed ping sets a problem.
            return ping(member)
                    .exceptionally(_ -> false)
                    .thenCompose(_ -> push(member, tenant, spans));
        }
        return watch(member, call(member, PUSH_DEADLINE, stub -> stub.push(request)))
                .thenApply(reply -> PushCodec.decode(member, reply))
                .exceptionally(failure -> pushFailed(member, failure));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback completes the parts' futures.
    private void send(Member member, List<PushBatches.Part> parts) {
        Link link = link(member);
        PushPartsRequest.Builder request =
                PushPartsRequest.newBuilder().setIncarnation(member.id().toString());
        if (link.answers.get() > 0) {
            request.setSentAtMillis(PeerServer.clockMillis() + link.clockOffsetMillis);
        }
        parts.forEach(part -> request.addParts(part.request()));
        watch(member, call(member, PUSH_DEADLINE, stub -> stub.pushParts(request.build())))
                .thenAccept(
                        reply -> {
                            answered(member, reply.getIncarnation());
                            for (int i = 0; i < parts.size(); i++) {
                                PushOutcome outcome = PushCodec.decode(member, reply.getReplies(i));
                                parts.get(i).outcome().complete(outcome);
                            }
                        })
                .exceptionally(
                        failure -> {
                            PushOutcome outcome = pushFailed(member, failure);
                            parts.forEach(part -> part.outcome().complete(outcome));
                            return null;
                        });
    }

    private PushOutcome pushFailed(Member member, Throwable failure) {
        IngestBackpressureException reason = refusal(member, failed(member, failure));
        if (wasNotServed(failure)) {
            return new PushOutcome.Refused(reason);
        }
        return isTimeout(failure)
                ? new PushOutcome.Stalled(reason.asUncertain())
                : new PushOutcome.Unknown(reason.asUncertain());
    }

    /**
     * Waits for a call for as long as its member answers pings.
     *
     * @return fails if the call does or the member hangs. Cancelling it cancels the call
     */
    public <T> CompletableFuture<T> watch(Member member, ListenableFuture<T> call) {
        return watch(member, completable(call));
    }

    private <T> CompletableFuture<T> watch(Member member, CompletableFuture<T> call) {
        checkLater(member, call, System.nanoTime());
        return call;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callbacks only complete the call.
    private void checkLater(Member member, CompletableFuture<?> call, long beganNanos) {
        CompletableFuture<Boolean> timer =
                new CompletableFuture<Boolean>()
                        .completeOnTimeout(true, patience.toNanos() / 2, TimeUnit.NANOSECONDS);
        call.whenComplete((_, _) -> timer.cancel(false));
        timer.thenComposeAsync(_ -> isUnreachable(member) ? timer : ping(member))
                .whenComplete((_, _) -> check(member, call, beganNanos));
    }

    private void check(Member member, CompletableFuture<?> call, long beganNanos) {
        Optional<String> problem = unreachable(member);
        // Not earlier, because the member refuses only the spans that have waited this long.
        if (problem.isPresent() && System.nanoTime() - beganNanos >= patience.toNanos()) {
            call.completeExceptionally(new TimeoutException(problem.get()));
        } else if (!call.isDone()) {
            checkLater(member, call, beganNanos);
        }
    }

    private static boolean isTimeout(Throwable failure) {
        return causedBy(failure, TimeoutException.class)
                || Status.fromThrowable(failure).getCode() == Status.Code.DEADLINE_EXCEEDED;
    }

    private static IngestBackpressureException refusal(Member member, String reason) {
        return new IngestBackpressureException(member + " did not answer: " + reason, RETRY);
    }

    /** Whether a call certainly has not reached the service. */
    private static boolean wasNotServed(Throwable failure) {
        return switch (Status.fromThrowable(failure).getCode()) {
            case UNAUTHENTICATED, PERMISSION_DENIED, UNIMPLEMENTED, RESOURCE_EXHAUSTED -> true;
            default -> causedBy(failure, UnprocessedRequestException.class);
        };
    }

    private static boolean causedBy(Throwable failure, Class<? extends Throwable> type) {
        return failure != null && (type.isInstance(failure) || causedBy(failure.getCause(), type));
    }

    private <T> CompletableFuture<T> call(
            Member member,
            Duration deadline,
            Function<PeersGrpc.PeersFutureStub, ListenableFuture<T>> method) {
        try {
            var stub = stub(member, PeersGrpc.PeersFutureStub.class);
            return completable(method.apply(stub.withDeadlineAfter(deadline)));
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(UnprocessedRequestException.of(e));
        }
    }

    /** A future of a call; completing it in any other way cancels the call. */
    @SuppressWarnings("FutureReturnValueIgnored") // Cancelling does not fail.
    private static <T> CompletableFuture<T> completable(ListenableFuture<T> call) {
        CompletableFuture<T> result = new CompletableFuture<>();
        call.addListener(
                () -> {
                    switch (call.state()) {
                        case SUCCESS -> result.complete(call.resultNow());
                        case FAILED -> result.completeExceptionally(call.exceptionNow());
                        case CANCELLED, RUNNING -> result.cancel(false);
                    }
                },
                Runnable::run);
        result.whenComplete((_, _) -> call.cancel(true));
        return result;
    }

    @Override
    public void close() {
        closed = true;
        links.clear();
        channels.close();
    }
}
