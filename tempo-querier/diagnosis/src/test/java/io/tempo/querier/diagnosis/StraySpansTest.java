package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.LongRangeKit.END;
import static io.tempo.querier.diagnosis.LongRangeKit.OUTAGE;
import static io.tempo.querier.diagnosis.LongRangeKit.OUTAGE_REQUESTS;
import static io.tempo.querier.diagnosis.LongRangeKit.SLOWDOWN;
import static io.tempo.querier.diagnosis.LongRangeKit.START;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.common.collect.Range;

import io.tempo.core.testing.FullSuite;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.diagnosis.requests.RequestCounter;
import io.tempo.querier.diagnosis.requests.RequestReport;
import io.tempo.querier.frontend.MetricsAnswer;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.List;
import java.util.Random;
import java.util.function.IntToDoubleFunction;
import java.util.stream.LongStream;

/** Estimates over long ranges, if a few spans stretch the times in the metas of the blocks. */
@FullSuite
class StraySpansTest {
    private static final long DAY = 86_400;
    private static final int BLOCKS = 70;
    private static final int DAILY_TRACES = 200;
    private static final String QUERY = "{ span.plan != `none` && resource.service.name = `web` }";

    /** Has blocks before and after it, whose strays reach into it. */
    private static final DiagnosisFilter MIDDLE =
            DiagnosisFilter.of(QUERY, START + DAY, START + 10 * DAY - 1);

    private static final DiagnosisFilter ALL = DiagnosisFilter.of(QUERY, START, END - 1);

    enum Strays {
        ONE_LATE_SPAN,
        MANY_LATE_SPANS,
        A_CLOCK_OF_1970,
        A_CLOCK_OF_1970_FOR_THREE_DAYS,
        A_CLOCK_THAT_IS_AHEAD;

        LongStream secondsIn(long blockEnd) {
            Random random = new Random(blockEnd);
            return switch (this) {
                case ONE_LATE_SPAN -> random.longs(1, blockEnd - 6 * DAY, blockEnd);
                case MANY_LATE_SPANS -> random.longs(4, blockEnd - 6 * DAY, blockEnd);
                case A_CLOCK_OF_1970 -> LongStream.of(blockEnd - START);
                case A_CLOCK_OF_1970_FOR_THREE_DAYS ->
                        LongStream.of(blockEnd - START).filter(t -> t > DAY && t <= 4 * DAY);
                case A_CLOCK_THAT_IS_AHEAD -> LongStream.of(blockEnd + 5 * DAY);
            };
        }
    }

    @ParameterizedTest
    @EnumSource
    void dailyRequestEstimatesAreClose(Strays strays) throws Exception {
        LongRangeKit kit = new LongRangeKit(BLOCKS, 14 * DAILY_TRACES, 1 << 20, strays::secondsIn);
        for (DiagnosisFilter filter : List.of(ALL, MIDDLE)) {
            RequestReport report =
                    kit.estimate(session -> RequestCounter.count(session, filter, DAY));

            assertThat(report.estimated()).contains("requests");
            assertNear(filter, day -> requestsOn(report, day));
            kit.estimate(session -> session.isLong(filter));
            assertThat(kit.jobs).as("jobs for the times of blocks").hasValue(0);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"MANY_LATE_SPANS", "A_CLOCK_OF_1970"})
    void eachDayOfASampledChartIsNear(Strays strays) throws Exception {
        // Blocks with one row group would share their scans.
        LongRangeKit kit = new LongRangeKit(BLOCKS, 14 * DAILY_TRACES, 4_000, strays::secondsIn);
        for (DiagnosisFilter filter : List.of(ALL, MIDDLE)) {
            TimeAxis days = filter.during(filter.startSeconds(), filter.endSeconds() + 1).axis(DAY);
            String query = QUERY + " | count_over_time() with (scan_traces=400)";
            MetricsAnswer chart = kit.count(session -> session.metrics(query, days));

            assertThat(chart.caveats().estimated())
                    .singleElement()
                    .asString()
                    .contains("estimated from");
            assertNear(filter, day -> chart.series().getFirst().values()[day]);
        }
    }

    private static void assertNear(DiagnosisFilter filter, IntToDoubleFunction byDay) {
        for (long start = filter.startSeconds(); start < filter.endSeconds(); start += DAY) {
            Range<Long> day = Range.closedOpen(start, start + DAY);
            boolean isBusy = day.contains(OUTAGE) || day.contains(SLOWDOWN);
            assertThat(byDay.applyAsDouble((int) ((start - filter.startSeconds()) / DAY)))
                    .as("day " + (start - START) / DAY)
                    .isCloseTo(DAILY_TRACES + (isBusy ? OUTAGE_REQUESTS : 0), withinPercentage(20));
        }
    }

    private static double requestsOn(RequestReport report, int day) {
        return report.cells().stream()
                .filter(cell -> cell.step() == day)
                .mapToDouble(RequestReport.Cell::requests)
                .sum();
    }
}
