package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import io.netty.util.NetUtil;
import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.process.TempoProcess;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;

/** Binds every listener to an address of this machine that is not loopback, and sends nothing. */
final class InterfaceAddressTest {

    @Test
    void everyListenerStartsOnTheAddressOfANetworkInterface(@TempDir Path folder) throws Exception {
        InetAddress address = interfaceAddress();
        String host = NetUtil.toAddressString(address);
        String yaml =
                """
                server: {http_listen_address: "%1$s", http_listen_port: 0,
                  grpc_listen_address: "%1$s", grpc_listen_port: 0}
                internal_server: {enable: true, http_listen_address: "%1$s", http_listen_port: 0}
                distributor:
                  receivers:
                    otlp: {protocols: {grpc: {endpoint: "%2$s"}, http: {endpoint: "%2$s"}}}
                    zipkin: {endpoint: "%2$s"}
                    jaeger:
                      protocols:
                        grpc: {endpoint: "%2$s"}
                        thrift_http: {endpoint: "%2$s"}
                        thrift_compact: {endpoint: "%2$s"}
                        thrift_binary: {endpoint: "%2$s"}
                live_store: {wal: {path: "%3$s/live"}}
                storage: {trace: {backend: local, local: {path: "%3$s/blocks"}}}
                """
                        .formatted(host, NetUtil.toSocketAddressString(host, 0), folder);
        try (TempoProcess tempo =
                TempoProcess.start(ServerConfigLoader.loadYaml("test.yaml", yaml))) {
            List<InetSocketAddress> bound =
                    tempo.servers().stream()
                            .flatMap(server -> server.activePorts().keySet().stream())
                            .toList();
            assertThat(bound).hasSize(8).allMatch(one -> one.getAddress().equals(address));
            assertThat(bound)
                    .extracting(InetSocketAddress::getPort)
                    .contains(
                            tempo.httpPort(),
                            tempo.grpcPort(),
                            tempo.otlpHttpPort(),
                            tempo.otlpGrpcPort());
        }
    }

    private static InetAddress interfaceAddress() throws SocketException {
        for (NetworkInterface one : Collections.list(NetworkInterface.getNetworkInterfaces())) {
            for (InetAddress address : Collections.list(one.getInetAddresses())) {
                if (one.isUp() && !address.isLoopbackAddress() && !address.isLinkLocalAddress()) {
                    return address;
                }
            }
        }
        return abort("this machine has only loopback and link-local addresses");
    }
}
