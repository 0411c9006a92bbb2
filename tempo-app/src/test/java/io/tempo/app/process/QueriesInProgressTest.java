package io.tempo.app.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;

import io.tempo.core.testing.TestServers;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** The end of a process that still answers queries. */
@Timeout(300)
final class QueriesInProgressTest {

    private static final Duration LONG = Duration.ofSeconds(50);

    private final LinkedBlockingQueue<CompletableFuture<HttpResponse>> asked =
            new LinkedBlockingQueue<>();
    private final HttpClient client = HttpClient.newHttpClient();
    private Server server;

    @AfterEach
    void stop() {
        asked.forEach(answer -> answer.complete(HttpResponse.of(HttpStatus.OK)));
        server.stop().join();
        client.close();
    }

    private QueriesInProgress serve(Duration longest) {
        QueriesInProgress queries = new QueriesInProgress(longest);
        ServerBuilder builder =
                TestServers.builder()
                        .requestTimeout(Duration.ZERO)
                        .serviceUnder(
                                "/",
                                (ctx, request) -> {
                                    CompletableFuture<HttpResponse> answer =
                                            new CompletableFuture<>();
                                    asked.add(answer);
                                    return HttpResponse.of(answer);
                                });
        queries.watch(builder, "/tempo/api/");
        queries.watchStreams(builder, "/tempo");
        server = builder.build();
        server.start().join();
        return queries;
    }

    private CompletableFuture<Integer> ask(String path) {
        URI uri = URI.create("http://127.0.0.1:" + server.activeLocalPort() + path);
        return client.sendAsync(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString())
                .thenApply(java.net.http.HttpResponse::statusCode);
    }

    /** Begins to close; {@code closed} is done when that has returned. */
    private static CompletableFuture<Void> close(QueriesInProgress queries) {
        CompletableFuture<Void> closed = new CompletableFuture<>();
        Thread.ofVirtual()
                .start(
                        () -> {
                            try {
                                queries.close();
                                closed.complete(null);
                            } catch (InterruptedException e) {
                                closed.completeExceptionally(e);
                            }
                        });
        return closed;
    }

    /** Asks until it is turned away; whatever was taken before that is answered. */
    private void awaitTurnedAway(String path) throws Exception {
        while (true) {
            CompletableFuture<Integer> status = ask(path);
            CompletableFuture<HttpResponse> taken = null;
            while (taken == null && !status.isDone()) {
                taken = asked.poll(10, TimeUnit.MILLISECONDS);
            }
            if (taken == null) {
                assertThat(status.get()).isEqualTo(503);
                return;
            }
            taken.complete(HttpResponse.of(HttpStatus.OK));
            status.get();
        }
    }

    @Test
    void queriesUnderWayAreAnsweredAndNewOnesTurnedAway() throws Exception {
        QueriesInProgress queries = serve(LONG);
        CompletableFuture<Integer> search = ask("/tempo/api/search?q=1");
        CompletableFuture<HttpResponse> searchAnswer = asked.take();
        CompletableFuture<Integer> stream = ask("/tempopb.StreamingQuerier/Search");
        CompletableFuture<HttpResponse> streamAnswer = asked.take();
        CompletableFuture<Void> closed = close(queries);
        awaitTurnedAway("/tempo/api/traces/1");
        awaitTurnedAway("/tempopb.StreamingQuerier/SearchTags");
        assertThat(closed).isNotDone();
        searchAnswer.complete(HttpResponse.of(HttpStatus.OK));
        assertThat(search.get()).isEqualTo(200);
        assertThat(closed).as("a stream is left").isNotDone();
        streamAnswer.complete(HttpResponse.of(HttpStatus.OK));
        assertThat(stream.get()).isEqualTo(200);
        closed.get();
    }

    @Test
    void whatIsNoQueryIsNotWaitedFor() throws Exception {
        QueriesInProgress queries = serve(LONG);
        CompletableFuture<Integer> mcp = ask("/tempo/api/mcp");
        CompletableFuture<HttpResponse> mcpAnswer = asked.take();
        CompletableFuture<Integer> ready = ask("/tempo/ready");
        CompletableFuture<HttpResponse> readyAnswer = asked.take();
        queries.close();
        CompletableFuture<Integer> metrics = ask("/metrics");
        asked.take().complete(HttpResponse.of(HttpStatus.OK));
        assertThat(metrics.get()).as("served until the end").isEqualTo(200);
        mcpAnswer.complete(HttpResponse.of(HttpStatus.OK));
        readyAnswer.complete(HttpResponse.of(HttpStatus.OK));
        assertThat(mcp.get()).isEqualTo(200);
        assertThat(ready.get()).isEqualTo(200);
    }

    @Test
    void aQueryThatIsGivenUpIsNotWaitedFor() throws Exception {
        QueriesInProgress queries = serve(LONG);
        CompletableFuture<Integer> search = ask("/tempo/api/search");
        asked.take();
        CompletableFuture<Void> closed = close(queries);
        awaitTurnedAway("/tempo/api/search");
        assertThat(closed).isNotDone();
        search.cancel(true);
        client.shutdownNow();
        closed.get();
    }

    @Test
    void aQueryThatTakesTooLongIsLeft() throws Exception {
        QueriesInProgress queries = serve(Duration.ofMillis(50));
        CompletableFuture<Integer> search = ask("/tempo/api/search");
        CompletableFuture<HttpResponse> answer = asked.take();
        queries.close();
        assertThat(search).isNotDone();
        answer.complete(HttpResponse.of(HttpStatus.OK));
        assertThat(search.get()).isEqualTo(200);
    }
}
