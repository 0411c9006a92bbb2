package io.tempo.core.server;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.UnsupportedAddressTypeException;
import java.util.Optional;

/** Parses the listen addresses in the configuration. */
public final class ListenAddress {

    private ListenAddress() {}

    /** Parses {@code host:port}; an empty host means all interfaces. */
    public static InetSocketAddress of(String endpoint) {
        int colon = endpoint.lastIndexOf(':');
        return of(endpoint.substring(0, colon), Integer.parseInt(endpoint.substring(colon + 1)));
    }

    /**
     * Creates an address. The host is "" for all interfaces, and an IPv6 address may have brackets.
     */
    public static InetSocketAddress of(String host, int port) {
        String bare = host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
        return bare.isEmpty() ? new InetSocketAddress(port) : new InetSocketAddress(bare, port);
    }

    /**
     * The second address of {@code localhost}, which is mostly {@code ::1}, since some clients try
     * only that one. Empty for any other host, for the port 0, whose number the two could not
     * share, and if this machine lacks the address.
     */
    public static Optional<InetSocketAddress> otherLoopback(InetSocketAddress address) {
        if (address.isUnresolved()
                || address.getPort() == 0
                || !address.getHostString().equalsIgnoreCase("localhost")) {
            return Optional.empty();
        }
        InetAddress other =
                InetAddress.ofLiteral(
                        address.getAddress() instanceof Inet4Address ? "::1" : "127.0.0.1");
        // A container may have IPv6 switched off, which only an attempt shows.
        try (ServerSocket attempt = new ServerSocket()) {
            attempt.bind(new InetSocketAddress(other, 0));
            return Optional.of(new InetSocketAddress(other, address.getPort()));
        } catch (IOException | UnsupportedAddressTypeException absent) {
            return Optional.empty();
        }
    }
}
