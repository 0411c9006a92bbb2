package io.tempo.metricsgen.remotewrite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.QueryParams;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.Server;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.model.TenantId;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.metricsgen.series.LabelMaker;
import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.SampleSink;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Remote write with OAuth 2.0, with AWS signatures, and through a proxy. */
@FullSuite
class ReceiverAccessTest {

    @TempDir private Path folder;

    private final AtomicInteger tokens = new AtomicInteger();

    /** Sends one sample in each of some requests; returns when all have been accepted. */
    private void send(int requests, String receiver) throws IOException {
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        try (RemoteWrite remoteWrite = TestRemoteWrite.open(folder, meters, "", receiver)) {
            SampleSink sink = remoteWrite.sink(new TenantId("shop"));
            for (int i = 1; i <= requests; i++) {
                sink.begin(i);
                sink.family("calls_total", MetricType.COUNTER, "Calls.");
                sink.sample(new LabelMaker().of("calls_total"), i, null);
                sink.end();
            }
            Eventually.passes(
                    "all is accepted",
                    () ->
                            assertThat(
                                            meters.get("prometheus_remote_storage_samples_total")
                                                    .counter()
                                                    .count())
                                    .as("%s", remoteWrite.status(new TenantId("shop")))
                                    .isEqualTo(requests));
        }
    }

    /** A token endpoint that is down at first, and reads the client's secret only from the form. */
    private HttpResponse issue(AggregatedHttpRequest request) {
        QueryParams form = QueryParams.fromQueryString(request.contentUtf8());
        if (!form.equals(
                QueryParams.builder()
                        .add("grant_type", "client_credentials")
                        .add("scope", "a b")
                        .add("audience", "mimir")
                        .add("client_id", "tempo")
                        .add("client_secret", "s&cret")
                        .build())) {
            return HttpResponse.of(HttpStatus.UNAUTHORIZED);
        }
        int number = tokens.getAndIncrement();
        return number == 0
                ? HttpResponse.of(HttpStatus.BAD_GATEWAY)
                : HttpResponse.ofJson(Map.of("access_token", "t" + number, "expires_in", 3600));
    }

    @Test
    void keepsAnOAuthTokenUntilItIsRejected() throws IOException {
        try (FakeReceiver receiver =
                new FakeReceiver(server ->
                        server.service(
                                "/token",
                                (context, request) ->
                                        HttpResponse.of(
                                                request.aggregate().thenApply(this::issue))))) {
            receiver.answer(request ->
                    HttpResponse.of(
                            receiver.requests().size() == 3
                                    ? HttpStatus.UNAUTHORIZED
                                    : HttpStatus.OK));

            send(
                    4,
                    "url: '%s', oauth2: {client_id: tempo, client_secret: 's&cret', scopes: [a, b], endpoint_params: {audience: mimir}, token_url: '%s'}"
                            .formatted(receiver.url(), receiver.url().replace("/write", "/token")));

            assertThat(receiver.requests())
                    .extracting(request -> request.header("authorization"))
                    .containsExactly(
                            "Bearer t1", "Bearer t1", "Bearer t1", "Bearer t2", "Bearer t2");
        }
    }

    /**
     * The signature is computed again from what arrived, as AWS documents it. The proxy leads every
     * address to the receiver, so that the standard ports can be tried.
     */
    @ParameterizedTest
    @CsvSource({
        "https://aps.invalid, '', aps.invalid",
        "https://aps.invalid:443, '', aps.invalid",
        "https://aps.invalid:8443, '', aps.invalid:8443",
        "http://aps.invalid, '', aps.invalid",
        "https://localhost, other.invalid, localhost"
    })
    void signsForAws(String url, String serverName, String host) throws Exception {
        try (FakeReceiver receiver = new FakeReceiver(server -> server.https(0).tlsSelfSigned());
                ServerSocket proxy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            int port =
                    URI.create(url.startsWith("https") ? receiver.tlsUrl() : receiver.url())
                            .getPort();
            Thread.startVirtualThread(() -> relay(proxy, port, new CompletableFuture<>()));
            send(
                    1,
                    """
                    url: '%s/write', proxy_url: 'http://127.0.0.1:%d', \
                    tls_config: {insecure_skip_verify: true, server_name: '%s'}, \
                    sigv4: {region: eu-west-1, access_key: AK, secret_key: SK}\
                    """
                            .formatted(url, proxy.getLocalPort(), serverName));

            FakeReceiver.Request request = receiver.requests().getFirst();
            assertThat(request.http().headers().authority()).isEqualTo(host);
            String time = request.header("x-amz-date");
            String scope = time.substring(0, 8) + "/eu-west-1/aps/aws4_request";
            String body = sha256(request.http().content().array());
            String names = "host;x-amz-content-sha256;x-amz-date";
            String canonical =
                    String.join(
                            "\n",
                            "POST",
                            "/write",
                            "",
                            "host:" + host,
                            "x-amz-content-sha256:" + body,
                            "x-amz-date:" + time,
                            "",
                            names,
                            body);
            byte[] key = "AWS4SK".getBytes(UTF_8);
            for (String part : scope.split("/", -1)) {
                key = hmac(key, part);
            }
            byte[] signature =
                    hmac(
                            key,
                            String.join(
                                    "\n",
                                    "AWS4-HMAC-SHA256",
                                    time,
                                    scope,
                                    sha256(canonical.getBytes(UTF_8))));
            assertThat(request.header("authorization"))
                    .isEqualTo(
                            "AWS4-HMAC-SHA256 Credential=AK/%s, SignedHeaders=%s, Signature=%s",
                            scope, names, HexFormat.of().formatHex(signature));
        }
    }

