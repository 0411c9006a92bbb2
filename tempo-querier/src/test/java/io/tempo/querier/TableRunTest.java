package io.tempo.querier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.columns.SpanTable;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.PatientControl;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.Task;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

class TableRunTest {

    private static final JobControl CONTROL = new PatientControl();

    private final SeriesTask task = FrontendKit.series("{ } | count_over_time()");
    private final TestSpans spans = new TestSpans();
    private int opened;

    @BeforeEach
    void makeASpan() {
        spans.begin(1, 1, 0).time(task.startNanos() + 1, 1).end();
    }

    @Test
    void aReadOfTracesBeginsAgainWhenMemoryRunsOut() {
        AtomicInteger attempts = new AtomicInteger();
        JobResult result =
                TraceRun.of(
                        new Task.FindTraces(List.of()),
                        new PatientControl(),
                        new TableMemory(1 << 20, () -> 0),
                        run -> {
                            if (attempts.incrementAndGet() == 1) {
                                throw new OutOfMemoryError("for the test");
                            }
                        });
        assertThat(attempts).hasValue(2);
        assertThat(result.answer()).isEqualTo(new Answer.Places(List.of()));
    }

    @Test
    void aJobWithoutMemoryBeginsAgainAlone() {
        TableMemory memory = new TableMemory(1 << 20, () -> 0);
        JobResult result = TableRun.of(task, CONTROL, memory, run -> visitTwo(run, 1));
        List<Series> series = task.plan().finish(((Answer.Series) result.answer()).series());
        assertThat(series).hasSize(1);
        assertThat(Arrays.stream(series.getFirst().values()).filter(v -> v > 0).sum())
                .as("spans of two tables")
                .isEqualTo(2);
        assertThat(opened).isEqualTo(4);
        memory.takeAll(() -> false).close(); // all of it was given back
    }

    @ParameterizedTest
    @CsvSource({"64, 1", "1, 2"})
    void aJobWhoseSeriesHaveNoRoomBeginsAgainAlone(long megabytes, int attempts) {
        int traces = 5_000;
        for (int trace = 2; trace <= traces; trace++) {
            spans.begin(trace, 1, 0).time(task.startNanos() + 1, 1).end();
        }
        SeriesTask byTrace = FrontendKit.series("{ } | count_over_time() by (trace:id)");
        TableMemory memory = new TableMemory(megabytes << 20, () -> 0);

        JobResult result = TableRun.of(byTrace, CONTROL, memory, run -> run.visit(this::open));

        assertThat(byTrace.plan().finish(byTrace.answerOf(result).series())).hasSize(traces);
        assertThat(opened).isEqualTo(attempts);
        assertThat(memory.used()).isZero();
    }

    @Test
    void aJobThatIsTooLargeAloneFails() {
        TableMemory memory = new TableMemory(1 << 20, () -> 0);
        assertThatThrownBy(() -> TableRun.of(task, CONTROL, memory, run -> visitTwo(run, 2)))
                .isInstanceOf(OutOfMemoryError.class);
        memory.takeAll(() -> false).close();
    }

    /** Scans a table, and another one for which there is too little memory at first. */
    private void visitTwo(TableRun run, int failures) {
        run.visit(this::open);
        run.visit(
                () -> {
                    if (opened / 2 < failures) {
                        opened++;
                        throw new OutOfMemoryError("Java heap space");
                    }
                    return open();
                });
    }

    private SpanTable open() {
        opened++;
        return new SpanTable(spans.columns());
    }
}
