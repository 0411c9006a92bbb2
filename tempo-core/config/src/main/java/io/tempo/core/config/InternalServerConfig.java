package io.tempo.core.config;

import java.util.List;

/**
 * Block {@code internal_server}: a second HTTP listener for readiness, metrics and status.
 *
 * @param enable whether it is there
 * @param httpListenAddress "" for all interfaces
 */
public record InternalServerConfig(
        boolean enable,
        String httpListenAddress,
        int httpListenPort,
        List<String> tlsCipherSuites,
        String tlsMinVersion,
        ListenerTlsConfig httpTlsConfig) {
}
