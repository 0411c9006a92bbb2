package io.tempo.app.ui;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.RequestHeadersBuilder;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Where the web UI offers to delete all traces. Nothing here opens a socket. */
final class LocalUseTest {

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
        assertThat(LocalUse.isLocalServer(isUnconfigured, address)).isEqualTo(isLocal);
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
        assertThat(LocalUse.isLocalRequest(to(host).build())).isEqualTo(isLocal);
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
        assertThat(LocalUse.isLocalRequest(to("localhost").add(header, "127.0.0.1").build()))
                .isFalse();
    }

    private static RequestHeadersBuilder to(String host) {
        return RequestHeaders.builder(HttpMethod.GET, "/ui/settings").authority(host);
    }
}
