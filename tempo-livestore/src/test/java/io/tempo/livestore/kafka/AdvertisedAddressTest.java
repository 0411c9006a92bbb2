package io.tempo.livestore.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.LiveStoreConfig.Ring;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.List;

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

    /** Checks each interface that this machine has for others to reach it by. */
    @Test
    void aListenerOnAllInterfacesAdvertisesThePreferredOneAndNotLoopback() throws IOException {
        String loopback =
                NetworkInterface.getByInetAddress(InetAddress.getLoopbackAddress()).getName();
        for (NetworkInterface each : NetworkInterface.networkInterfaces().toList()) {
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
}
