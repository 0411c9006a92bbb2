package io.tempo.core.proxy;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URL;
import java.net.http.HttpClient;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The proxies for the clients that have no proxy setting of their own: those of object stores and
 * of the token issuer. Where a scheme has no proxy, Java's system properties apply. Immutable.
 */
public final class HttpProxies extends ProxySelector {

    private static final Logger LOG = LoggerFactory.getLogger(HttpProxies.class);

    /** By default Java's client sends no password when it asks a proxy for a tunnel. */
    private static final String SCHEMES_WITHOUT_TUNNEL = "jdk.http.auth.tunneling.disabledSchemes";

    private final Optional<ForwardProxy> plain;
    private final Optional<ForwardProxy> secure;

    /**
     * Uses these proxies, which speak plain HTTP.
     *
     * @param plain the proxy for {@code http} URLs
     * @param secure the proxy for {@code https} URLs
     */
    public HttpProxies(Optional<ForwardProxy> plain, Optional<ForwardProxy> secure) {
        this.plain = plain;
        this.secure = secure;
    }

    /**
     * The proxies that the variables name. One that cannot be used is ignored with a warning, since
     * the variables are also there for other programs.
     */
    public static HttpProxies ofEnvironment(Map<String, String> environment) {
        HttpProxies proxies =
                new HttpProxies(usable(environment, false), usable(environment, true));
        if (!proxies.withLogin().isEmpty() && System.getProperty(SCHEMES_WITHOUT_TUNNEL) == null) {
            // Read once, when the first client of the process is made.
            System.setProperty(SCHEMES_WITHOUT_TUNNEL, "");
        }
        return proxies;
    }

    private static Optional<ForwardProxy> usable(Map<String, String> environment, boolean tls) {
        try {
            Optional<ForwardProxy> proxy = ForwardProxy.ofEnvironment(environment, tls);
            if (proxy.isEmpty() || proxy.get().protocol() == ForwardProxy.Protocol.HTTP) {
                return proxy;
            }
            LOG.warn(
                    "ignoring proxy {} for object storage and the issuer of tokens: expected"
                            + " http://, found {}",
                    proxy.get(),
                    proxy.get().protocol());
        } catch (IOException e) {
            LOG.warn("ignoring the proxy setting {}", e.getMessage());
        }
        return Optional.empty();
    }

    /** Whether there is a proxy for servers with, or for those without, TLS. */
    public boolean hasProxy(boolean tls) {
        return (tls ? secure : plain).isPresent();
    }

    /** The proxies that need a user and a password. */
    public List<ForwardProxy> withLogin() {
        return Stream.concat(plain.stream(), secure.stream())
                .filter(proxy -> !proxy.user().isEmpty())
                .toList();
    }

    /** The {@code Proxy-Authorization} of requests without TLS; empty if they need none. */
    public Optional<String> plainAuthorization() {
        return plain.flatMap(ForwardProxy::authorization);
    }

    @Override
    public List<Proxy> select(URI server) {
        boolean tls = "https".equalsIgnoreCase(server.getScheme());
        if (!hasProxy(tls) || server.getHost() == null) {
            return ProxySelector.getDefault().select(server);
        }
        ForwardProxy proxy = (tls ? secure : plain).orElseThrow();
        int standardPort = tls ? 443 : 80;
        return List.of(
                proxy.isFor(
                                server.getHost(),
                                server.getPort() < 0 ? standardPort : server.getPort())
                        ? new Proxy(Proxy.Type.HTTP, proxy.address())
                        : Proxy.NO_PROXY);
    }

    /**
     * Returns the note on the proxy that follows a server's name in errors, since the proxy may be
     * at fault; "" without a proxy.
     */
    public String route(URI server) {
        return select(server).getFirst().address() instanceof InetSocketAddress proxy
                ? " through the proxy " + proxy.getHostString() + ":" + proxy.getPort()
                : "";
    }

    @Override
    public void connectFailed(URI server, SocketAddress proxy, IOException failure) {
        // There is no other proxy to try, and the client reports the failure.
    }

    /** A builder of Java's HTTP client that goes through these proxies. */
    public HttpClient.Builder newClient() {
        HttpClient.Builder client = HttpClient.newBuilder().proxy(this);
        return withLogin().isEmpty() ? client : client.authenticator(new Logins());
    }

    /** A connection through these proxies, which has not connected yet. */
    public HttpURLConnection open(URL url) throws IOException {
        Proxy proxy = select(URI.create(url.toString())).getFirst();
        HttpURLConnection connection = (HttpURLConnection) url.openConnection(proxy);
        connection.setAuthenticator(new Logins());
        return connection;
    }

    private final class Logins extends Authenticator {

        @Override
        protected PasswordAuthentication getPasswordAuthentication() {
            if (getRequestorType() != RequestorType.PROXY) {
                return null;
            }
            return ("https".equalsIgnoreCase(getRequestingURL().getProtocol()) ? secure : plain)
                    .filter(proxy -> !proxy.user().isEmpty())
                    .map(p -> new PasswordAuthentication(p.user(), p.password().toCharArray()))
                    .orElse(null);
        }
    }
}
