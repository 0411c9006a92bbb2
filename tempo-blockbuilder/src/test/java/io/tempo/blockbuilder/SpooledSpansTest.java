package io.tempo.blockbuilder;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.LongStream;

final class SpooledSpansTest {

    private static final TenantId TENANT = new TenantId("t");
    private static final long NOW_MILLIS = 1_700_000_000_000L;

    /** There are 60 MB of spans. The limit leaves out a third of each of 50 traces. */
    @ParameterizedTest
    @CsvSource({"50, 0, 3", "50, 850000, 2", "1, 0, 1"})
    void rangesAscendAndHaveTheSpansThatMemoryWouldHave(int traces, long maxTraceBytes, int ranges)
            throws IOException {
        BlockPolicy policy = new BlockPolicy(maxTraceBytes, 0, List.of(), 0);
        TenantSpans inMemory = new TenantSpans(TENANT, policy, Optional.empty());
        try (SpoolFile spool = new SpoolFile()) {
            TenantSpans spooled = new TenantSpans(TENANT, policy, Optional.of(spool));
            for (int first = 1; first <= 600; first += 20) {
                TracesData.Builder request = TracesData.newBuilder();
                for (int id = first; id < first + 20; id++) {
                    long trace = id % traces * 0x9E3779B97F4A7C15L;
                    request.addResourceSpans(SpanLogKit.span(trace, id, NOW_MILLIS, 100_000));
                }
                SpanBatch batch = OtlpScanner.scan(request.build().toByteArray());
                inMemory.add(batch, NOW_MILLIS);
                spooled.add(batch, NOW_MILLIS);
            }

            assertThat(spooled.ranges()).isEqualTo(ranges);
            assertThat(spooled.spanCount()).isEqualTo(inMemory.spanCount());
            assertThat(spooled.tooLarge() > 0).isEqualTo(maxTraceBytes > 0);
            List<TraceId> ids = new ArrayList<>();
            List<String> spans = new ArrayList<>();
            for (int range = 0; range < ranges; range++) {
                SpanColumns columns = spooled.columns(range);
                SortedTraces sorted = SortedTraces.of(columns);
                for (int i = 0; i < sorted.count(); i++) {
                    ids.add(sorted.id(i));
                }
                spans.addAll(spans(columns));
            }
            assertThat(ids).hasSize(traces).isSorted();
            assertThat(spans).containsExactlyInAnyOrderElementsOf(spans(inMemory.columns(0)));
        }
    }

    /**
     * A slow block-builder may overwrite the block of its successor, which can have another heap.
     * So the section is spooled also here, where it would fit into memory.
     */
    @Test
    @FullSuite
    void sectionOfLongValuesIsSpooledWhateverTheHeap() throws Exception {
        SteppedBuilder builder = new SteppedBuilder();
        UUID block = builder.nextBlock(0);
        long now = builder.kafka.clock().millis();
        List<Long> ids = LongStream.rangeClosed(1, 135).boxed().toList();
        for (long id : ids) {
            byte[] value = SpanLogKit.value(SpanLogKit.span(id, id, now, 950_000 + (int) id));
            builder.log.write(0, SteppedBuilder.TENANT.value(), now, value);
            builder.log.flush();
        }
        builder.kafka.advance(Duration.ofMinutes(1));

        builder.run();

        assertThat(builder.storedSpans()).isEqualTo(ids);
        assertThat(builder.store.meta(SteppedBuilder.TENANT, block))
                .as("a row group for each range of 24 MiB")
                .satisfies(
                        meta -> assertThat(builder.store.open(meta).rowGroupCount()).isEqualTo(6));
    }

    private static List<String> spans(SpanColumns columns) {
        List<String> spans = new ArrayList<>();
        for (int span = 0; span < columns.spanCount; span++) {
            spans.add(columns.traceId(columns.spanTrace[span]) + "/" + columns.spanId[span]);
        }
        return spans;
    }
}
