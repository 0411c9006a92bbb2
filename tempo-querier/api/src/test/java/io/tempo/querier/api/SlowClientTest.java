package io.tempo.querier.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;

import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.TestServers;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.api.request.QueryLimits;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.LargeTraces;
import io.tempo.querier.frontend.queue.LocalWorkers;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;

/** An answer is in memory, and counted as such, until its client has it. */
@Timeout(300)
final class SlowClientTest {

    /** More than sockets buffer between a client that does not read and the server. */
    private static final int SPANS = 16_000;

    private FrontendKit kit;
    private LocalWorkers workers;
    private QueryApi api;
    private Server server;

    @BeforeEach
    void start() throws Exception {
        kit = new FrontendKit();
        LargeTraces.storeHalves(kit, 1, SPANS);
        workers = new LocalWorkers(kit.queue, TestQueriers.of(kit.store), 2, 2, 0);
        api =
                new QueryApi(
                        kit.frontend,
                        kit.config,
                        tenant -> new QueryLimits(Duration.ZERO, Duration.ZERO, 0, 0, 100, false, false),
                        Clock.systemUTC());
        ServerBuilder builder = TestServers.builder().requestTimeout(Duration.ZERO);
        api.register(builder, "");
        server = builder.build();
        server.start().join();
    }

    @AfterEach
    void stop() {
        server.stop().join();
        api.close();
        kit.queue.close();
        workers.close();
    }

    /** Asks for the trace, and reads no more than the beginning of the answer. */
    private Socket ask() throws IOException {
        Socket client = new Socket();
        client.setReceiveBufferSize(4096);
        client.connect(new InetSocketAddress("127.0.0.1", server.activeLocalPort()));
        String request =
                "GET /api/v2/traces/"
                        + LargeTraces.id(0).toHex()
                        + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
        client.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        assertThat(client.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 200");
        return client;
    }

    private void awaitNothingHeld() {
        Eventually.value("no memory is held", kit.answers::used, used -> used == 0);
    }

    @Test
    void memoryIsHeldUntilTheAnswerHasBeenRead() throws Exception {
        try (Socket client = ask()) {
            assertThat(kit.answers.used()).isGreaterThan((long) SPANS * LargeTraces.BYTES_PER_SPAN);
            assertThat(client.getInputStream().readAllBytes())
                    .hasSizeGreaterThan(SPANS * LargeTraces.BYTES_PER_SPAN);
            awaitNothingHeld();
        }
    }

    @Test
    void memoryIsGivenBackWhenTheClientGoesAway() throws Exception {
        try (Socket client = ask()) {
            assertThat(kit.answers.used()).isGreaterThan((long) SPANS * LargeTraces.BYTES_PER_SPAN);
            client.setSoLinger(true, 0); // as if it had crashed
        }
        awaitNothingHeld();
    }
}
