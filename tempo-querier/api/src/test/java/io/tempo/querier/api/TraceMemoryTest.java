package io.tempo.querier.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.testing.TestSpans;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.LargeTraces;
import io.tempo.querier.frontend.PartialResultListener;
import io.tempo.querier.frontend.SearchAnswer;
import io.tempo.querier.frontend.queue.LocalWorkers;
import io.tempo.querier.job.JobRunner;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.UUID;

/** Traces that take more memory than an answer may. */
@Timeout(300)
final class TraceMemoryTest {

    private static final int SPANS = 4_000;

    private static FrontendKit kit(int answerBytes) throws Exception {
        FrontendKit kit = new FrontendKit(answerBytes);
        LargeTraces.storeHalves(kit, 1, SPANS);
        return kit;
    }

    private interface Body {
        void run() throws Exception;
    }

    private static void with(FrontendKit kit, JobRunner querier, Body body) throws Exception {
        LocalWorkers workers = new LocalWorkers(kit.queue, querier, 2, 2, 0);
        try {
            body.run();
        } finally {
            kit.queue.close();
            workers.close();
        }
        assertThat(kit.answers.used()).as("memory is given back").isZero();
    }

    @Test
    void aSearchSaysWhichTraceItCouldNotPutTogether() throws Exception {
        FrontendKit kit = kit(2 * SPANS * LargeTraces.BYTES_PER_SPAN);
        long nanos = (FrontendKit.CLOCK.instant().getEpochSecond() - 90) * 1_000_000_000;
        for (int half = 0; half < 2; half++) {
            TestSpans huge = new TestSpans();
            for (int span = 1 + half; span < 260_000; span += 2) {
                huge.begin(7, span, 0).name("large").time(nanos, 1).end();
            }
            kit.store(new UUID(4, half), huge.columns());
        }
        with(
                kit,
                TestQueriers.of(kit.store),
                () -> {
                    SearchAnswer answer =
                            kit.frontend.search(
                                    FrontendKit.query(),
                                    FrontendKit.search("{ name = \"large\" }", 10),
                                    PartialResultListener.unwanted());
                    assertThat(answer.traces())
                            .extracting(TraceMatch::traceId)
                            .containsExactly(LargeTraces.id(0), new TraceId(0, 7));
                    assertThat(answer.traces().getFirst().services().get("large").spans())
                            .isEqualTo(SPANS);
                    assertThat(answer.work().caveats().missing())
                            .singleElement()
                            .asString()
                            .contains(new TraceId(0, 7).toHex(), "too large to be assembled");
                });
    }
}
