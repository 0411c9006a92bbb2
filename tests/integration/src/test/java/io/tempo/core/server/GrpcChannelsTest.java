package io.tempo.core.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.common.TlsKeyPair;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.grpc.GrpcService;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.netty.handler.ssl.ClientAuth;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.jobs.JobFailed;
import io.tempo.core.jobs.RecentJob;
import io.tempo.core.jobs.RecentJobOutcome;
import io.tempo.core.jobs.RecentJobsGrpc;
import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.TcpRelay;
import io.tempo.core.testing.TestCertificates;
import io.tempo.core.testing.TestServers;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;

/** Calls between components over real connections, with and without TLS. */
@Order(1)
@Timeout(300)
class GrpcChannelsTest {

    @TempDir private static Path folder;
    private static TestCertificates.Pair server;
    private static TestCertificates.Pair client;
    private static TestCertificates.Pair stranger;

    private final List<AutoCloseable> open = new ArrayList<>();

    @BeforeAll
    static void makeCertificates() {
        server = TestCertificates.make(folder, "server", "dns:localhost", "dns:live-store.test");
        client = TestCertificates.make(folder, "client", "dns:querier.test");
        stranger = TestCertificates.make(folder, "stranger", "dns:querier.test");
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable part : open.reversed()) {
            part.close();
        }
    }

    /** Answers with as many letters as the question's floor says; for 0, with its address. */
    private static final class Echo extends RecentJobsGrpc.RecentJobsImplBase {
        @Override
        public void run(RecentJob job, StreamObserver<RecentJobOutcome> caller) {
            String text =
                    job.getFloorNanos() == 0
                            ? ServiceRequestContext.current().localAddress().getAddress().getHostAddress()
                            : "x".repeat((int) job.getFloorNanos());
            caller.onNext(
                    RecentJobOutcome.newBuilder()
                            .setFailed(JobFailed.newBuilder().setMessage(text))
                            .build());
            caller.onCompleted();
        }
    }

    private int start(ServerBuilder builder) {
        Server running =
                builder.service(GrpcService.builder().addService(new Echo()).build()).build();
        running.start().join();
        open.add(running::stop);
        return running.activeLocalPort();
    }

    private int plain() {
        return start(TestServers.builder());
    }

    private int tls(ClientAuth clients) {
        return start(
                Server.builder()
                        .connectionDrainDuration(Duration.ZERO)
                        .https(0)
                        .tls(TlsKeyPair.of(server.key().toFile(), server.certificate().toFile()))
                        .tlsCustomizer(
                                context ->
                                        context.clientAuth(clients)
                                                .trustManager(client.certificate().toFile())));
    }

    private GrpcChannels channels(String... settings) throws IOException {
        GrpcChannels channels = configured(String.join(", ", settings));
        open.add(channels);
        return channels;
    }

    private static GrpcChannels configured(String settings) throws IOException {
        return GrpcChannels.of(
                "live_store_client.grpc_client_config",
                ConfigLoader.fromYaml(
                                "live_store_client: {grpc_client_config: {%s}}".formatted(settings))
                        .liveStoreClient()
                        .grpcClientConfig());
    }

    /** Changes the address of a name between the calls of one client, and prints who answers. */
    static final class MovingName {
        public static void main(String[] arguments) throws IOException {
            Security.setProperty("networkaddress.cache.ttl", "0");
            Security.setProperty("networkaddress.cache.negative.ttl", "0");
            Path hosts = Path.of(System.getProperty("jdk.net.hosts.file"));
            var client =
                    configured(arguments[1])
                            .client(
                                    Endpoint.of("pod.test", Integer.parseInt(arguments[0])),
                                    RecentJobsGrpc.RecentJobsBlockingStub.class);
            List<String> answers = new ArrayList<>();
            for (String line : List.of("", "127.0.0.1 pod.test", "", "127.0.0.2 pod.test")) {
                Files.writeString(hosts, line);
                try {
                    answers.add(
                            client.run(RecentJob.getDefaultInstance()).getFailed().getMessage());
                } catch (StatusRuntimeException e) {
                    answers.add(e.getStatus().getCode().name());
                }
            }
            System.out.println(answers);
            Runtime.getRuntime().halt(0);
        }
    }

    /** Prints how many calls fail and how many threads they leave, while lookups never end. */
    static final class HangingLookup {
        public static void main(String[] arguments) throws IOException {
            var client =
                    configured("connect_timeout: 10ms")
                            .client(
                                    Endpoint.of("pod.test", 9095),
                                    RecentJobsGrpc.RecentJobsBlockingStub.class);
            List<Status.Code> failures = new ArrayList<>();
            for (int call = 0; call < 3; call++) {
                try {
                    var _ = client.run(RecentJob.getDefaultInstance());
                } catch (StatusRuntimeException e) {
                    failures.add(e.getStatus().getCode());
                }
            }
            long threads =
                    Thread.getAllStackTraces().keySet().stream()
                            .filter(thread -> thread.getName().startsWith("lookup-"))
                            .count();
            System.out.println(failures + " " + threads);
            Runtime.getRuntime().halt(0);
        }
    }

    /** Prints the outcomes of calls while lookups fail or hang, before and after a disconnect. */
    static final class LostName {
        public static void main(String[] arguments) throws Exception {
            Security.setProperty("networkaddress.cache.ttl", "0");
            Security.setProperty("networkaddress.cache.negative.ttl", "0");
            Path hosts = Path.of(System.getProperty("jdk.net.hosts.file"));
            Files.writeString(hosts, "127.0.0.1 pod.test");
            int port = FixedPorts.next();
            Server first = echoAt(port);
            GrpcChannels channels = configured("connect_timeout: 2s");
            Endpoint pod = Endpoint.of("pod.test", port);
            Eventually.until("it has connected", () -> failure(channels, pod) == Status.Code.OK);

            Files.delete(hosts);
            if (arguments[0].equals("hangs")) {
                new ProcessBuilder("mkfifo", hosts.toString()).start().waitFor();
            }
            System.out.println("connected: " + failure(channels, pod));
            first.stop().join();
            Eventually.until("it has disconnected", () -> failure(channels, pod) != Status.Code.OK);
            var _ = echoAt(port);
            System.out.println("disconnected: " + failure(channels, pod));
            Runtime.getRuntime().halt(0);
        }

        private static Server echoAt(int port) {
            Server server =
                    Server.builder()
                            .defaultHostname("localhost")
                            .http(new InetSocketAddress("127.0.0.1", port))
                            .service(GrpcService.builder().addService(new Echo()).build())
                            .build();
            server.start().join();
            return server;
        }
    }

    private static int ask(GrpcChannels channels, Endpoint where, int letters) throws IOException {
        return channels.client(where, RecentJobsGrpc.RecentJobsBlockingStub.class)
                .run(RecentJob.newBuilder().setFloorNanos(letters).build())
                .getFailed()
                .getMessage()
                .length();
    }

    private static Endpoint localhost(int port) {
        return Endpoint.of("localhost", port);
    }

    private static Status.Code failure(GrpcChannels channels, Endpoint where) throws IOException {
        try {
            ask(channels, where, 1);
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode();
        }
        return Status.Code.OK;
    }

    private static String file(String key, Path file) {
        return key + ": " + file;
    }

    @Test
    void withoutTlsNothingIsNeeded() throws Exception {
        assertThat(ask(channels(), localhost(plain()), 7)).isEqualTo(7);
        assertThat(ask(channels("grpc_compression: gzip"), localhost(plain()), 70_000))
                .isEqualTo(70_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @EnabledOnOs(value = OS.LINUX, disabledReason = "needs the address 127.0.0.2")
    void aClientKeepsItsConnectionWithoutANameAndFollowsTheNameToItsNewAddress(boolean tlsServerName) {
        int port = tlsServerName ? tls(ClientAuth.NONE) : start(Server.builder().http(0));
        String settings =
                "connect_timeout: 2m, tls_enabled: %s, tls_server_name: live-store.test, tls_ca_path: %s"
                        .formatted(tlsServerName, server.certificate());
        try (ChildJvm caller =
                ChildJvm.of(MovingName.class, String.valueOf(port), settings)
                        .options(
                                "-Djdk.net.hosts.file=" + folder.resolve(port + ".hosts"))
                        .start(folder.resolve(port + ".log"))) {
            caller.awaitEnd();
            assertThat(caller.output()).contains("[UNAVAILABLE, 127.0.0.1, 127.0.0.1, 127.0.0.2]");
        }
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "needs a named pipe")
    void callsFailAndShareOneThreadWhileALookupHangs() throws Exception {
        // Nothing writes to this pipe, so the JVM never finishes reading its hosts.
        Path hosts = folder.resolve("pipe.hosts");
        assertThat(new ProcessBuilder("mkfifo", hosts.toString()).start().waitFor()).isZero();
        try (ChildJvm caller =
                ChildJvm.of(HangingLookup.class)
                        .options("-Djdk.net.hosts.file=" + hosts)
                        .start(folder.resolve("pipe.log"))) {
            caller.awaitEnd();
            assertThat(caller.output()).contains("[UNAVAILABLE, UNAVAILABLE, UNAVAILABLE] 1");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"fails", "hangs"})
    @EnabledOnOs(value = OS.LINUX, disabledReason = "needs a named pipe")
    void withoutDnsAnOpenConnectionIsUsedButNotRedialled(String lookup) {
        try (ChildJvm caller =
                ChildJvm.of(LostName.class, lookup)
                        .options("-Djdk.net.hosts.file=" + folder.resolve(lookup + ".hosts"))
                        .start(folder.resolve(lookup + ".log"))) {
            caller.awaitEnd();
            assertThat(caller.output().lines())
                    .contains("connected: OK", "disconnected: UNAVAILABLE");
        }
    }

    @Test
    @FullSuite
    void callsFailWhenTheirServerGoesSilentAlthoughMoreAreSent() throws Exception {
        try (TcpRelay relay = new TcpRelay(plain())) {
            var stub =
                    channels()
                            .client(
                                    Endpoint.of("127.0.0.1", relay.port()),
                                    RecentJobsGrpc.RecentJobsFutureStub.class);
            var _ = stub.run(RecentJob.getDefaultInstance()).get();
            relay.forgetConnections();

            Future<?> call = stub.run(RecentJob.getDefaultInstance());
            Eventually.until(
                    "the call has ended",
                    () -> {
                        var _ = stub.run(RecentJob.getDefaultInstance());
                        return call.isDone();
                    });
            assertThat(call.state()).isEqualTo(Future.State.FAILED);
            Eventually.passes(
                    "a new connection works", () -> stub.run(RecentJob.getDefaultInstance()).get());
        }
    }

    @Test
    void aRenewedClientCertificateIsShownWithoutARestart() throws Exception {
        int port = tls(ClientAuth.REQUIRE);
        Path certificate = Files.copy(stranger.certificate(), folder.resolve("renewed.crt"));
        Path key = Files.copy(stranger.key(), folder.resolve("renewed.key"));
        GrpcChannels channels =
                channels(
                        "tls_enabled: true",
                        file("tls_ca_path", server.certificate()),
                        file("tls_cert_path", certificate),
                        file("tls_key_path", key));
        assertThat(failure(channels, localhost(port))).isNotEqualTo(Status.Code.OK);

        Files.write(certificate, Files.readAllBytes(client.certificate()));
        Files.write(key, Files.readAllBytes(client.key()));
        assertThat(ask(channels, localhost(port), 5)).isEqualTo(5);
    }

    @Test
    void answersBeyondTheLimitAreRefused() throws Exception {
        GrpcChannels small = channels("max_recv_msg_size: 1000");
        int port = plain();
        assertThat(ask(small, localhost(port), 900)).isEqualTo(900);
        assertThatThrownBy(() -> ask(small, localhost(port), 1100))
                .isInstanceOf(StatusRuntimeException.class)
                .hasMessageContaining("RESOURCE_EXHAUSTED");
        assertThat(small.maxReceiveBytes()).isEqualTo(1000);
    }

    @Test
    void serversAreTrustedByTheCertificateThatIsConfigured() throws Exception {
        int port = tls(ClientAuth.NONE);
        assertThat(
                        ask(
                                channels(
                                        "tls_enabled: true",
                                        file("tls_ca_path", server.certificate())),
                                localhost(port),
                                3))
                .isEqualTo(3);
        assertThat(failure(channels("tls_enabled: true"), localhost(port)))
                .isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(
                        ask(
                                channels("tls_enabled: true", "tls_insecure_skip_verify: true"),
                                localhost(port),
                                3))
                .isEqualTo(3);
    }

    @Test
    void theCertificateMustBeForTheServersNameOrTheConfiguredOne() throws Exception {
        Endpoint address = Endpoint.of("127.0.0.1", tls(ClientAuth.NONE));
        String ca = file("tls_ca_path", server.certificate());
        assertThat(failure(channels("tls_enabled: true", ca), address))
                .isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(
                        ask(
                                channels(
                                        "tls_enabled: true",
                                        ca,
                                        "tls_server_name: live-store.test"),
                                address,
                                3))
                .isEqualTo(3);
        Endpoint resolved = Endpoint.of("localhost", address.port()).withIpAddr("127.0.0.1");
        assertThat(ask(channels("tls_enabled: true", ca), resolved, 3)).isEqualTo(3);
    }

    @Test
    void clientsShowTheirCertificateToServersThatAskForIt() throws Exception {
        int port = tls(ClientAuth.REQUIRE);
        String ca = file("tls_ca_path", server.certificate());
        assertThat(
                        ask(
                                channels(
                                        "tls_enabled: true",
                                        ca,
                                        file("tls_cert_path", client.certificate()),
                                        file("tls_key_path", client.key())),
                                localhost(port),
                                5))
                .isEqualTo(5);
        assertThat(failure(channels("tls_enabled: true", ca), localhost(port)))
                .isNotEqualTo(Status.Code.OK);
        assertThat(
                        failure(
                                channels(
                                        "tls_enabled: true",
                                        ca,
                                        file("tls_cert_path", stranger.certificate()),
                                        file("tls_key_path", stranger.key())),
                                localhost(port)))
                .isNotEqualTo(Status.Code.OK);
    }

    @Test
    void filesThatCannotBeUsedAreNamed() throws Exception {
        Path text = Files.writeString(folder.resolve("text.pem"), "no certificate");
        Path absent = folder.resolve("absent.pem");
        String key = "live_store_client.grpc_client_config";
        assertThatThrownBy(() -> channels("tls_enabled: true", file("tls_ca_path", absent)))
                .isInstanceOf(IOException.class)
                .hasMessage(key + ".tls_ca_path: " + absent + ": there is no such file or folder");
        assertThatThrownBy(() -> channels("tls_enabled: true", file("tls_ca_path", text)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(key + ".tls_ca_path")
                .hasMessageContaining("text.pem");
        assertThatThrownBy(
                        () ->
                                channels(
                                        "tls_enabled: true",
                                        file("tls_cert_path", text),
                                        file("tls_key_path", client.key())))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(key + ".tls_cert_path")
                .hasMessageContaining("text.pem");
        assertThatThrownBy(
                        () ->
                                channels(
                                        "tls_enabled: true",
                                        file("tls_cert_path", client.certificate())))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("must both be set");
    }
}
