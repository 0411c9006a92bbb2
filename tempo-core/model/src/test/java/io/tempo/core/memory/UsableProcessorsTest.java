package io.tempo.core.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class UsableProcessorsTest {

    @ParameterizedTest
    @CsvSource({"1, 256, 1", "2, 2816, 2", "192, 256, 4", "192, 2048, 8", "16, 8192, 16"})
    void theHeapLimitsTheProcessors(int available, long heapMegabytes, int usable) {
        assertThat(UsableProcessors.count(available, heapMegabytes << 20)).isEqualTo(usable);
    }
}
