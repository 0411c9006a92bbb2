package io.tempo.core.storage.s3;

import io.tempo.core.config.S3Config;
import io.tempo.core.proxy.ForwardProxy;
import io.tempo.core.proxy.HttpProxies;
import io.tempo.core.storage.bucket.BucketHostResolver;
import io.tempo.core.storage.bucket.RequestMetrics;
import io.tempo.core.tls.ClientTls;

import org.apache.hc.client5.http.DnsResolver;
import org.apache.hc.client5.http.SystemDefaultDnsResolver;
import org.apache.hc.client5.http.auth.AuthScope;
import org.apache.hc.client5.http.auth.UsernamePasswordCredentials;
import org.apache.hc.client5.http.impl.auth.BasicCredentialsProvider;
import org.apache.hc.client5.http.impl.routing.SystemDefaultRoutePlanner;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.client5.http.ssl.HostnameVerificationPolicy;
import org.apache.hc.client5.http.ssl.HttpsSupport;
import org.apache.hc.client5.http.ssl.NoopHostnameVerifier;
import org.apache.hc.client5.http.ssl.TlsSocketStrategy;
import org.apache.hc.core5.reactor.ssl.SSLBufferMode;

import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttribute;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.LegacyMd5Plugin;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.S3Configuration;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Optional;

import javax.net.ssl.SSLParameters;

/**
 * Creates an S3 client from a configuration. The client does not retry: {@link S3ObjectStore} does.
 *
 * <p>Over Apache's HTTP client, whose calls block, which virtual threads make cheap: it keeps as
 * many connections as there are reads at a time, where {@code HttpURLConnection} keeps five and
 * asks again by itself, unseen.
 */
final class S3Connection {

    /**
     * The size of the connection pool. The block list poller alone sends fifty requests at a time.
     */
    private static final int MAX_CONNECTIONS = 256;

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration ACQUIRE_TIMEOUT = Duration.ofSeconds(60);

    private S3Connection() {}

    /**
     * @param http closed if this fails
     * @param regions listens to refusals
     * @throws IOException if something in the configuration is not as it should be
     */
    static S3Client open(
            String key,
            S3Config config,
            S3Endpoint endpoint,
            RequestMetrics metrics,
            S3RegionDiscovery regions,
            SdkHttpClient http)
            throws IOException {
        try {
            Optional<String> region = endpoint.region().or(S3Connection::regionOfEnvironment);
            S3ClientBuilder builder =
                    S3Client.builder()
                            .httpClient(http)
                            .credentialsProvider(credentials(key, config))
                            .region(region.map(Region::of).orElse(Region.US_EAST_1))
                            .crossRegionAccessEnabled(
                                    region.isEmpty() && endpoint.override().isEmpty())
                            .forcePathStyle(endpoint.pathStyle())
                            .serviceConfiguration(
                                    S3Configuration.builder().chunkedEncodingEnabled(false).build())
                            // Older servers lack the newer checksums, so use them only where S3
                            // requires them.
                            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                            // Older servers demand Content-MD5 for a batch of deletions.
                            .addPlugin(LegacyMd5Plugin.create())
                            .overrideConfiguration(
                                    o ->
                                            o.retryStrategy(AwsRetryStrategy.doNotRetry())
                                                    .addExecutionInterceptor(new Timing(metrics))
                                                    .addExecutionInterceptor(regions));
            if (endpoint.override().isPresent()) {
                builder.endpointOverride(endpoint.override().get());
            } else {
                builder.dualstackEnabled(config.enableDualStack());
            }
            return builder.build();
        } catch (IOException | RuntimeException e) {
            http.close();
            throw e;
        }
    }

    /** Sends no request. The caller closes the result; the SDK does not. */
    static ResettableS3HttpClient http(String key, S3Config config, S3ObjectStore.Tuning tuning)
            throws IOException {
        Apache5HttpClient.Builder builder =
                Apache5HttpClient.builder()
                        .maxConnections(MAX_CONNECTIONS)
                        .connectionTimeout(CONNECT_TIMEOUT)
                        .connectionAcquisitionTimeout(ACQUIRE_TIMEOUT)
                        .socketTimeout(tuning.silence())
                        .dnsResolver(resolver(new BucketHostResolver()))
                        .tcpKeepAlive(true);
        HttpProxies proxies = tuning.proxies();
        if (proxies.hasProxy(!config.insecure())) {
            goThrough(proxies, builder);
        }
        if (!config.insecure()) {
            ClientTls tls = ClientTls.of(key, config.tls());
            if (!tls.equals(ClientTls.DEFAULT)) {
                builder.tlsSocketStrategy(strategy(tls));
            }
        }
        return new ResettableS3HttpClient(() -> new ProxyHeaders(builder.build(), proxies));
    }

