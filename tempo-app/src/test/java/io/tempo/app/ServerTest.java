package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.app.config.ServerConfigLoader;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ServerTest {

    @ParameterizedTest
    @CsvSource({
        "server: {log_level: info}, true",
        "server: {http_listen_address: localhost}, false",
        "peers: {enabled: true}, false"
    })
    void saysHowToOpenAnApiThatIsOnLocalhostByDefault(String yaml, boolean saysIt) {
        String hint = Server.howToOpen(ServerConfigLoader.loadYaml("tempo.yaml", yaml)).orElse("");
        assertThat(hint.contains("-server.http-listen-address=0.0.0.0")).isEqualTo(saysIt);
    }
}
