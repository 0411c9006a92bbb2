package io.tempo.core.peers.remote;

import com.google.protobuf.UnsafeByteOperations;
import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.client.UnprocessedRequestException;
import com.linecorp.armeria.common.stream.ClosedStreamException;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.netty.channel.ConnectTimeoutException;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.model.TenantId;
import io.tempo.core.peers.Member;
import io.tempo.core.peers.PeerCalls;
import io.tempo.core.peerspb.Incarnation;
import io.tempo.core.peerspb.PeersGrpc;
import io.tempo.core.peerspb.PingRequest;
import io.tempo.core.peerspb.PushReply;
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
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Calls other members. After a connection has failed, a member is {@linkplain #unreachable
 * unreachable} until it answers a ping, so that requests do not wait for it again and again.
 * Thread-safe.
 */
public final class PeerClient implements PeerCalls, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerClient.class);

    /** Longer than a member waits for its log in the bucket. */
    private static final Duration PUSH_DEADLINE = Duration.ofSeconds(15);

    private static final Duration DEADLINE = Duration.ofSeconds(5);
    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final long PING_PAUSE_MILLIS = 250;

    private final GrpcChannels channels;
    private final Map<Member, Link> links = new ConcurrentHashMap<>();

    /** The stubs of one member, and why it is unreachable. */
    private static final class Link {
        final Map<Class<?>, Object> stubs = new ConcurrentHashMap<>();
        volatile String problem;
    }

    /** A client that closes the channels with itself. */
    public PeerClient(GrpcChannels channels) {
        this.channels = channels;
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
        return links.computeIfAbsent(member, _ -> new Link());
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
        Link link = link(member);
        boolean first;
        synchronized (link) {
            first = link.problem == null;
            link.problem = reason;
        }
        if (first) {
            LOG.warn("{} is unreachable: {}", member, reason);
            ping(member, link);
        }
        return reason;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback handles both outcomes.
    private void ping(Member member, Link link) {
        if (links.get(member) != link) {
            return;
        }
        // A host name may resolve to another address by now.
        link.stubs.clear();
        this.<Incarnation>call(
                        member,
                        DEADLINE,
                        (stub, reply) -> stub.ping(PingRequest.getDefaultInstance(), reply))
                .whenComplete(
                        (answer, failure) -> {
                            if (failure == null && answer.getId().equals(member.id().toString())) {
                                link.problem = null;
                                LOG.info("{} is reachable again", member);
                            } else {
                                CompletableFuture.delayedExecutor(
                                                PING_PAUSE_MILLIS, TimeUnit.MILLISECONDS)
                                        .execute(() -> ping(member, link));
                            }
                        });
    }

    @Override
    public CompletableFuture<PushResult> push(Member member, TenantId tenant, ByteBuffer spans) {
        Optional<String> problem = unreachable(member);
        if (problem.isPresent()) {
            return CompletableFuture.failedFuture(refusal(member, problem.get()));
        }
        PushRequest request =
                PushRequest.newBuilder()
                        .setTenant(tenant.value())
                        .setSpans(UnsafeByteOperations.unsafeWrap(spans))
                        .build();
        return this.<PushReply>call(
                        member, PUSH_DEADLINE, (stub, reply) -> stub.push(request, reply))
                .handle((reply, failure) -> result(member, reply, failure));
    }

    private PushResult result(Member member, PushReply reply, Throwable failure) {
        if (failure != null) {
            IngestBackpressureException refusal = refusal(member, failed(member, failure));
            throw new CompletionException(wasNotServed(failure) ? refusal : refusal.asUncertain());
        }
        if (reply.hasFailure()) {
            IngestBackpressureException refusal =
                    new IngestBackpressureException(
                            member + ": " + reply.getFailure().getMessage(),
                            Duration.ofMillis(reply.getFailure().getRetryAfterMillis()));
            throw new CompletionException(
                    reply.getFailure().getMayBeStored() ? refusal.asUncertain() : refusal);
        }
        return new PushResult(
                reply.getRefusalsList().stream()
                        .map(
                                r ->
                                        new PushResult.Refusal(
                                                r.getReason(), r.getSpans(), r.getMessage()))
                        .toList());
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

    @Override
    public CompletableFuture<Optional<UUID>> refresh(Member member) {
        return this.<Incarnation>call(
                        member,
                        DEADLINE,
                        (stub, reply) -> stub.refresh(RefreshRequest.getDefaultInstance(), reply))
                .handle(
                        (answer, failure) -> {
                            if (failure == null) {
                                return Optional.of(answer.getId())
                                        .filter(id -> !id.isEmpty())
                                        .map(UUID::fromString);
                            }
                            if (causedBy(failure, ConnectException.class)
                                    && !causedBy(failure, ConnectTimeoutException.class)) {
                                return Optional.empty();
                            }
                            throw new CompletionException(failure);
                        });
    }

    private <T> CompletableFuture<T> call(
            Member member,
            Duration deadline,
            BiConsumer<PeersGrpc.PeersStub, StreamObserver<T>> method) {
        CompletableFuture<T> result = new CompletableFuture<>();
        try {
            method.accept(
                    stub(member, PeersGrpc.PeersStub.class).withDeadlineAfter(deadline),
                    new StreamObserver<>() {
                        @Override
                        public void onNext(T reply) {
                            result.complete(reply);
                        }

                        @Override
                        public void onError(Throwable failure) {
                            result.completeExceptionally(failure);
                        }

                        @Override
                        public void onCompleted() {
                            result.completeExceptionally(new IOException("empty reply"));
                        }
                    });
        } catch (IOException | RuntimeException e) {
            result.completeExceptionally(UnprocessedRequestException.of(e));
        }
        return result;
    }

    @Override
    public void close() {
        links.clear();
        channels.close();
    }
}
