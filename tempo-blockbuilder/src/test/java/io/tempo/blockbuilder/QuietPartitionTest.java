package io.tempo.blockbuilder;

import static io.tempo.blockbuilder.SpanLogKit.span;
import static io.tempo.blockbuilder.SpanLogKit.value;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.MutableClock;

import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/** Partitions to which little is written. */
class QuietPartitionTest {

    private static final long T0 =
            TestBuilder.size()
                    .startOf(
                            TestBuilder.size().cycleOf(System.currentTimeMillis() - 2 * 3_600_000));

    @TempDir private Path directory;

    @Test
    void aRecordThatComesWhileTheLogsEndIsAskedForIsNotOverlooked() throws Exception {
        try (SpanLogKit log = SpanLogKit.topic("overlooked", 1);
                BlockStore store = TestBuilder.store(directory)) {
            log.write(0, "acme", T0, new byte[0]);
            log.flush();
            AtomicBoolean written = new AtomicBoolean();
            HookedClients clients =
                    new HookedClients(
                            "endOffsets",
                            () -> {
                                if (!written.getAndSet(true)) {
                                    log.write(0, "acme", T0 + 1, value(span(1, 1, T0)));
                                    flush(log);
                                }
                            });
            try (TestBuilder builder =
                    TestBuilder.start(log, store, TestBuilder.USUAL.withClients(clients))) {
                SpanLogKit.until(
                        "an offset is committed", () -> log.committed(log.topic, 0).isPresent());
                builder.awaitReady();
            }
            assertThat(StoredSpans.of(store))
                    .hasSize(1)
                    .isEqualTo(StoredSpans.expected(log, TestBuilder.size()));
        }
    }

    @Test
    void onlyDeletedRecordsThatMayHaveHadSpansCountAsLost() throws Exception {
        try (SpanLogKit log = SpanLogKit.topic("deleted", 1);
                BlockStore store = TestBuilder.store(directory)) {
            log.write(0, "acme", T0, value(span(1, 1, T0)));
            log.flush();
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                builder.awaitDone();
                SpanLogKit.until("nothing lags", () -> lag(builder) == 0);
                log.readTicks(0);
                log.delete(0, 2);
                log.write(0, "acme", T0 + 20_000, value(span(2, 2, T0)));
                log.flush();
                builder.awaitDone();
                assertThat(deleted(builder)).isZero();
            }
            log.readTicks(0);
            log.write(0, "acme", T0 + 40_000, value(span(3, 3, T0)));
            log.write(0, "acme", T0 + 40_000, value(span(4, 4, T0)));
            log.flush();
            log.delete(0, 5);
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                builder.awaitDone();
                assertThat(deleted(builder)).as("a span, and at most the tick").isBetween(1.0, 2.0);
            }
        }
    }

    private static double deleted(TestBuilder builder) {
        return builder.counter("tempo_block_builder_records_dropped_total", "reason", "deleted");
    }

    private static double lag(TestBuilder builder) {
        return builder.registry.get("tempo_ingest_group_partition_lag").gauge().value();
    }

    @Test
    void aTickThatTheBrokersClockMakesTooEarlyIsNotWrittenOverAndOver() throws Exception {
        Duration cycle = Duration.ofDays(1_000); // or it could end while this runs
        MutableClock ahead = new MutableClock(Instant.now().plus(cycle.multipliedBy(2)));
        NewTopic topic =
                new NewTopic("stamped", 1, (short) 1)
                        .configs(Map.of("message.timestamp.type", "LogAppendTime"));
        try (SpanLogKit log = SpanLogKit.topic(topic, 1);
                BlockStore store = TestBuilder.store(directory)) {
            log.write(0, "acme", T0, value(span(1, 1, T0)));
            log.flush();
            try (TestBuilder builder =
                    TestBuilder.start(
                            log,
                            store,
                            TestBuilder.USUAL
                                    .withYaml("  consume_cycle_duration: 24000h\n")
                                    .withClock(ahead))) {
                for (int ticks = 1; ticks <= 3; ticks++) {
                    int written = ticks;
                    // It has looked at the partition once more after the tick.
                    builder.await(() -> endOffset(builder) > written);
                    assertThat(ticks(builder)).isEqualTo(written);
                    ahead.advance(cycle);
                }
            }
        }
    }

    private static long endOffset(TestBuilder builder) {
        return builder.builder.status().partitions().stream()
                .mapToLong(BlockBuilderStatus.Partition::endOffset)
                .sum();
    }

    private static double ticks(TestBuilder builder) {
        return builder.counter("tempo_block_builder_ticks_total");
    }

    private static void flush(SpanLogKit log) {
        try {
            log.flush();
        } catch (ExecutionException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
