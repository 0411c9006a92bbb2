package io.tempo.livestore;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.facts.TableFacts;
import io.tempo.core.recent.SegmentSlice;
import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.api.Test;

import java.util.List;

/** The slices of a segment into which 10,000 spans arrive each second, half of them late. */
class SegmentSlicesTest {

    private static final long SECOND = 1_000_000_000;

    private final TestSpans spans = new TestSpans();
    private final SegmentSlices slices = new SegmentSlices();
    private int tracesPerSecond = 5_000;
    private int seconds;

    /** Each trace gets its second span three seconds after its first. */
    private void receive(int more) {
        for (int end = seconds + more; seconds < end; seconds++) {
            for (int i = 1; i <= tracesPerSecond; i++) {
                long trace = (long) seconds * tracesPerSecond + i;
                spans.begin(trace, 1, 0).time(seconds * SECOND, 1).end();
                if (seconds >= 3) {
                    spans.begin(trace - 3L * tracesPerSecond, 2, 1)
                            .time((seconds - 3) * SECOND, 1)
                            .end();
                }
            }
            slices.appended(spans.columns(), 200L * spans.columns().spanCount, 1000L * seconds);
        }
    }

    @Test
    void eachSpanIsInOneSliceAndLateSpansSplitNoTrace() {
        receive(20);
        SpanColumns columns = spans.columns();

        List<TraceTable> tables = Lists.transform(slices.of(columns), SegmentSlice::table);

        assertThat(tables).hasSize(3);
        assertThat(tables.stream().mapToInt(TraceTable::spanCount).sum())
                .isEqualTo(columns.spanCount);
        assertThat(tables.stream().mapToInt(TraceTable::traceCount).sum())
                .isEqualTo(columns.traceCount);
    }

    @Test
    void theRowsOfAFinishedSliceAreMadeOnceAndCountAsMemory() {
        receive(22);
        TableFacts rows = TableFacts.of(slices.of(spans.columns()).getFirst());
        TableFacts.of(slices.of(spans.columns()).getLast());

        receive(1);
        List<SegmentSlice> later = slices.of(spans.columns());

        assertThat(TableFacts.of(later.getFirst())).isSameAs(rows);
        assertThat(TableFacts.keptWith(later.getLast())).isEmpty();
        assertThat(slices.keptBytes()).isGreaterThan(rows.memoryBytes());
    }

    @Test
    void otherValuesDoNotEvictTheRowsOfAFinishedSlice() {
        receive(25);
        SegmentSlice finished = slices.of(spans.columns()).getFirst();
        TableFacts rows = TableFacts.of(finished);

        for (int filter = 0; filter < 100; filter++) {
            finished.keep(filter, "matching traces", 1 << 20);
        }

        assertThat(TableFacts.keptWith(finished)).containsSame(rows);
        assertThat(finished.kept(0, String.class)).isNull();
        assertThat(finished.kept(99, String.class)).isNotNull();
    }

    /** A sixth of 10,000 spans a second. Earlier slices were summarized by earlier queries. */
    @Test
    void queryAtALowRateSummarizesAtMostTenSecondsOfSpans() {
        tracesPerSecond = 800;
        int onePush = 1_600;
        receive(5);
        summarizeUntil(seconds);
        while (seconds < 72) {
            receive(1);
            // The sweep summarizes the finished slices.
            slices.takeFinished(spans.columns()).forEach(TableFacts::of);
            assertThat(summarizeUntil(seconds))
                    .as("second %d", seconds)
                    .isBetween(1, 10 * 1_600 + onePush);
        }
        assertThat(slices.of(spans.columns())).as("small slices are merged").hasSizeLessThan(5);
    }

    @Test
    void queryOfAnEarlierRangeSummarizesNoSpans() {
        tracesPerSecond = 800;
        receive(45);
        slices.takeFinished(spans.columns()).forEach(TableFacts::of);
        assertThat(summarizeUntil(20)).isZero();
    }

    @Test
    void lateConsumerOfAnEarlierTraceIsKeptOnceItsSliceIsClosed() {
        tracesPerSecond = 800;
        receive(18);
        spans.begin(1, 3, 1).time(18 * SECOND, 1).end();
        receive(4);
        assertThat(
                        slices.of(spans.columns()).stream()
                                .skip(1)
                                .map(slice -> slice.startingBy(SECOND).spanCount()))
                .containsExactly(0, 1, 0);
    }

    @Test
    void lateConsumerOfAnEarlierTraceIsKeptOnceTrafficHasStopped() {
        tracesPerSecond = 800;
        receive(18);
        spans.begin(1, 3, 1).time(18 * SECOND, 1).end();
        receive(1);

        slices.checkIdle(19_000);
        assertThat(slices.of(spans.columns()).getLast().startingBy(SECOND).spanCount()).isZero();
        slices.checkIdle(23_000);
        assertThat(slices.of(spans.columns()).getLast().startingBy(SECOND).spanCount()).isOne();
    }

    /** Does what a job does, and returns the number of spans whose facts it had to build. */
    private int summarizeUntil(int second) {
        int summarized = 0;
        for (SegmentSlice whole : slices.of(spans.columns())) {
            SegmentSlice slice =
                    TableFacts.keptWith(whole).isPresent()
                            ? whole
                            : whole.startingBy(second * SECOND);
            summarized += TableFacts.keptWith(slice).isPresent() ? 0 : slice.spanCount();
            TableFacts.of(slice);
        }
        return summarized;
    }

    @Test
    void aQueryGetsAnEarlierViewOnlyIfThatWasCompleteAtItsStart() {
        receive(1);
        int first = spansSeen(100, 110);
        receive(1);

        assertThat(spansSeen(100, 200)).as("the same query").isEqualTo(first);
        assertThat(spansSeen(110, 200)).as("another one of its page").isEqualTo(first);
        assertThat(spansSeen(300, 250)).as("a later query, with lag").isEqualTo(2 * first);
        receive(1);
        assertThat(spansSeen(300, 350)).as("once the lag has passed").isEqualTo(3 * first);
    }

    private int spansSeen(long queryStartNanos, long completeNanos) {
        return slices.of(spans.columns(), queryStartNanos, completeNanos).stream()
                .mapToInt(SegmentSlice::spanCount)
                .sum();
    }
}
