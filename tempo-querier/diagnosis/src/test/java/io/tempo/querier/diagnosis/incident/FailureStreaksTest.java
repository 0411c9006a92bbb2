package io.tempo.querier.diagnosis.incident;

import static io.tempo.querier.diagnosis.incident.GeneratedSeries.DAY;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.FAILURES;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.HOUR;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.MINUTE;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.REQUESTS;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.ZERO;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;

import io.tempo.core.facts.RouteSeriesKey.Kind;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

/** A scheduled job that fails several times in a row is listed once. */
class FailureStreaksTest {

    @ParameterizedTest
    @CsvSource({
        "1, 3, 4",
        "5, 4, 4",
        "10, 24, 4",
        "20, 6, 4",
        "60, 3, 4",
        "60, 6, 4",
        "60, 20, 4",
        "60, 6, 1200",
        "120, 4, 4"
    })
    void failuresInARowAreOneOngoingIncident(int minutes, int failures, int seconds)
            throws Exception {
        int every = minutes * MINUTE;
        int now = failures * every - 10;
        GeneratedSeries series = job(every, now).add(FAILURES, 0, now, every, 1, 1000.0 * seconds);

        for (int range : List.of(HOUR, 6 * HOUR)) {
            RatedIncident one = Iterables.getOnlyElement(series.between(now - range, now));
            assertThat(one.detected().start()).isEqualTo(ZERO);
            assertThat(one.detected().isOngoing()).isTrue();
            assertThat(one.detected().isFailing()).as("lacks a baseline").isFalse();
            assertThat(one.severity()).isEqualTo(Severity.MINOR);
        }
    }

    @Test
    void anErrorMayBeCountedLaterThanItsRun() throws Exception {
        GeneratedSeries series = job(HOUR, 3 * HOUR).add(FAILURES, 40, 3 * HOUR, HOUR, 1, 45_000);

        assertThat(series.at(3 * HOUR)).hasSize(1);
    }

    @Test
    void aSuccessEndsTheIncident() throws Exception {
        GeneratedSeries series = job(HOUR, 5 * HOUR).add(FAILURES, 0, 4 * HOUR, HOUR, 1, 1);

        assertThat(Iterables.getOnlyElement(series.between(0, 5 * HOUR)).detected().hasRecovered())
                .isTrue();
    }

    @Test
    void theFailuresMayHaveDifferentErrors() throws Exception {
        GeneratedSeries series =
                job(HOUR, 4 * HOUR)
                        .add(FAILURES, 0, 4 * HOUR, 2 * HOUR, 1, 1)
                        .add(
                                GeneratedSeries.error(Kind.FAILURES, "b"),
                                HOUR,
                                4 * HOUR,
                                2 * HOUR,
                                1,
                                1);

        assertThat(series.at(4 * HOUR)).hasSize(1);
    }

    @Test
    void thirtyFailuresInARowAreCritical() throws Exception {
        int now = 300 * MINUTE;
        GeneratedSeries series = job(10 * MINUTE, now).add(FAILURES, 0, now, 10 * MINUTE, 1, 1);

        assertThat(series.at(now))
                .extracting(RatedIncident::severity)
                .containsExactly(Severity.CRITICAL);
    }

    @Test
    void twoFailuresAreNoStreak() throws Exception {
        assertThat(job(HOUR, 2 * HOUR).add(FAILURES, 0, 2 * HOUR, HOUR, 1, 1).at(2 * HOUR))
                .isEmpty();
    }

    @Test
    void failuresWithSuccessesBetweenThemAreNoStreak() throws Exception {
        assertThat(
                        job(HOUR, 6 * HOUR)
                                .add(FAILURES, 0, 6 * HOUR, 2 * HOUR, 1, 1)
                                .between(0, 6 * HOUR))
                .isEmpty();
    }

    @Test
    void threeFailuresOfAJobThatOftenFailsAreNoStreak() throws Exception {
        GeneratedSeries series =
                job(HOUR, 3 * HOUR)
                        .add(FAILURES, -DAY, 0, 3 * HOUR, 1, 1)
                        .add(FAILURES, 0, 3 * HOUR, HOUR, 1, 1);

        assertThat(series.at(3 * HOUR)).isEmpty();
    }

    @Test
    void quickRetriesOfOneRunAreNoStreak() throws Exception {
        GeneratedSeries series = job(HOUR, 0).add(REQUESTS, 0, 40, 1).add(FAILURES, 0, 40, 1);

        assertThat(series.at(HOUR)).isEmpty();
    }

    @Test
    void aJobThatNeverSucceededHasNoStreak() throws Exception {
        GeneratedSeries series =
                new GeneratedSeries()
                        .add(REQUESTS, 0, 4 * HOUR, HOUR, 1, 1)
                        .add(FAILURES, 0, 4 * HOUR, HOUR, 1, 1);

        assertThat(series.between(0, 4 * HOUR)).isEmpty();
    }

    private static GeneratedSeries job(int every, int end) {
        return new GeneratedSeries().add(REQUESTS, -2 * DAY, end, every, 1, 1);
    }
}
