package io.tempo.app.cluster;

import com.linecorp.armeria.common.grpc.GrpcSerializationFormats;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.grpc.GrpcService;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.tempo.app.clusterpb.InstanceReport;
import io.tempo.app.clusterpb.ReportAccepted;
import io.tempo.app.clusterpb.ReportsGrpc;
import io.tempo.core.server.RoutePermission;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/** The gRPC service that receives status reports from other processes. Thread-safe. */
public final class StatusReportService extends ReportsGrpc.ReportsImplBase
        implements AutoCloseable {

    /**
     * The size limit of a report, which senders respect. Receivers of version 0.12 have the same
     * limit.
     */
    static final int MAX_REPORT_BYTES = 32 << 10;

    private final Predicate<InstanceReport> receiver;
    private final Set<Session> sessions = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    /**
     * Creates the service. {@code receiver} must not block, and returns false for a report of
     * another deployment mode.
     */
    public StatusReportService(Predicate<InstanceReport> receiver) {
        this.receiver = receiver;
    }

    /** Adds the service to a server. */
    public void register(ServerBuilder server) {
        server.service(
                GrpcService.builder()
                        .addService(this)
                        .supportedSerializationFormats(GrpcSerializationFormats.PROTO)
                        .maxRequestMessageLength(MAX_REPORT_BYTES)
                        .build(),
                RoutePermission.INTERNAL);
    }

    @Override
    public StreamObserver<InstanceReport> send(StreamObserver<ReportAccepted> sender) {
        ServiceRequestContext ctx = ServiceRequestContext.current();
        ctx.clearRequestTimeout();
        ctx.setMaxRequestLength(0);
        ctx.setShouldReportUnloggedExceptions(false);
        Session session = new Session(sender);
        sessions.add(session);
        ServerCallStreamObserver<ReportAccepted> call =
                (ServerCallStreamObserver<ReportAccepted>) sender;
        call.setOnCancelHandler(() -> sessions.remove(session));
        call.setOnCloseHandler(() -> sessions.remove(session));
        if (closed) {
            session.onCompleted();
        }
        return session;
    }

    private final class Session implements StreamObserver<InstanceReport> {
        private final StreamObserver<ReportAccepted> sender;
        private boolean isAcknowledged;

        Session(StreamObserver<ReportAccepted> sender) {
            this.sender = sender;
        }

        @Override
        public synchronized void onNext(InstanceReport report) {
            if (!receiver.test(report) && sessions.remove(this)) {
                sender.onError(
                        Status.INVALID_ARGUMENT
                                .withDescription(
                                        "the report's target is not part of the receiver's"
                                                + " deployment mode")
                                .asRuntimeException());
            } else if (!isAcknowledged && sessions.contains(this)) {
                isAcknowledged = true;
                sender.onNext(ReportAccepted.getDefaultInstance());
            }
        }

        @Override
        public void onError(Throwable cause) {
            sessions.remove(this);
        }

        @Override
        public synchronized void onCompleted() {
            if (sessions.remove(this)) {
                sender.onCompleted();
            }
        }
    }

    /** Ends the open streams, which would otherwise delay the server's shutdown. */
    @Override
    public void close() {
        closed = true;
        sessions.forEach(Session::onCompleted);
    }
}
