package io.tempo.metricsgen.remotewrite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.TlsKeyPair;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.model.TenantId;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.TestCertificates;
import io.tempo.metricsgen.series.LabelMaker;
import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.SampleSink;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

class RemoteWriteTest {

    private static final TenantId TENANT = new TenantId("shop");

    @TempDir Path folder;

    private final FakeReceiver receiver = new FakeReceiver();
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final LabelMaker labels = new LabelMaker();
    private final List<RemoteWrite> opened = new ArrayList<>();

    @AfterEach
    void close() {
        opened.forEach(RemoteWrite::close);
        receiver.close();
    }

    /**
     * @param receivers an item of {@code remote_write} each, as YAML in one line without braces
     */
    private RemoteWrite open(String... receivers) throws IOException {
        return openWithLimits("", receivers);
    }

    private RemoteWrite openWithLimits(String limits, String... receivers) throws IOException {
        RemoteWrite remoteWrite = TestRemoteWrite.open(folder, meters, limits, receivers);
        opened.add(remoteWrite);
        return remoteWrite;
    }

    private String toReceiver(String more) {
        return "url: '" + receiver.url() + "'" + (more.isEmpty() ? "" : ", " + more);
    }

    /** One moment with a series for each value. */
    private void write(SampleSink sink, long time, int... values) {
        sink.begin(time);
        sink.family("calls_total", MetricType.COUNTER, "Calls.");
        for (int value : values) {
            sink.sample(labels.of("calls_total", "n", String.valueOf(value)), value, null);
        }
        sink.end();
    }

    private void awaitRequests(int count) {
        Eventually.until(
                "there are " + count + " requests", () -> receiver.requests().size() >= count);
    }

    private double counted(String name) {
        return meters.find("prometheus_remote_storage_" + name).counters().stream()
                .mapToDouble(Counter::count)
                .sum();
    }

    private void awaitCounted(String name, double expected) {
        Eventually.until(name + " is " + expected, () -> counted(name) == expected);
    }

    @Test
    void sendsSamplesAsTheProtocolWants() throws IOException {
        write(open(toReceiver("")).sink(TENANT), 1234, 7);

        awaitRequests(1);
        FakeReceiver.Request request = receiver.requests().getFirst();
        assertThat(request.header("content-encoding")).isEqualTo("snappy");
        assertThat(request.header("content-type")).isEqualTo("application/x-protobuf");
        assertThat(request.header("x-prometheus-remote-write-version")).isEqualTo("0.1.0");
        assertThat(request.header("user-agent")).startsWith("tempo/");
        assertThat(request.header("x-scope-orgid")).isEqualTo("shop");
        assertThat(request.header("authorization")).isNull();
        assertThat(request.series())
                .singleElement()
                .satisfies(series -> {
                    assertThat(series.labels())
                            .containsEntry("__name__", "calls_total")
                            .containsEntry("n", "7");
                    assertThat(series.value()).isEqualTo(7);
                    assertThat(series.timeMillis()).isEqualTo(1234);
                });
        awaitCounted("samples_total", 1);
    }

    @Test
    void sendsVersion2WhereConfigured() throws IOException {
        receiver.answer(request ->
                HttpResponse.of(
                        ResponseHeaders.of(
                                HttpStatus.NO_CONTENT,
                                "X-Prometheus-Remote-Write-Samples-Written",
                                request.series().size())));
        write(
                open(toReceiver("protobuf_message: io.prometheus.write.v2.Request")).sink(TENANT),
                1,
                1,
                2);

        awaitCounted("samples_total", 2);
        FakeReceiver.Request request = receiver.requests().getFirst();
        assertThat(request.header("content-type"))
                .isEqualTo("application/x-protobuf;proto=io.prometheus.write.v2.Request");
        assertThat(request.header("x-prometheus-remote-write-version")).isEqualTo("2.0.0");
        assertThat(request.values()).containsExactly(1.0, 2.0);
        assertThat(request.series().getFirst().type()).isEqualTo("COUNTER Calls.");
    }

