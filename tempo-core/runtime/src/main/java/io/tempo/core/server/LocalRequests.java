package io.tempo.core.server;

import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.ServiceRequestContext;

import java.net.InetAddress;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * Recognizes the use of a server from its own machine. Without tokens, only such requests may
 * delete traces permanently, and only a developer's own server offers to delete all traces.
 */
public final class LocalRequests {

    private static final Pattern LOOPBACK_HOST =
            Pattern.compile("(?i)(([\\w.-]+\\.)?localhost\\.?|127(\\.\\d+){3}|\\[::1])(:\\d+)?");

    /** Names of headers that proxies and tunnels add, in lower case. */
    private static final Pattern FORWARDING =
            Pattern.compile(
                    "via|.*(forwarded|real-ip|client-ip|connecting-ip).*|x-(envoy|original)-.*");

    private LocalRequests() {}

    /** Whether a server has no configuration file, and listens only on a loopback address. */
    public static boolean isLocalServer(boolean isUnconfigured, String listenAddress) {
        if (!isUnconfigured) {
            return false;
        }
        InetAddress address = ListenAddress.of(listenAddress, 0).getAddress();
        return address != null && address.isLoopbackAddress();
    }

    /**
     * Whether a request goes from a loopback address to the same address, names a loopback host,
     * and no proxy says that it has forwarded it. The sidecar of a service mesh forwards from one
     * loopback address to another address, and may add no header.
     */
    public static boolean isLocalRequest(ServiceRequestContext ctx) {
        InetAddress client = ctx.remoteAddress().getAddress();
        RequestHeaders request = ctx.request().headers();
        return client.isLoopbackAddress()
                && client.equals(ctx.localAddress().getAddress())
                && LOOPBACK_HOST
                        .matcher(Objects.requireNonNullElse(request.authority(), ""))
                        .matches()
                && request.names().stream().noneMatch(name -> FORWARDING.matcher(name).matches());
    }
}
