package io.tempo.blockbuilder;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TenantId;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

final class SmallBlockDetectorTest {

    @ParameterizedTest
    @CsvSource({
        "0, 16, 90000",
        "99, 16, 90000",
        "2, 16, 48000",
        "1, 16, 0",
        "0, 1, 0",
    })
    void onlyBlocksThatASmallerShardWouldSaveAreCounted(
            int shardSize, int partitions, long expected) {
        BlockPolicy policy = new BlockPolicy(0, 0, List.of(), shardSize);
        List<TenantSpans> tenants =
                IntStream.range(0, 100)
                        .mapToObj(i ->
                                new TenantSpans(new TenantId("t" + i), policy, Optional.empty()))
                        .toList();

        assertThat(SmallBlockDetector.avoidablePerHour(tenants, Duration.ofMinutes(1), partitions))
                .isEqualTo(expected);
    }
}