    /** It answers 204, but its headers confirm no written samples. */
    @Test
    void noticesAReceiverThatDoesNotKnowVersion2() throws IOException {
        write(
                open(toReceiver("protobuf_message: io.prometheus.write.v2.Request")).sink(TENANT),
                1,
                1);

        awaitCounted("samples_failed_total", 1);
        assertThat(counted("samples_total")).isZero();
    }

    @Test
    void divides() throws IOException {
        SampleSink sink = open(toReceiver("queue_config: {max_samples_per_send: 3}")).sink(TENANT);
        write(sink, 1, 1, 2, 3, 4, 5, 6, 7);

        awaitRequests(3);
        assertThat(receiver.requests())
                .extracting(request -> request.series().size())
                .containsExactlyInAnyOrder(3, 3, 1);
        write(sink, 2, new int[0]);
        write(sink, 3, 8);
        awaitRequests(4);
        assertThat(receiver.requests().get(3).values()).containsExactly(8.0);
    }

    /**
     * Requests with the same timestamp may be in flight together, those with different ones never.
     */
    @Test
    void keepsTheOrderOfMoments() throws IOException {
        AtomicInteger underWay = new AtomicInteger();
        AtomicInteger most = new AtomicInteger();
        AtomicInteger attempts = new AtomicInteger();
        CountDownLatch allWritten = new CountDownLatch(1);
        CountDownLatch twoOfTheSecond = new CountDownLatch(2);
        receiver.answer(request -> {
            most.accumulateAndGet(underWay.incrementAndGet(), Math::max);
            try {
                allWritten.await();
                if (request.series().getFirst().timeMillis() == 2) {
                    twoOfTheSecond.countDown();
                    twoOfTheSecond.await();
                }
                return HttpResponse.of(
                        attempts.incrementAndGet() % 7 == 0
                                ? HttpStatus.BAD_GATEWAY
                                : HttpStatus.NO_CONTENT);
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            } finally {
                underWay.decrementAndGet();
            }
        });
        SampleSink sink =
                open(toReceiver(
                                "remote_timeout: 3m, queue_config: {max_samples_per_send: 1,"
                                        + " min_backoff: 1ms, max_shards: 4}"))
                        .sink(TENANT);
        for (int time = 1; time <= 5; time++) {
            write(sink, time, IntStream.range(0, 20).toArray());
        }
        allWritten.countDown();

        awaitCounted("samples_total", 100);
        assertThat(receiver.requests())
                .extracting(request -> request.series().getFirst().timeMillis())
                .isSorted();
        assertThat(most.get()).isBetween(2, 4);
    }

    @Test
    void triesAgainWhatFailsForNow() throws IOException {
        AtomicInteger attempts = new AtomicInteger();
        receiver.answer(request ->
                switch (attempts.incrementAndGet()) {
                    case 1 -> HttpResponse.of(HttpStatus.SERVICE_UNAVAILABLE);
                    case 2 -> HttpResponse.of(HttpStatus.TOO_MANY_REQUESTS);
                    case 3 -> HttpResponse.ofFailure(new IOException("broken off"));
                    default -> HttpResponse.of(HttpStatus.OK);
                });
        SampleSink sink = open(toReceiver("queue_config: {min_backoff: 1ms}")).sink(TENANT);
        write(sink, 1, 1);
        write(sink, 2, 2);

        awaitCounted("samples_total", 2);
        assertThat(receiver.requests())
                .extracting(request -> request.values().getFirst())
                .containsExactly(1.0, 1.0, 1.0, 1.0, 2.0);
        assertThat(counted("samples_retried_total")).isEqualTo(3);
        assertThat(counted("samples_failed_total")).isZero();
    }

