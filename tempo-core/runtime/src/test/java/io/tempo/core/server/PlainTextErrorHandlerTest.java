package io.tempo.core.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.Server;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;

class PlainTextErrorHandlerTest {

    @ParameterizedTest
    @ValueSource(strings = {"h1c", "h2c"})
    void aBodyThatIsTooLargeNamesTheLimit(String protocol) {
        try (Server server =
                Server.builder()
                        .http(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .requestTimeoutMillis(0)
                        .maxRequestLength(10)
                        .errorHandler(new PlainTextErrorHandler())
                        .service(
                                "/",
                                (_, request) ->
                                        HttpResponse.of(
                                                request.aggregate()
                                                        .thenApply(_ ->
                                                                HttpResponse.of(HttpStatus.OK))))
                        .build()) {
            server.start().join();

            AggregatedHttpResponse answer =
                    WebClient.builder(protocol + "://127.0.0.1:" + server.activeLocalPort())
                            .responseTimeoutMillis(0)
                            .build()
                            .blocking()
                            .post("/", "more than ten bytes");

            assertThat(answer.status()).isEqualTo(HttpStatus.REQUEST_ENTITY_TOO_LARGE);
            assertThat(answer.contentUtf8()).contains("limit of 10 bytes");
        }
    }

    @Test
    void aRequestThatTimesOutNamesTheLimit() {
        try (Server server =
                Server.builder()
                        .http(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .requestTimeout(Duration.ofSeconds(30))
                        .errorHandler(new PlainTextErrorHandler())
                        .service(
                                "/slow",
                                (ctx, request) -> {
                                    var _ = request.aggregate().thenRun(ctx::timeoutNow);
                                    return HttpResponse.streaming();
                                })
                        .build()) {
            server.start().join();

            AggregatedHttpResponse answer =
                    WebClient.of("http://127.0.0.1:" + server.activeLocalPort())
                            .blocking()
                            .get("/slow");

            assertThat(answer.status()).isEqualTo(HttpStatus.SERVICE_UNAVAILABLE);
            assertThat(answer.contentUtf8()).contains("30s", "server.http_server_write_timeout");
        }
    }
}
