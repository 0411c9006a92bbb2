package io.tempo.metricsgen.remotewrite;

import com.linecorp.armeria.client.proxy.ProxyConfig;
import com.linecorp.armeria.common.util.InetAddressPredicates;

import io.netty.util.NetUtil;
import io.tempo.core.config.RemoteWriteConfig;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The proxy through which a URL is reached, by Prometheus' keys and the usual variables. */
record ForwardProxy(ReceiverUrl url, boolean socks) {

    /**
     * @param key of the block with the proxy's keys, for errors
     * @return empty if the target is reached directly
     * @throws IOException naming the key or variable that is invalid
     */
    static Optional<ForwardProxy> of(
            String key,
            RemoteWriteConfig.Proxy config,
            ReceiverUrl target,
            Map<String, String> environment)
            throws IOException {
        String source = key + ".proxy_url";
        String text = config.proxyUrl().value();
        String exceptions = config.noProxy();
        if (config.proxyFromEnvironment()) {
            if (!text.isEmpty() || !exceptions.isEmpty()) {
                throw new IOException(
                        key
                                + ": proxy_from_environment cannot be combined with proxy_url or"
                                + " no_proxy");
            }
            source = target.isTls() ? "HTTPS_PROXY" : "HTTP_PROXY";
            text = variable(environment, source);
            exceptions = "localhost,127.0.0.0/8,::1," + variable(environment, "NO_PROXY");
        }
        if (text.isEmpty() || isExempt(target, exceptions)) {
            return Optional.empty();
        }
        String http =
                text.contains("://")
                        ? text.replaceFirst("^socks5h?://", "http://")
                        : "http://" + text;
        try {
            return Optional.of(
                    new ForwardProxy(
                            ReceiverUrl.parse(source, http), text.matches("socks5h?://.*")));
        } catch (IOException e) {
            throw new IOException(
                    source + ": expected a URL such as http://proxy:3128 or socks5://proxy:1080",
                    e);
        }
    }

    private static String variable(Map<String, String> environment, String name) {
        return environment.getOrDefault(
                name, environment.getOrDefault(name.toLowerCase(Locale.ROOT), ""));
    }

    private static boolean isExempt(ReceiverUrl target, String exceptions) {
        String host = target.host().toLowerCase(Locale.ROOT);
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
        for (String item : exceptions.toLowerCase(Locale.ROOT).split(",", -1)) {
            String name = item.strip().replaceFirst("^\\*\\.", ".");
            if (name.equals("*")
                    || (address != null && name.contains("/") && isIn(name, address))) {
                return true;
            }
            for (String form : new String[] {host, host + ":" + target.port()}) {
                if (form.equals(name)
                        || (!name.isEmpty()
                                && form.endsWith(name.startsWith(".") ? name : "." + name))) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean isIn(String range, InetAddress address) {
        try {
            return InetAddressPredicates.ofCidr(range).test(address);
        } catch (IllegalArgumentException notARange) {
            // NO_PROXY is shared with programs that read other forms.
            return false;
        }
    }

    /** The proxy as a tunnel: SOCKS 5, or HTTP's CONNECT. */
    ProxyConfig tunnel() {
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(url.host());
        InetSocketAddress address =
                literal == null
                        ? InetSocketAddress.createUnresolved(url.host(), url.port())
                        : new InetSocketAddress(literal, url.port());
        if (url.user().isEmpty()) {
            return socks ? ProxyConfig.socks5(address) : ProxyConfig.connect(address, url.isTls());
        }
        String[] user = url.user().get().split(":", 2);
        String password = user.length > 1 ? user[1] : "";
        return socks
                ? ProxyConfig.socks5(address, user[0], password)
                : ProxyConfig.connect(address, user[0], password, url.isTls());
    }
}
