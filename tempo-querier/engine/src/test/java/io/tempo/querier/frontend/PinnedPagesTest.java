package io.tempo.querier.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.json.Json;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.pins.PinStore;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.frontend.queue.LocalWorkers;
import io.tempo.querier.job.SpanFilter;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;

final class PinnedPagesTest {

    private static final int SPANS = 3_000;
    private static final TraceId TRACE = LargeTraces.id(0);

    @Test
    void pinsThatExceedAnAnswerComeInPagesWithEachSpanOnce() throws Exception {
        FrontendKit kit = new FrontendKit(16L << 20);
        PinStore pins = kit.store.pins();
        TracesData whole = LargeTraces.whole(0, SPANS);
        for (TracesData spans : List.of(LargeTraces.half(0, SPANS, 1), whole)) {
            pins.commit(
                    pins.write(
                            TenantId.SINGLE_TENANT, TRACE, Json.MAPPER.createObjectNode(), spans));
        }

        TracesData.Builder found = TracesData.newBuilder();
        int pages = 0;
        Optional<TraceByIdQuery> rest =
                Optional.of(
                        new TraceByIdQuery(
                                TRACE,
                                TraceByIdQuery.Where.WITH_PINS,
                                Long.MIN_VALUE,
                                Long.MAX_VALUE,
                                0));
        try (LocalWorkers _ = new LocalWorkers(kit.queue, TestQueriers.of(kit.store), 2, 2, 0);
                JobQueue _ = kit.queue) {
            for (; rest.isPresent(); pages++) {
                TraceAnswer page =
                        kit.frontend.findTrace(FrontendKit.query(), rest.get(), SpanFilter.ALL);
                found.mergeFrom(page.trace());
                rest = page.rest();
            }
        }

        assertThat(pages).isGreaterThan(2);
        assertThat(LargeTraces.sorted(found.build())).isEqualTo(whole);
    }
}
