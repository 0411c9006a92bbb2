package io.tempo.querier;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.TraceCombiner;
import io.tempo.core.testing.Traces;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.LargeTraces;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PatientControl;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TracePaginator;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.List;
import java.util.UUID;

final class TraceLookupJobRunTest {

    private static final int SPANS = 400;
    private static final TraceId TRACE = LargeTraces.id(0);

    private final ScanScheduler scheduler = TestQueriers.scheduler();
    private FrontendKit kit;
    private List<BlockMeta> blocks;

    @BeforeEach
    void storeATrace() throws IOException {
        kit = new FrontendKit();
        List<BlockMeta> others = kit.blocks.blocks(TenantId.SINGLE_TENANT).live();
        LargeTraces.storeHalves(kit, 1, SPANS);
        blocks =
                kit.blocks.blocks(TenantId.SINGLE_TENANT).live().stream()
                        .filter(meta -> !others.contains(meta))
                        .toList();
    }

    @AfterEach
    void stop() {
        kit.queue.close();
    }

    private Answer.Spans read(Span begin, long maxBytes) {
        return (Answer.Spans)
                new Querier(kit.store, Querier.NO_PARTITIONS, scheduler, kit.indexes, false)
                        .run(
                                new Job.Lookup(
                                        TenantId.SINGLE_TENANT,
                                        new Task.ReadTrace(TRACE, SpanFilter.ALL, begin, maxBytes),
                                        new JobScope.Places(List.of(), blocks)),
                                new PatientControl())
                        .answer();
    }

    @Test
    void allPagesShareOneDecoding() {
        Answer.Spans page = read(TraceCombiner.BEGINNING, 50_000);
        TracePaginator decoded = scheduler.traces().get(blocks.getFirst(), TRACE);
        TracesData.Builder whole = page.spans().toBuilder();
        while (page.next().isPresent()) {
            assertThat(scheduler.traces().get(blocks.getFirst(), TRACE))
                    .isNotNull()
                    .isSameAs(decoded);
            page = read(page.next().orElseThrow(), 50_000);
            whole.mergeFrom(page.spans());
        }

        assertThat(LargeTraces.sorted(whole.build())).isEqualTo(LargeTraces.whole(0, SPANS));
    }

    @Test
    void aPageDecodesOnlyTheBlocksThatHaveItsSpans() throws IOException {
        TracesData.Builder later = LargeTraces.half(0, 2 * SPANS, 0).toBuilder();
        ScopeSpans.Builder scope = later.getResourceSpansBuilder(0).getScopeSpansBuilder(0);
        List<Span> late = List.copyOf(scope.getSpansList().subList(SPANS / 2, SPANS));
        scope.clearSpans().addAllSpans(late);
        UUID id = new UUID(4, 0);
        kit.store(id, Traces.columns(later.build().toByteArray()));
        BlockMeta early = blocks.getFirst();
        blocks = kit.blocks.blocks(TenantId.SINGLE_TENANT).live();
        BlockMeta lateBlock =
                blocks.stream().filter(meta -> meta.blockId().equals(id)).findAny().orElseThrow();

        Answer.Spans page = read(TraceCombiner.BEGINNING, 50_000);
        scheduler.traces().release(lateBlock, TRACE);
        TracesData.Builder whole = page.spans().toBuilder();
        page = read(page.next().orElseThrow(), 50_000);
        whole.mergeFrom(page.spans());
        assertThat(scheduler.traces().get(lateBlock, TRACE)).isNull();
        while (page.next().isPresent()) {
            page = read(page.next().orElseThrow(), 50_000);
            whole.mergeFrom(page.spans());
        }

        assertThat(scheduler.traces().get(early, TRACE)).isNull();
        TraceCombiner distinct = new TraceCombiner(0);
        distinct.add(whole.build());
        assertThat(LargeTraces.sorted(distinct.result()))
                .isEqualTo(
                        LargeTraces.sorted(later.mergeFrom(LargeTraces.whole(0, SPANS)).build()));
    }

    @Test
    void aTraceThatFitsOneAnswerIsNotKept() {
        assertThat(read(TraceCombiner.BEGINNING, 1 << 20).next()).isEmpty();
        assertThat(scheduler.traces().get(blocks.getFirst(), TRACE)).isNull();
    }
}
