package io.tempo.livestore.kafka;

import com.linecorp.armeria.common.util.InetAddressPredicates;

import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A network interface of this machine that is up.
 *
 * @param index lower for older interfaces
 * @param defaultRouteMetric the metric of its best default route, or {@link #NO_DEFAULT_ROUTE}
 */
record HostInterface(String name, int index, List<InetAddress> addresses, long defaultRouteMetric) {

    static final long NO_DEFAULT_ROUTE = Long.MAX_VALUE;

    /**
     * The names that Docker, Podman, CNI, LXC, Incus, libvirt, Multipass, VMware and VirtualBox
     * give their bridges. An operator's bridge, such as br0 or br-lan, may lead to other machines.
     */
    private static final Pattern LOCAL_BRIDGE =
            Pattern.compile(
                    "(docker|podman|cni-podman|nerdctl|cni|lxcbr|lxdbr|incusbr|virbr|mpqemubr|vmnet|vboxnet)\\d+"
                        + "|docker_gwbridge|br-[0-9a-f]{12}");

    /** The ranges that the Internet does not route: RFC 1918, 6598, 2544 and 4193. */
    private static final List<Predicate<InetAddress>> PRIVATE =
            Stream.of(
                            "10.0.0.0/8",
                            "172.16.0.0/12",
                            "192.168.0.0/16",
                            "100.64.0.0/10",
                            "198.18.0.0/15",
                            "fc00::/7")
                    .map(InetAddressPredicates::ofCidr)
                    .toList();

    /**
     * Lists the interfaces in the JDK's order, followed by aliases such as eth0:1; none if they
     * cannot be listed.
     */
    static List<HostInterface> all() {
        Map<String, Long> metrics = defaultRoutes(table("route"), table("ipv6_route"));
        List<HostInterface> all = new ArrayList<>();
        try {
            List<NetworkInterface> interfaces = NetworkInterface.networkInterfaces().toList();
            Stream<NetworkInterface> aliases =
                    interfaces.stream().flatMap(NetworkInterface::subInterfaces);
            for (NetworkInterface each : Stream.concat(interfaces.stream(), aliases).toList()) {
                if (each.isUp()) {
                    all.add(
                            new HostInterface(
                                    each.getName(),
                                    each.getIndex(),
                                    each.inetAddresses().toList(),
                                    metrics.getOrDefault(each.getName(), NO_DEFAULT_ROUTE)));
                }
            }
        } catch (SocketException e) {
            // An interface has vanished, or there are none. Those found so far are still valid.
        }
        return all;
    }

    private static List<String> table(String name) {
        try {
            return Files.readAllLines(Path.of("/proc/net", name));
        } catch (IOException notLinux) {
            return List.of();
        }
    }

    /**
     * The lowest metric of each interface with a default route.
     *
     * @param ipv4 the lines of Linux's {@code /proc/net/route}
     * @param ipv6 the lines of {@code /proc/net/ipv6_route}
     */
    static Map<String, Long> defaultRoutes(List<String> ipv4, List<String> ipv6) {
        Map<String, Long> metrics = new HashMap<>();
        for (String line : ipv4) {
            // Interface, destination, gateway, flags, two counters, metric, mask.
            String[] fields = line.strip().split("\\s+", -1);
            if (fields.length >= 8 && fields[7].equals("00000000")) {
                metrics.merge(fields[0], Long.parseLong(fields[6]) & 0xffff_ffffL, Math::min);
            }
        }
        for (String line : ipv6) {
            // Destination and source with their lengths, gateway, metric, three more, interface.
            String[] fields = line.strip().split("\\s+", -1);
            if (fields.length >= 10 && fields[1].equals("00")) {
                // Behind all IPv4 routes, since IPv4 addresses are preferred.
                metrics.merge(fields[9], (1L << 32) + Long.parseLong(fields[5], 16), Math::min);
            }
        }
        return metrics;
    }

    /** Returns the interface's first address that other machines could use. */
    Optional<InetAddress> address(boolean inet6) {
        return addresses.stream()
                .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
                .filter(address -> inet6 || !(address instanceof Inet6Address))
                .findFirst();
    }

    /** Whether the Internet routes that address. */
    boolean isPublic(boolean inet6) {
        return address(inet6)
                .filter(address -> PRIVATE.stream().noneMatch(range -> range.test(address)))
                .isPresent();
    }

    /** Whether it leads only to this machine's containers or virtual machines. */
    boolean isLocalBridge() {
        String withoutAlias = name.replaceFirst(":.*", "");
        return defaultRouteMetric == NO_DEFAULT_ROUTE
                && LOCAL_BRIDGE.matcher(withoutAlias).matches();
    }
}
