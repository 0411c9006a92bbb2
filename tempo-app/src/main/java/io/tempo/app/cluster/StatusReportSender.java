package io.tempo.app.cluster;

import io.grpc.stub.StreamObserver;
import io.tempo.app.clusterpb.InstanceReport;
import io.tempo.app.clusterpb.ReportAccepted;
import io.tempo.app.clusterpb.ReportsGrpc;
import io.tempo.core.server.GrpcChannels;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Sends status reports over one gRPC stream for each receiver, without blocking. A broken stream is
 * reopened for the next report, and keepalive breaks a stream that hangs. Thread-safe.
 *
 * @param <R> a receiver's address
 */
public final class StatusReportSender<R> implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(StatusReportSender.class);

    /**
     * The failed reports of one minute. Processes start in any order, so shorter failures are
     * normal.
     */
    private static final int FAILURES_BEFORE_WARNING = 12;

    /** Creates a client without connecting. */
    public interface Connector<R> {
        ReportsGrpc.ReportsStub connect(R receiver) throws IOException;
    }

    private final Supplier<List<R>> receivers;
    private final Connector<R> connector;
    private final Map<R, Link> links = new HashMap<>();
    private volatile String lastError = "no response";
    private long failures;
    private boolean closed;

    private final class Link implements StreamObserver<ReportAccepted> {
        final CompletableFuture<Void> ended = new CompletableFuture<>();
        StreamObserver<InstanceReport> reports;
        volatile boolean isAccepted;

        @Override
        public void onNext(ReportAccepted accepted) {
            isAccepted = true;
        }

        @Override
        public void onError(Throwable failure) {
            lastError = GrpcChannels.describe(failure);
            onCompleted();
        }

        @Override
        public void onCompleted() {
            ended.complete(null);
        }
    }

    /**
     * Creates a sender. {@code receivers} must not block; a stream stays open after its receiver is
     * no longer listed.
     */
    public StatusReportSender(Supplier<List<R>> receivers, Connector<R> connector) {
        this.receivers = receivers;
        this.connector = connector;
    }

    /** Sends a report to all receivers. Logs once if none has accepted any for a minute. */
    public synchronized void send(InstanceReport report) {
        if (closed) {
            return;
        }
        links.values().removeIf(link -> link.ended.isDone());
        List<R> listed = receivers.get();
        for (R receiver : listed) {
            if (!links.containsKey(receiver)) {
                open(receiver);
            }
        }
        boolean isHeard = listed.isEmpty();
        for (Link link : links.values()) {
            isHeard |= link.isAccepted;
            link.reports.onNext(report);
        }
        failures = isHeard ? 0 : failures + 1;
        if (failures == FAILURES_BEFORE_WARNING) {
            LOG.warn(
                    "cannot report to {}, so /status/cluster lacks this instance: {}",
                    listed,
                    lastError);
        }
    }

    private void open(R receiver) {
        Link link = new Link();
        try {
            link.reports = connector.connect(receiver).send(link);
            links.put(receiver, link);
        } catch (IOException e) {
            lastError = e.getMessage();
        }
    }

    /** Waits up to a second for the last report to arrive. */
    @Override
    public synchronized void close() {
        closed = true;
        links.values().forEach(link -> link.reports.onCompleted());
        CompletableFuture.allOf(
                        links.values().stream()
                                .map(link -> link.ended)
                                .toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, 1, TimeUnit.SECONDS)
                .join();
        links.clear();
    }
}