    @Test
    void givesUpWhatIsRefused() throws IOException {
        receiver.answer(request ->
                request.values().contains(2.0)
                        ? HttpResponse.of(
                                HttpStatus.BAD_REQUEST,
                                MediaType.PLAIN_TEXT,
                                "out of order sample\n")
                        : HttpResponse.of(HttpStatus.OK));
        SampleSink sink = open(toReceiver("")).sink(TENANT);
        write(sink, 1, 1);
        write(sink, 2, 2, 20);
        write(sink, 3, 3);

        awaitCounted("samples_total", 2);
        assertThat(counted("samples_failed_total")).isEqualTo(2);
        assertThat(receiver.requests()).hasSize(3);
    }

    /** A request may have been stored; then it is stored again, which changes nothing. */
    @Test
    void triesAgainWhereNoAnswerComes() throws IOException {
        AtomicInteger attempts = new AtomicInteger();
        receiver.answer(request ->
                attempts.incrementAndGet() < 3
                        ? HttpResponse.streaming()
                        : HttpResponse.of(HttpStatus.OK));
        RemoteWrite remoteWrite = open(toReceiver("remote_timeout: 300ms"));
        write(remoteWrite.sink(TENANT), 1, 1);

        awaitCounted("samples_total", 1);
        assertThat(counted("samples_retried_total")).isGreaterThanOrEqualTo(2);
    }

    @Test
    void tellsWhatWaitsAndWhy() throws IOException {
        receiver.answer(request ->
                HttpResponse.of(
                        HttpStatus.TOO_MANY_REQUESTS, MediaType.PLAIN_TEXT, "too many\nseries"));
        RemoteWrite remoteWrite = open(toReceiver("name: mimir"));
        assertThat(remoteWrite.status(TENANT)).isEmpty();
        write(remoteWrite.sink(TENANT), 5, 1, 2);

        Eventually.until(
                "it was refused", () -> !remoteWrite.status(TENANT).getFirst().problem().isEmpty());
        assertThat(remoteWrite.status(TENANT))
                .containsExactly(
                        new ReceiverStatus(
                                "mimir",
                                receiver.url(),
                                2,
                                Optional.of(Instant.ofEpochMilli(5)),
                                "429 too many series"));
        receiver.answer(request -> HttpResponse.of(HttpStatus.OK));
        Eventually.until(
                "it was stored", () -> remoteWrite.status(TENANT).getFirst().problem().isEmpty());
    }

    @Test
    void dropsOn429IfTold() throws IOException {
        receiver.answer(request -> HttpResponse.of(HttpStatus.TOO_MANY_REQUESTS));
        write(open(toReceiver("queue_config: {retry_on_http_429: false}")).sink(TENANT), 1, 1);

        awaitCounted("samples_failed_total", 1);
    }

    /** While one receiver is down, the other gets everything; the first gets it when it is back. */
    @Test
    void receiversDoNotWaitForEachOther() throws IOException {
        int port = FixedPorts.next();
        String away =
                "url: 'http://localhost:" + port + "/write', queue_config: {max_backoff: 5ms}";
        SampleSink sink = open(away, toReceiver("")).sink(TENANT);
        for (int time = 1; time <= 20; time++) {
            write(sink, time, time);
        }
        awaitRequests(20);

        try (FakeReceiver back = new FakeReceiver(server -> server.http(port))) {
            Eventually.until("the other has all", () -> back.requests().size() >= 20);
            assertThat(back.requests())
                    .extracting(request -> request.values().getFirst())
                    .isEqualTo(
                            receiver.requests().stream()
                                    .map(request -> request.values().getFirst())
                                    .toList());
        }
    }

    /** Samples that a receiver did not accept before the shutdown are sent after the next start. */
    @Test
    void whatWaitsSurvivesARestart() throws IOException {
        receiver.answer(request -> HttpResponse.of(HttpStatus.INTERNAL_SERVER_ERROR));
        RemoteWrite first = open(toReceiver(""));
        SampleSink sink = first.sink(TENANT);
        write(sink, 1, 1);
        write(sink, 2, 2);
        awaitRequests(1);
        first.close();
        int attempts = receiver.requests().size();
        receiver.answer(request -> HttpResponse.of(HttpStatus.OK));

        open(toReceiver(""));

        awaitCounted("samples_total", 2);
        assertThat(receiver.requests().subList(attempts, attempts + 2))
                .extracting(request -> request.values().getFirst())
                .containsExactly(1.0, 2.0);
    }

