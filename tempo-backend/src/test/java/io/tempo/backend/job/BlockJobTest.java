package io.tempo.backend.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.HashRange;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.UUID;
import java.util.stream.IntStream;

class BlockJobTest {

    private static BlockMeta block(int number) {
        Instant start = Instant.ofEpochSecond(1_767_225_600 + 12L * number);
        return new BlockMeta(
                "vParquet5",
                new UUID(0, number),
                "t",
                start,
                start.plusSeconds(12),
                1,
                1,
                1,
                1,
                1,
                1,
                List.of(),
                1,
                List.of(),
                List.of(),
                0,
                HashRange.ALL);
    }

    @Test
    void aJobNamesOnlyTheNearestOfVeryManyBlocks() {
        List<BlockMeta> all = IntStream.range(0, 100_000).mapToObj(BlockJobTest::block).toList();
        LongSummaryStatistics named =
                BlockJob.others(List.of(all.get(70_000)), all).stream()
                        .mapToLong(block -> block.blockId().getLeastSignificantBits())
                        .summaryStatistics();
        assertThat(List.of(named.getCount(), named.getMin(), named.getMax()))
                .containsExactly(20_000L, 60_000L, 80_000L);
        assertThat(BlockJob.others(List.of(all.getFirst()), all.subList(0, 6_000))).hasSize(5_999);
    }
}