    private static DnsResolver resolver(BucketHostResolver addresses) {
        return new SystemDefaultDnsResolver() {
            @Override
            public InetAddress[] resolve(String host) throws UnknownHostException {
                return addresses.resolve(host);
            }
        };
    }

    /** The SDK itself reads only {@code HTTP_PROXY}, and no ranges in {@code NO_PROXY}. */
    private static void goThrough(HttpProxies proxies, Apache5HttpClient.Builder client) {
        BasicCredentialsProvider logins = new BasicCredentialsProvider();
        for (ForwardProxy proxy : proxies.withLogin()) {
            logins.setCredentials(
                    new AuthScope(proxy.host(), proxy.port()),
                    new UsernamePasswordCredentials(proxy.user(), proxy.password().toCharArray()));
        }
        client.proxyConfiguration(
                        ProxyConfiguration.builder()
                                .useEnvironmentVariableValues(false)
                                .useSystemPropertyValues(false)
                                .build())
                .httpRoutePlanner(new SystemDefaultRoutePlanner(proxies))
                .credentialsProvider(logins);
    }

    private static TlsSocketStrategy strategy(ClientTls tls) throws IOException {
        SSLParameters parameters = tls.parameters();
        TlsSocketStrategy strategy =
                new DefaultClientTlsStrategy(
                        tls.context(),
                        parameters.getProtocols(),
                        parameters.getCipherSuites(),
                        SSLBufferMode.STATIC,
                        HostnameVerificationPolicy.CLIENT,
                        tls.skipVerify()
                                ? NoopHostnameVerifier.INSTANCE
                                : HttpsSupport.getDefaultHostnameVerifier());
        return tls.serverName().isEmpty()
                ? strategy
                : (socket, target, port, attachment, http) ->
                        strategy.upgrade(socket, tls.serverName(), port, attachment, http);
    }

    private static AwsCredentialsProvider credentials(String key, S3Config config)
            throws IOException {
        if (config.accessKey().isEmpty() && !config.secretKey().isSet()) {
            return MinioCredentials.after(
                    DefaultCredentialsProvider.builder().build(), System.getenv());
        }
        if (config.accessKey().isEmpty() || !config.secretKey().isSet()) {
            throw new IOException(
                    key
                            + ": access_key and secret_key must both be set, but only "
                            + (config.secretKey().isSet() ? "secret_key" : "access_key")
                            + " is set");
        }
        String secret = config.secretKey().value();
        AwsCredentials fixed =
                config.sessionToken().isSet()
                        ? AwsSessionCredentials.create(
                                config.accessKey(), secret, config.sessionToken().value())
                        : AwsBasicCredentials.create(config.accessKey(), secret);
        return StaticCredentialsProvider.create(fixed);
    }

    private static Optional<String> regionOfEnvironment() {
        try {
            return Optional.ofNullable(
                            new AwsRegionProviderChain(
                                            new SystemSettingsRegionProvider(),
                                            new AwsProfileRegionProvider())
                                    .getRegion())
                    .map(Region::id);
        } catch (SdkClientException none) {
            return Optional.empty();
        }
    }

    /** Adds headers, after the signing, to requests that go through a proxy without TLS. */
    private record ProxyHeaders(SdkHttpClient client, HttpProxies proxies)
            implements SdkHttpClient {

        @Override
        public ExecutableHttpRequest prepareRequest(HttpExecuteRequest call) {
            SdkHttpRequest request = call.httpRequest();
            if (!request.protocol().equals("http")
                    || !proxies.hasProxy(false)
                    || proxies.select(request.getUri()).contains(Proxy.NO_PROXY)) {
                return client.prepareRequest(call);
            }
            // Otherwise the client asks for an upgrade to TLS, which some servers refuse.
            SdkHttpRequest.Builder proxied =
                    request.toBuilder().putHeader("Connection", "keep-alive");
            // The client would wait for a 407, and then cannot send a large body again.
            proxies.plainAuthorization()
                    .ifPresent(login -> proxied.putHeader("Proxy-Authorization", login));
            return client.prepareRequest(
                    HttpExecuteRequest.builder()
                            .request(proxied.build())
                            .contentStreamProvider(call.contentStreamProvider().orElse(null))
                            .build());
        }

        @Override
        public void close() {
            client.close();
        }
    }

    private record Timing(RequestMetrics metrics) implements ExecutionInterceptor {

        private static final ExecutionAttribute<Long> BEGAN =
                new ExecutionAttribute<>("io.tempo.began");

        @Override
        public void beforeTransmission(
                Context.BeforeTransmission context, ExecutionAttributes attributes) {
            attributes.putAttribute(BEGAN, System.nanoTime());
        }

        @Override
        public void afterTransmission(
                Context.AfterTransmission context, ExecutionAttributes attributes) {
            metrics.answered(
                    context.httpRequest().method().name(),
                    context.httpResponse().statusCode(),
                    attributes.getAttribute(BEGAN));
        }
    }
}
