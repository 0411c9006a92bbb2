package io.tempo.integration.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.model.TraceId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.tempopb.PartialStatus;
import io.tempo.core.tempopb.TraceByIDResponse;
import io.tempo.core.testing.TestSpans;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/** A trace whose fragments were each within {@code max_bytes_per_trace}, but whose whole is not. */
class SlowTraceTest {

    private static final TraceId TRACE = new TraceId(0, 1);
    private static final int SPANS_PER_BLOCK = 1_500;

    @TempDir private Path folder;

    /** Two blocks with 3 MB of the trace each. */
    @BeforeEach
    void store() throws IOException {
        try (LocalObjectStore objects = new LocalObjectStore(folder.resolve("blocks"))) {
            BlockStore store = new BlockStore(objects, 1 << 20, 1 << 20, new ColumnCache(1 << 20));
            for (int part = 0; part < 2; part++) {
                SpanColumns columns = spans(1 + part * SPANS_PER_BLOCK);
                BlockSpec spec =
                        BlockSpec.of(UUID.randomUUID(), "single-tenant", BlockVersion.VPARQUET5);
                try (BlockWriter block = store.create(spec)) {
                    block.add(new SortedTraces(columns, TraceLayout.of(columns)));
                    block.finish();
                    block.publish();
                }
            }
        }
    }

    private static SpanColumns spans(int firstId) {
        TestSpans spans = new TestSpans();
        long nanos = System.currentTimeMillis() * 1_000_000;
        for (int id = firstId; id < firstId + SPANS_PER_BLOCK; id++) {
            spans.begin(1, id, 0).time(nanos + id, 1).attribute("text", "x".repeat(2_000)).end();
        }
        return spans.columns();
    }

    @Test
    void theDefaultLimitHidesNoStoredSpan() throws Exception {
        try (TestTempo tempo = TestTempo.start(folder);
                TempoClient client = tempo.client()) {
            TraceByIDResponse answer = client.trace(TRACE, "");

            assertThat(answer.getMessage()).isEmpty();
            assertThat(TempoClient.spans(answer)).isEqualTo(2 * SPANS_PER_BLOCK);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "overrides: {defaults: {global: {max_bytes_per_trace: 5000000}}}",
                "overrides: {enable_legacy_overrides: true, max_bytes_per_trace: 5000000}",
                "overrides: {per_tenant_override_config: FILE}"
            })
    void aConfiguredLimitCutsTheAnswerAndSaysWhatToDo(String yaml) throws Exception {
        Path file =
                Files.writeString(
                        folder.resolve("overrides.yaml"),
                        "overrides: {single-tenant: {global: {max_bytes_per_trace: 5000000}}}");
        try (TestTempo tempo = TestTempo.start(folder, yaml.replace("FILE", file.toString()));
                TempoClient client = tempo.client()) {
            TraceByIDResponse answer = client.trace(TRACE, "");

            assertThat(answer.getStatus()).isEqualTo(PartialStatus.PARTIAL);
            assertThat(answer.getMessage())
                    .contains("raise overrides.defaults.global.max_bytes_per_trace");
            assertThat(TempoClient.spans(answer)).isLessThan(2 * SPANS_PER_BLOCK);
        }
    }
}
