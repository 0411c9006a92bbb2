package io.tempo.distributor.forward;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.RetryInfo;
import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.Clients;
import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.client.grpc.protocol.UnaryGrpcClient;
import com.linecorp.armeria.common.Scheme;
import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.common.grpc.GrpcSerializationFormats;
import com.linecorp.armeria.common.grpc.protocol.ArmeriaStatusException;

import io.grpc.Status;
import io.opentelemetry.proto.collector.trace.v1.ExportTracePartialSuccess;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceResponse;
import io.tempo.core.model.TenantId;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Exports requests to one server by OTLP/gRPC. A failure that the OTLP specification ("Failures")
 * calls retryable is retried once. Thread-safe.
 */
final class OtlpExporter {

    private static final String EXPORT =
            "/opentelemetry.proto.collector.trace.v1.TraceService/Export";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    private final String address;
    private final UnaryGrpcClient client;

    /**
     * Creates an exporter without connecting.
     *
     * @param address the address as it is configured, for messages
     */
    OtlpExporter(
            String address, SessionProtocol protocol, Endpoint server, ClientFactory connections) {
        this.address = address;
        this.client =
                Clients.builder(Scheme.of(GrpcSerializationFormats.PROTO, protocol), server)
                        .factory(connections)
                        .responseTimeout(TIMEOUT)
                        .build(UnaryGrpcClient.class);
    }

    /** Sends a request; a failure is part of the result. */
    CompletableFuture<ForwardResult> export(TenantId tenant, byte[] request) {
        return call(tenant, request)
                .exceptionallyCompose(failure ->
                        retryDelay(cause(failure))
                                .map(delay -> retry(delay, tenant, request))
                                .orElseGet(() -> CompletableFuture.failedFuture(failure)))
                .handle((answer, failure) -> failure == null ? accepted(answer) : failed(failure));
    }

    private CompletableFuture<byte[]> call(TenantId tenant, byte[] request) {
        try (var _ = Clients.withHeader("x-scope-orgid", tenant.value())) {
            return client.execute(EXPORT, request);
        }
    }

    private CompletableFuture<byte[]> retry(Duration delay, TenantId tenant, byte[] request) {
        Executor later = CompletableFuture.delayedExecutor(delay.toMillis(), TimeUnit.MILLISECONDS);
        return CompletableFuture.completedFuture(request)
                .thenComposeAsync(same -> call(tenant, same), later);
    }

    /**
     * Returns the delay before a retry; empty if a retry cannot help, or if the server asks for a
     * longer wait than a call may take.
     */
    private static Optional<Duration> retryDelay(Throwable failure) {
        if (!(failure instanceof ArmeriaStatusException status)) {
            return Optional.of(RETRY_DELAY); // no connection, or no answer in time
        }
        Optional<Duration> asked = retryInfo(status.getGrpcStatusDetailsBin());
        Optional<Duration> delay =
                switch (Status.fromCodeValue(status.getCode()).getCode()) {
                    case CANCELLED,
                            DEADLINE_EXCEEDED,
                            ABORTED,
                            OUT_OF_RANGE,
                            UNAVAILABLE,
                            DATA_LOSS ->
                            Optional.of(asked.orElse(RETRY_DELAY));
                    case RESOURCE_EXHAUSTED -> asked;
                    default -> Optional.empty();
                };
        return delay.filter(time -> time.compareTo(TIMEOUT) <= 0);
    }

    private static Optional<Duration> retryInfo(byte[] details) {
        if (details == null) {
            return Optional.empty();
        }
        try {
            for (Any detail : com.google.rpc.Status.parseFrom(details).getDetailsList()) {
                if (detail.is(RetryInfo.class)) {
                    var delay = detail.unpack(RetryInfo.class).getRetryDelay();
                    return Optional.of(Duration.ofSeconds(delay.getSeconds(), delay.getNanos()));
                }
            }
        } catch (InvalidProtocolBufferException e) {
            // The status code alone decides.
        }
        return Optional.empty();
    }

    private ForwardResult accepted(byte[] answer) {
        ExportTracePartialSuccess partial;
        try {
            partial = ExportTraceServiceResponse.parseFrom(answer).getPartialSuccess();
        } catch (InvalidProtocolBufferException e) {
            return ForwardResult.failure(address + " sent a response that is not OTLP");
        }
        return partial.getRejectedSpans() <= 0
                ? ForwardResult.COMPLETE
                : ForwardResult.rejection(
                        partial.getRejectedSpans(),
                        "%s rejected %d spans: %s"
                                .formatted(
                                        address,
                                        partial.getRejectedSpans(),
                                        partial.getErrorMessage()));
    }

    private ForwardResult failed(Throwable failure) {
        return ForwardResult.failure(
                cause(failure) instanceof ArmeriaStatusException status
                        ? "%s answered %s: %s"
                                .formatted(
                                        address,
                                        Status.fromCodeValue(status.getCode()).getCode(),
                                        status.getMessage())
                        : address + ": " + cause(failure));
    }

    private static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException ? failure.getCause() : failure;
    }
}
