package io.tempo.blockbuilder;

import static io.tempo.blockbuilder.SpanLogKit.span;
import static io.tempo.blockbuilder.SpanLogKit.value;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.storage.blocks.BlockStore;

import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A partition whose only broker is away. */
class NoLeaderTest {

    private static final long T0 =
            TestBuilder.size()
                    .startOf(
                            TestBuilder.size().cycleOf(System.currentTimeMillis() - 2 * 3_600_000));

    private static final String SILENT = "partition 1: it has no leader";

    @TempDir private Path blocks;

    @Test
    void theOthersBecomeBlocksAndItDoesWhenItHasALeaderAgain() throws Exception {
        NewTopic topic =
                new NewTopic("no-leader", Map.of(0, List.of(1), 1, List.of(2), 2, List.of(1)));
        try (SpanLogKit log = SpanLogKit.topic(topic, 3);
                BlockStore store = TestBuilder.store(blocks)) {
            for (int i = 0; i < 30; i++) {
                log.write(i % 3, "acme", T0 + i * 500, value(span(i, i, T0)));
            }
            log.flush();
            SpanLogKit.broker().loseLeaders(log.topic, 1);
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                SpanLogKit.until(
                        "the partitions with a leader are done",
                        () -> committed(log, 0) == 10 && committed(log, 2) == 10);
                assertThat(committed(log, 1)).isZero();
                SpanLogKit.until(
                        "it is told which one has none",
                        () ->
                                builder.builder
                                        .unreadyReason()
                                        .filter(r -> r.startsWith(SILENT))
                                        .isPresent());
                SpanLogKit.broker().electLeaders(log.topic);
                builder.awaitDone();
                builder.awaitReady();
            }
            assertThat(StoredSpans.of(store))
                    .isEqualTo(StoredSpans.expected(log, TestBuilder.size()));
        }
    }

    private static long committed(SpanLogKit log, int partition) throws Exception {
        return log.committed(log.topic, partition).map(OffsetAndMetadata::offset).orElse(0L);
    }
}
