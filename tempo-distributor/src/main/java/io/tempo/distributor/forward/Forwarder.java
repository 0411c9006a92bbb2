package io.tempo.distributor.forward;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.ClientFactoryBuilder;
import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.common.SessionProtocol;

import io.tempo.core.client.ClientFactories;
import io.tempo.core.config.ForwarderConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.tls.ClientTls;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Filters requests, and exports them by OTLP/gRPC to each of some endpoints. Thread-safe. */
final class Forwarder implements AutoCloseable {

    /** The largest message that gRPC servers accept by default; OTLP/HTTP brings larger ones. */
    private static final int MAX_MESSAGE_BYTES = 4 << 20;

    private final String name;
    private final ForwardFilter filter;
    private final ClientFactory connections;
    private final List<OtlpExporter> exporters = new ArrayList<>();

    /**
     * @param key the forwarder's configuration key, for errors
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
        addresses.forEach((address, server) ->
                exporters.add(new OtlpExporter(address, protocol, server, connections)));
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
        ClientFactoryBuilder builder = ClientFactories.builder();
        if (!tls.insecure()) {
            ClientTls.trusting(key + ".otlpgrpc.tls.cert_file", tls.certFile()).applyTo(builder);
        }
        return builder.build();
    }

    String name() {
        return name;
    }

    /** Sends the filtered request to all endpoints, and waits for their answers. */
    ForwardResult forward(TenantId tenant, byte[] request) {
        List<byte[]> messages = new ArrayList<>();
        try {
            split(filter.apply(request), messages);
        } catch (IOException e) {
            return ForwardResult.failure(e.getMessage());
        }
        List<CompletableFuture<ForwardResult>> calls = new ArrayList<>();
        for (OtlpExporter exporter : exporters) {
            messages.forEach(message -> calls.add(exporter.export(tenant, message)));
        }
        return calls.stream()
                .map(CompletableFuture::join)
                .reduce(ForwardResult.COMPLETE, ForwardResult::and);
    }

    /** Halves a request until its parts fit. A single span that does not is sent as it is. */
    private static void split(byte[] request, List<byte[]> messages) throws IOException {
        if (request.length > MAX_MESSAGE_BYTES) {
            SpanBatch batch = OtlpScanner.scan(request);
            int spans = batch.spanCount();
            if (spans > 1) {
                split(batch.encode(0, spans / 2), messages);
                split(batch.encode(spans / 2, spans), messages);
                return;
            }
        }
        if (request.length > 0) {
            messages.add(request);
        }
    }

    /** Closes the connections without waiting, since that would take seconds. */
    @Override
    public void close() {
        Thread.startVirtualThread(connections::close);
    }
}
