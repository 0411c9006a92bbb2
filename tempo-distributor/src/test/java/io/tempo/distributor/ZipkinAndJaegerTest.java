package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import brave.Tracing;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.MediaType;

import io.jaegertracing.internal.JaegerTracer;
import io.jaegertracing.internal.reporters.RemoteReporter;
import io.jaegertracing.internal.samplers.ConstSampler;
import io.jaegertracing.spi.Sender;
import io.jaegertracing.thrift.internal.senders.HttpSender;
import io.jaegertracing.thrift.internal.senders.UdpSender;
import io.jaegertracing.thriftjava.Batch;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.model.TenantId;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.TestCertificates;
import io.tempo.distributor.format.FlatSpan;
import io.tempo.distributor.format.JaegerMessages;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import zipkin2.codec.SpanBytesEncoder;
import zipkin2.reporter.BytesMessageSender;
import zipkin2.reporter.Encoding;
import zipkin2.reporter.brave.AsyncZipkinSpanHandler;
import zipkin2.reporter.urlconnection.URLConnectionSender;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The receivers of Zipkin and Jaeger, with the clients that applications use. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ZipkinAndJaegerTest {

    private static final String BINARY = "jaeger.protocols.thrift_binary";
    private static final String COMPACT = "jaeger.protocols.thrift_compact";
    private static final String ACCEPTED = "tempo_receiver_accepted_spans";
    private static final byte[] ZIPKIN_SPAN =
            "[{\"traceId\":\"a\",\"id\":\"b\"}]".getBytes(StandardCharsets.UTF_8);
    private static final Batch BATCH = JaegerMessages.batch(JaegerMessages.span(1));

    private TestReceivers receivers;

    @BeforeAll
    void start() throws IOException {
        receivers =
                new TestReceivers(
                        """
                        distributor:
                          receivers:
                            # On a busy machine, a large conversion takes longer than the default timeout.
                            zipkin: {endpoint: "127.0.0.1:0", write_timeout: 5m}
                            jaeger:
                              protocols:
                                grpc: {endpoint: "127.0.0.1:0"}
                                thrift_http: {endpoint: "127.0.0.1:0"}
                                thrift_compact: {endpoint: "127.0.0.1:0"}
                                thrift_binary: {endpoint: "127.0.0.1:0", max_packet_size: 500}
                        """);
    }

    @BeforeEach
    void reset() {
        receivers.sink.reset();
    }

    @AfterAll
    void stop() {
        receivers.close();
        Eventually.value("all memory is released", receivers.budget::used, used -> used == 0);
    }

    private String url(String receiver, String path) {
        return "http://127.0.0.1:" + receivers.port(receiver) + path;
    }

    @ParameterizedTest
    @CsvSource({
        "JSON, /api/v2/spans, http_v2_json",
        "PROTO3, /api/v2/spans, http_v2_proto",
    })
    void braveIsUnderstood(Encoding encoding, String path, String transport) throws IOException {
        double before = receivers.count(ACCEPTED, "transport", transport);
        try (BytesMessageSender sender =
                        URLConnectionSender.newBuilder()
                                .endpoint(url("zipkin", path))
                                .encoding(encoding)
                                .build();
                AsyncZipkinSpanHandler handler =
                        AsyncZipkinSpanHandler.newBuilder(sender)
                                .messageTimeout(0, TimeUnit.SECONDS)
                                .build();
                Tracing tracing =
                        Tracing.newBuilder()
                                .localServiceName("Shop")
                                .addSpanHandler(handler)
                                .build()) {
            tracing.tracer()
                    .newTrace()
                    .name("GET /Cart")
                    .kind(brave.Span.Kind.CLIENT)
                    .remoteServiceName("bank")
                    .start()
                    .error(new IllegalStateException("declined"))
                    .finish();
            handler.flush();
        }
        FlatSpan span = receivers.spans().getFirst();
        assertThat(span.name()).isEqualTo("GET /Cart");
        assertThat(span.resource()).containsEntry("service.name", "Shop");
        assertThat(span.span().getStatus().getCodeValue()).isEqualTo(2);
        assertThat(span.attributes())
                .containsEntry("service.peer.name", "bank")
                .containsEntry("error", "declined");
        assertThat(
                        receivers.count(
                                ACCEPTED,
                                "receiver",
                                "zipkin/zipkin_receiver",
                                "transport",
                                transport))
                .isEqualTo(before + 1);
    }

    @ParameterizedTest
    @CsvSource({
        "JSON_V1, application/json, http_v1_json",
        "THRIFT, application/x-thrift, http_v1_thrift"
    })
    void zipkinVersion1IsUnderstood(SpanBytesEncoder encoder, String type, String transport) {
        zipkin2.Span span =
                zipkin2.Span.newBuilder().traceId("a").id("b").name("old").timestamp(1).build();
        assertThat(
                        post(
                                        url("zipkin", "/api/v1/spans"),
                                        type,
                                        encoder.encodeList(List.of(span)))
                                .status()
                                .code())
                .isEqualTo(202);
        assertThat(receivers.spans()).extracting(FlatSpan::name).containsExactly("old");
        assertThat(receivers.count(ACCEPTED, "transport", transport)).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\"id\":\"2.7\"",
                "\"id\":\"c\",\"parentId\":\"undefined\"",
                "\"id\":\"c\",\"timestamp\":1798310400123456789",
                "\"id\":\"c\",\"duration\":\"NaN\"",
                "\"id\":\"c\",\"tags\":[],\"annotations\":[1]"
            })
    void anInvalidSpanIsDiscardedAlone(String fields) {
        double before = receivers.count("tempo_discarded_spans_total", "reason", "invalid_value");
        String spans = "[{\"traceId\":\"a\"," + fields + "},{\"traceId\":\"a\",\"id\":\"b\"}]";
        var answer =
                post(
                        url("zipkin", "/api/v2/spans"),
                        "application/json",
                        spans.getBytes(StandardCharsets.UTF_8));
        assertThat(answer.status().code()).isEqualTo(202);
        assertThat(answer.contentUtf8()).contains("line 1, column 2", "expected");
        assertThat(receivers.spans()).hasSize(1);
        assertThat(receivers.count("tempo_discarded_spans_total", "reason", "invalid_value"))
                .isEqualTo(before + 1);
    }

    @Test
    void nullInPlaceOfASpanIsDiscardedAlone() {
        byte[] spans = "[null,{\"traceId\":\"a\",\"id\":\"b\"}]".getBytes(StandardCharsets.UTF_8);
        assertThat(post(url("zipkin", "/"), "application/json", spans).status().code())
                .isEqualTo(202);
        assertThat(receivers.spans()).hasSize(1);
    }

    @Test
    void receiversWithNamesRunSideBySide() throws IOException {
        String yaml =
                """
                distributor:
                  receivers:
                    zipkin/shop: {endpoint: "127.0.0.1:0"}
                    zipkin/v2.legacy: {endpoint: "127.0.0.1:0"}
                    otlp/browsers: {protocols: {http: {endpoint: "127.0.0.1:0"}}}
                """;
        try (TestReceivers named = new TestReceivers(yaml)) {
            for (String name : List.of("zipkin/shop", "zipkin/v2.legacy")) {
                post("http://127.0.0.1:" + named.port(name), "application/json", ZIPKIN_SPAN);
            }
            assertThat(named.count(ACCEPTED, "receiver", "zipkin/zipkin_receiver")).isEqualTo(2);
            assertThat(named.port("otlp/browsers.protocols.http")).isPositive();
            assertThat(named.port("otlp.protocols.http")).isZero();
        }
        assertThatThrownBy(() -> new TestReceivers(yaml.replace(":0", ":9411")))
                .hasMessageContaining(
                        "endpoint 127.0.0.1:9411 of distributor.receivers.zipkin/shop");
    }

    @Test
    void jaegerClientIsUnderstoodOverHttp() throws Exception {
        trace(new HttpSender.Builder(url("jaeger.protocols.thrift_http", "/api/traces")).build());
    }

    @Test
    void jaegerClientIsUnderstoodOverUdp() throws Exception {
        trace(new UdpSender("127.0.0.1", receivers.port(COMPACT), 0));
    }

    private void trace(Sender sender) {
        try (JaegerTracer tracer =
                new JaegerTracer.Builder("shop")
                        .withSampler(new ConstSampler(true))
                        .withTag("hostname", "till-1")
                        .withReporter(
                                new RemoteReporter.Builder()
                                        .withSender(sender)
                                        .withFlushInterval(20)
                                        .build())
                        .build()) {
            var parent = tracer.buildSpan("parent").withTag("span.kind", "server").start();
            tracer.buildSpan("child").asChildOf(parent).withTag("rows", 3).start().finish();
            parent.finish();
            Eventually.until("both spans arrive", () -> receivers.sink.spans() == 2);
        }
        FlatSpan child =
                receivers.spans().stream()
                        .filter(s -> s.name().equals("child"))
                        .findAny()
                        .orElseThrow();
        FlatSpan parent =
                receivers.spans().stream()
                        .filter(s -> s.name().equals("parent"))
                        .findAny()
                        .orElseThrow();
        assertThat(child.attributes()).containsEntry("rows", 3L);
        assertThat(child.span().getParentSpanId()).isEqualTo(parent.span().getSpanId());
        assertThat(parent.span().getKind()).isEqualTo(Span.SpanKind.SPAN_KIND_SERVER);
        assertThat(parent.resource())
                .containsEntry("service.name", "shop")
                .containsEntry("host.name", "till-1");
    }

    @Test
    void jaegerOverGrpcIsAnsweredWithAnEmptyMessage() {
        byte[] message =
                JaegerMessages.protobuf(
                        JaegerMessages.batch(JaegerMessages.span(1), JaegerMessages.span(0)));
        AggregatedHttpResponse answer =
                post(
                        url("jaeger.protocols.grpc", "/jaeger.api_v2.CollectorService/PostSpans")
                                .replace("http:", "h2c:"),
                        "application/grpc",
                        ByteBuffer.allocate(5 + message.length)
                                .put((byte) 0)
                                .putInt(message.length)
                                .put(message)
                                .array());
        assertThat(answer.trailers().get("grpc-status")).isEqualTo("0");
        assertThat(answer.content().array()).isEqualTo(new byte[5]);
        assertThat(receivers.sink.spans()).isEqualTo(1);
    }

    @Test
    void datagramsThatCannotBeStoredAreCountedAndLaterOnesRead() throws Exception {
        send(receivers.port(BINARY), "not Thrift".getBytes(StandardCharsets.UTF_8));
        send(receivers.port(BINARY), new byte[501]);
        send(receivers.port(BINARY), JaegerMessages.datagram(BATCH, false));
        Eventually.until(
                "one is stored and two are counted",
                () ->
                        receivers.sink.spans() == 1
                                && receivers.count(
                                                "tempo_receiver_refused_messages_total",
                                                "transport",
                                                "udp_thrift_binary")
                                        == 2);
    }

    @Test
    @FullSuite
    void refusalsSayWhyAndWhenToTryAgain() {
        AggregatedHttpResponse malformed =
                post(url("zipkin", "/"), "text/plain", new byte[] {'{', '}'});
        assertThat(malformed.status().code()).isEqualTo(400);
        assertThat(malformed.contentUtf8()).contains("line 1, column 1: expected a list of spans");
        receivers.sink.full = true;
        AggregatedHttpResponse later = post(url("zipkin", "/"), "application/json", ZIPKIN_SPAN);
        assertThat(later.status().code()).isEqualTo(503);
        assertThat(later.headers().get("retry-after")).isEqualTo("2");
    }

    @Test
    void aConversionCountsAgainstTheMemoryBudget() {
        String tiny = "[" + "{},".repeat(300_000) + "{}]";
        AggregatedHttpResponse answer =
                post(url("zipkin", "/"), "application/json", tiny.getBytes(StandardCharsets.UTF_8));
        assertThat(answer.status().code()).isEqualTo(413);
    }

    @Test
    void tlsAndTenants(@TempDir Path folder) throws Exception {
        TestCertificates.Pair pair = TestCertificates.make(folder, "zipkin", "ip:127.0.0.1");
        try (TestReceivers tenants =
                        new TestReceivers(
                                """
                                multitenancy_enabled: true
                                distributor:
                                  receivers:
                                    zipkin:
                                      endpoint: 127.0.0.1:0
                                      tls: {cert_file: '%s', key_file: '%s'}
                                    jaeger:
                                      protocols:
                                        thrift_compact: {endpoint: "127.0.0.1:0", tenant: team-b}
                                        thrift_binary: {endpoint: "127.0.0.1:0"}
                                """
                                        .formatted(pair.certificate(), pair.key()));
                ClientFactory trusting =
                        ClientFactory.builder()
                                .tlsCustomizer(tls -> tls.trustManager(pair.certificate().toFile()))
                                .build()) {
            AggregatedHttpResponse answer =
                    WebClient.builder("https://127.0.0.1:" + tenants.port("zipkin"))
                            .factory(trusting)
                            .responseTimeoutMillis(0)
                            .addHeader("x-scope-orgid", "team-a")
                            .build()
                            .blocking()
                            .post("/api/v2/spans", ZIPKIN_SPAN);
            assertThat(answer.status().code()).isEqualTo(202);
            assertThat(tenants.port(BINARY)).as("off without a tenant").isZero();
            send(tenants.port(COMPACT), JaegerMessages.datagram(BATCH, true));
            Eventually.until("the datagram is stored", () -> tenants.sink.spans() == 2);
            assertThat(tenants.sink.pushes)
                    .extracting(RecordingSink.Push::tenant)
                    .containsExactly(new TenantId("team-a"), new TenantId("team-b"));
        }
    }

    @Test
    void datagramsToLocalhostAreAlsoReceivedOverIpv6() throws Exception {
        InetAddress ipv6 = InetAddress.ofLiteral("::1");
        Assumptions.assumeTrue(
                NetworkInterface.getByInetAddress(ipv6) != null, "this machine lacks ::1");
        int port;
        try (DatagramSocket free = new DatagramSocket()) {
            port = free.getLocalPort();
        }
        String yaml =
                "distributor: {receivers: {jaeger: {protocols: {thrift_compact: {endpoint:"
                        + " 'localhost:"
                        + port
                        + "'}}}}}";
        byte[] datagram = JaegerMessages.datagram(BATCH, true);
        try (TestReceivers local = new TestReceivers(yaml);
                DatagramSocket socket = new DatagramSocket()) {
            socket.send(new DatagramPacket(datagram, datagram.length, ipv6, port));
            Eventually.until("the datagram is stored", () -> local.sink.spans() == 1);
        }
    }

    private static AggregatedHttpResponse post(String url, String type, byte[] body) {
        return WebClient.of()
                .blocking()
                .prepare()
                .post(url)
                .responseTimeoutMillis(0)
                .content(MediaType.parse(type), body)
                .execute();
    }

    private static void send(int port, byte[] datagram) throws IOException {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.send(
                    new DatagramPacket(
                            datagram, datagram.length, InetAddress.getLoopbackAddress(), port));
        }
    }
}
