package io.tempo.backend.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.client.grpc.GrpcClients;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.ExpiredTraces;
import io.tempo.backend.job.FoundTraces;
import io.tempo.backend.job.JobKind;
import io.tempo.backend.job.JobSource;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.core.auth.InternalToken;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.tempopb.BackendSchedulerGrpc.BackendSchedulerBlockingStub;
import io.tempo.core.tempopb.NextJobRequest;
import io.tempo.core.testing.TestServers;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

class SchedulerClientTest {

    private static final Instant NOW = Instant.parse("2026-01-02T12:30:00.5Z");

    private final Jobs jobs = new Jobs();
    private boolean works = true;
    private Server server;
    private SchedulerClient client;

    /** A scheduler that has at most one job. */
    private static final class Jobs implements JobSource {
        Optional<BlockJob> next = Optional.empty();
        final List<BlockJobResult> results = new ArrayList<>();

        @Override
        public Optional<BlockJob> next(String worker) {
            return worker.equals("worker-1") ? next : Optional.empty();
        }

        @Override
        public Optional<BlockJob> nextIndexJob(String worker) {
            return next.filter(job -> job.kind() == JobKind.INDEX);
        }

        @Override
        public List<BlockMeta> neighbours(BlockMeta block) {
            return List.of(meta(3), block);
        }

        @Override
        public boolean isWanted(UUID job) {
            return next.isPresent() && next.get().id().equals(job);
        }

        @Override
        public boolean report(UUID job, BlockJobResult result) {
            results.add(result);
            return isWanted(job);
        }
    }

    @BeforeEach
    void start() throws IOException {
        ServerBuilder builder = TestServers.builder();
        SchedulerServer.register(builder, jobs, () -> works, () -> false);
        server = builder.build();
        server.start().join();
        client =
                SchedulerClient.open(
                        "localhost:" + server.activeLocalPort(),
                        ConfigLoader.defaults().backendSchedulerClient().grpcClientConfig(),
                        InternalToken.NONE);
    }

    @AfterEach
    void stop() {
        client.close();
        server.stop().join();
    }

    @Test
    void carriesTheNeighboursOfABlock() throws IOException {
        assertThat(client.neighbours(meta(1))).containsExactly(meta(3), meta(1));
    }

    @Test
    void carriesJobsAndResults() throws IOException {
        assertThat(client.next("worker-1")).isEmpty();
        List<TraceId> ids = List.of(new TraceId(1, 2), new TraceId(0, 3));
        ExpiredTraces.Rule errors = new ExpiredTraces.Rule("{ status = error }", false);
        for (BlockJob.Operation operation :
                List.of(
                        new BlockJob.Drop(
                                new ExpiredTraces(List.of(errors), true),
                                List.of(meta(1), meta(3))),
                        new BlockJob.Drop(new RedactionSelector(ids, null, null, NOW)),
                        new BlockJob.Search(
                                new RedactionSelector(List.of(), "{ name = \"a\" }", NOW, null),
                                List.of()),
                        new BlockJob.Search(
                                new RedactionSelector(List.of(), "{ }", null, null),
                                List.of(meta(1), meta(3))),
                        new BlockJob.Drop(new FoundTraces(List.of(new UUID(3, 4)))),
                        new BlockJob.Drop(new FoundTraces(List.of())),
                        new BlockJob.DropDuplicates(List.of(meta(3))),
                        new BlockJob.Merge())) {
            jobs.next = Optional.of(job(operation));
            assertThat(client.next("worker-1")).isEqualTo(jobs.next);
        }
        assertThat(client.nextIndexJob("worker-1")).isEmpty();
        for (BlockJob.Operation operation :
                List.of(new BlockJob.IndexBlocks(), new BlockJob.IndexDay(LocalDate.EPOCH))) {
            UUID id = UUID.randomUUID();
            TenantId tenant = new TenantId(meta(1).tenantId());
            jobs.next =
                    Optional.of(
                            new BlockJob(
                                    id, JobKind.INDEX, tenant, List.of(meta(1)), id, operation));
            assertThat(client.nextIndexJob("worker-1")).isEqualTo(jobs.next);
        }
        BlockJob job = jobs.next.orElseThrow();
        assertThat(client.isWanted(job.id())).isTrue();
        assertThat(client.isWanted(UUID.randomUUID())).isFalse();
        List<BlockJobResult> results =
                List.of(
                        new BlockJobResult.Rewritten(meta(3)),
                        new BlockJobResult.Rewritten(null),
                        new BlockJobResult.Unchanged(0),
                        new BlockJobResult.PartlySearched(3, List.of(UUID.randomUUID()), "torn"),
                        new BlockJobResult.Damaged(UUID.randomUUID(), "torn"),
                        new BlockJobResult.Oversized(List.of(UUID.randomUUID()), "40 MiB"),
                        new BlockJobResult.Indexed(List.of(), ""),
                        new BlockJobResult.Indexed(
                                List.of(new IndexEntry("@index/t/d.idx", 7, List.of(job.id()))),
                                "torn"),
                        new BlockJobResult.Failed("the disk is full"),
                        new BlockJobResult.Returned());
        for (BlockJobResult result : results) {
            assertThat(client.report(job.id(), result)).isTrue();
        }
        assertThat(jobs.results).isEqualTo(results);
    }

