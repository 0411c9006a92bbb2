package io.tempo.core.peers.remote;

import com.linecorp.armeria.common.grpc.GrpcSerializationFormats;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.grpc.GrpcService;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.peers.Peer;
import io.tempo.core.peerspb.Incarnation;
import io.tempo.core.peerspb.PeersGrpc;
import io.tempo.core.peerspb.PingRequest;
import io.tempo.core.peerspb.PushReply;
import io.tempo.core.peerspb.PushRequest;
import io.tempo.core.peerspb.RefreshRequest;
import io.tempo.core.server.Access;
import io.tempo.core.server.MemoryBudget;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;

/** Serves the calls of other members, each on a virtual thread. Thread-safe. */
public final class PeerServer extends PeersGrpc.PeersImplBase {
    private static final Logger LOG = LoggerFactory.getLogger(PeerServer.class);
    private static final Duration RETRY = Duration.ofSeconds(1);

    private final Peer peer;
    private final MemoryBudget bodies;

    /**
     * A server for an instance.
     *
     * @param bodies memory for the spans of requests that are being stored
     */
    public PeerServer(Peer peer, MemoryBudget bodies) {
        this.peer = peer;
        this.bodies = bodies;
    }

    /** Adds the service to a server. */
    public void register(ServerBuilder server) {
        server.service(
                GrpcService.builder()
                        .addService(this)
                        .supportedSerializationFormats(GrpcSerializationFormats.PROTO)
                        .maxRequestMessageLength(Math.clamp(bodies.limit(), 1, Integer.MAX_VALUE))
                        .build(),
                service ->
                        service.decorate(
                                (next, ctx, request) -> {
                                    // The limit of a message applies instead.
                                    ctx.setMaxRequestLength(0);
                                    return next.serve(ctx, request);
                                }),
                Access.INTERNAL);
    }

    @Override
    public void push(PushRequest request, StreamObserver<PushReply> caller) {
        answer(caller, () -> store(request));
    }

    private PushReply store(PushRequest request) throws OtlpException {
        int bytes = request.getSpans().size();
        if (!bodies.tryAcquire(bytes)) {
            return failure(new IngestBackpressureException("no memory for the request", RETRY));
        }
        try {
            PushResult result =
                    peer.accept(
                            new TenantId(request.getTenant()),
                            OtlpScanner.scan(request.getSpans().toByteArray()));
            PushReply.Builder reply = PushReply.newBuilder();
            for (PushResult.Refusal refusal : result.refusals()) {
                reply.addRefusalsBuilder()
                        .setReason(refusal.reason())
                        .setSpans(refusal.spans())
                        .setMessage(refusal.message());
            }
            return reply.build();
        } catch (IngestBackpressureException e) {
            return failure(e);
        } finally {
            bodies.release(bytes);
        }
    }

    private static PushReply failure(IngestBackpressureException e) {
        return PushReply.newBuilder()
                .setFailure(
                        PushReply.Failure.newBuilder()
                                .setMessage(e.getMessage())
                                .setRetryAfterMillis(e.retryAfter().toMillis())
                                .setMayBeStored(e.mayBeStored()))
                .build();
    }

    @Override
    public void refresh(RefreshRequest request, StreamObserver<Incarnation> caller) {
        answer(
                caller,
                () -> {
                    peer.refresh();
                    return incarnation();
                });
    }

    @Override
    public void ping(PingRequest request, StreamObserver<Incarnation> caller) {
        answer(caller, this::incarnation);
    }

    private Incarnation incarnation() {
        return Incarnation.newBuilder()
                .setId(peer.self().map(self -> self.id().toString()).orElse(""))
                .build();
    }

    private static <T> void answer(StreamObserver<T> caller, Callable<T> work) {
        Thread.startVirtualThread(
                () -> {
                    try {
                        respond(caller, work);
                    } catch (RuntimeException cancelled) {
                        LOG.debug("the calling instance did not wait for the reply", cancelled);
                    }
                });
    }

    private static <T> void respond(StreamObserver<T> caller, Callable<T> work) {
        T reply;
        try {
            reply = work.call();
        } catch (OtlpException | IllegalArgumentException e) {
            caller.onError(Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asException());
            return;
        } catch (IOException e) {
            caller.onError(Status.UNAVAILABLE.withDescription(e.getMessage()).asException());
            return;
        } catch (Exception | OutOfMemoryError e) {
            LOG.error("a call of another instance failed", e);
            caller.onError(Status.INTERNAL.withDescription(e.toString()).asException());
            return;
        }
        caller.onNext(reply);
        caller.onCompleted();
    }
}
