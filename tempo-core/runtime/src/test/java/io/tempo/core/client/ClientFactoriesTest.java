package io.tempo.core.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.client.BlockingWebClient;
import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.Server;

import io.netty.resolver.ResolvedAddressTypes;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;

final class ClientFactoriesTest {

    private static final int HEADER_BYTES = 12;

    private volatile InetAddress address = InetAddress.ofLiteral("127.0.0.1");

    /** Answers each query for an IPv4 address with Docker's TTL of ten minutes. */
    private void serveNames(DatagramSocket dns) {
        try {
            while (true) {
                DatagramPacket query = new DatagramPacket(new byte[512], 512);
                dns.receive(query);
                byte[] bytes = query.getData();
                int end = HEADER_BYTES;
                while (bytes[end] != 0) {
                    end += bytes[end] + 1;
                }
                ByteBuffer response =
                        ByteBuffer.allocate(512).put(bytes, 0, 2).putShort((short) 0x8180);
                // One question and one record, which points to the question's name.
                response.putShort((short) 1).putShort((short) 1).putInt(0);
                response.put(bytes, HEADER_BYTES, end + 5 - HEADER_BYTES);
                response.putShort((short) 0xc00c)
                        .putShort((short) 1)
                        .putShort((short) 1)
                        .putInt(600);
                response.putShort((short) 4).put(address.getAddress());
                dns.send(
                        new DatagramPacket(
                                response.array(), response.position(), query.getSocketAddress()));
            }
        } catch (IOException closed) {
            // The test has ended.
        }
    }

    private static Server serverAt(String host, int port) {
        Server server =
                Server.builder()
                        .http(new InetSocketAddress(InetAddress.ofLiteral(host), port))
                        .service("/", (_, _) -> HttpResponse.of(host))
                        .build();
        server.start().join();
        return server;
    }

    @Test
    @FullSuite
    @EnabledOnOs(value = OS.LINUX, disabledReason = "needs a second loopback address")
    void aClientFollowsANameToItsNewAddressBeforeTheRecordExpires() throws IOException {
        try (DatagramSocket dns = new DatagramSocket(0, address);
                Server old = serverAt("127.0.0.1", 0);
                Server replacement = serverAt("127.0.0.2", old.activeLocalPort());
                ClientFactory connections =
                        ClientFactories.builder()
                                .domainNameResolverCustomizer(resolver ->
                                        resolver.resolvedAddressTypes(
                                                        ResolvedAddressTypes.IPV4_ONLY)
                                                .searchDomains(List.of())
                                                .serverAddresses(
                                                        (InetSocketAddress)
                                                                dns.getLocalSocketAddress()))
                                .build()) {
            Thread.startVirtualThread(() -> serveNames(dns));
            BlockingWebClient client =
                    WebClient.builder(
                                    "h1c://prometheus.test:"
                                            + replacement.activePort().localAddress().getPort())
                            .factory(connections)
                            .build()
                            .blocking();
            assertThat(client.get("/").contentUtf8()).isEqualTo("127.0.0.1");

            address = InetAddress.ofLiteral("127.0.0.2");

            Eventually.passes(
                    "the new address is used",
                    () -> assertThat(client.get("/").contentUtf8()).isEqualTo("127.0.0.2"));
        }
    }
}
