package io.tempo.core.config;

import io.tempo.core.config.schema.Secret;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Block {@code alertmanager}: where incidents are sent.
 *
 * @param url for each instance, what precedes {@code /api/v2/alerts}; may contain a user and
 *     password
 * @param minSeverity {@code minor}, {@code warning} or {@code critical}
 * @param externalLabels added to each alert that has no label of that name
 * @param timeout the timeout of a request
 */
public record AlertmanagerConfig(
        List<Secret> url,
        String minSeverity,
        Map<String, String> externalLabels,
        Duration timeout,
        Map<String, Secret> headers,
        Optional<RemoteWriteConfig.BasicAuth> basicAuth,
        Secret bearerToken,
        String bearerTokenFile,
        Optional<RemoteWriteConfig.Authorization> authorization,
        @Key("oauth2") Optional<RemoteWriteConfig.OAuth2> oauth2,
        @Inline RemoteWriteConfig.Proxy proxy,
        Optional<RemoteWriteConfig.Tls> tlsConfig)
        implements HttpClientSettings {}