    @Test
    void saysWhyTheSchedulerDoesNotAnswer() {
        works = false;
        assertThatThrownBy(() -> client.next("worker-1"))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("localhost:" + server.activeLocalPort())
                .hasMessageContaining("another backend-scheduler holds the lease");
        server.stop().join();
        assertThatThrownBy(() -> client.next("worker-1")).isInstanceOf(IOException.class);
    }

    @Test
    void temposOwnWorkersAreRefused() {
        BackendSchedulerBlockingStub worker =
                GrpcClients.newClient(
                        "http://localhost:" + server.activeLocalPort(),
                        BackendSchedulerBlockingStub.class);

        assertThatThrownBy(() -> worker.next(NextJobRequest.newBuilder().setWorkerId("w").build()))
                .isInstanceOfSatisfying(
                        StatusRuntimeException.class,
                        e ->
                                assertThat(e.getStatus().getCode())
                                        .isEqualTo(Status.Code.FAILED_PRECONDITION))
                .hasMessageContaining("not with Tempo's");
    }

    @Test
    void anOlderWorkerGetsNoRuleWhoseMeaningHasChanged() throws IOException {
        BackendSchedulerBlockingStub older =
                GrpcClients.newClient(
                        "http://localhost:" + server.activeLocalPort(),
                        BackendSchedulerBlockingStub.class);
        NextJobRequest request =
                NextJobRequest.newBuilder()
                        .setWorkerId("worker-1")
                        .setProtocol(BlockJobCodec.PROTOCOL)
                        .build();

        jobs.next = Optional.of(dropping("{ status = error }"));
        assertThat(older.next(request).getRewrite().hasExpired()).isTrue();

        jobs.next = Optional.of(dropping("{ span.vip || status = error }"));
        assertThatThrownBy(() -> older.next(request))
                .hasMessageContaining("upgrade the backend-worker");
        assertThat(client.next("worker-1")).isPresent();
        assertThat(jobs.results).containsExactly(new BlockJobResult.Returned());
    }

    private static BlockJob dropping(String query) {
        ExpiredTraces.Rule rule = new ExpiredTraces.Rule(query, true);
        return job(new BlockJob.Drop(new ExpiredTraces(List.of(rule), false), List.of()));
    }

    private static BlockJob job(BlockJob.Operation operation) {
        return new BlockJob(
                UUID.randomUUID(),
                JobKind.REDACTION,
                new TenantId("team-a"),
                List.of(meta(1), meta(2)),
                UUID.randomUUID(),
                operation);
    }

    private static BlockMeta meta(int number) {
        return new BlockMeta(
                "vParquet5",
                new UUID(0, number),
                "team-a",
                NOW.minusSeconds(30),
                NOW,
                10,
                1000,
                1,
                1,
                1,
                100,
                List.of(),
                1,
                List.of(new UUID(1, number)),
                List.of(),
                0,
                HashRange.ALL);
    }
}
