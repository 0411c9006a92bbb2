package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;

@Tag("slow")
final class OutOfMemoryTest {

    @Test
    void anUncaughtErrorEndsTheServer(@TempDir Path folder) throws Exception {
        String yaml =
                """
                server:
                  http_listen_address: localhost
                  http_listen_port: 0
                  grpc_listen_address: localhost
                  grpc_listen_port: 0
                distributor: {receivers: {otlp: {protocols: {grpc: {endpoint: "localhost:0"}}}}}
                storage: {trace: {backend: local, local: {path: '%1$s/blocks'}}}
                live_store: {wal: {path: '%1$s/live'}}
                metrics_generator: {storage: {path: '%1$s/generator'}}
                """
                        .formatted(folder);
        Path file = Files.writeString(folder.resolve("tempo.yaml"), yaml);
        try (ChildJvm server =
                ChildJvm.of(FailingServer.class, "-config.file=" + file)
                        .start(folder.resolve("output"))) {
            assertThat(server.awaitEnd()).as(server.output()).isEqualTo(3);
            assertThat(server.output()).contains("thread greedy failed", "OutOfMemoryError");
        }
    }

    /** A server with a thread that asks for more than the heap has. */
    static final class FailingServer {

        private FailingServer() {}

        public static void main(String[] args) {
            Thread.ofPlatform().name("greedy").start(FailingServer::exhaustHeap);
            Main.main(args);
        }

        private static void exhaustHeap() {
            Eventually.until(
                    "the server runs", () -> Thread.getDefaultUncaughtExceptionHandler() != null);
            System.out.println(new long[1 << 30].length);
        }
    }
}
