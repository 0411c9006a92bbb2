package io.tempo.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

/** Requests from the tests' own process, which is on the router. Thread-safe. */
final class Http {

    static final HttpClient CLIENT =
            HttpClient.newBuilder()
                    .version(HttpClient.Version.HTTP_1_1)
                    .proxy(HttpClient.Builder.NO_PROXY)
                    .build();

    private Http() {}

    static HttpRequest.Builder request(Host host, int port, String path, Duration timeout) {
        return HttpRequest.newBuilder(URI.create("http://" + host.address() + ":" + port + path))
                .timeout(timeout);
    }

    static HttpResponse<String> get(Host host, int port, String path)
            throws IOException, InterruptedException {
        return CLIENT.send(
                request(host, port, path, Duration.ofSeconds(35)).build(),
                HttpResponse.BodyHandlers.ofString());
    }

    /** Returns the body of a response that must have the status 200. */
    static String body(Host host, int port, String path) throws IOException, InterruptedException {
        HttpResponse<String> response = get(host, port, path);
        assertThat(response.statusCode())
                .as("%s%s: %s", host, path, response.body())
                .isEqualTo(200);
        return response.body();
    }
}
