package io.tempo.backend.redaction;

import com.google.protobuf.ByteString;
import com.linecorp.armeria.common.grpc.GrpcSerializationFormats;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.grpc.GrpcService;

import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.server.RequestException;
import io.tempo.core.server.Requester;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.tempopb.BackendSchedulerGrpc;
import io.tempo.core.tempopb.SubmitRedactionRequest;
import io.tempo.core.tempopb.SubmitRedactionResponse;

import java.io.IOException;
import java.time.Instant;

/**
 * The gRPC method {@code tempopb.BackendScheduler/SubmitRedaction}, which {@code tempo-cli redact}
 * calls. It accepts all that {@link RedactionApi} accepts, which is more than Tempo does.
 */
public final class RedactionService {

    private final RedactionManager redactions;
    private final BlockList blocks;

    /** Creates the service without registering it. */
    public RedactionService(RedactionManager redactions, BlockList blocks) {
        this.redactions = redactions;
        this.blocks = blocks;
    }

    /** Adds the method to a server, apart from the workers' methods: it needs another role. */
    public void register(ServerBuilder server) {
        ServerServiceDefinition service =
                ServerServiceDefinition.builder(BackendSchedulerGrpc.SERVICE_NAME)
                        .addMethod(
                                BackendSchedulerGrpc.getSubmitRedactionMethod(),
                                ServerCalls.asyncUnaryCall(this::call))
                        .build();
        server.service(
                GrpcService.builder()
                        .addService(service)
                        .supportedSerializationFormats(GrpcSerializationFormats.PROTO)
                        .useBlockingTaskExecutor(true)
                        .build(),
                RoutePermission.PERMANENT_DELETION);
    }

    private void call(
            SubmitRedactionRequest request, StreamObserver<SubmitRedactionResponse> client) {
        try {
            client.onNext(submit(request, Requester.of(ServiceRequestContext.current())));
            client.onCompleted();
        } catch (RequestException e) {
            refuse(client, e.code(), e);
        } catch (IllegalArgumentException e) {
            refuse(client, Status.Code.INVALID_ARGUMENT, e);
        } catch (TooManyRedactionsException e) {
            refuse(client, Status.Code.RESOURCE_EXHAUSTED, e);
        } catch (IOException e) {
            refuse(client, Status.Code.UNAVAILABLE, e);
        }
    }

    private static void refuse(StreamObserver<?> client, Status.Code code, Exception reason) {
        client.onError(code.toStatus().withDescription(reason.getMessage()).asRuntimeException());
    }

    private SubmitRedactionResponse submit(SubmitRedactionRequest request, Requester requester)
            throws IOException, RequestException {
        TenantId tenant = requester.tenant();
        boolean dryRun =
                switch (request.getMode()) {
                    case REDACTION_MODE_APPLY -> false;
                    case REDACTION_MODE_DRY_RUN -> true;
                    case UNRECOGNIZED ->
                            throw new IllegalArgumentException(
                                    "mode: expected 0 (apply) or 1 (dry run), found "
                                            + request.getModeValue());
                };
        RedactionSelector traces =
                new RedactionSelector(
                        request.getTraceIdsList().stream().map(RedactionService::traceId).toList(),
                        request.hasQuery() ? request.getQuery().getQuery() : null,
                        time("start_time_unix_nano", request.getStartTimeUnixNano()),
                        time("end_time_unix_nano", request.getEndTimeUnixNano()));
        traces.checkQuery();
        Redaction redaction = redactions.submit(tenant, traces, dryRun, requester.caller());
        long inRange = blocks.blocks(tenant).live().stream().filter(traces::mayBeIn).count();
        return SubmitRedactionResponse.newBuilder()
                .setBatchId(redaction.id().toString())
                .setJobsCreated((int) inRange)
                .build();
    }

    /** Short ids, such as those of 64 bits, are padded with leading zeros. */
    private static TraceId traceId(ByteString id) {
        if (id.isEmpty() || id.size() > TraceId.BYTES) {
            throw new IllegalArgumentException(
                    "trace_ids: expected 1 to %d bytes, found %d"
                            .formatted(TraceId.BYTES, id.size()));
        }
        byte[] padded = new byte[TraceId.BYTES];
        id.copyTo(padded, TraceId.BYTES - id.size());
        return TraceId.fromBytes(padded, 0);
    }

    private static Instant time(String field, long unixNanos) {
        if (unixNanos < 0) {
            throw new IllegalArgumentException(field + ": expected 0 or more, found " + unixNanos);
        }
        return unixNanos == 0 ? null : Instant.ofEpochSecond(0, unixNanos);
    }
}
