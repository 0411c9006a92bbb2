package io.tempo.core.server;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.RequestHeaders;

import io.netty.util.NetUtil;
import io.tempo.core.config.schema.HostName;

import java.util.List;
import java.util.Locale;

/**
 * Recognizes requests that a browser or Grafana sends on behalf of a page or a person that the
 * server has no reason to trust. Other clients send none of these headers. Thread-safe.
 */
final class RequestOrigins {

    /** Names under which containers reach their host. Nobody can register them in public DNS. */
    private static final List<String> LOCAL_NAMES =
            List.of("localhost", "host.docker.internal", "host.containers.internal");

    private final List<String> allowedHosts;
    private final String machine = lowerCase(HostName.get());

    /**
     * Creates the rules for a server with these allowed host names.
     *
     * @param allowedHosts other names of the server, as {@code host} or {@code host:port}; {@code
     *     *} for any name
     */
    RequestOrigins(List<String> allowedHosts) {
        this.allowedHosts = allowedHosts.stream().map(RequestOrigins::lowerCase).toList();
    }

    /**
     * Whether a page of another origin made the request (cross-site request forgery). Browsers send
     * {@code Sec-Fetch-Site} only over TLS and to localhost; elsewhere {@code Origin} decides.
     */
    boolean isCrossOrigin(RequestHeaders headers) {
        String origin = headers.get(HttpHeaderNames.ORIGIN);
        String site = headers.get(HttpHeaderNames.SEC_FETCH_SITE);
        if ("null".equals(origin)) {
            return true;
        }
        if (site != null) {
            return !site.equals("same-origin") && !site.equals("none");
        }
        if (origin == null) {
            return false;
        }
        String authority = lowerCase(origin).replaceFirst("^https?://", "");
        return !authority.equalsIgnoreCase(headers.authority())
                && !allowedHosts.contains(authority);
    }

    /** Whether Grafana's data source proxy, which serves every viewer, forwarded the request. */
    static boolean isFromGrafana(RequestHeaders headers) {
        String client = lowerCase(headers.get(HttpHeaderNames.USER_AGENT, ""));
        // Grafana Agent scrapes metrics, and has no viewers.
        return (client.startsWith("grafana") && !client.startsWith("grafanaagent"))
                || headers.contains("x-datasource-uid")
                || headers.names().stream().anyMatch(name -> name.startsWith("x-grafana-"));
    }

    /**
     * Whether a listener on localhost answers to this {@code Host}. Any other name may belong to a
     * site that has pointed it to 127.0.0.1 (DNS rebinding), which is impossible with an address.
     *
     * @param listenHost the name that the listener was configured with
     */
    boolean isLocalName(String authority, String listenHost) {
        String host = host(authority);
        return LOCAL_NAMES.contains(host)
                || NetUtil.isValidIpV4Address(host)
                || NetUtil.isValidIpV6Address(host)
                || host.endsWith(".localhost")
                || host.equals(machine)
                || host.equalsIgnoreCase(listenHost)
                || allowedHosts.stream().anyMatch(own -> own.equals("*") || host(own).equals(host));
    }

    /**
     * Extracts the host from an authority, without the port and without the trailing dot of a fully
     * qualified name.
     */
    private static String host(String authority) {
        int colon = authority.lastIndexOf(':');
        String host =
                colon > authority.lastIndexOf(']') ? authority.substring(0, colon) : authority;
        return lowerCase(host.endsWith(".") ? host.substring(0, host.length() - 1) : host);
    }

    private static String lowerCase(String text) {
        return text.toLowerCase(Locale.ROOT);
    }
}
