package io.tempo.backend.remote;

import com.linecorp.armeria.common.grpc.GrpcSerializationFormats;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.grpc.GrpcService;

import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.ExpiredTraces;
import io.tempo.backend.job.JobSource;
import io.tempo.backend.job.StandbyException;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.tempopb.BackendSchedulerGrpc;
import io.tempo.core.tempopb.JobStatus;
import io.tempo.core.tempopb.NeighboursRequest;
import io.tempo.core.tempopb.NeighboursResponse;
import io.tempo.core.tempopb.NextJobRequest;
import io.tempo.core.tempopb.NextJobResponse;
import io.tempo.core.tempopb.UpdateJobStatusRequest;
import io.tempo.core.tempopb.UpdateJobStatusResponse;

import java.io.IOException;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;

/** The scheduler's gRPC service for workers. Thread-safe. */
public final class SchedulerServer {

    private final JobSource jobs;
    private final BooleanSupplier works;
    private final BooleanSupplier anotherWorks;

    private SchedulerServer(JobSource jobs, BooleanSupplier works, BooleanSupplier anotherWorks) {
        this.jobs = jobs;
        this.works = works;
        this.anotherWorks = anotherWorks;
    }

    /** A call to the scheduler. */
    private interface Answer<T> {
        T get() throws IOException;
    }

    /**
     * Adds the service to a server.
     *
     * @param works whether the scheduler is active; if not, workers try another one
     * @param anotherWorks whether a standby sees another process renew the lease
     */
    public static void register(
            ServerBuilder server,
            JobSource jobs,
            BooleanSupplier works,
            BooleanSupplier anotherWorks) {
        SchedulerServer calls = new SchedulerServer(jobs, works, anotherWorks);
        // Without SubmitRedaction, which is for users and has another role.
        ServerServiceDefinition service =
                ServerServiceDefinition.builder(BackendSchedulerGrpc.SERVICE_NAME)
                        .addMethod(
                                BackendSchedulerGrpc.getNextMethod(),
                                ServerCalls.asyncUnaryCall(calls::next))
                        .addMethod(
                                BackendSchedulerGrpc.getUpdateJobMethod(),
                                ServerCalls.asyncUnaryCall(calls::updateJob))
                        .addMethod(
                                BackendSchedulerGrpc.getNeighboursMethod(),
                                ServerCalls.asyncUnaryCall(calls::neighbours))
                        .build();
        server.service(
                GrpcService.builder()
                        .addService(service)
                        // Workers use only protobuf.
                        .supportedSerializationFormats(GrpcSerializationFormats.PROTO)
                        .useBlockingTaskExecutor(true)
                        .build(),
                RoutePermission.INTERNAL);
    }

    private void next(NextJobRequest request, StreamObserver<NextJobResponse> worker) {
        if (request.getProtocol() != BlockJobCodec.PROTOCOL) {
            worker.onError(
                    Status.FAILED_PRECONDITION
                            .withDescription(
                                    "this scheduler works only with backend-workers of its own"
                                            + " version, not with Tempo's")
                            .asRuntimeException());
            return;
        }
        answer(
                worker,
                () -> {
                    Optional<BlockJob> job =
                            request.getIndex()
                                    ? jobs.nextIndexJob(request.getWorkerId())
                                    : jobs.next(request.getWorkerId());
                    if (job.isPresent()) {
                        giveBackIfMisunderstood(job.get(), request.getQueryRevision());
                    }
                    return job.map(BlockJobCodec::encode)
                            .orElseThrow(() ->
                                    Status.NOT_FOUND
                                            .withDescription("no jobs found")
                                            .asRuntimeException());
                });
    }

    /** An older worker would drop traces that the rules now keep, or find none and end the work. */
    private void giveBackIfMisunderstood(BlockJob job, int workerRevision) throws IOException {
        if (job.operation() instanceof BlockJob.Drop(ExpiredTraces traces, _)) {
            try {
                BlockJobCodec.requireSameMeaning(traces, workerRevision, "backend-worker");
            } catch (IOException tooOld) {
                jobs.report(job.id(), new BlockJobResult.Returned());
                throw tooOld;
            }
        }
    }

    private void updateJob(
            UpdateJobStatusRequest request, StreamObserver<UpdateJobStatusResponse> worker) {
        answer(
                worker,
                () -> {
                    UUID job = UUID.fromString(request.getJobId());
                    boolean success =
                            request.getStatus() == JobStatus.JOB_STATUS_RUNNING
                                    ? jobs.isWanted(job)
                                    : jobs.report(job, BlockJobCodec.decode(request));
                    return UpdateJobStatusResponse.newBuilder().setSuccess(success).build();
                });
    }

    private void neighbours(NeighboursRequest request, StreamObserver<NeighboursResponse> worker) {
        answer(
                worker,
                () -> {
                    BlockMeta block =
                            BlockMetaJson.read(
                                    request.getBlock().toByteArray(), "a worker's block");
                    return NeighboursResponse.newBuilder()
                            .addAllBlocks(
                                    jobs.neighbours(block).stream()
                                            .map(BlockJobCodec::json)
                                            .toList())
                            .build();
                });
    }

    private <T> void answer(StreamObserver<T> worker, Answer<T> answer) {
        T message;
        try {
            if (!works.getAsBoolean()) {
                throw anotherWorks.getAsBoolean()
                        ? new StandbyException()
                        : new IOException(
                                "another backend-scheduler holds the lease, but was not seen to"
                                        + " renew it");
            }
            message = answer.get();
        } catch (IOException e) {
            worker.onError(Status.UNAVAILABLE.withDescription(e.getMessage()).asRuntimeException());
            return;
        } catch (IllegalArgumentException e) {
            worker.onError(
                    Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException());
            return;
        } catch (RuntimeException e) {
            worker.onError(e);
            return;
        }
        worker.onNext(message);
        worker.onCompleted();
    }
}
