package io.tempo.core.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.Server;

import org.junit.jupiter.api.Test;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;

class PlainErrorsTest {

    @Test
    void aRequestThatTimesOutNamesTheLimit() {
        try (Server server =
                Server.builder()
                        .http(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .requestTimeout(Duration.ofSeconds(30))
                        .errorHandler(new PlainErrors())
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
