package io.tempo.livestore.kafka;

import io.tempo.core.config.LiveStoreConfig;

import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Where queriers find a live-store. */
public final class AdvertisedAddress {

    private static final String LOOPBACK = "127.0.0.1";

    private AdvertisedAddress() {}

    /**
     * What {@code live_store.ring} says, or else this machine's own address: that of the first of
     * the configured network interfaces that has one, or of any other but a container's bridge.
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
            host = own(ring, HostInterface.all());
        }
        int port = ring.instancePort() > 0 ? ring.instancePort() : grpcPort;
        boolean bare = host.indexOf(':') >= 0 && !host.startsWith("[");
        return (bare ? "[" + host + "]" : host) + ":" + port;
    }

    private static boolean isWildcard(String address) {
        return address.isEmpty() || address.equals("0.0.0.0") || address.equals("::");
    }

    /** This machine's own address, given its interfaces in the JDK's order. */
    static String own(LiveStoreConfig.Ring ring, List<HostInterface> interfaces) {
        return own(ring, interfaces, ring.enableInet6())
                .or(() -> own(ring, interfaces, true)) // a network with IPv6 only
                .orElse(LOOPBACK);
    }

    private static Optional<String> own(
            LiveStoreConfig.Ring ring, List<HostInterface> interfaces, boolean inet6) {
        List<HostInterface> usable = withAddress(interfaces, inet6);
        for (String name : ring.instanceInterfaceNames()) {
            for (HostInterface candidate : usable) {
                if (candidate.name().equals(name)) {
                    return candidate.address(inet6).map(AdvertisedAddress::text);
                }
            }
        }
        if (usable.isEmpty()) {
            return Optional.empty();
        }
        // The JDK lists the newest interface first, which is Docker's if the machine runs it.
        HostInterface first = usable.getFirst();
        Optional<InetAddress> better =
                first.isLocalBridge()
                        ? besideBridges(interfaces, inet6).or(() -> besideBridges(interfaces, true))
                        : Optional.empty();
        return better.or(() -> first.address(inet6)).map(AdvertisedAddress::text);
    }

    /** The default route's address, unless it is public and the machine has a private one too. */
    private static Optional<InetAddress> besideBridges(List<HostInterface> interfaces, boolean inet6) {
        return withAddress(interfaces, inet6).stream()
                .filter(candidate -> !candidate.isLocalBridge())
                .min(
                        Comparator.comparing((HostInterface candidate) -> candidate.isPublic(inet6))
                                .thenComparingLong(HostInterface::defaultRouteMetric)
                                .thenComparingInt(HostInterface::index))
                .flatMap(best -> best.address(inet6));
    }

    private static List<HostInterface> withAddress(List<HostInterface> interfaces, boolean inet6) {
        return interfaces.stream().filter(each -> each.address(inet6).isPresent()).toList();
    }

    /** Without the scope of an IPv6 address, which names an interface of this machine. */
    private static String text(InetAddress address) {
        return address.getHostAddress().replaceFirst("%.*", "");
    }
}