    @Test
    void sendsWhatWaitsBeforeItEnds() throws IOException {
        RemoteWrite remoteWrite = open(toReceiver("queue_config: {max_samples_per_send: 1}"));
        write(remoteWrite.sink(TENANT), 1, IntStream.range(0, 50).toArray());
        remoteWrite.close();

        assertThat(receiver.requests()).hasSize(50);
    }

    @Test
    void dropsSamplesThatAreTooOld() throws IOException {
        SampleSink sink = open(toReceiver("queue_config: {sample_age_limit: 1h}")).sink(TENANT);
        write(sink, System.currentTimeMillis() - 7_200_000, 1);
        write(sink, System.currentTimeMillis(), 2);

        awaitCounted("samples_total", 1);
        assertThat(counted("samples_dropped_total")).isEqualTo(1);
        assertThat(receiver.requests().getFirst().values()).containsExactly(2.0);
    }

    @Test
    void endsSeriesWithTheMarkerOfPrometheus() throws IOException {
        SampleSink sink = open(toReceiver("")).sink(TENANT);
        sink.begin(5);
        sink.family("calls_total", MetricType.COUNTER, "Calls.");
        sink.stale(labels.of("calls_total"));
        sink.end();

        awaitRequests(1);
        assertThat(receiver.requests().getFirst().series().getFirst().valueBits())
                .isEqualTo(0x7ff0000000000002L);
    }

    @Test
    void headersAreThoseOfTheReceiverAndTheTenant() throws IOException {
        RemoteWrite remoteWrite =
                openWithLimits(
                        "remote_write_headers: {X-Scope-OrgID: other, X-Tenant: t,"
                                + " Content-Type: text/plain}",
                        toReceiver(
                                "headers: {X-Own: o, X-Tenant: o}, basic_auth: {username: me,"
                                        + " password: 'a:b'}"));
        write(remoteWrite.sink(TENANT), 1, 1);

        awaitRequests(1);
        FakeReceiver.Request request = receiver.requests().getFirst();
        assertThat(request.header("x-own")).isEqualTo("o");
        assertThat(request.header("x-tenant")).isEqualTo("t");
        assertThat(request.header("x-scope-orgid")).isEqualTo("other");
        assertThat(request.header("content-type")).isEqualTo("application/x-protobuf");
        assertThat(request.header("authorization")).isEqualTo("Basic bWU6YTpi");
    }

    /** A token that is replaced counts from the next request on. */
    @Test
    void readsSecretsFromFilesEachTime() throws IOException {
        Path token = Files.writeString(folder.resolve("token"), "first\n");
        SampleSink sink =
                open(toReceiver("authorization: {credentials_file: '" + token + "'}"))
                        .sink(TenantId.SINGLE_TENANT);
        write(sink, 1, 1);
        awaitRequests(1);
        Files.writeString(token, "second");
        write(sink, 2, 2);
        awaitRequests(2);

        assertThat(receiver.requests())
                .extracting(request -> request.header("authorization"))
                .containsExactly("Bearer first", "Bearer second");
        assertThat(receiver.requests().getFirst().header("x-scope-orgid")).isNull();
    }

    @Test
    void followsARedirectOfTheSameHost() throws IOException {
        try (FakeReceiver moved = new FakeReceiver()) {
            moved.answer(request ->
                    HttpResponse.of(
                            ResponseHeaders.of(
                                    HttpStatus.TEMPORARY_REDIRECT, "location", receiver.url())));
            write(open("url: '" + moved.url() + "'").sink(TENANT), 1, 1);
            awaitRequests(1);
        }
        assertThat(receiver.requests().getFirst().values()).containsExactly(1.0);
    }

