package io.tempo.querier.facts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.tempo.core.columns.SpanTable;
import io.tempo.core.facts.SpanFacts;
import io.tempo.core.facts.TableFacts;
import io.tempo.core.model.TraceId;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.tempopb.TraceCall;
import io.tempo.core.testing.TestSpans;
import io.tempo.querier.facts.scan.CallTreeBuilder;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.List;

/** The call tree of a trace, from its rows. Round durations come back exactly. */
class CallTreeBuilderTest {

    private static final long MILLISECOND = 1_000_000;

    private final TestSpans spans = new TestSpans();

    @Test
    void loopsAreAddedUpAndOverlappingChildrenCountOnce() throws IOException {
        add(1, 0, "serve", TestSpans.SERVER, 0, 100);
        add(2, 1, "GET", TestSpans.CLIENT, 10, 30);
        add(3, 1, "GET", TestSpans.CLIENT, 30, 20);
        add(4, 1, "render", 1, 90, 30);

        assertThat(calls())
                .extracting(
                        TraceCall::getParent,
                        TraceCall::getName,
                        TraceCall::getCount,
                        CallTreeBuilderTest::selfMillis)
                .containsExactly(
                        tuple(0, "serve", 1, 50L),
                        tuple(1, "GET", 2, 50L),
                        tuple(1, "render", 1, 30L));
    }

    @Test
    void aConsumerLastsUntilItsWorkEnds() throws IOException {
        add(1, 0, "receive", 5, 0, 1);
        add(2, 1, "work", 1, 300, 10);

        assertThat(calls()).extracting(CallTreeBuilderTest::selfMillis).containsExactly(300L, 10L);
    }

    private void add(int id, int parent, String name, int kind, long startMillis, long millis) {
        spans.begin(1, id, parent)
                .name(name)
                .kind(kind)
                .time((1000 + startMillis) * MILLISECOND, millis * MILLISECOND)
                .end();
    }

    private static long selfMillis(TraceCall call) {
        return call.getSelfNanos() / MILLISECOND;
    }

    private List<TraceCall> calls() throws IOException {
        TableFacts rows = TableFacts.of(new SpanTable(spans.columns()));
        List<CallTreeBuilder.Fragment> parts = new ArrayList<>();
        rows.readSpans(
                BitSet.valueOf(new long[] {1}),
                EnumSet.allOf(SpanFacts.Page.class),
                ReadThrottle.OPEN,
                (row, chunk, from, _) ->
                        parts.add(new CallTreeBuilder.Fragment(rows.traces(), row, chunk, from)));
        return CallTreeBuilder.of(new TraceId(0, 1), parts.getFirst().asWhole(), parts)
                .details()
                .calls();
    }
}
