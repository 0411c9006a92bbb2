package io.tempo.core.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.Server;

import io.tempo.core.config.CorsConfig;
import io.tempo.core.testing.TestServers;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** The query API as browsers see it. */
final class CorsDecoratorTest {

    private static final String PAGE = "https://traces.example.com";

    private final AtomicInteger queries = new AtomicInteger();
    private Server server;

    private void start(String... allowedOrigins) throws IOException {
        var config = new CorsConfig(List.of(allowedOrigins), List.of("*"), List.of("x-a"), 0);
        server =
                TestServers.builder()
                        .decoratorUnder("/api/", CorsDecorator.forQueries(Optional.of(config)))
                        .service(
                                "/api/search",
                                (ctx, request) ->
                                        HttpResponse.of("query " + queries.incrementAndGet()))
                        .build();
        server.start().join();
    }

    @AfterEach
    void stop() {
        ServerDefaults.stop(List.of(server));
    }

    private ResponseHeaders ask(HttpMethod method, String... headers) {
        var request = RequestHeaders.builder(method, "/api/search");
        for (int i = 0; i < headers.length; i += 2) {
            request.add(headers[i], headers[i + 1]);
        }
        return WebClient.of("http://localhost:" + server.activeLocalPort())
                .execute(request.build())
                .aggregate()
                .join()
                .headers();
    }

    private ResponseHeaders preflight() {
        return ask(
                HttpMethod.OPTIONS,
                "origin",
                PAGE,
                "access-control-request-method",
                "GET",
                "access-control-request-headers",
                "x-scope-orgid");
    }

    @Test
    void withoutOriginsNoPageMayQuery() throws IOException {
        start();
        assertThat(preflight().contains("access-control-allow-origin")).isFalse();
        assertThat(ask(HttpMethod.OPTIONS).status().code()).isEqualTo(204);
        assertThat(ask(HttpMethod.OPTIONS).get("allow")).contains("GET");
        assertThat(queries).hasValue(0);
        assertThat(ask(HttpMethod.GET, "origin", PAGE).contains("access-control-allow-origin"))
                .isFalse();
        assertThat(queries).hasValue(1);
    }

    @Test
    void pagesOfNamedOriginsMayQueryWithTheirUsersLogin() throws IOException {
        start("https://*.example.com");
        ResponseHeaders preflight = preflight();
        assertThat(preflight.get("access-control-allow-origin")).isEqualTo(PAGE);
        assertThat(preflight.get("access-control-allow-credentials")).isEqualTo("true");
        assertThat(preflight.get("access-control-allow-headers")).isEqualTo("x-scope-orgid");
        assertThat(preflight.get("access-control-allow-methods")).contains("GET");
        assertThat(queries).hasValue(0);
        ResponseHeaders answer = ask(HttpMethod.GET, "origin", PAGE);
        assertThat(answer.get("access-control-allow-origin")).isEqualTo(PAGE);
        assertThat(answer.get("access-control-expose-headers")).isEqualTo("x-a");
    }

    @Test
    void pagesOfAnyOriginMayQueryButWithoutLogin() throws IOException {
        start("*");
        assertThat(preflight().contains("access-control-allow-origin")).isTrue();
        assertThat(preflight().contains("access-control-allow-credentials")).isFalse();
        assertThat(ask(HttpMethod.GET, "origin", "null").contains("access-control-allow-origin"))
                .isTrue();
    }
}