    /** As from a server's root to its web page, which knows nothing of remote write. */
    @Test
    void doesNotTakeAPageForAReceiver() throws IOException {
        receiver.answer(request ->
                HttpResponse.of(ResponseHeaders.of(HttpStatus.FOUND, "location", "/page")));
        write(open(toReceiver("")).sink(TENANT), 1, 1);

        awaitCounted("samples_failed_total", 1);
        String problem =
                Eventually.value(
                        "the status has the reason",
                        () -> opened.getFirst().status(TENANT).getFirst().problem(),
                        text -> !text.isEmpty());
        assertThat(problem).isEqualTo("302 redirected to /page");
    }

    @Test
    void speaksTlsWithTheCertificatesThatAreConfigured() throws IOException {
        TestCertificates.Pair server = TestCertificates.make(folder, "server", "dns:metrics.local");
        try (FakeReceiver secure =
                new FakeReceiver(builder ->
                        builder.https(0)
                                .tls(
                                        TlsKeyPair.of(
                                                server.key().toFile(),
                                                server.certificate().toFile())))) {
            String url = "url: '" + secure.tlsUrl() + "'";
            String trusted = "ca_file: '" + server.certificate() + "'";
            SampleSink sink =
                    open(
                                    url + ", tls_config: {" + trusted + "}",
                                    url
                                            + ", tls_config: {server_name: metrics.local, "
                                            + trusted
                                            + "}",
                                    url + ", tls_config: {insecure_skip_verify: true}")
                            .sink(TENANT);
            write(sink, 1, 1);

            awaitCounted("samples_total", 2);
            Eventually.until(
                    "the wrong name is noticed", () -> counted("samples_retried_total") > 0);
            assertThat(secure.requests()).hasSize(2);
        }
    }

    @Test
    void saysWhatIsWrongWithTheConfiguration() {
        String key = "metrics_generator.storage.remote_write[1]";
        assertWrong("url: 'prometheus:9090'", key + ".url: expected a URL such as http://");
        assertWrong(toReceiver("headers: {Content-Type: x}"), key + ".headers: Content-Type");
        assertWrong(
                toReceiver("bearer_token: x, basic_auth: {username: x}"),
                key + ": expected only one of basic_auth");
        assertWrong(
                toReceiver("bearer_token_file: /none"),
                key + ".bearer_token_file: /none: there is no such file");
        assertWrong(
                toReceiver("tls_config: {ca_file: /none}"),
                key + ".tls_config.ca_file: /none: there is no such file");
        assertWrong(
                toReceiver("write_relabel_configs: [{action: forget}]"),
                key + ".write_relabel_configs[0].action: expected replace");
    }

    private void assertWrong(String second, String message) {
        assertThatThrownBy(() -> open(toReceiver(""), second))
                .isInstanceOf(IOException.class)
                .hasMessageStartingWith(message);
    }

    @Test
    void aFolderIsForOneProcess() throws IOException {
        open(toReceiver(""));

        assertThatThrownBy(() -> open(toReceiver("")))
                .hasMessageContaining("give each its own metrics_generator.storage.path");
    }

    @Test
    void withoutReceiversSeriesGoNowhere() throws IOException {
        write(open().sink(TENANT), 1, 1);

        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void relabelsSeries() throws IOException {
        SampleSink sink =
                open(toReceiver(
                                "write_relabel_configs: [{source_labels: [n], regex: '1|2',"
                                        + " action: drop}, {regex: n, action: labeldrop}]"))
                        .sink(TENANT);
        write(sink, 1, 1, 2, 3);

        awaitRequests(1);
        assertThat(receiver.requests().getFirst().series())
                .singleElement()
                .satisfies(series ->
                        assertThat(series.labels()).hasToString("{__name__=calls_total}"));
    }
}
