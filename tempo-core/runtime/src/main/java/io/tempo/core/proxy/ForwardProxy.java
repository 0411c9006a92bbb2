package io.tempo.core.proxy;

import com.linecorp.armeria.client.proxy.ProxyConfig;
import com.linecorp.armeria.common.auth.AuthToken;
import com.linecorp.armeria.common.util.InetAddressPredicates;

import io.netty.util.NetUtil;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An HTTP forward proxy, with the servers that bypass it, parsed as Go's HTTP client does.
 *
 * @param host a name or an address, an IPv6 one without brackets
 * @param user "" if the proxy needs no login
 * @param exceptions in the form of {@code NO_PROXY}: domains, hosts with or without a port, ranges
 *     of addresses, or {@code *}, separated by commas
 */
public record ForwardProxy(
        Protocol protocol, String host, int port, String user, String password, String exceptions) {

    /** The protocol of the connection to the proxy itself. */
    public enum Protocol {
        HTTP(80),
        HTTPS(443),
        SOCKS5(1080);

        private final int port;

        Protocol(int port) {
            this.port = port;
        }
    }

    private static final Pattern URL =
            Pattern.compile(
                    "(?i)(?:(?<scheme>https?|socks5(?=h?://))h?://)?"
                        + "(?:(?<user>[^/?#:]*)(?::(?<password>[^/?#]*))?@)?"
                        + "(?<host>\\[[0-9a-f:.]+]|[^/?#@:\\[\\]\\s]+)(?::(?<port>\\d{1,5}))?(/\\S*)?");

    /** This machine, and the metadata servers of clouds, which no proxy can reach for it. */
    private static final String LOCAL =
            "localhost,127.0.0.0/8,::1,169.254.0.0/16,metadata.google.internal,";

    /**
     * Reads the URL of a proxy.
     *
     * @param key the configuration key, for errors; these do not show the URL, which may contain a
     *     password
     * @return empty for an empty URL
     * @throws IOException if it is malformed
     */
    public static Optional<ForwardProxy> parse(String key, String url, String exceptions)
            throws IOException {
        if (url.isBlank()) {
            return Optional.empty();
        }
        Matcher parts = URL.matcher(url.strip());
        if (parts.matches()) {
            String scheme = Objects.requireNonNullElse(parts.group("scheme"), "http");
            Protocol protocol = Protocol.valueOf(scheme.toUpperCase(Locale.ROOT));
            String written = parts.group("port");
            int port = written == null ? protocol.port : Integer.parseInt(written);
            if (port > 0 && port < 65536) {
                return Optional.of(
                        new ForwardProxy(
                                protocol,
                                withoutBrackets(parts.group("host")),
                                port,
                                decoded(parts.group("user")),
                                decoded(parts.group("password")),
                                exceptions));
            }
        }
        throw new IOException(
                key + ": expected a URL such as http://proxy:3128 or socks5://proxy:1080");
    }

    /**
     * The proxy of {@code HTTPS_PROXY} or {@code HTTP_PROXY}, with the exceptions of {@code
     * NO_PROXY}; the names may also be in lower case.
     *
     * @param tls whether it is for servers with {@code https}
     * @throws IOException naming the variable that is malformed
     */
    public static Optional<ForwardProxy> ofEnvironment(Map<String, String> environment, boolean tls)
            throws IOException {
        String name = tls ? "HTTPS_PROXY" : "HTTP_PROXY";
        return parse(name, variable(environment, name), LOCAL + variable(environment, "NO_PROXY"));
    }

    private static String variable(Map<String, String> environment, String name) {
        String value = environment.getOrDefault(name, "");
        return value.isEmpty()
                ? environment.getOrDefault(name.toLowerCase(Locale.ROOT), "")
                : value;
    }

    private static String withoutBrackets(String host) {
        return host.replace("[", "").replace("]", "");
    }

    /** The user or password of a URL without its percent-escapes; "" for null. */
    public static String decoded(String text) {
        if (text == null) {
            return "";
        }
        try {
            return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException notEncoded) {
            return text;
        }
    }

    /** Whether a server is reached through this proxy. */
    public boolean isFor(String serverHost, int serverPort) {
        String server = withoutBrackets(serverHost).toLowerCase(Locale.ROOT);
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(server);
        for (String item : exceptions.toLowerCase(Locale.ROOT).split(",", -1)) {
            String name = item.strip().replaceFirst("^\\*\\.", ".");
            if (name.equals("*")
                    || (address != null && name.contains("/") && isIn(name, address))) {
                return false;
            }
            for (String form : new String[] {server, server + ":" + serverPort}) {
                if (form.equals(name)
                        || (!name.isEmpty()
                                && form.endsWith(name.startsWith(".") ? name : "." + name))) {
                    return false;
                }
            }
        }
        return true;
    }

    private static boolean isIn(String range, InetAddress address) {
        try {
            return InetAddressPredicates.ofCidr(range).test(address);
        } catch (IllegalArgumentException notARange) {
            // NO_PROXY is shared with programs that read other forms.
            return false;
        }
    }

    /** The address of the proxy, with its name not looked up. */
    public InetSocketAddress address() {
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
        return literal == null
                ? InetSocketAddress.createUnresolved(host, port)
                : new InetSocketAddress(literal, port);
    }

    /** The value of {@code Proxy-Authorization}; empty if the proxy needs no login. */
    public Optional<String> authorization() {
        return user.isEmpty()
                ? Optional.empty()
                : Optional.of(AuthToken.ofBasic(user, password).asHeaderValue());
    }

    /** The proxy as a tunnel for Armeria: SOCKS 5, or HTTP's CONNECT. */
    public ProxyConfig tunnel() {
        boolean socks = protocol == Protocol.SOCKS5;
        boolean tls = protocol == Protocol.HTTPS;
        if (user.isEmpty()) {
            return socks ? ProxyConfig.socks5(address()) : ProxyConfig.connect(address(), tls);
        }
        return socks
                ? ProxyConfig.socks5(address(), user, password)
                : ProxyConfig.connect(address(), user, password, tls);
    }

    /** Describes the proxy without its credentials. */
    @Override
    public String toString() {
        return host + ":" + port;
    }
}
