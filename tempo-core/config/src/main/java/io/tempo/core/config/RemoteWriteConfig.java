package io.tempo.core.config;

import io.tempo.core.config.schema.Secret;
import io.tempo.core.config.schema.Section;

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

    static RemoteWriteConfig of(Section s) {
        return new RemoteWriteConfig(
                s.text("url"),
                s.text("name"),
                s.duration("remote_timeout"),
                s.secretMap("headers"),
                Optional.ofNullable(s.get("http_headers")).map(ExtraHeaders::of),
                s.optional("basic_auth").map(BasicAuth::of),
                s.secret("bearer_token"),
                s.text("bearer_token_file"),
                s.optional("authorization").map(Authorization::of),
                s.optional("oauth2").map(OAuth2::of),
                s.optional("sigv4").map(SigV4::of),
                Proxy.of(s),
                s.optional("tls_config").map(Tls::of),
                Queue.of(s.section("queue_config")),
                s.list("write_relabel_configs", Relabel::of),
                s.text("protobuf_message"),
                s.bool("follow_redirects"));
    }

    /** User and password, each as text or in a file. */
    public record BasicAuth(
            String username, String usernameFile, Secret password, String passwordFile) {

        static BasicAuth of(Section s) {
            return new BasicAuth(
                    s.text("username"),
                    s.text("username_file"),
                    s.secret("password"),
                    s.text("password_file"));
        }
    }

    /** The Authorization header. */
    public record Authorization(String type, Secret credentials, String credentialsFile) {

        static Authorization of(Section s) {
            return new Authorization(
                    s.text("type"), s.secret("credentials"), s.text("credentials_file"));
        }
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

        static OAuth2 of(Section s) {
            return new OAuth2(
                    s.text("client_id"),
                    s.secret("client_secret"),
                    s.text("client_secret_file"),
                    s.texts("scopes"),
                    s.text("token_url"),
                    s.secretMap("endpoint_params"),
                    Proxy.of(s),
                    s.optional("tls_config").map(Tls::of));
        }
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

        static SigV4 of(Section s) {
            return new SigV4(
                    s.text("region"),
                    s.text("access_key"),
                    s.secret("secret_key"),
                    s.text("profile"),
                    s.text("role_arn"),
                    s.text("external_id"),
                    s.text("service_name"));
        }
    }

    /**
     * A forward proxy.
     *
     * @param proxyUrl may contain a password
     * @param noProxy hosts, domains and CIDR ranges that are reached directly, with commas
     */
    public record Proxy(Secret proxyUrl, String noProxy, boolean proxyFromEnvironment) {

        static Proxy of(Section s) {
            return new Proxy(s.secret("proxy_url"), s.text("no_proxy"), s.bool("proxy_from_environment"));
        }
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

        static Tls of(Section s) {
            return new Tls(
                    s.text("ca"),
                    s.text("ca_file"),
                    s.text("cert"),
                    s.text("cert_file"),
                    s.secret("key"),
                    s.text("key_file"),
                    s.text("server_name"),
                    s.bool("insecure_skip_verify"));
        }
    }

    /**
     * How samples are sent.
     *
     * @param maxShards requests at the same time
     * @param maxSamplesPerSend in a request
     * @param sampleAgeLimit older samples are not sent; zero for no limit
     */
    public record Queue(
            int maxShards,
            int maxSamplesPerSend,
            Duration minBackoff,
            Duration maxBackoff,
            @Key("retry_on_http_429") boolean retryOnHttp429,
            Duration sampleAgeLimit) {

        static Queue of(Section s) {
            return new Queue(
                    s.integer("max_shards"),
                    s.integer("max_samples_per_send"),
                    s.duration("min_backoff"),
                    s.duration("max_backoff"),
                    s.bool("retry_on_http_429"),
                    s.duration("sample_age_limit"));
        }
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

        static Relabel of(Section s) {
            return new Relabel(
                    s.texts("source_labels"),
                    s.text("separator"),
                    s.text("target_label"),
                    s.text("regex"),
                    s.number("modulus"),
                    s.text("replacement"),
                    s.text("action"));
        }
    }
}