    @Test
    @ResourceLock(Resources.SYSTEM_PROPERTIES)
    void signsWithTheCredentialsOfAnAssumedRole() throws IOException {
        String credentials =
                """
                <AssumeRoleResponse><AssumeRoleResult><Credentials>
                <AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
                <SessionToken>session</SessionToken><Expiration>%s</Expiration>
                </Credentials></AssumeRoleResult></AssumeRoleResponse>
                """
                        .formatted(Instant.now().plusSeconds(3600));
        List<AggregatedHttpRequest> asked = new CopyOnWriteArrayList<>();
        HttpService assumeRole =
                (_, request) ->
                        HttpResponse.of(
                                request.aggregate()
                                        .thenApply(whole -> {
                                            asked.add(whole);
                                            return HttpResponse.of(credentials);
                                        }));
        try (FakeReceiver receiver = new FakeReceiver();
                Server sts =
                        Server.builder()
                                .http(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0))
                                .service("/", assumeRole)
                                .build()) {
            sts.start().join();
            System.setProperty("aws.endpointUrlSts", "http://127.0.0.1:" + sts.activeLocalPort());
            send(
                    2,
                    """
                    url: '%s', sigv4: {region: eu-west-1, access_key: AK, secret_key: SK, \
                    role_arn: 'arn:aws:iam::1:role/writer', external_id: shop}\
                    """
                            .formatted(receiver.url()));

            assertThat(asked).hasSize(1);
            assertThat(asked.getFirst().headers().get("authorization"))
                    .contains("Credential=AK/", "/eu-west-1/sts/");
            QueryParams form = QueryParams.fromQueryString(asked.getFirst().contentUtf8());
            assertThat(form.get("RoleArn")).isEqualTo("arn:aws:iam::1:role/writer");
            assertThat(form.get("ExternalId")).isEqualTo("shop");
            FakeReceiver.Request write = receiver.requests().getLast();
            assertThat(write.header("authorization")).contains("Credential=ROLE/");
            assertThat(write.header("x-amz-security-token")).isEqualTo("session");
        } finally {
            System.clearProperty("aws.endpointUrlSts");
        }
    }

    private static String sha256(byte[] bytes) throws GeneralSecurityException {
        return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
    }

    private static byte[] hmac(byte[] key, String text) throws GeneralSecurityException {
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(key, "HmacSHA256"));
        return mac.doFinal(text.getBytes(UTF_8));
    }

    /** Only the proxy knows where the receiver is. */
    @ParameterizedTest
    @CsvSource({"http, POST http://mimir.invalid:9009/write", "https, CONNECT mimir.invalid:9009"})
    void goesThroughAProxy(String scheme, String requestLine) throws IOException {
        try (FakeReceiver receiver = new FakeReceiver(server -> server.https(0).tlsSelfSigned());
                ServerSocket proxy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            int port =
                    URI.create(scheme.equals("http") ? receiver.url() : receiver.tlsUrl())
                            .getPort();
            CompletableFuture<String> head = new CompletableFuture<>();
            Thread.startVirtualThread(() -> relay(proxy, port, head));

            send(
                    1,
                    "url: '%s://mimir.invalid:9009/write', proxy_url: 'http://me:pw@localhost:%d', tls_config: {insecure_skip_verify: true}"
                            .formatted(scheme, proxy.getLocalPort()));

            assertThat(head.join())
                    .startsWith(requestLine + " ")
                    .containsIgnoringCase("proxy-authorization: Basic bWU6cHc=");
            assertThat(receiver.requests().getFirst().values()).isEqualTo(List.of(1.0));
        }
    }

    /** Serves one connection as a forward proxy does. */
    private static void relay(ServerSocket proxy, int port, CompletableFuture<String> seen) {
        try (Socket client = proxy.accept();
                Socket server = new Socket(InetAddress.getLoopbackAddress(), port)) {
            StringBuilder head = new StringBuilder();
            for (int c = 0; c >= 0 && head.indexOf("\r\n\r\n") < 0; head.append((char) c)) {
                c = client.getInputStream().read();
            }
            String text = head.toString();
            seen.complete(text);
            if (text.startsWith("CONNECT")) {
                client.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(UTF_8));
            } else {
                server.getOutputStream()
                        .write(text.replaceFirst("http://[^/]+", "").getBytes(UTF_8));
            }
            Thread.startVirtualThread(() -> copy(server, client));
            copy(client, server);
        } catch (IOException e) {
            seen.completeExceptionally(e);
        }
    }

    private static void copy(Socket from, Socket to) {
        try {
            from.getInputStream().transferTo(to.getOutputStream());
        } catch (IOException closed) {
            // The test has ended.
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "proxy_url: 'ftp://me:secret@proxy' | [0].proxy_url: expected a URL such as"
                        + " http://proxy:3128",
                "sigv4: {access_key: AK} | [0].sigv4: expected both access_key and secret_key",
                "sigv4: {}, bearer_token: secret | [0]: expected only one of",
                "oauth2: {client_id: a, token_url: login} | [0].oauth2.token_url: expected a URL",
            })
    void namesTheKeyThatIsWrong(String keys, String message) {
        assertThatThrownBy(() -> send(0, "url: 'http://127.0.0.1:1/', " + keys))
                .hasMessageContaining(message)
                .hasMessageNotContaining("secret@");
    }
}
