package io.tempo.querier.api.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.traceql.metrics.TimeAxis;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MetricsAxisTest {

    private static final double SECOND = 1e9;
    private static final long NOW = nanos(10_007.5);

    private static long nanos(double seconds) {
        return Math.round(seconds * SECOND);
    }

    private static MetricsAxis axes(double cutoff) {
        return new MetricsAxis(NOW, nanos(cutoff));
    }

    private static TimeAxis range(double cutoff, double start, double end, double step)
            throws ApiException {
        return axes(cutoff).range(nanos(start), nanos(end), nanos(step), 0);
    }

    @ParameterizedTest
    @CsvSource({
        // Up to now, a second more, and to the end of the day.
        "0, 9900, 10007.5, 15, 9885, 10005",
        "0, 9900, 10008, 15, 9885, 10005",
        "0, 9900, 86400, 15, 9885, 10005",
        // Over, but in a step that is not.
        "0, 9900, 10006, 15, 9885, 10005",
        "0, 9900, 10005, 15, 9885, 10005",
        "0, 9900, 9999, 15, 9885, 10005",
        "3, 9900, 10007.5, 15, 9885, 9990",
        "30, 9900, 10007.5, 15, 9885, 9975",
    })
    void onlyStepsThatAreOverAreGiven(
            double cutoff, double start, double end, double step, double first, double last)
            throws ApiException {
        assertThat(range(cutoff, start, end, step))
                .isEqualTo(new TimeAxis(nanos(first), nanos(last), nanos(step)));
    }

    @ParameterizedTest
    @CsvSource({
        "0, 1000, 4600, 3600, 4600",
        "0, 1000, 4600, 86400, 4600",
        // A client that leaves out the fractions of seconds when it computes the step.
        "0, 1000.1, 4600.9, 3600, 4600.9",
        "0, 1000.9, 4600.1, 3600, 4600.1",
        "0, 6407, 10007.5, 3600, 10007.5",
        "0, 6407, 10008, 3601, 10007.5",
        "0, 6407, 86400, 79993, 10007.5",
        "30, 6407, 10007.5, 3600, 9977.5",
    })
    void aRangeOfOneStepIsCoveredAsItIs(
            double cutoff, double start, double end, double step, double last) throws ApiException {
        assertThat(range(cutoff, start, end, step))
                .isEqualTo(TimeAxis.instant(nanos(start), nanos(last)));
    }

    @ParameterizedTest
    @CsvSource({"1000, 1002, 1, 3", "1000, 1000.9, 0.3, 5", "1000, 1090, 60, 4"})
    void aRangeOfMoreThanAStepIsCutIntoSteps(double start, double end, double step, int steps)
            throws ApiException {
        TimeAxis axis = range(0, start, end, step);
        assertThat(axis.stepNanos()).isEqualTo(nanos(step));
        assertThat(axis.intervals()).isEqualTo(steps);
    }

    @ParameterizedTest
    @CsvSource({
        "0, 9000, 9060.5, 9060.5",
        "0, 9000, 10008, 10007.5",
        "0, 9000, 86400, 10007.5",
        "30, 9000, 10007.5, 9977.5",
        "30, 9000, 10007, 9977",
        "30, 9000, 9977, 9977",
    })
    void anInstantQueryCoversWhatThereIs(double cutoff, double start, double end, double last)
            throws ApiException {
        assertThat(axes(cutoff).instant(nanos(start), nanos(end)))
                .isEqualTo(TimeAxis.instant(nanos(start), nanos(last)));
    }

    @Test
    void aStartAfterNowIsNoError() throws ApiException {
        assertThat(range(0, 10_009, 10_100, 5).intervals()).isOne();
        assertThat(axes(0).instant(nanos(10_009), nanos(10_010)).intervals()).isOne();
    }

    @Test
    void aStartAfterTheCutoffIsRefused() {
        assertThatThrownBy(() -> range(30, 9980, 10_007, 1))
                .hasMessageContaining("query_end_cutoff");
        assertThatThrownBy(() -> axes(30).instant(nanos(9980), nanos(10_007)))
                .hasMessageContaining("query_end_cutoff");
    }
}
