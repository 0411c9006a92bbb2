package io.tempo.core.config.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DataSizeTest {

    @ParameterizedTest
    @CsvSource({
        "0, 0",
        "53687091200, 53687091200",
        "50GiB, 53687091200",
        "50Gi, 53687091200",
        "50GB, 50000000000",
        "200g, 200000000000",
        "1.5 TB, 1500000000000",
        "64KiB, 65536",
        "7B, 7"
    })
    void readsWhatPeopleWrite(String text, long bytes) {
        assertThat(DataSize.parse(text)).isEqualTo(bytes);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "GB", "-1", "1,5GB", "5 apples", "1iB", "1e9", "99999999999PB"})
    void refusesTheRest(String text) {
        assertThatThrownBy(() -> DataSize.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("'" + text + "'");
    }
}
