package io.tempo.distributor;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.server.RawUnaryGrpcService;
import io.tempo.core.server.RequestBody;
import io.tempo.core.server.RequestException;
import io.tempo.core.server.Requester;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** Receives spans over gRPC, through one method whose messages have one wire format. */
final class GrpcReceiver extends RawUnaryGrpcService {

    private static final Logger log = LoggerFactory.getLogger(GrpcReceiver.class);

    private final String limitKey;
    private final ReceiverEndpoint receiverEndpoint;
    private final Executor workers;

    GrpcReceiver(
            ReceiverSpec.Grpc receiver,
            ReceiverEndpoint receiverEndpoint,
            MemoryAccount budget,
            Executor workers) {
        super(budget, receiver.server().maxRecvMsgSizeBytes());
        this.limitKey = receiver.key() + ".max_recv_msg_size_mib";
        this.receiverEndpoint = receiverEndpoint;
        this.workers = workers;
    }

    @Override
    protected CompletionStage<byte[]> handle(
            ServiceRequestContext ctx, HttpRequest request, RequestBody message) {
        return CompletableFuture.supplyAsync(() -> ingest(ctx, request, message), workers);
    }

    @Override
    protected void admit(MemoryAccount messages) throws RequestException {
        receiverEndpoint.checkRoom(messages);
    }

    @Override
    protected HttpResponse refuse(Throwable failure) {
        Throwable named = RequestException.namingLimit(failure, limitKey);
        return failure(receiverEndpoint.failed(RequestException.of(named, log)));
    }

    private byte[] ingest(ServiceRequestContext ctx, HttpRequest request, RequestBody message) {
        try (message) {
            var tenant = Requester.of(ctx).tenant();
            unframe(request, message);
            Receipt receipt =
                    receiverEndpoint.ingest(tenant, message.bytes(), message.length(), message::acquire);
            return receiverEndpoint.format().accepted(receipt.withoutWarning()).body();
        } catch (RequestException e) {
            throw new CompletionException(e);
        }
    }
}
