package io.tempo.core.config;

import java.util.List;

/**
 * An item of {@code distributor.forwarders}: where copies of spans go.
 *
 * @param name by which the limit {@code forwarders} of a tenant turns it on
 * @param backend {@code otlpgrpc}; "" if it is not set
 */
public record ForwarderConfig(String name, String backend, Otlpgrpc otlpgrpc, Filter filter) {

    /**
     * The destinations.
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

    /** Block {@code filter}. */
    public record Filter(Conditions traces) {}

    /** Conditions in OTTL; a span or span event that matches any of them is not forwarded. */
    public record Conditions(List<String> span, List<String> spanevent) {}
}
