package io.tempo.core.config;

import io.tempo.core.config.schema.Section;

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

    static InternalServerConfig of(Section s) {
        return new InternalServerConfig(
                s.bool("enable"),
                s.text("http_listen_address"),
                s.integer("http_listen_port"),
                s.texts("tls_cipher_suites"),
                s.text("tls_min_version"),
                ListenerTlsConfig.of(s.section("http_tls_config")));
    }
}
