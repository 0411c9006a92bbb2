package io.tempo.querier.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.linecorp.armeria.client.Endpoint;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;

import javax.naming.Context;

/** Addresses of the form {@code dnssrv+name}, with a name server of the test's own. */
@ResourceLock(Resources.SYSTEM_PROPERTIES)
class SrvRecordsTest {

    private static final int HEADER_BYTES = 12;

    private final DnsResolver dns = new DnsResolver();
    private DatagramSocket nameServer;

    /** The ports of the records, all of localhost; null if there is no such name. */
    private volatile List<Integer> ports;

    @BeforeEach
    void start() throws IOException {
        nameServer =
                new DatagramSocket(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0));
        System.setProperty(Context.PROVIDER_URL, "dns://127.0.0.1:" + nameServer.getLocalPort());
        Thread.startVirtualThread(this::serve);
    }

    @AfterEach
    void stop() {
        System.clearProperty(Context.PROVIDER_URL);
        nameServer.close();
    }

    @Test
    void aNameStandsForTheAddressesOfAllItsTargets() throws IOException {
        ports = List.of(9095, 9096);
        assertThat(dns.resolve("dnssrv+_grpc._tcp.frontend.test"))
                .contains(
                        Endpoint.of("localhost", 9095).withIpAddr("127.0.0.1"),
                        Endpoint.of("localhost", 9096).withIpAddr("127.0.0.1"));
        ports = List.of();
        assertThat(dns.resolve("dnssrvnoa+_grpc._tcp.frontend.test")).isEmpty();
    }

    @Test
    void anUnknownNameIsAnError() {
        assertThatThrownBy(() -> dns.resolve("dnssrv+_grpc._tcp.frontend.test"))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll("SRV records of _grpc._tcp.frontend.test", "not found");
    }

    private void serve() {
        try {
            while (true) {
                DatagramPacket packet = new DatagramPacket(new byte[512], 512);
                nameServer.receive(packet);
                ByteBuffer message = ByteBuffer.wrap(packet.getData()).position(packet.getLength());
                answer(message);
                packet.setLength(message.position());
                nameServer.send(packet);
            }
        } catch (IOException closed) {
            // The test has ended.
        }
    }

    /** Turns a query into its response (RFC 1035, 4.1; RFC 2782). */
    private void answer(ByteBuffer message) {
        List<Integer> known = ports;
        message.putShort(2, (short) (known == null ? 0x8183 : 0x8180));
        if (known == null) {
            return;
        }
        message.putShort(6, (short) known.size());
        byte[] target = "\11localhost\0".getBytes(US_ASCII);
        for (int port : known) {
            // The name of the question, type SRV, class IN, time to live, length of the data.
            message.putShort((short) (0xc000 | HEADER_BYTES));
            message.putShort((short) 33).putShort((short) 1).putInt(0);
            message.putShort((short) (6 + target.length));
            message.putShort((short) 10).putShort((short) 50).putShort((short) port).put(target);
        }
    }
}
