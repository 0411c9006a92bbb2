package io.tempo.app.process;

import io.tempo.core.config.Config;
import io.tempo.core.config.ReceiversConfig;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.server.ListenerTls;
import io.tempo.core.server.MemoryBudget;
import io.tempo.distributor.Distributor;
import io.tempo.distributor.Receivers;
import java.io.IOException;
import java.util.Optional;
import java.util.function.IntSupplier;

/** The distributor: the configured receivers, and what they hand spans on to. */
final class Intake {

    private final int httpPort;
    private final int grpcPort;

    private Intake(int httpPort, int grpcPort) {
        this.httpPort = httpPort;
        this.grpcPort = grpcPort;
    }

    /**
     * Makes a distributor for a sink, and starts to receive.
     *
     * @param distributors how many share a global rate limit now
     */
    static Intake start(Shell shell, SpanSink sink, IntSupplier distributors) throws IOException {
        Config config = shell.config();
        Distributor distributor =
                new Distributor(
                        sink,
                        tenant -> shell.tenants().ingestionLimits(tenant, distributors),
                        config.distributor().retryAfterOnResourceExhausted(),
                        shell.metrics());
        Receivers receivers =
                shell.intake(
                        "distributor",
                        new Receivers(
                                distributor,
                                shell.gate(),
                                new MemoryBudget(shell.memory().requestBodyBytes())));
        return new Intake(http(config, receivers), grpc(config, receivers));
    }

    private static int http(Config config, Receivers receivers) throws IOException {
        Optional<ReceiversConfig.Http> http = config.distributor().receivers().otlpHttp();
        return http.isEmpty()
                ? 0
                : receivers.startHttp(
                        ListenAddress.of(http.get().endpoint()),
                        tls("http", http.get().tls()),
                        http.get().maxRequestBodySize(),
                        http.get().cors());
    }

    private static int grpc(Config config, Receivers receivers) throws IOException {
        Optional<ReceiversConfig.Grpc> grpc = config.distributor().receivers().otlpGrpc();
        return grpc.isEmpty()
                ? 0
                : receivers.startGrpc(
                        ListenAddress.of(grpc.get().endpoint()),
                        tls("grpc", grpc.get().tls()),
                        grpc.get().maxRecvMsgSizeBytes());
    }

    /**
     * How a receiver speaks.
     *
     * @param protocol {@code http} or {@code grpc}
     * @throws IOException naming the key, and the file, of a certificate or key that cannot be used
     */
    static ListenerTls tls(String protocol, Optional<ReceiversConfig.Tls> tls) throws IOException {
        return tls.isEmpty()
                ? ListenerTls.NONE
                : ListenerTls.of(
                        "distributor.receivers.otlp.protocols." + protocol + ".tls", tls.get());
    }

    /** Of OTLP/HTTP; 0 if that is not configured. */
    int httpPort() {
        return httpPort;
    }

    /** Of OTLP/gRPC; 0 if that is not configured. */
    int grpcPort() {
        return grpcPort;
    }
}
