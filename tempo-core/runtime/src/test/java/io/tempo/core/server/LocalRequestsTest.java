package io.tempo.core.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.RequestHeadersBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.InetAddress;
import java.net.InetSocketAddress;

/** Which servers and requests are local. Nothing here opens a socket. */
final class LocalRequestsTest {

    @ParameterizedTest
    @CsvSource({
        "true, localhost, true",
        "true, 127.0.0.1, true",
        "true, [::1], true",
        "false, localhost, false",
        "true, '', false",
        "true, 0.0.0.0, false",
        "true, 192.0.2.7, false"
    })
    void theServerIsUnconfiguredAndListensOnLoopback(
            boolean isUnconfigured, String address, boolean isLocal) {
        assertThat(LocalRequests.isLocalServer(isUnconfigured, address)).isEqualTo(isLocal);
    }

    @ParameterizedTest
    @CsvSource({
        "localhost:3200, true",
        "tempo.localhost, true",
        "127.0.0.1:3200, true",
        "[::1]:3200, true",
        "host.docker.internal:3200, false",
        "192.0.2.7:3200, false",
        "localhost.example, false",
        "127.0.0.1.example, false",
        "notlocalhost, false"
    })
    void theHostIsLoopback(String host, boolean isLocal) {
        assertThat(LocalRequests.isLocalRequest(call(to(host), "127.0.0.1", "127.0.0.1")))
                .isEqualTo(isLocal);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Forwarded",
                "X-Forwarded-For",
                "X-Forwarded-Host",
                "X-Real-IP",
                "Via",
                "CF-Connecting-IP"
            })
    void aForwardedRequestIsNotLocal(String header) {
        RequestHeadersBuilder forwarded = to("localhost").add(header, "127.0.0.1");
        assertThat(LocalRequests.isLocalRequest(call(forwarded, "127.0.0.1", "127.0.0.1")))
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1, 127.0.0.1, true",
        "::1, ::1, true",
        "192.0.2.8, 192.0.2.7, false",
        "192.0.2.7, 192.0.2.7, false",
        "192.0.2.8, 127.0.0.1, false",
        "127.0.0.6, 192.0.2.7, false"
    })
    void aLocalHostNameNeedsALoopbackConnection(String client, String server, boolean isLocal) {
        assertThat(LocalRequests.isLocalRequest(call(to("localhost"), client, server)))
                .isEqualTo(isLocal);
    }

    private static ServiceRequestContext call(
            RequestHeadersBuilder request, String client, String server) {
        return ServiceRequestContext.builder(HttpRequest.of(request.build()))
                .remoteAddress(new InetSocketAddress(InetAddress.ofLiteral(client), 50_000))
                .localAddress(new InetSocketAddress(InetAddress.ofLiteral(server), 3200))
                .build();
    }

    private static RequestHeadersBuilder to(String host) {
        return RequestHeaders.builder(HttpMethod.GET, "/ui/settings").authority(host);
    }
}
