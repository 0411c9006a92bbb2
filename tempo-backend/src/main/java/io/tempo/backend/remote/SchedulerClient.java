package io.tempo.backend.remote;

import com.linecorp.armeria.client.Endpoint;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.JobSource;
import io.tempo.backend.job.StandbyException;
import io.tempo.core.auth.InternalToken;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.GrpcClientConfig;
import io.tempo.core.server.GrpcChannels;
import io.tempo.core.tempopb.BackendSchedulerGrpc.BackendSchedulerBlockingStub;
import io.tempo.core.tempopb.NeighboursRequest;
import io.tempo.core.tempopb.NextJobRequest;
import io.tempo.core.tempopb.NextJobResponse;
import io.tempo.core.tempopb.UpdateJobStatusRequest;
import io.tempo.core.traceql.engine.QuerySemanticsRevision;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.net.UnknownHostException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * The worker's gRPC client. A host name may resolve to several schedulers, of which one is active;
 * they are tried in turn. Thread-safe.
 */
public final class SchedulerClient implements JobSource, AutoCloseable {

    private static final int TIMEOUT_SECONDS = 60;

    private final Endpoint address;
    private final GrpcChannels channels;

    /** The scheduler that answered last; null at first. */
    private volatile Endpoint last;

    private SchedulerClient(Endpoint address, GrpcChannels channels) {
        this.address = address;
        this.channels = channels;
    }

    /**
     * Creates a client without connecting.
     *
     * @param address the value of {@code backend_worker.backend_scheduler_addr}
     * @throws IllegalArgumentException if it is not host:port
     * @throws IOException naming the configuration key of an unusable certificate or private key
     */
    public static SchedulerClient open(String address, GrpcClientConfig client, InternalToken token)
            throws IOException {
        return new SchedulerClient(
                endpoint(address),
                GrpcChannels.of("backend_scheduler_client.grpc_client_config", client, token));
    }

    /**
     * Validates an address without resolving it.
     *
     * @throws IllegalArgumentException naming the key, if it is not host:port
     */
    public static void check(String address) {
        endpoint(address);
    }

    private static Endpoint endpoint(String address) {
        String problem = "expected host:port, found '" + address + "'";
        try {
            Endpoint endpoint = Endpoint.parse(address);
            if (endpoint.hasPort()) {
                return endpoint;
            }
        } catch (IllegalArgumentException e) {
            problem += ": " + e.getMessage();
        }
        throw new IllegalArgumentException("backend_worker.backend_scheduler_addr: " + problem);
    }

    @Override
    public Optional<BlockJob> next(String worker) throws IOException {
        return next(worker, false);
    }

    @Override
    public Optional<BlockJob> nextIndexJob(String worker) throws IOException {
        return next(worker, true);
    }

    private Optional<BlockJob> next(String worker, boolean index) throws IOException {
        NextJobRequest request =
                NextJobRequest.newBuilder()
                        .setWorkerId(worker)
                        .setProtocol(BlockJobCodec.PROTOCOL)
                        .setIndex(index)
                        .setQueryRevision(QuerySemanticsRevision.REVISION)
                        .build();
        Optional<NextJobResponse> job =
                call(scheduler -> {
                    try {
                        return Optional.of(scheduler.next(request));
                    } catch (StatusRuntimeException e) {
                        if (e.getStatus().getCode() == Status.Code.NOT_FOUND) {
                            return Optional.empty();
                        }
                        throw e;
                    }
                });
        try {
            return job.isEmpty() ? Optional.empty() : Optional.of(BlockJobCodec.decode(job.get()));
        } catch (IOException e) {
            // The type tells the worker that the call succeeded, but the job is unusable.
            throw (IOException) new ProtocolException(e.getMessage()).initCause(e);
        }
    }

    @Override
    public List<BlockMeta> neighbours(BlockMeta block) throws IOException {
        NeighboursRequest request =
                NeighboursRequest.newBuilder().setBlock(BlockJobCodec.json(block)).build();
        return BlockJobCodec.metas(
                call(scheduler -> scheduler.neighbours(request)).getBlocksList(),
                "a neighbour of block " + block.blockId());
    }

    @Override
    public boolean isWanted(UUID job) throws IOException {
        return update(BlockJobCodec.running(job));
    }

    @Override
    public boolean report(UUID job, BlockJobResult result) throws IOException {
        return update(BlockJobCodec.encode(job, result));
    }

    private boolean update(UpdateJobStatusRequest request) throws IOException {
        return call(scheduler -> scheduler.updateJob(request).getSuccess());
    }

    private <T> T call(Function<BackendSchedulerBlockingStub, T> call) throws IOException {
        StatusRuntimeException failure = null;
        boolean hasStandby = false;
        for (Endpoint host : hosts()) {
            BackendSchedulerBlockingStub scheduler =
                    channels.client(host, BackendSchedulerBlockingStub.class)
                            .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            try {
                T answer = call.apply(scheduler);
                last = host;
                return answer;
            } catch (StatusRuntimeException e) {
                failure = e;
                hasStandby |= StandbyException.MESSAGE.equals(e.getStatus().getDescription());
                if (e.getStatus().getCode() != Status.Code.UNAVAILABLE) {
                    break; // the other addresses would fail the same way
                }
            }
        }
        if (hasStandby && failure.getStatus().getCode() == Status.Code.UNAVAILABLE) {
            throw new StandbyException();
        }
        String reason = failure == null ? "no address" : GrpcChannels.describe(failure);
        throw new IOException("backend-scheduler " + address.authority() + ": " + reason, failure);
    }

    /**
     * Returns all addresses of the scheduler's host name, starting with the one that responded
     * last.
     */
    private List<Endpoint> hosts() throws IOException {
        if (address.isIpAddrOnly()) {
            return List.of(address);
        }
        Deque<Endpoint> hosts = new ArrayDeque<>();
        try {
            for (InetAddress host : InetAddress.getAllByName(address.host())) {
                hosts.add(address.withIpAddr(host.getHostAddress()));
            }
        } catch (UnknownHostException e) {
            throw new IOException("backend-scheduler " + address.host() + " is not found", e);
        }
        Endpoint first = last;
        if (first != null && hosts.remove(first)) {
            hosts.addFirst(first);
        }
        return List.copyOf(hosts);
    }

    @Override
    public void close() {
        channels.close();
    }
}
