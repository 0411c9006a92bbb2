package io.tempo.core.config;

import io.tempo.core.config.schema.Secret;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * An item of {@code metrics_generator.storage.remote_write}, whose keys are Prometheus'.
 *
 * @param protobufMessage {@code prometheus.WriteRequest} for remote write 1.0, {@code
 *     io.prometheus.write.v2.Request} for 2.0
 */
public record RemoteWriteConfig(
        String url,
        String name,
        Duration remoteTimeout,
        Map<String, Secret> headers,
        Optional<ExtraHeaders> httpHeaders,
        Optional<BasicAuth> basicAuth,
        Secret bearerToken,
        String bearerTokenFile,
        Optional<Authorization> authorization,
        @Key("oauth2") Optional<OAuth2> oauth2, @Key("sigv4") Optional<SigV4> sigv4, @Inline Proxy proxy, Optional<Tls> tlsConfig, Queue queueConfig,
        List<Relabel> writeRelabelConfigs,
        String protobufMessage,
        boolean followRedirects)
        implements HttpClientSettings {

    /** User and password, each as text or in a file. */
    public record BasicAuth(
            String username, String usernameFile, Secret password, String passwordFile) {

    }

    /** The Authorization header. */
    public record Authorization(String type, Secret credentials, String credentialsFile) {

    }

    /** Tokens by OAuth 2.0's client credentials grant. */
    public record OAuth2(
            String clientId,
            Secret clientSecret,
            String clientSecretFile,
            List<String> scopes,
            String tokenUrl,
            Map<String, Secret> endpointParams,
            @Inline Proxy proxy,
            Optional<Tls> tlsConfig) {

    }

    /** AWS Signature Version 4. The region and credentials default to those of the AWS SDK. */
    public record SigV4(
            String region,
            String accessKey,
            Secret secretKey,
            String profile,
            String roleArn,
            String externalId,
            String serviceName) {

    }

    /**
     * The settings of a forward proxy.
     *
     * @param proxyUrl may contain a password
     * @param noProxy hosts, domains and CIDR ranges that are reached directly, with commas
     */
    public record Proxy(Secret proxyUrl, String noProxy, boolean proxyFromEnvironment) {

    }

    /** TLS; certificates are PEM, as text or in files. */
    public record Tls(
            String ca,
            String caFile,
            String cert,
            String certFile,
            Secret key,
            String keyFile,
            String serverName,
            boolean insecureSkipVerify) {

    }

    /**
     * The settings for batching and retrying samples.
     *
     * @param maxShards requests at the same time
     * @param maxSamplesPerSend the most samples in one request
     * @param sampleAgeLimit older samples are not sent; zero for no limit
     */
    public record Queue(
            int maxShards,
            int maxSamplesPerSend,
            Duration minBackoff,
            Duration maxBackoff,
            @Key("retry_on_http_429") boolean retryOnHttp429,
            Duration sampleAgeLimit) {

    }

    /** A relabelling rule. */
    public record Relabel(
            List<String> sourceLabels,
            String separator,
            String targetLabel,
            String regex,
            long modulus,
            String replacement,
            String action) {

    }
}
