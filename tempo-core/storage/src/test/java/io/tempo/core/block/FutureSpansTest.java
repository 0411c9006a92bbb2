package io.tempo.core.block;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.StreamHandler;

class FutureSpansTest {

    private static final Instant ARRIVAL = Instant.parse("2026-01-01T00:00:00Z");

    @ParameterizedTest
    @CsvSource({"2880, 1", "1, 0", "-2880, 0"})
    void spansThatStartLongAfterTheirArrivalAreLogged(int minutesAhead, int warnings)
            throws IOException {
        String tenant = "ahead" + minutesAhead;
        TestSpans spans = new TestSpans();
        spans.begin(1, 1, 0)
                .time((ARRIVAL.getEpochSecond() + 60L * minutesAhead) * 1_000_000_000, 1)
                .end();
        BlockSpec spec =
                BlockSpec.of(UUID.randomUUID(), tenant, BlockVersion.VPARQUET5)
                        .withArrivals(ARRIVAL, ARRIVAL, Duration.ofMinutes(2));
        List<String> lines = new CopyOnWriteArrayList<>();
        StreamHandler handler =
                new StreamHandler() {
                    @Override
                    public void publish(LogRecord line) {
                        lines.add(line.getMessage());
                    }
                };
        Logger log = Logger.getLogger(BlockWriter.class.getName());

        log.addHandler(handler);
        try (BlockStore store =
                        new BlockStore(
                                new MemoryObjectStore(Clock.systemUTC()),
                                0,
                                0,
                                new ColumnCache(0));
                BlockWriter block = store.create(spec)) {
            block.add(SortedTraces.of(spans.columns()));
            block.finish();
        } finally {
            log.removeHandler(handler);
        }

        assertThat(lines)
                .filteredOn(line -> line.contains(tenant + " ") && line.contains("clock"))
                .hasSize(warnings);
    }
}
