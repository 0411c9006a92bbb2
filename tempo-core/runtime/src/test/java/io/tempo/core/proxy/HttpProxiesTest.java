package io.tempo.core.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.util.Map;

/** Which proxy is chosen; nothing connects. */
class HttpProxiesTest {

    @ParameterizedTest
    @CsvSource({
        "https://mimir.corp.example/, '', secure",
        "http://mimir.corp.example/, '', plain",
        "https://mimir.corp.example/, 'other, corp.example', ",
        "https://mimir.corp.example/, .example, ",
        "https://mimir.corp.example/, mimir.corp.example:443, ",
        "https://mimir.corp.example/, 'rp.example,mimir.corp.example:80', secure",
        "http://192.0.2.7/, 192.0.2.0/24, ",
        "http://192.0.2.7/, '192.0.3.0/24,no/range', plain",
        "http://mimir/, *, ",
        "http://localhost:9090/, '', ",
        "http://[::1]:9090/, '', ",
    })
    void theVariablesChooseTheProxy(URI server, String noProxy, String expected) {
        Map<String, String> environment =
                Map.of(
                        "HTTPS_PROXY", "http://secure:3128/",
                        "HTTP_PROXY", "",
                        "http_proxy", "plain:3128",
                        "no_proxy", noProxy);
        assertThat(HttpProxies.ofEnvironment(environment).select(server))
                .containsExactly(
                        expected == null
                                ? Proxy.NO_PROXY
                                : new Proxy(
                                        Proxy.Type.HTTP,
                                        InetSocketAddress.createUnresolved(expected, 3128)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"socks5://proxy:1080", "ftp://proxy", "proxy:99999"})
    void aProxyThatCannotBeUsedIsIgnored(String url) {
        assertThat(HttpProxies.ofEnvironment(Map.of("HTTPS_PROXY", url)).hasProxy(true)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "proxy, HTTP, proxy, 80, '', ''",
        "HTTPS://my_proxy/, HTTPS, my_proxy, 443, '', ''",
        "socks5h://me@[::1], SOCKS5, ::1, 1080, me, ''",
        "http://corp%5Cme:p@s:s+%21@proxy:3128, HTTP, proxy, 3128, corp\\me, p@s:s+!",
    })
    void urlsAreRead(
            String url,
            ForwardProxy.Protocol protocol,
            String host,
            int port,
            String user,
            String password)
            throws IOException {
        assertThat(ForwardProxy.parse("key", url, ""))
                .contains(new ForwardProxy(protocol, host, port, user, password, ""));
    }
}
