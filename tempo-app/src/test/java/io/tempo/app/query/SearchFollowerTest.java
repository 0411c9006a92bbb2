package io.tempo.app.query;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;

import io.tempo.app.client.TempoApiClient;
import io.tempo.app.terminal.CommandWarnings;

import org.junit.jupiter.api.Test;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

class SearchFollowerTest {

    private final List<String> asked = new CopyOnWriteArrayList<>();
    private final List<String> printed = new ArrayList<>();
    private final StringWriter err = new StringWriter();

    /** Follows a server that gives these responses: a status, or the names of traces. */
    private void follow(String... responses) throws Exception {
        HttpServer server =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext(
                "/",
                exchange -> {
                    String response = responses[asked.size()];
                    asked.add(
                            exchange.getRequestURI().getQuery().replaceFirst("(?s).*&cursor=", ""));
                    boolean fails = response.matches("\\d+");
                    String traces =
                            response.replaceAll(
                                    "\\w+", "{\"traceID\":\"$0\",\"rootTraceName\":\"r\"}");
                    byte[] body =
                            "{\"cursor\":\"%d\",\"traces\":[%s]}"
                                    .formatted(asked.size(), traces)
                                    .getBytes(StandardCharsets.UTF_8);
                    exchange.sendResponseHeaders(fails ? Integer.parseInt(response) : 200, 0);
                    exchange.getResponseBody().write(body);
                    exchange.close();
                });
        server.start();
        String address = "http://localhost:" + server.getAddress().getPort();
        try (TempoApiClient api = new TempoApiClient(address, Duration.ofMinutes(1))) {
            new SearchFollower(api, "{ }", new CommandWarnings(new PrintWriter(err)))
                    .run(
                            20,
                            trace -> printed.add(trace.get("traceID").asText()),
                            () -> asked.size() == responses.length);
        } finally {
            server.stop(0);
        }
    }

    @Test
    void anOutageIsSearchedOnceAndNoTraceIsRepeated() throws Exception {
        follow("a", "503", "503", "a,b", "c");
        assertThat(printed).containsExactly("a", "b", "c");
        assertThat(asked.get(3)).matches("0&start=\\d+&end=\\d+");
        assertThat(asked.get(4)).isEqualTo("4");
        assertThat(err.toString().lines())
                .satisfiesExactly(
                        line -> assertThat(line).endsWith("reconnecting"),
                        line -> assertThat(line).contains("late may be missing"));
    }

    @Test
    void aRefusalEndsIt() {
        assertThatThrownBy(() -> follow("a", "401")).hasMessageContaining("answered 401");
    }
}
