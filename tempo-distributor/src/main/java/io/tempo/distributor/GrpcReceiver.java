package io.tempo.distributor;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.server.Admission;
import io.tempo.core.server.MemoryBudget;
import io.tempo.core.server.RawUnaryGrpcService;
import io.tempo.core.server.RequestBody;
import io.tempo.core.server.RequestException;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** Spans over gRPC: calls of one method whose messages are of one format. */
final class GrpcReceiver extends RawUnaryGrpcService {

    private final Distributor distributor;
    private final Executor workers;
    private final WireFormat format;

    GrpcReceiver(
            Distributor distributor,
            MemoryBudget budget,
            int maxMessageLength,
            Executor workers,
            WireFormat format) {
        super(budget, maxMessageLength);
        this.distributor = distributor;
        this.workers = workers;
        this.format = format;
    }

    @Override
    protected CompletionStage<byte[]> handle(
            ServiceRequestContext ctx, HttpRequest request, RequestBody message) {
        return CompletableFuture.supplyAsync(() -> ingest(ctx, request, message), workers);
    }

    private byte[] ingest(
            ServiceRequestContext ctx, HttpRequest request, RequestBody message) {
        try (message) {
            var tenant = Admission.of(ctx).tenant();
            unframe(request, message);
            var otlp = format.toOtlp(message.bytes(), message.length());
            Receipt receipt =
                    distributor.ingest(tenant, otlp.bytes(), otlp.length(), Transport.GRPC);
            return format.accepted(receipt).body();
        } catch (RequestException e) {
            throw new CompletionException(e);
        }
    }
}
