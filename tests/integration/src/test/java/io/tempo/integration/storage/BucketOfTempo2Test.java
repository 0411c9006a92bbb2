package io.tempo.integration.storage;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.TestBlocks;
import io.tempo.core.testing.TestSpans;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Instant;
import java.util.UUID;

/** Queries on spans that Tempo 2 stored twice, before compaction has removed the duplicates. */
class BucketOfTempo2Test {
    private static final String NO_COMPACTION =
            "overrides: {defaults: {compaction: {compaction_disabled: true}}}";

    private final long startNanos = (Instant.now().getEpochSecond() - 900) * 1_000_000_000L;

    @TempDir private Path folder;

    @Test
    void aBlockOfDuplicatesIsNotCounted() throws Exception {
        write(0, 1, 30, true);
        write(0, 31, 50, true);
        // By default the metrics-generator kept only the server spans.
        write(1, 11, 50, false);

        try (TestTempo tempo = TestTempo.start(folder, NO_COMPACTION)) {
            assertThat(tempo.client().count("{}")).isEqualTo(100);
            assertThat(tempo.client().count("{ status = error }")).isEqualTo(5);
            assertThat(tempo.client().search("{}").get("traces")).hasSize(50);
            JsonNode requests = tempo.client().json("/api/requests?since=1h");
            assertThat(requests.get("requests").asInt()).isEqualTo(50);
            assertThat(requests.toString()).doesNotContain("twice");
        }
    }

    @Test
    void spansWithOneCopyAreCounted() throws Exception {
        write(0, 1, 30, true);
        write(1, 21, 50, true);

        try (TestTempo tempo = TestTempo.start(folder, NO_COMPACTION)) {
            assertThat(tempo.client().count("{}")).isEqualTo(100);
            assertThat(tempo.client().count("{ status = error }")).isEqualTo(5);
            assertThat(tempo.client().search("{}").get("traces")).hasSize(50);
            JsonNode requests = tempo.client().json("/api/requests?since=1h");
            assertThat(requests.get("warnings").toString()).contains("may count twice");
        }
    }

    @Test
    void spansOfSeveralIngestersCountOnce() throws Exception {
        write(0, 1, 30, true);
        write(0, 11, 40, true);
        write(0, 21, 50, true);
        write(1, 1, 50, false);

        try (TestTempo tempo = TestTempo.start(folder, NO_COMPACTION)) {
            assertThat(tempo.client().count("{}")).isEqualTo(100);
            assertThat(tempo.client().count("{ status = error }")).isEqualTo(5);
            JsonNode requests = tempo.client().json("/api/requests?since=1h");
            assertThat(requests.get("warnings").toString()).contains("Tempo 2");
        }
    }

    @Test
    @FullSuite
    void aSampledChartSaysThatItCountsDuplicates() throws Exception {
        for (int block = 0; block < 20; block++) {
            write(0, 10 * block + 1, 10 * block + 30, false);
        }
        String query = "{} | count_over_time() with (scan_traces=10, index=false)";

        try (TestTempo tempo = TestTempo.start(folder, NO_COMPACTION)) {
            JsonNode chart =
                    tempo.client()
                            .json(
                                    "/api/metrics/query?since=1h&q="
                                            + URLEncoder.encode(query, UTF_8));
            assertThat(chart.get("message").asText()).contains("estimated from", "Tempo 2");
        }
    }

    /** Stores a block with a range of traces. Every tenth trace fails. */
    private void write(int replicationFactor, int first, int last, boolean withChildren)
            throws IOException {
        TestSpans spans = new TestSpans();
        for (int trace = first; trace <= last; trace++) {
            long start = startNanos + trace * 1_000_000_000L;
            spans.begin(trace, 1, 0).name("GET /").kind(TestSpans.SERVER).time(start, 9_000_000);
            spans.status(trace % 10 == 0 ? 2 : 0, "").end();
            if (withChildren) {
                spans.begin(trace, 2, 1).name("render").time(start, 1_000_000).end();
            }
        }
        SpanColumns columns = spans.columns();
        try (ObjectStore objects = new LocalObjectStore(folder.resolve("blocks"))) {
            BlockStore store = new BlockStore(objects, 1 << 20, 1 << 20, new ColumnCache(0));
            BlockSpec spec =
                    BlockSpec.of(UUID.randomUUID(), "single-tenant", BlockVersion.VPARQUET4);
            try (BlockWriter block = store.create(spec)) {
                block.add(new SortedTraces(columns, TraceLayout.of(columns)));
                BlockMeta meta = block.finish();
                TestBlocks.asTempoWrote(objects, meta, replicationFactor);
            }
        }
    }
}
