package io.tempo.core.config;

import io.tempo.core.config.schema.Secret;

import java.util.Map;
import java.util.Optional;

/** The keys of Prometheus' HTTP client, which remote write and Alertmanager have in common. */
public interface HttpClientSettings {
    Map<String, Secret> headers();

    Optional<RemoteWriteConfig.BasicAuth> basicAuth();

    Secret bearerToken();

    String bearerTokenFile();

    Optional<RemoteWriteConfig.Authorization> authorization();

    Optional<RemoteWriteConfig.OAuth2> oauth2();

    RemoteWriteConfig.Proxy proxy();

    Optional<RemoteWriteConfig.Tls> tlsConfig();
}
