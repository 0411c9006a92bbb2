package io.tempo.metricsgen.remotewrite;

import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;

import io.tempo.core.testing.TestServers;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;

/** A receiver that records requests, and answers as configured. */
final class FakeReceiver implements AutoCloseable {

    private final Server server;
    private final List<Request> requests = new CopyOnWriteArrayList<>();
    private volatile Function<Request, HttpResponse> answer =
            request -> HttpResponse.of(HttpStatus.NO_CONTENT);

    /** The content of one request. */
    record Request(AggregatedHttpRequest http, List<SentSeries> series) {

        String header(String name) {
            return http.headers().get(name);
        }

        List<Double> values() {
            return series.stream().map(SentSeries::value).toList();
        }
    }

    FakeReceiver() {
        this(server -> {});
    }

    /**
     * @param customizer for TLS
     */
    FakeReceiver(Consumer<ServerBuilder> customizer) {
        // Answers may wait for what a slow machine has still to do.
        ServerBuilder builder = TestServers.builder().requestTimeout(Duration.ZERO);
        customizer.accept(builder);
        server =
                builder.service(
                                "/write",
                                (context, http) ->
                                        HttpResponse.of(
                                                http.aggregate()
                                                        .thenApplyAsync(
                                                                this::receive,
                                                                context.blockingTaskExecutor())))
                        .build();
        server.start().join();
    }

    private HttpResponse receive(AggregatedHttpRequest http) {
        boolean isV2 = String.valueOf(http.contentType()).contains("write.v2");
        Request request = new Request(http, SentSeries.of(isV2, http.content().array()));
        requests.add(request);
        return answer.apply(request);
    }

    /** How it answers from now on; 204 at first. May block. */
    void answer(Function<Request, HttpResponse> how) {
        answer = how;
    }

    /** All requests until now, in the order of their arrival. */
    List<Request> requests() {
        return List.copyOf(requests);
    }

    String url() {
        return "http://127.0.0.1:" + server.activeLocalPort(SessionProtocol.HTTP) + "/write";
    }

    String tlsUrl() {
        return "https://127.0.0.1:" + server.activeLocalPort(SessionProtocol.HTTPS) + "/write";
    }

    @Override
    public void close() {
        server.stop().join();
    }
}
