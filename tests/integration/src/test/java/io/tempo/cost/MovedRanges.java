package io.tempo.cost;

import static io.tempo.querier.diagnosis.BusyHoursKit.START;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.querier.diagnosis.BusyHoursKit;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.SpanSource.Question;
import io.tempo.querier.diagnosis.changes.ChangeAnalyzer;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.errors.ErrorImpact;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.plan.TestBudgets;
import io.tempo.querier.frontend.IndexKit;

import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/**
 * Counts the work of a request, and of the same request with its range moved by some seconds, as
 * when a UI page is refreshed. The blocks of a {@link Scenario} all lie at the edges of its range.
 * Here two hours have twelve blocks, and the requests of the last third are slow and have another
 * version.
 */
final class MovedRanges {

    private static final int BLOCKS = 12;
    private static final int BLOCK_SECONDS = 600;
    private static final int BLOCK_TRACES = 150;
    private static final int OPERATIONS = 5;
    private static final long SLOW_FROM = 4_800;
    private static final long MOVE_SECONDS = 12;

    /** Attributes are sampled from a rounded range only if it is large, here beyond 200 traces. */
    private static final ReadBudget BUDGET = TestBudgets.of(200_000, 10_000, 2_000);

    private final BusyHoursKit kit = new BusyHoursKit(OPERATIONS, 32 << 20);
    private final BlockWork work;

    private MovedRanges(Figures figures) {
        work = new BlockWork(kit.index, figures);
    }

    static void measure(Figures figures) throws IOException, InterruptedException {
        MovedRanges ranges = new MovedRanges(figures);
        ranges.write();
        ranges.askTwice(
                "errors",
                MovedRanges::errors,
                report -> assertThat(report.groups()).hasSize(OPERATIONS));
        ranges.askTwice(
                "changes",
                MovedRanges::changes,
                report -> {
                    assertThat(report.findings()).isNotEmpty();
                    assertThat(report.baseline().medianMs()).isEqualTo(20);
                    assertThat(report.current().medianMs()).isEqualTo(200);
                    assertThat(report.attributes())
                            .extracting(ErrorImpact.Field::key)
                            .containsExactly("span.app.version");
                });
    }

    private static Question<ErrorReport> errors(long moved) {
        return session -> ErrorReportBuilder.report(session, range(100, 6_500, moved), 70);
    }

    /** With attributes, which is the default of the API. */
    private static Question<ChangeReport> changes(long moved) {
        DiagnosisFilter current = range(SLOW_FROM + 100, 6_500, moved);
        DiagnosisFilter baseline = range(100, SLOW_FROM - 100, moved);
        return session -> ChangeAnalyzer.between(session, current, baseline).report(true, false);
    }

    private static DiagnosisFilter range(long from, long to, long moved) {
        return DiagnosisFilter.of("", START + from + moved, START + to + moved);
    }

    private void write() throws IOException {
        for (long from = 0; from < BLOCKS * BLOCK_SECONDS; from += BLOCK_SECONDS) {
            Duration latency = Duration.ofMillis(from < SLOW_FROM ? 20 : 200);
            String version = from < SLOW_FROM ? "1.0" : "1.1";
            BlockWork.index(
                    kit.index, kit.write(from, BLOCK_SECONDS, BLOCK_TRACES, latency, version));
        }
        kit.index.publish();
    }

    private <T> void askTwice(String name, LongFunction<Question<T>> request, Consumer<T> check)
            throws InterruptedException {
        try (IndexKit.Server server = kit.index.server()) {
            check.accept(kit.ask(server, BUDGET, request.apply(0)));
            work.record("two hours, %s, first".formatted(name), server);
            check.accept(kit.ask(server, BUDGET, request.apply(MOVE_SECONDS)));
            work.record("two hours, %s, moved".formatted(name), server);
        }
    }
}
