package io.tempo.metricsgen.remotewrite;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;
import java.time.Instant;

class WriteEndpointTest {

    @ParameterizedTest
    @CsvSource({
        ", 0",
        "'', 0",
        "soon, 0",
        "-1, 0",
        "7, 7",
        "' 20 ', 20",
        "100000, 300",
        "99999999999999999999, 0",
        "'Fri, 01 Mar 2024 10:00:30 GMT', 30",
        "'Fri, 01 Mar 2024 09:00:00 GMT', 0",
        "'Sat, 01 Mar 2025 10:00:00 GMT', 300",
    })
    void readsHowLongToWait(String header, long seconds) {
        assertThat(WriteEndpoint.pause(header, Instant.parse("2024-03-01T10:00:00Z")))
                .isEqualTo(Duration.ofSeconds(seconds));
    }
}
