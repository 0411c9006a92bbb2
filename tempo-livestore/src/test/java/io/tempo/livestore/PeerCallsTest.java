package io.tempo.livestore;

import static io.tempo.livestore.SimulatedPeers.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;

import io.tempo.core.config.PeersConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.peers.Member;
import io.tempo.core.peers.PushOutcome;
import io.tempo.core.peers.remote.PeerClient;
import io.tempo.core.peers.remote.PeerServer;
import io.tempo.core.peerspb.PeersGrpc;
import io.tempo.core.peerspb.PingRequest;
import io.tempo.core.peerspb.PushPartsRequest;
import io.tempo.core.peerspb.PushRequest;
import io.tempo.core.server.GrpcChannels;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.TestServers;
import io.tempo.livestore.SimulatedPeers.Instance;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

/** Calls to a member over a real network. */
class PeerCallsTest {
    private static final Duration PATIENT = Duration.ofMinutes(1);

    private final List<String> calls = new CopyOnWriteArrayList<>();
    private SimulatedPeers peers;
    private Instance instance;
    private Server server;
    private PeerClient client;
    private volatile boolean hangs;

    @BeforeEach
    void start(@TempDir Path folder) {
        peers = new SimulatedPeers(folder, 1);
        instance = peers.start(PeersConfig.Log.LOCAL);
        ServerBuilder builder = TestServers.builder().maxRequestLength(1 << 20);
        builder.decorator((next, ctx, request) -> {
            calls.add(ctx.path());
            return hangs ? HttpResponse.streaming() : next.serve(ctx, request);
        });
        new PeerServer(instance.peer, new MemoryAccount(8 << 20), PATIENT).register(builder);
        server = builder.build();
        server.start().join();
    }

    @AfterEach
    void stop() {
        client.close();
        server.stop().join();
        peers.close();
    }

    private void connect(Duration patience, Duration spacing) throws Exception {
        var config = ConfigLoader.fromYaml("").liveStoreClient().grpcClientConfig();
        client = new PeerClient(GrpcChannels.of("test", config), patience, spacing);
    }

    private Member member(UUID id) {
        String address = "127.0.0.1:" + server.activeLocalPort();
        return new Member(id, "member", address, PeersConfig.Log.LOCAL, "test");
    }

    private CompletableFuture<PushOutcome> push(Member member) {
        return client.push(member, TENANT, ByteBuffer.wrap(peers.request(1)));
    }

    private int storedSpans() throws IOException {
        return instance.query().spans().size();
    }

    @Test
    void anotherIncarnationAtTheAddressGetsNoSpans() throws Exception {
        connect(PATIENT, Duration.ZERO);
        Member dead = member(UUID.randomUUID());

        assertThat(push(dead).join()).isInstanceOf(PushOutcome.Refused.class);

        assertThat(storedSpans()).isZero();
        assertThat(client.unreachable(dead).orElseThrow()).contains("another instance answers");
        assertThat(client.ping(dead).join()).isFalse();
    }

    @Test
    void aClosedPortShowsThatAMemberHasEnded() throws Exception {
        connect(PATIENT, Duration.ZERO);
        Member member = member(instance.id());
        server.stop().join();

        assertThat(client.ping(member).join()).isFalse();
    }

    @Test
    void aHangingMemberIsGivenUpAfterAPingAndNotWaitedForAgain() throws Exception {
        connect(Duration.ofMillis(200), Duration.ZERO);
        Member member = member(instance.id());
        hangs = true;

        assertThat(push(member).join())
                .isInstanceOfSatisfying(
                        PushOutcome.Stalled.class,
                        stalled -> assertThat(stalled.reason()).hasMessageContaining("ping"));
        assertThat(push(member))
                .isCompletedWithValueMatching(PushOutcome.Refused.class::isInstance);

        hangs = false;
        Eventually.until("it is reachable again", () -> !client.isUnreachable(member));
    }

    @Test
    void aCallThatWaitedWhileTheMemberWasPausedIsRefused() throws Exception {
        connect(PATIENT, Duration.ZERO);
        var stub = client.stub(member(instance.id()), PeersGrpc.PeersBlockingStub.class);
        long clock = stub.ping(PingRequest.getDefaultInstance()).getClockMillis();
        PushPartsRequest late =
                PushPartsRequest.newBuilder()
                        .setIncarnation(instance.id().toString())
                        .setSentAtMillis(clock - PATIENT.toMillis())
                        .addParts(
                                PushRequest.newBuilder()
                                        .setTenant(TENANT.value())
                                        .setSpans(ByteString.copyFrom(peers.request(1))))
                        .build();

        assertThat(stub.pushParts(late).getReplies(0).getFailure().getMessage()).contains("late");
        assertThat(storedSpans()).isZero();
    }

    @Test
    void aPartMayBeLargerThanTheListenersLimit() throws Exception {
        connect(PATIENT, Duration.ZERO);
        byte[] large = Requests.trace(1, 1, 2, Instant.EPOCH, "x".repeat(1 << 20));

        assertThat(client.push(member(instance.id()), TENANT, ByteBuffer.wrap(large)).join())
                .isInstanceOf(PushOutcome.Stored.class);
    }

    @Test
    void smallRequestsShareCalls() throws Exception {
        connect(PATIENT, Duration.ofMillis(200));
        Member member = member(instance.id());

        var outcomes = IntStream.range(0, 100).mapToObj(_ -> push(member)).toList();

        assertThat(outcomes).allMatch(outcome -> outcome.join() instanceof PushOutcome.Stored);
        assertThat(storedSpans()).isEqualTo(100);
        assertThat(calls).hasSizeLessThan(50);
    }
}
