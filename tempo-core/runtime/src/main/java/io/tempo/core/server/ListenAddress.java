package io.tempo.core.server;

import java.net.InetSocketAddress;

/** Addresses as the configuration writes them. */
public final class ListenAddress {

    private ListenAddress() {}

    /** Of {@code host:port}, where no host stands for all interfaces. */
    public static InetSocketAddress of(String endpoint) {
        int colon = endpoint.lastIndexOf(':');
        return of(endpoint.substring(0, colon), Integer.parseInt(endpoint.substring(colon + 1)));
    }

    /** Of a host, "" for all interfaces, an IPv6 address in brackets or without. */
    public static InetSocketAddress of(String host, int port) {
        String bare = host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
        return bare.isEmpty() ? new InetSocketAddress(port) : new InetSocketAddress(bare, port);
    }
}
