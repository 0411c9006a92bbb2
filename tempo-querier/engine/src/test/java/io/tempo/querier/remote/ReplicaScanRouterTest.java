package io.tempo.querier.remote;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.grpc.GrpcService;

import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.PeersConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.peers.Member;
import io.tempo.core.peers.MembershipSnapshot;
import io.tempo.core.peers.remote.PeerClient;
import io.tempo.core.peerspb.Incarnation;
import io.tempo.core.peerspb.PeersGrpc;
import io.tempo.core.peerspb.PingRequest;
import io.tempo.core.peerspb.RefreshRequest;
import io.tempo.core.server.GrpcChannels;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.TestServers;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.PatientControl;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** Scans of stored blocks that go to another member, over a real network. */
class ReplicaScanRouterTest {
    private static final Duration PATIENT = Duration.ofMinutes(1);

    private final UUID other = UUID.randomUUID();
    private final Random random = new Random(1);
    private final List<UUID> blocks =
            Stream.generate(() -> new UUID(random.nextLong(), random.nextLong()))
                    .limit(12)
                    .toList();
    private final List<UUID> scannedHere = new CopyOnWriteArrayList<>();
    private final List<UUID> scannedThere = new CopyOnWriteArrayList<>();
    private LiveStoreServer service;
    private Server server;
    private PeerClient client;

    /** Answers pings, but its reads of the member list hang. */
    private final class CutOffPeer extends PeersGrpc.PeersImplBase {
        @Override
        public void ping(PingRequest request, StreamObserver<Incarnation> caller) {
            caller.onNext(Incarnation.newBuilder().setId(other.toString()).build());
            caller.onCompleted();
        }

        @Override
        public void refresh(RefreshRequest request, StreamObserver<Incarnation> caller) {}
    }

    @AfterEach
    void stop() throws InterruptedException {
        client.close();
        server.stop().join();
        service.close();
    }

    private static JobRunner recording(List<UUID> scanned) {
        return (job, control) -> {
            scanned.add(((JobScope.StoredBlock) job.scope()).meta().blockId());
            return new JobResult(JobResult.empty(job, control, "").answer(), JobWorkStats.NONE);
        };
    }

    /** Scans all blocks, with a second member that has an id. */
    private void scan(JobRunner there, UUID id, Duration patience) throws Exception {
        service = new LiveStoreServer(null, new LiveStoreServer.Settings(2, 1 << 20, 1 << 20));
        service.takeScans(there, blocks.size(), other.toString()::equals);
        ServerBuilder builder = TestServers.builder();
        service.register(builder);
        builder.service(
                GrpcService.builder().addService(new CutOffPeer()).build(),
                RoutePermission.INTERNAL);
        server = builder.build();
        server.start().join();
        var config = ConfigLoader.fromYaml("").liveStoreClient().grpcClientConfig();
        client = new PeerClient(GrpcChannels.of("test", config), patience, Duration.ZERO);
        MembershipSnapshot snapshot =
                new MembershipSnapshot(
                        List.of(
                                entry(UUID.randomUUID(), MembershipSnapshot.State.SELF),
                                entry(id, MembershipSnapshot.State.ACTIVE)),
                        Optional.empty());
        ReplicaScanRouter scans =
                new ReplicaScanRouter(
                        () -> snapshot, client, recording(scannedHere), new SimpleMeterRegistry());
        for (UUID block : blocks) {
            assertThat(scans.run(job(block), new PatientControl()).work().unreadable()).isEmpty();
        }
    }

    private MembershipSnapshot.Entry entry(UUID id, MembershipSnapshot.State state) {
        String address = "127.0.0.1:" + server.activeLocalPort();
        Member member = new Member(id, state.name(), address, PeersConfig.Log.LOCAL, "");
        return new MembershipSnapshot.Entry(member, state, Duration.ZERO);
    }

    private static Job job(UUID block) {
        TenantId tenant = TenantId.SINGLE_TENANT;
        Instant time = Instant.EPOCH;
        BlockMeta meta =
                new BlockMeta(
                        "vParquet5",
                        block,
                        tenant.value(),
                        time,
                        time,
                        1,
                        1,
                        0,
                        1,
                        1,
                        1,
                        List.of(),
                        1,
                        List.of(),
                        List.of(),
                        0,
                        HashRange.ALL);
        return new Job.Scan(
                tenant, FrontendKit.search("{}", 1), new JobScope.StoredBlock(meta, 0, 1));
    }

    @Test
    void eachBlockIsScannedByOneMember() throws Exception {
        scan(recording(scannedThere), other, PATIENT);

        assertThat(scannedHere).isNotEmpty().doesNotContainAnyElementsOf(scannedThere);
        assertThat(scannedThere).isNotEmpty().hasSize(blocks.size() - scannedHere.size());
    }

    @Test
    void anotherIncarnationAtTheAddressScansNothing() throws Exception {
        scan(recording(scannedThere), UUID.randomUUID(), PATIENT);

        assertThat(scannedThere).isEmpty();
        assertThat(scannedHere).isEqualTo(blocks);
    }

    @Test
    void aBlockThatItsOwnerCannotReadIsScannedHere() throws Exception {
        scan((job, control) -> JobResult.empty(job, control, "503"), other, PATIENT);

        assertThat(scannedHere).isEqualTo(blocks);
    }

    @Test
    void memberWithAHangingStoreTimesOut() throws Exception {
        scan(ReplicaScanRouterTest::hang, other, Duration.ofMillis(200));

        assertThat(scannedHere).isEqualTo(blocks);
    }

    private static JobResult hang(Job job, JobControl control) {
        Eventually.until("the job is cancelled", control::isCancelled);
        return JobResult.empty(job, control, "cancelled");
    }
}
