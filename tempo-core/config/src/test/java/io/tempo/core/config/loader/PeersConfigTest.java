package io.tempo.core.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.config.PeersConfig;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

class PeersConfigTest {

    @Test
    void theExampleLoadsWithoutWarnings() throws IOException {
        String example = Files.readString(Path.of("../..", "config", "peers.yaml"));
        LoadedConfig loaded = Documents.load(example.replaceAll("\\$\\{\\w+:-(.*)}", "$1"));

        assertThat(loaded.warnings()).isEmpty();
        assertThat(loaded.config().peers().log()).isEqualTo(PeersConfig.Log.BUCKET);
    }

    @Test
    void aLogInTheBucketIsNotIgnoredSilently() {
        assertThatThrownBy(() -> Documents.load("peers: {log: bucket}"))
                .hasMessageContaining("requires peers.enabled");
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.0.0.1", "tempo-1.example.com:9095", "[fd00::1]", "[fd00::1]:1"})
    void anAddressMayHaveAPort(String address) {
        assertThat(advertising(address).config().peers().advertiseAddress()).isEqualTo(address);
    }

    @ParameterizedTest
    @ValueSource(strings = {"http://tempo:9095", ":9095", "fd00::1", "tempo:99999"})
    void otherAddressesAreRefused(String address) {
        assertThatThrownBy(() -> advertising(address))
                .hasMessageContainingAll("peers.advertise_address", address);
    }

    private static LoadedConfig advertising(String address) {
        return Documents.load("peers: {enabled: true, advertise_address: '%s'}".formatted(address));
    }
}
