package io.tempo.livestore.kafka;

import io.tempo.core.config.LiveStoreConfig;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Where queriers find a live-store. */
public final class AdvertisedAddress {

    private static final String LOOPBACK = "127.0.0.1";

    private AdvertisedAddress() {}

    /**
     * What {@code live_store.ring} says, or else this machine's own address: that of the first of
     * the configured network interfaces that has one, or of any other.
     *
     * @param listenAddress that the server listens at; "" for all
     * @param grpcPort that the server answers gRPC at
     * @return host:port, an IPv6 host in brackets
     */
    public static String of(LiveStoreConfig.Ring ring, String listenAddress, int grpcPort) {
        String host = ring.instanceAddr();
        if (host.isEmpty() && !isWildcard(listenAddress)) {
            host = listenAddress;
        }
        if (host.isEmpty()) {
            host = own(ring, ring.enableInet6());
            if (host.equals(LOOPBACK)) {
                host = own(ring, true); // a network with IPv6 only
            }
        }
        int port = ring.instancePort() > 0 ? ring.instancePort() : grpcPort;
        boolean bare = host.indexOf(':') >= 0 && !host.startsWith("[");
        return (bare ? "[" + host + "]" : host) + ":" + port;
    }

    private static boolean isWildcard(String address) {
        return address.isEmpty() || address.equals("0.0.0.0") || address.equals("::");
    }

    private static String own(LiveStoreConfig.Ring ring, boolean inet6) {
        List<NetworkInterface> interfaces = new ArrayList<>();
        try {
            for (String name : ring.instanceInterfaceNames()) {
                NetworkInterface named = NetworkInterface.getByName(name);
                if (named != null) {
                    interfaces.add(named);
                }
            }
            interfaces.addAll(Collections.list(NetworkInterface.getNetworkInterfaces()));
            for (NetworkInterface candidate : interfaces) {
                for (InetAddress address : Collections.list(candidate.getInetAddresses())) {
                    if (candidate.isUp() && isReachable(address, inet6)) {
                        // The scope of an IPv6 address names an interface of this machine.
                        return address.getHostAddress().replaceFirst("%.*", "");
                    }
                }
            }
        } catch (SocketException e) {
            // as if there were none
            return LOOPBACK;
        }
        return LOOPBACK;
    }

    private static boolean isReachable(InetAddress address, boolean inet6) {
        return !address.isLoopbackAddress()
                && !address.isLinkLocalAddress()
                && (inet6 || !(address instanceof Inet6Address));
    }
}
