package io.tempo.querier;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.TraceCombiner;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.LargeTraces;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.PatientControl;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.Task;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.List;

final class TraceRunTest {

    private static final int SPANS = 400;
    private static final TraceId TRACE = LargeTraces.id(0);

    private final TableMemory memory = new TableMemory(1 << 26, () -> 0);
    private FrontendKit kit;
    private List<BlockMeta> halves;

    @BeforeEach
    void storeATrace() throws IOException {
        kit = new FrontendKit();
        List<BlockMeta> others = kit.blocks.blocks(TenantId.SINGLE_TENANT).live();
        LargeTraces.storeHalves(kit, 1, SPANS);
        halves =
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
                TraceRun.of(
                                new Task.ReadTrace(TRACE, SpanFilter.ALL, begin, maxBytes),
                                new PatientControl(),
                                memory,
                                run -> halves.forEach(meta -> run.visit(kit.store, meta)))
                        .answer();
    }

    @Test
    void allPagesShareOneDecoding() {
        Answer.Spans page = read(TraceCombiner.BEGINNING, 50_000);
        SpanColumns decoded = memory.traces().get(halves.getFirst(), TRACE);
        TracesData.Builder whole = page.spans().toBuilder();
        while (page.next().isPresent()) {
            page = read(page.next().orElseThrow(), 50_000);
            whole.mergeFrom(page.spans());
        }

        assertThat(memory.traces().get(halves.getFirst(), TRACE)).isNotNull().isSameAs(decoded);
        assertThat(LargeTraces.sorted(whole.build())).isEqualTo(LargeTraces.whole(0, SPANS));
    }

    @Test
    void aTraceThatFitsOneAnswerIsNotKept() {
        assertThat(read(TraceCombiner.BEGINNING, 1 << 20).next()).isEmpty();
        assertThat(memory.traces().get(halves.getFirst(), TRACE)).isNull();
    }
}
