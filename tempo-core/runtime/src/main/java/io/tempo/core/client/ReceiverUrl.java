package io.tempo.core.client;

import io.tempo.core.proxy.ForwardProxy;

import java.io.IOException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The URL of a server that this process sends to. {@link java.net.URI} is unsuitable, because it
 * rejects the underscores in the host names of container networks.
 *
 * @param host a name or an address, an IPv6 one without brackets
 * @param path with the query
 * @param user {@code name:password}, decoded
 */
public record ReceiverUrl(
        boolean isTls, String host, int port, String path, Optional<String> user) {

    private static final Pattern URL =
            Pattern.compile(
                    "(?i)(http|https)://(?:([^/?#]*)@)?(\\[[0-9a-f:.]+]|[^/?#@:\\[\\]\\s]+)(?::(\\d{1,5}))?"
                        + "([/?][^#\\s]*)?");

    /**
     * Reads a URL.
     *
     * @param key the configuration key, for errors; these do not show the URL, which may contain a
     *     password
     * @throws IOException if it is not an HTTP URL
     */
    public static ReceiverUrl parse(String key, String text) throws IOException {
        return parse(key, text, "http://prometheus:9090/api/v1/write");
    }

    /** Parses a URL, and shows a custom example in errors. */
    public static ReceiverUrl parse(String key, String text, String example) throws IOException {
        Matcher parts = URL.matcher(text.strip());
        int port = -1;
        if (parts.matches()) {
            boolean tls = parts.group(1).equalsIgnoreCase("https");
            port = parts.group(4) != null ? Integer.parseInt(parts.group(4)) : tls ? 443 : 80;
            if (port > 0 && port < 65536) {
                String path = parts.group(5) == null ? "/" : parts.group(5);
                return new ReceiverUrl(
                        tls,
                        parts.group(3).replaceAll("[\\[\\]]", ""),
                        port,
                        path.startsWith("/") ? path : "/" + path,
                        Optional.ofNullable(parts.group(2)).map(ForwardProxy::decoded));
            }
        }
        throw new IOException(
                key
                        + ": expected a URL such as "
                        + example
                        + ", found "
                        + (port < 0 ? "something else" : "port " + port));
    }

    /**
     * Resolves the target of a redirect.
     *
     * @param location a URL, or a path on the same server
     * @throws IOException if it is neither
     */
    public ReceiverUrl resolve(String location) throws IOException {
        return location.startsWith("/")
                ? new ReceiverUrl(isTls, host, port, location, user)
                : parse("Location", location);
    }

    /** The value of {@code Host}: without the scheme's standard port, as AWS signs it. */
    public String authority() {
        return port == (isTls ? 443 : 80) ? hostInUrl() : hostInUrl() + ":" + port;
    }

    private String hostInUrl() {
        return host.contains(":") ? "[" + host + "]" : host;
    }

    /** The URL without a user and password. */
    @Override
    public String toString() {
        return "%s://%s:%d%s".formatted(isTls ? "https" : "http", hostInUrl(), port, path);
    }
}
