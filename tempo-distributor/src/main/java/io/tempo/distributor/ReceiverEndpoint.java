package io.tempo.distributor;

import io.grpc.Status;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.RequestException;
import io.tempo.core.tasks.RateLimitedLogger;
import io.tempo.distributor.format.OtlpAssembler;

import java.time.Duration;
import java.util.Optional;

/**
 * Connects one wire format on one transport to the distributor: it decodes requests, passes them
 * on, and counts them. Thread-safe.
 */
final class ReceiverEndpoint {

    private static final RateLimitedLogger WARNINGS = new RateLimitedLogger(Receivers.class);

    private final Distributor distributor;
    private final String receiver;
    private final Transport transport;
    private final WireFormat format;

    /** Holds rate-limited requests; empty for OTLP, whose clients must retry. */
    private final Optional<ThrottledRequestQueue> waiting;

    /**
     * @param transport the transport's label in metrics
     */
    ReceiverEndpoint(
            Distributor distributor,
            ReceiverSpec receiver,
            String transport,
            WireFormat format,
            ThrottledRequestQueue waiting) {
        this.distributor = distributor;
        this.receiver = receiver.name();
        this.transport = distributor.transport(receiver.family(), transport);
        this.format = format;
        this.waiting = Optional.of(waiting).filter(_ -> !receiver.family().equals("otlp"));
    }

    /**
     * Refuses a request of logs, before it takes more memory, while request bodies use over half of
     * theirs.
     *
     * @throws RequestException a retryable one, if there is no room
     */
    void checkRoom(MemoryAccount bodies) throws RequestException {
        if (format instanceof OtlpLogsFormat && bodies.used() > bodies.limit() / 2) {
            String reason = "the remaining memory for request bodies is reserved for spans";
            refused(reason);
            throw new RequestException(Status.Code.UNAVAILABLE, reason, Duration.ofSeconds(5));
        }
    }

    WireFormat format() {
        return format;
    }

    /**
     * Converts a message and stores its spans.
     *
     * @param body the uncompressed message, in its first {@code length} bytes
     * @throws RequestException as {@link WireFormat#toOtlp} and {@link Distributor#ingest}
     */
    Receipt ingest(TenantId tenant, byte[] body, int length, OtlpAssembler.Memory memory)
            throws RequestException {
        WireFormat.OtlpRequest request;
        try {
            request = format.toOtlp(body, length, memory);
        } catch (RequestException e) {
            refused(e.getMessage());
            throw e;
        }
        if (format instanceof OtlpLogsFormat) {
            return distributor.ingestLogs(tenant, request);
        }
        return waiting.isPresent()
                ? waiting.get()
                        .store(tenant, receive(tenant, request), (long) length + request.length())
                : distributor.ingest(tenant, request, transport);
    }

    /** Delegates to {@link Distributor#receive}. */
    Distributor.Push receive(TenantId tenant, WireFormat.OtlpRequest request)
            throws RequestException {
        return distributor.receive(tenant, request, transport);
    }

    /** Delegates to {@link Distributor#allowance}. */
    long allowance(TenantId tenant) {
        return distributor.allowance(tenant);
    }

    DistributorMetrics metrics() {
        return distributor.metrics();
    }

    /** Counts a refused request, whatever the cause, for the cluster status. */
    void failed(String reason) {
        if (!(format instanceof OtlpLogsFormat)) {
            distributor.pushes().failed(reason);
        }
    }

    /**
     * Counts a refusal like {@link #failed(String)}, unless the client has disconnected, and
     * returns it.
     */
    RequestException failed(RequestException refusal) {
        if (refusal.code() != Status.Code.CANCELLED) {
            failed(refusal.getMessage());
        }
        return refusal;
    }

    /** Counts and logs a message that is dropped without a response. */
    void dropped(String reason) {
        refused(reason);
        failed(reason);
    }

    /** Counts and logs a message that is refused before its spans can be counted. */
    private void refused(String reason) {
        transport.refusedMessages().increment();
        if (format instanceof OtlpLogsFormat) {
            distributor.logRecords().refusedRequest(reason);
        }
        WARNINGS.warn(this, "receiver {} refused a message: {}", receiver, reason);
    }
}
