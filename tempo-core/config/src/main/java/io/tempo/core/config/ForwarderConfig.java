package io.tempo.core.config;

import java.util.List;

/**
 * An item of {@code distributor.forwarders}: where copies of spans go.
 *
 * @param name the name by which a tenant's override {@code forwarders} enables it
 * @param backend {@code otlpgrpc}; "" if it is not set
 */
public record ForwarderConfig(String name, String backend, Otlpgrpc otlpgrpc, Filter filter) {

    /**
     * The OTLP/gRPC endpoints that spans are forwarded to.
     *
     * @param endpoints host:port; each gets every request
     */
    public record Otlpgrpc(List<String> endpoints, Tls tls) {}

    /**
     * TLS towards the destinations.
     *
     * @param insecure whether TLS is off
     * @param certFile the authorities to trust, PEM; "" for the system's
     */
    public record Tls(boolean insecure, String certFile) {}

    /** The block {@code filter}, which selects the spans that are not forwarded. */
    public record Filter(Conditions traces) {}

    /** Conditions in OTTL; a span or span event that matches any of them is not forwarded. */
    public record Conditions(List<String> span, List<String> spanevent) {}
}
