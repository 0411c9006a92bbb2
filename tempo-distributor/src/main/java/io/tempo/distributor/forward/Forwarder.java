package io.tempo.distributor.forward;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.ClientFactoryBuilder;
import com.linecorp.armeria.client.Clients;
import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.client.grpc.protocol.UnaryGrpcClient;
import com.linecorp.armeria.common.Scheme;
import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.common.grpc.GrpcSerializationFormats;

import io.tempo.core.config.ForwarderConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.tls.ClientTls;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Filters requests, and exports them by OTLP/gRPC to each of some endpoints. Thread-safe. */
final class Forwarder implements AutoCloseable {

    private static final String EXPORT =
            "/opentelemetry.proto.collector.trace.v1.TraceService/Export";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final String name;
    private final ForwardFilter filter;
    private final ClientFactory connections;
    private final Map<String, UnaryGrpcClient> endpoints = new LinkedHashMap<>();

    /**
     * @param key of its configuration, for errors
     * @throws IOException naming the key that is wrong
     */
    Forwarder(String key, ForwarderConfig config) throws IOException {
        name = config.name();
        ForwarderConfig.Otlpgrpc grpc = config.otlpgrpc();
        if (!config.backend().equals("otlpgrpc") || grpc.endpoints().isEmpty()) {
            throw new IOException(key + ": needs backend otlpgrpc, and otlpgrpc.endpoints");
        }
        filter = new ForwardFilter(key + ".filter.traces", config.filter().traces());
        Map<String, Endpoint> addresses = new LinkedHashMap<>();
        for (String address : grpc.endpoints()) {
            addresses.put(address, endpoint(key, address));
        }
        connections = connections(key, grpc.tls());
        SessionProtocol protocol = grpc.tls().insecure() ? SessionProtocol.H2C : SessionProtocol.H2;
        Scheme scheme = Scheme.of(GrpcSerializationFormats.PROTO, protocol);
        addresses.forEach(
                (address, endpoint) ->
                        endpoints.put(
                                address,
                                Clients.builder(scheme, endpoint)
                                        .factory(connections)
                                        .responseTimeout(TIMEOUT)
                                        .build(UnaryGrpcClient.class)));
    }

    private static Endpoint endpoint(String key, String address) throws IOException {
        String wrong = key + ".otlpgrpc.endpoints: expected host:port, found '" + address + "'";
        String bare = address.replaceFirst("^dns:///", "");
        if (!bare.matches("[^/]+:\\d+")) {
            throw new IOException(wrong);
        }
        try {
            return Endpoint.parse(bare);
        } catch (IllegalArgumentException e) {
            throw new IOException(wrong, e);
        }
    }

    private static ClientFactory connections(String key, ForwarderConfig.Tls tls)
            throws IOException {
        ClientFactoryBuilder builder = ClientFactory.builder();
        if (!tls.insecure()) {
            ClientTls.trusting(key + ".otlpgrpc.tls.cert_file", tls.certFile()).applyTo(builder);
        }
        return builder.build();
    }

    String name() {
        return name;
    }

    /**
     * Sends the filtered request to all endpoints, and waits for their answers.
     *
     * @throws IOException naming the endpoints that did not accept it
     */
    void forward(TenantId tenant, byte[] request) throws IOException {
        byte[] message = filter.apply(request);
        if (message.length == 0) {
            return;
        }
        Map<String, CompletableFuture<byte[]>> calls = new LinkedHashMap<>();
        try (var _ = Clients.withHeader("x-scope-orgid", tenant.value())) {
            endpoints.forEach((address, client) -> calls.put(address, client.execute(EXPORT, message)));
        }
        List<String> failures = new ArrayList<>();
        calls.forEach(
                (address, call) -> {
                    try {
                        call.join();
                    } catch (CompletionException e) {
                        failures.add(address + ": " + e.getCause());
                    }
                });
        if (!failures.isEmpty()) {
            throw new IOException(String.join("; ", failures));
        }
    }

    /** Does not wait for the connections to close, which takes seconds. */
    @Override
    public void close() {
        Thread.startVirtualThread(connections::close);
    }
}
