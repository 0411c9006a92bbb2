package io.tempo.core.peers.remote;

import com.linecorp.armeria.common.grpc.GrpcSerializationFormats;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.grpc.GrpcService;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.peers.PeerLifecycle;
import io.tempo.core.peers.PushOutcome;
import io.tempo.core.peerspb.Incarnation;
import io.tempo.core.peerspb.PeersGrpc;
import io.tempo.core.peerspb.PingRequest;
import io.tempo.core.peerspb.PushPartsReply;
import io.tempo.core.peerspb.PushPartsRequest;
import io.tempo.core.peerspb.PushReply;
import io.tempo.core.peerspb.PushRequest;
import io.tempo.core.peerspb.RefreshRequest;
import io.tempo.core.server.RequestLengthOverride;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.storage.Concurrently;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Serves the calls of other members, on virtual threads. Thread-safe. */
public final class PeerServer extends PeersGrpc.PeersImplBase {
    private static final Logger LOG = LoggerFactory.getLogger(PeerServer.class);
    private static final Duration RETRY = Duration.ofSeconds(1);

    private final PeerLifecycle peer;
    private final MemoryAccount bodies;
    private final Duration patience;

    /**
     * Creates the server of one replica.
     *
     * @param bodies memory for the spans of requests that are being stored
     * @param patience {@link io.tempo.core.peers.PeerTimings#patience}
     */
    public PeerServer(PeerLifecycle peer, MemoryAccount bodies, Duration patience) {
        this.patience = patience;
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
                        service.decorate((next, ctx, request) -> {
                            // Callers cancel calls that they have given up.
                            ctx.setShouldReportUnloggedExceptions(false);
                            return next.serve(ctx, request);
                        }),
                RequestLengthOverride::new,
                RoutePermission.INTERNAL);
    }

    @Override
    public void pushParts(PushPartsRequest request, StreamObserver<PushPartsReply> caller) {
        answer(caller, () -> store(request));
    }

    private PushPartsReply store(PushPartsRequest request) throws IOException {
        UUID incarnation = UUID.fromString(request.getIncarnation());
        boolean late =
                request.hasSentAtMillis()
                        && clockMillis() - request.getSentAtMillis() >= patience.toMillis();
        PushReply[] replies = new PushReply[request.getPartsCount()];
        // At the same time, so that all parts wait for the same write of the log.
        Concurrently.forEach(
                IntStream.range(0, replies.length).boxed().toList(),
                replies.length,
                i ->
                        replies[i] =
                                PushOutcomeCodec.encode(
                                        late
                                                ? refusal(
                                                        "the forwarded spans reached this replica"
                                                                + " too late; retry")
                                                : store(incarnation, request.getParts(i))));
        return PushPartsReply.newBuilder()
                .setIncarnation(incarnation())
                .addAllReplies(Arrays.asList(replies))
                .build();
    }

    private PushOutcome store(UUID incarnation, PushRequest request) {
        int bytes = request.getSpans().size();
        if (!bodies.tryAcquire(bytes)) {
            return refusal("the replica has no memory for the request; retry later");
        }
        try {
            return peer.receive(
                    incarnation,
                    new TenantId(request.getTenant()),
                    OtlpScanner.scan(request.getSpans().toByteArray()));
        } catch (OtlpException e) {
            return refusal("invalid spans: " + e.getMessage());
        } finally {
            bodies.release(bytes);
        }
    }

    private static PushOutcome refusal(String reason) {
        return new PushOutcome.Refused(new IngestBackpressureException(reason, RETRY));
    }

    /** The clock of {@code Incarnation.clock_millis}. */
    static long clockMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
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
        // On the event loop: virtual threads queue up when the instance is merely busy.
        respond(caller, this::incarnation);
    }

    private Incarnation incarnation() {
        return Incarnation.newBuilder()
                .setId(peer.self().map(self -> self.id().toString()).orElse(""))
                .setClockMillis(clockMillis())
                .build();
    }

    private static <T> void answer(StreamObserver<T> caller, Callable<T> work) {
        Thread.startVirtualThread(() -> {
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
        } catch (IllegalArgumentException e) {
            caller.onError(Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asException());
            return;
        } catch (IOException e) {
            caller.onError(Status.UNAVAILABLE.withDescription(e.getMessage()).asException());
            return;
        } catch (Exception | OutOfMemoryError e) {
            LOG.error("handling a call from another replica failed", e);
            caller.onError(Status.INTERNAL.withDescription(e.toString()).asException());
            return;
        }
        caller.onNext(reply);
        caller.onCompleted();
    }
}
