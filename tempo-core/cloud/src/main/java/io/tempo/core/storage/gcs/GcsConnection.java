package io.tempo.core.storage.gcs;

import com.google.api.client.http.HttpRequest;
import com.google.api.client.http.apache.v2.ApacheHttpTransport;
import com.google.api.client.json.gson.GsonFactory;
import com.google.api.client.util.SslUtils;
import com.google.api.services.storage.Storage;
import com.google.api.services.storage.StorageScopes;
import com.google.auth.http.HttpCredentialsAdapter;
import com.google.auth.http.HttpTransportFactory;
import com.google.auth.oauth2.GoogleCredentials;

import io.tempo.core.config.GcsConfig;
import io.tempo.core.proxy.ForwardProxy;
import io.tempo.core.proxy.HttpProxies;
import io.tempo.core.storage.bucket.BucketHostResolver;
import io.tempo.core.storage.bucket.RequestMetrics;

import org.apache.http.HttpRequestInterceptor;
import org.apache.http.HttpResponseInterceptor;
import org.apache.http.auth.AuthScope;
import org.apache.http.auth.UsernamePasswordCredentials;
import org.apache.http.client.CredentialsProvider;
import org.apache.http.client.protocol.HttpClientContext;
import org.apache.http.conn.routing.RouteInfo;
import org.apache.http.conn.ssl.NoopHostnameVerifier;
import org.apache.http.conn.ssl.SSLConnectionSocketFactory;
import org.apache.http.impl.client.HttpClientBuilder;
import org.apache.http.impl.client.SystemDefaultCredentialsProvider;
import org.apache.http.impl.conn.SystemDefaultRoutePlanner;
import org.apache.http.protocol.HttpCoreContext;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.security.GeneralSecurityException;
import java.time.Duration;

/** Creates a client of the GCS JSON API. The client does not retry: {@link GcsObjectStore} does. */
final class GcsConnection {

    /**
     * The size of the connection pool. The block list poller alone sends fifty requests at a time.
     */
    private static final int MAX_CONNECTIONS = 256;

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final String BEGAN = "io.tempo.began";

    private GcsConnection() {}

    /**
     * @param credentials null to send none
     * @param silence the idle timeout: how long the server may send nothing
     */
    static Storage open(
            String key,
            GcsConfig config,
            GoogleCredentials credentials,
            HttpProxies proxies,
            RequestMetrics metrics,
            Duration silence)
            throws IOException {
        String root = rootUrl(key, config.endpoint());
        HttpCredentialsAdapter authorization =
                credentials == null
                        ? null
                        : new HttpCredentialsAdapter(
                                credentials.createScoped(StorageScopes.CLOUD_PLATFORM));
        return new Storage.Builder(
                        transport(config.insecure(), proxies, metrics),
                        GsonFactory.getDefaultInstance(),
                        request -> {
                            configure(request, silence);
                            if (authorization != null) {
                                authorization.initialize(request);
                            }
                        })
                .setRootUrl(root)
                .setApplicationName("tempo")
                .build();
    }

    private static void configure(HttpRequest request, Duration silence) {
        request.setConnectTimeout((int) CONNECT_TIMEOUT.toMillis())
                .setReadTimeout((int) silence.toMillis())
                // Used only after a 401, with a new token.
                .setNumberOfRetries(1)
                // A resumable upload answers 308, which is no redirect there.
                .setFollowRedirects(false)
                .setLoggingEnabled(false);
    }

    /** The transport of requests for tokens. */
    static HttpTransportFactory tokenTransport(HttpProxies proxies) {
        ApacheHttpTransport transport = new ApacheHttpTransport(client(proxies).build());
        return () -> transport;
    }

    private static HttpClientBuilder client(HttpProxies proxies) {
        CredentialsProvider logins = new SystemDefaultCredentialsProvider();
        for (ForwardProxy proxy : proxies.withLogin()) {
            logins.setCredentials(
                    new AuthScope(proxy.host(), proxy.port()),
                    new UsernamePasswordCredentials(proxy.user(), proxy.password()));
        }
        // Only a tunnel can wait for the proxy's challenge: a body cannot be sent twice.
        HttpRequestInterceptor login =
                (request, context) -> {
                    RouteInfo route = HttpClientContext.adapt(context).getHttpRoute();
                    if (route.getProxyHost() != null && !route.isTunnelled()) {
                        proxies.plainAuthorization()
                                .ifPresent(
                                        value -> request.setHeader("Proxy-Authorization", value));
                    }
                };
        return ApacheHttpTransport.newDefaultHttpClientBuilder()
                .setRoutePlanner(new SystemDefaultRoutePlanner(proxies))
                .setDefaultCredentialsProvider(logins)
                .addInterceptorLast(login);
    }

    private static ApacheHttpTransport transport(
            boolean insecure, HttpProxies proxies, RequestMetrics metrics) throws IOException {
        HttpRequestInterceptor sent =
                (_, context) -> context.setAttribute(BEGAN, System.nanoTime());
        HttpResponseInterceptor answered =
                (response, context) ->
                        metrics.answered(
                                HttpCoreContext.adapt(context)
                                        .getRequest()
                                        .getRequestLine()
                                        .getMethod(),
                                response.getStatusLine().getStatusCode(),
                                (Long) context.getAttribute(BEGAN));
        HttpClientBuilder http =
                client(proxies)
                        .setMaxConnTotal(MAX_CONNECTIONS)
                        .setMaxConnPerRoute(MAX_CONNECTIONS)
                        .setDnsResolver(new BucketHostResolver()::resolve)
                        .disableContentCompression()
                        .addInterceptorLast(sent)
                        .addInterceptorLast(answered);
        if (insecure) {
            try {
                http.setSSLSocketFactory(
                        new SSLConnectionSocketFactory(
                                SslUtils.trustAllSSLContext(), NoopHostnameVerifier.INSTANCE));
            } catch (GeneralSecurityException e) {
                throw new IOException("cannot set up TLS for GCS: " + e.getMessage(), e);
            }
        }
        return new ApacheHttpTransport(http.build());
    }

    /**
     * The URL that {@code storage/v1/} and {@code upload/} are below. The configured endpoint may
     * end with {@code /storage/v1/}, as it does for Tempo.
     */
    static String rootUrl(String key, String endpoint) throws IOException {
        if (endpoint.isEmpty()) {
            return Storage.DEFAULT_ROOT_URL;
        }
        String url = endpoint.contains("://") ? endpoint : "https://" + endpoint;
        URISyntaxException malformed = null;
        try {
            URI uri = new URI(url);
            if (uri.getScheme().matches("https?")
                    && uri.getRawAuthority() != null
                    && uri.getUserInfo() == null
                    && uri.getQuery() == null) {
                return url.replaceFirst("(/storage/v1)?/*$", "/");
            }
        } catch (URISyntaxException e) {
            malformed = e;
        }
        throw new IOException(
                key
                        + ".endpoint: expected a URL such as"
                        + " https://storage.googleapis.com/storage/v1/, found '"
                        + endpoint
                        + "'",
                malformed);
    }
}
