package io.tempo.core.client;

import com.google.common.base.Throwables;
import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.ClientFactoryBuilder;
import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.client.WebClientBuilder;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.common.SessionProtocol;

import io.tempo.core.config.RemoteWriteConfig;
import io.tempo.core.proxy.ForwardProxy;
import io.tempo.core.tls.ClientTls;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Optional;

/** Posts to one server over HTTP/1.1, with its TLS settings and proxy. Thread-safe. */
public final class HttpPoster implements AutoCloseable {

    /**
     * The idle timeout of connections. It exceeds the collection interval, so that they are reused.
     */
    private static final Duration IDLE = Duration.ofMinutes(2);

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
    private static final long MAX_RESPONSE_BYTES = 1 << 20;

    private final Duration timeout;
    private final String serverName;
    private final ClientFactory connections;
    private final Optional<ForwardProxy> proxy;

    /**
     * The client for plain HTTP through a plain HTTP proxy; otherwise null. Armeria only tunnels,
     * and proxies usually allow tunnels only to port 443.
     */
    private final HttpClient forwarding;

    /**
     * Creates a client without connecting.
     *
     * @param key the configuration key of these settings, for errors
     * @param timeout the timeout of a request; zero for none
     * @throws IOException naming the key that cannot be used
     */
    public HttpPoster(
            String key,
            ReceiverUrl url,
            Optional<RemoteWriteConfig.Tls> tls,
            RemoteWriteConfig.Proxy proxyConfig,
            Duration timeout)
            throws IOException {
        this.timeout = timeout;
        serverName = tls.map(RemoteWriteConfig.Tls::serverName).orElse("");
        proxy = proxy(key, proxyConfig, url).filter(p -> p.isFor(url.host(), url.port()));
        ClientFactoryBuilder builder =
                ClientFactories.builder().connectTimeout(CONNECT_TIMEOUT).idleTimeout(IDLE);
        if (tls.isPresent()) {
            ClientTls.of(key + ".tls_config", tls.get()).applyTo(builder);
        }
        proxy.ifPresent(through -> builder.proxyConfig(through.tunnel()));
        connections = builder.build();
        // java.net.URI rejects host names with an underscore.
        forwarding =
                proxy.filter(through ->
                                through.protocol() == ForwardProxy.Protocol.HTTP
                                        && !url.isTls()
                                        && !url.host().contains("_"))
                        .map(HttpPoster::forwardingClient)
                        .orElse(null);
    }

    private static Optional<ForwardProxy> proxy(
            String key, RemoteWriteConfig.Proxy config, ReceiverUrl url) throws IOException {
        if (!config.proxyFromEnvironment()) {
            return ForwardProxy.parse(
                    key + ".proxy_url", config.proxyUrl().value(), config.noProxy());
        }
        if (config.proxyUrl().isSet() || !config.noProxy().isEmpty()) {
            throw new IOException(
                    key + ": proxy_from_environment cannot be combined with proxy_url or no_proxy");
        }
        return ForwardProxy.ofEnvironment(System.getenv(), url.isTls());
    }

    private static HttpClient forwardingClient(ForwardProxy proxy) {
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(CONNECT_TIMEOUT)
                .proxy(ProxySelector.of(proxy.address()))
                .build();
    }

    /**
     * Posts once, and follows no redirect.
     *
     * @param url on the host that this transport was made for
     * @throws IOException or a {@link RuntimeException} of Armeria if there is no response
     */
    public AggregatedHttpResponse post(ReceiverUrl url, HttpHeaders headers, byte[] body)
            throws IOException {
        return send(HttpMethod.POST, url, headers, body);
    }

    /**
     * Sends a GET request, and otherwise behaves like {@link #post}. A response may have up to 1
     * MiB.
     */
    public AggregatedHttpResponse get(ReceiverUrl url, HttpHeaders headers) throws IOException {
        return send(HttpMethod.GET, url, headers, new byte[0]);
    }

    private AggregatedHttpResponse send(
            HttpMethod method, ReceiverUrl url, HttpHeaders headers, byte[] body)
            throws IOException {
        if (forwarding != null && !url.isTls()) {
            return forward(method, url, headers, body);
        }
        WebClientBuilder client =
                WebClient.builder(
                                url.isTls() ? SessionProtocol.H1 : SessionProtocol.H1C,
                                Endpoint.of(url.host(), url.port()))
                        .factory(connections)
                        .writeTimeout(timeout)
                        .responseTimeout(timeout)
                        .maxResponseLength(MAX_RESPONSE_BYTES);
        if (!serverName.isEmpty()) {
            client.endpointRemapper(this::named);
        }
        RequestHeaders request =
                RequestHeaders.builder(method, url.path())
                        .authority(url.authority())
                        .add(headers)
                        .build();
        try {
            return client.build().blocking().execute(request, HttpData.wrap(body));
        } catch (RuntimeException e) {
            Optional<String> underscore = UnderscoreHostNames.problem(url.host());
            if (url.isTls()
                    && underscore.isPresent()
                    && Throwables.getRootCause(e) instanceof IllegalArgumentException) {
                // Without the cause, which callers would report, and which does not name the
                // character.
                throw new IOException("TLS: " + underscore.get());
            }
            throw e;
        }
    }

    /** The server under the name that its certificate must have. */
    private Endpoint named(Endpoint server) {
        try {
            return Endpoint.of(serverName, server.port())
                    .withIpAddr(InetAddress.getByName(server.host()).getHostAddress());
        } catch (UnknownHostException e) {
            throw new UncheckedIOException(e);
        }
    }

    private AggregatedHttpResponse forward(
            HttpMethod method, ReceiverUrl url, HttpHeaders headers, byte[] body)
            throws IOException {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create(url.toString()))
                        .method(method.name(), HttpRequest.BodyPublishers.ofByteArray(body));
        if (timeout.isPositive()) {
            request.timeout(timeout);
        }
        headers.forEach((name, value) -> request.header(name.toString(), value));
        proxy.flatMap(ForwardProxy::authorization)
                .ifPresent(login -> request.header("proxy-authorization", login));
        try {
            HttpResponse<byte[]> response =
                    forwarding.send(
                            request.build(),
                            HttpResponse.BodyHandlers.limiting(
                                    HttpResponse.BodyHandlers.ofByteArray(), MAX_RESPONSE_BYTES));
            ResponseHeadersBuilder received = ResponseHeaders.builder(response.statusCode());
            response.headers().map().forEach(received::add);
            return AggregatedHttpResponse.of(received.build(), HttpData.wrap(response.body()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }

    /** Aborts the requests in flight. */
    @Override
    public void close() {
        connections.close();
        if (forwarding != null) {
            forwarding.shutdownNow();
        }
    }
}
