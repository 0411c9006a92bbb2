package io.tempo.integration;

import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.FixedPorts;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A whole Tempo in a child process, so that it can be killed. */
public final class ChildTempo implements AutoCloseable {

    private final ChildJvm process;
    private final TempoClient client;

    private ChildTempo(ChildJvm process, TempoClient client) {
        this.process = process;
        this.client = client;
    }

    /** Makes a command of arguments. */
    @FunctionalInterface
    public interface Program {
        ChildJvm.Command command(String... arguments) throws IOException;
    }

    /** Starts on a folder and waits until it is ready. Blocks are cut all the time. */
    public static ChildTempo start(Path folder) throws IOException {
        return start(folder, arguments -> MainProcess.command(arguments).options("-Xmx512m"));
    }

    /** The same with another way to run the application. */
    public static ChildTempo start(Path folder, Program program) throws IOException {
        int api = FixedPorts.next();
        int otlp = FixedPorts.next();
        Path yaml = folder.resolve("tempo.yaml");
        Files.writeString(yaml, yaml(folder, api, otlp));
        ChildJvm process =
                program.command("-config.file=" + yaml).start(folder.resolve("output.log"));
        ChildTempo child = new ChildTempo(process, new TempoClient(api, otlp));
        try {
            child.client.awaitReady(process);
            return child;
        } catch (Throwable t) {
            child.close();
            throw t;
        }
    }

    /** A configuration with the data in a folder, and the API and OTLP/HTTP on these ports. */
    private static String yaml(Path folder, int api, int otlp) {
        return """
        server:
          http_listen_address: localhost
          http_listen_port: %2$d
          http_server_write_timeout: 5m
          grpc_listen_address: localhost
          grpc_listen_port: 0
        distributor:
          receivers:
            otlp:
              protocols:
                http:
                  endpoint: localhost:%3$d
        storage:
          trace:
            backend: local
            local:
              path: %1$s/blocks
        live_store:
          wal:
            path: %1$s/live
          max_block_duration: 1s
          max_trace_idle: 200ms
          flush_check_period: 100ms
        """
                .formatted(folder, api, otlp);
    }

    public TempoClient client() {
        return client;
    }

    /** The ID of the process that was started. */
    public long pid() {
        return process.pid();
    }

    /** Its output so far. */
    public String output() {
        return process.output();
    }

    /** {@code kill -9}; returns when the process is gone. */
    public void kill() {
        process.kill();
    }

    /** {@code SIGTERM}; gives the exit code. */
    public int terminate() {
        return process.terminate();
    }

    @Override
    public void close() {
        process.close();
        client.close();
    }
}
