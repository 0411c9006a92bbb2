package io.tempo.app.ui;

import com.linecorp.armeria.common.RequestHeaders;

import io.tempo.core.server.ListenAddress;

import java.net.InetAddress;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * Recognizes a developer's use of their own server, where the web UI offers to delete all traces.
 * This only shows a button; the redaction that it submits has its own access checks.
 */
final class LocalUse {

    private static final Pattern LOOPBACK_HOST =
            Pattern.compile("(?i)(([\\w.-]+\\.)?localhost\\.?|127(\\.\\d+){3}|\\[::1])(:\\d+)?");

    /** Names of headers that proxies and tunnels add, in lower case. */
    private static final Pattern FORWARDING =
            Pattern.compile(
                    "via|.*(forwarded|real-ip|client-ip|connecting-ip).*|x-(envoy|original)-.*");

    private LocalUse() {}

    /** Whether a server has no configuration file, and listens only on a loopback address. */
    static boolean isLocalServer(boolean isUnconfigured, String listenAddress) {
        if (!isUnconfigured) {
            return false;
        }
        InetAddress address = ListenAddress.of(listenAddress, 0).getAddress();
        return address != null && address.isLoopbackAddress();
    }

    /** Whether a request names a loopback host, and no proxy says that it has forwarded it. */
    static boolean isLocalRequest(RequestHeaders request) {
        return LOOPBACK_HOST.matcher(Objects.requireNonNullElse(request.authority(), "")).matches()
                && request.names().stream().noneMatch(name -> FORWARDING.matcher(name).matches());
    }
}
