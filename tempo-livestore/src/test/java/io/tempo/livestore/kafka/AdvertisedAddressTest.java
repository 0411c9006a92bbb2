package io.tempo.livestore.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.LiveStoreConfig.Ring;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

class AdvertisedAddressTest {

    private static String of(String listenAddress, String... interfaces) {
        return AdvertisedAddress.of(
                new Ring("a", List.of(interfaces), 0, "", false, ""), listenAddress, 9095);
    }

    @Test
    void theRingsAddressWinsOverThatOfTheListener() {
        assertThat(of("::1")).isEqualTo("[::1]:9095");
        assertThat(
                        AdvertisedAddress.of(
                                new Ring("a", List.of(), 7, "a.test", false, ""), "::1", 9095))
                .isEqualTo("a.test:7");
    }

    /** Checks each interface and alias that this machine has for others to reach it by. */
    @Test
    void aListenerOnAllInterfacesAdvertisesThePreferredOneAndNotLoopback() throws IOException {
        String loopback =
                NetworkInterface.getByInetAddress(InetAddress.getLoopbackAddress()).getName();
        List<NetworkInterface> interfaces = new ArrayList<>();
        for (NetworkInterface each : NetworkInterface.networkInterfaces().toList()) {
            interfaces.add(each);
            interfaces.addAll(each.subInterfaces().toList());
        }
        for (NetworkInterface each : interfaces) {
            List<String> addresses =
                    each.inetAddresses()
                            .filter(a -> a instanceof Inet4Address)
                            .filter(a -> !a.isLoopbackAddress() && !a.isLinkLocalAddress())
                            .map(a -> a.getHostAddress() + ":9095")
                            .toList();
            if (!addresses.isEmpty() && each.isUp() && !each.isLoopback()) {
                assertThat(of("", "missing", each.getName())).isIn(addresses);
                assertThat(of("0.0.0.0", loopback)).matches("(?!127\\.)[0-9.]+:9095");
            }
        }
    }

    /** Interfaces are name=address, the newest first; a star marks the default route. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    docker0=172.17.0.1 *ens5=10.0.0.5                        | 10.0.0.5
                    br-0123456789ab=172.18.0.1 docker0=172.17.0.1 *ens5=203.0.113.5 | 203.0.113.5
                    virbr0=192.168.122.1 tun0=10.8.0.2 *ens5=10.0.0.5 ens4=10.1.0.5 | 10.0.0.5
                    docker0=172.17.0.1 ens6=10.0.0.5 *ens5=203.0.113.5       | 10.0.0.5
                    docker0=172.17.0.1 flannel.1=10.244.0.0 ens5=10.0.0.5    | 10.0.0.5
                    docker0=172.17.0.1 *ens5=2001:db8::5                     | 2001:db8:0:0:0:0:0:5
                    docker0=172.17.0.1 *ens5=203.0.113.5 docker0:1=172.17.0.2 | 203.0.113.5
                    docker0=172.17.0.1 lo=127.0.0.1                          | 172.17.0.1
                    ens6=10.0.0.5 *ens5=203.0.113.5                          | 10.0.0.5
                    ens6=10.0.0.5 docker0=172.17.0.1 *ens5=10.1.0.5          | 10.0.0.5
                    *ens6=203.0.113.5 ens5=10.0.0.5                          | 203.0.113.5
                    ens6=172.17.0.1 *ens5=10.0.0.5                           | 172.17.0.1
                    br0=10.1.0.5 *ens5=10.0.0.5                              | 10.1.0.5
                    br-storage=10.1.0.5 *ens5=10.0.0.5                       | 10.1.0.5
                    vmbr1=10.1.0.5 *ens5=10.0.0.5                            | 10.1.0.5
                    *virbr0=10.1.0.5 ens5=10.0.0.5                           | 10.1.0.5
                    docker0=172.17.0.1 *ens5=10.0.0.5 eth0=10.1.0.5          | 10.1.0.5
                    *ens5=10.0.0.5 podman9=10.88.0.1                         | 10.88.0.1
                    veth1=fe80::1 lo=127.0.0.1                               | 127.0.0.1
                    """)
    void onlyABridgeForContainersIsPassedOver(String machine, String advertised) {
        List<HostInterface> interfaces = new ArrayList<>();
        for (String each : machine.split(" ", -1)) {
            String[] parts = each.replace("*", "").split("=", -1);
            interfaces.add(
                    new HostInterface(
                            parts[0],
                            100 - interfaces.size(),
                            List.of(InetAddress.ofLiteral(parts[1])),
                            each.startsWith("*") ? 0 : HostInterface.NO_DEFAULT_ROUTE));
        }
        Ring ring = new Ring("a", List.of("eth0", "podman9"), 0, "", false, "");
        assertThat(AdvertisedAddress.own(ring, interfaces)).isEqualTo(advertised);
    }

    @Test
    void defaultRoutesAreReadFromTheTablesOfLinux() {
        List<String> ipv4 =
                List.of(
                        "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU"
                                + "\tWindow\tIRTT",
                        "tun0\t00000000\t0100080A\t0003\t0\t0\t0\t00000080\t0\t0\t0",
                        "ens5\t00000000\t0100000A\t0003\t0\t0\t100\t00000000\t0\t0\t0    ",
                        "docker0\t000011AC\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0");
        String route = "%1$s %2$s %1$s 00 %1$s 00000400 00000001 00000000 00000003     %3$s";
        String any = "0".repeat(32);
        List<String> ipv6 =
                List.of(route.formatted(any, "00", "ens6"), route.formatted(any, "40", "docker0"));

        Map<String, Long> metrics = HostInterface.defaultRoutes(ipv4, ipv6);

        assertThat(metrics).containsOnlyKeys("ens5", "ens6").containsEntry("ens5", 100L);
        assertThat(metrics.get("ens6")).isGreaterThan(100);
    }
}
