package io.tempo.backend.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.backend.job.ExpiredTraces;
import io.tempo.backend.job.JobTraceFilter;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** One trace in four blocks, each with one span of 1 MiB. */
class WholeTraceFilterTest {

    private static final TraceId TRACE = new TraceId(0, 7);

    private final List<BlockMeta> blocks = new ArrayList<>();
    private BlockStore store;

    @BeforeEach
    void write(@TempDir Path folder) throws IOException {
        store =
                new BlockStore(
                        new LocalObjectStore(folder), 1 << 20, 1 << 20, new ColumnCache(1 << 20));
        long nanos = Instant.now().getEpochSecond() * 1_000_000_000L;
        for (int span = 1; span <= 4; span++) {
            TestSpans spans = new TestSpans();
            spans.begin(7, span, 0)
                    .time(nanos, 1_000_000_000)
                    .attribute("prompt", String.valueOf(span).repeat(1 << 20))
                    .end();
            SpanColumns columns = spans.columns();
            BlockSpec spec = BlockSpec.of(UUID.randomUUID(), "shop", BlockVersion.VPARQUET5);
            try (BlockWriter block = store.create(spec)) {
                block.add(new SortedTraces(columns, TraceLayout.of(columns)));
                blocks.add(block.finish());
                block.publish();
            }
        }
    }

    @AfterEach
    void close() {
        store.close();
    }

    private static RedactionSelector selector(String query) {
        return new RedactionSelector(List.of(), query, null, null);
    }

    private List<TraceId> search(String query, long maxBytes) throws IOException {
        return chosen(selector(query), maxBytes);
    }

    private List<TraceId> expiredUnless(String query) throws IOException {
        return chosen(new ExpiredTraces(List.of(new ExpiredTraces.Rule(query, false)), true), 1);
    }

    private List<TraceId> chosen(JobTraceFilter traces, long maxBytes) throws IOException {
        TraceTable part = store.open(blocks.getFirst()).table(0);
        return WholeTraceFilter.of(
                        traces,
                        traces.filter(_ -> List.of()),
                        store,
                        blocks.subList(0, 1),
                        blocks.subList(1, 4),
                        maxBytes)
                .dropped(part)
                .stream()
                .mapToObj(part::traceId)
                .toList();
    }

    @Test
    void theWholeTraceDecides() throws IOException {
        assertThat(search("{} | count() < 2", 64 << 20)).isEmpty();
        assertThat(search("{} | count() = 4", 64 << 20)).containsExactly(TRACE);
    }

    @Test
    void aTraceThatIsTooLargeIsNotJudgedByOnePart() {
        assertThatThrownBy(() -> search("{ words(`a b`) }", 2 << 20))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll(TRACE.toHex(), "2 MiB", "-Xmx");
    }

    @Test
    void onlyAFilterOfSingleSpansNeedsNoOtherPart() {
        assertThat(selector("{ span.user = \"ann\" && duration > 1s }").needsWholeTraces())
                .isFalse();
        assertThat(
                        List.of(
                                "{} | count() < 2",
                                "{ traceDuration < 1s }",
                                "{ span:childCount = 0 }",
                                "{ span:selfTime > 1s }",
                                "{ parent.span.user = nil }",
                                "{} !> {}"))
                .allMatch(query -> selector(query).needsWholeTraces());
    }

    @Test
    void aRedactionRefusesTheValueOfATrace() {
        for (String query :
                List.of(
                        "{ trace.span.user = `ann` }",
                        "{ } > { trace.user = nil }",
                        "{ } | by(trace.user) | count() > 1")) {
            assertThatThrownBy(() -> selector(query).checkQuery())
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("write .user, which matches any span");
        }
    }

    @Test
    void retentionJudgesATraceThatIsTooLargeByItsPartsOrKeepsIt() throws IOException {
        assertThat(expiredUnless("{ span:id = `0000000000000004` }")).isEmpty();
        assertThat(expiredUnless("{ status = error }")).containsExactly(TRACE);
        assertThat(expiredUnless("{} | count() > 9")).isEmpty();
    }
}
