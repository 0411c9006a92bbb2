package io.tempo.querier.diagnosis.incident;

import static io.tempo.querier.diagnosis.incident.GeneratedSeries.DAY;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.FAILURES;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.HOUR;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.MINUTE;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.REQUESTS;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.ZERO;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.key;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;

import io.tempo.core.facts.Deployment;
import io.tempo.core.facts.RouteSeriesKey;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;

/** Faults that last for hours keep their baseline, and end only if requests show it. */
class LongFaultsTest {

    private static final int START = -2 * DAY;
    private static final int END = 2 * DAY;

    @Test
    void errorsStayAnIncidentUntilTheyEnd() throws Exception {
        GeneratedSeries series = steady().add(FAILURES, 0, 10 * HOUR, 3);
        for (int now : List.of(HOUR, 3 * HOUR, 10 * HOUR)) {
            RatedIncident incident = only(series, now);
            assertThat(incident.detected().start()).isEqualTo(ZERO);
            assertThat(incident.severity()).isEqualTo(Severity.CRITICAL);
            assertThat(phaseOf(incident)).isEqualTo(FaultState.Phase.ONGOING);
        }
        RatedIncident ended = only(series, 10 * HOUR + MINUTE);
        assertThat(ended.detected().end()).isEqualTo(ZERO + 10 * HOUR);
        assertThat(phaseOf(ended)).isEqualTo(FaultState.Phase.RECOVERED);
    }

    @Test
    void aChangeBecomesTheBaselineAfterADay() throws Exception {
        GeneratedSeries series =
                new GeneratedSeries().timed(START, 0, 10, 100).timed(0, END, 10, 1000);
        assertThat(phaseOf(only(series, DAY - MINUTE))).isEqualTo(FaultState.Phase.ONGOING);
        assertThat(phaseOf(only(series, DAY + MINUTE))).isEqualTo(FaultState.Phase.BASELINE);
        for (int hours = 2; hours < 6; hours++) {
            assertThat(series.at(DAY + hours * HOUR)).isEmpty();
        }
    }

    @Test
    void anOutageStaysListedAfterADay() throws Exception {
        GeneratedSeries series = steady().add(FAILURES, 0, END, 10);
        for (int hours : List.of(1, 2, 3, 20)) {
            RatedIncident incident = only(series, DAY + hours * HOUR);
            assertThat(incident.detected().isOngoing()).isTrue();
            assertThat(phaseOf(incident)).isEqualTo(FaultState.Phase.BASELINE);
        }
    }

    @Test
    void aSlowLeakIsFoundAgainstTheDay() throws Exception {
        GeneratedSeries series = new GeneratedSeries().timed(START, 0, 10, 25);
        for (int from = 0; from < 9 * HOUR; from += 600) {
            series.timed(from, from + 600, 10, 25 * Math.pow(1.25, (double) from / HOUR));
        }
        assertThat(only(series, 9 * HOUR).severity()).isEqualTo(Severity.WARNING);
    }

    @Test
    void theRecoveryFromAnOutageIsNoSlowdown() throws Exception {
        GeneratedSeries series =
                new GeneratedSeries()
                        .timed(START, 0, 10, 100)
                        .timed(0, 2700, 10, 2)
                        .add(FAILURES, 0, 2700, 10)
                        .timed(2700, END, 10, 100);
        for (int now : List.of(3000, 2700 + 3000)) {
            assertThat(only(series, now).detected().kind()).isEqualTo(Anomaly.Kind.FAILURES);
        }
        assertThat(series.at(4 * HOUR)).isEmpty();
    }

    @Test
    void aCrashLoopNeverBecomesTheBaselineOfItsNextCrash() throws Exception {
        GeneratedSeries series = steady();
        for (int from = 0; from < 5 * HOUR; from += 360) {
            series.add(FAILURES, from, from + 90, 10);
        }
        assertThat(series.at(HOUR - MINUTE))
                .hasSize(10)
                .last()
                .extracting(RatedIncident::occurrences)
                .isEqualTo(10);
        RatedIncident latest = series.at(5 * HOUR - 300).getLast();
        assertThat(latest.detected().isOngoing()).isTrue();
        assertThat(latest.severity()).isEqualTo(Severity.CRITICAL);
        assertThat(latest.first().start()).isEqualTo(ZERO);
    }

    @Test
    void aWorseningIsListedIfItMakesAMinorFaultSevere() throws Exception {
        GeneratedSeries series =
                new GeneratedSeries()
                        .add(REQUESTS, START, END, 1000)
                        .add(FAILURES, 0, END, 7)
                        .add(FAILURES, 5 * HOUR, END, 500);
        assertThat(series.at(5 * HOUR + 300))
                .extracting(one -> one.detected().start() - ZERO)
                .containsExactly(0L, 5L * HOUR);
        assertThat(
                        steady().add(FAILURES, 0, END, 1)
                                .add(FAILURES, 5 * HOUR, END, 5)
                                .at(5 * HOUR + 300))
                .hasSize(1);
    }

    @Test
    void aRouteWithoutRequestsHasNotRecovered() throws Exception {
        GeneratedSeries series =
                new GeneratedSeries()
                        .add(REQUESTS.in("GET /other"), START, END, 100)
                        .add(REQUESTS, START, 300, 10)
                        .add(FAILURES, 0, 300, 10);
        assertThat(phaseOf(only(series, 1800))).isEqualTo(FaultState.Phase.WITHOUT_TRAFFIC);
        assertThat(phaseOf(only(series.add(REQUESTS, 1500, 1560, 1), 1800)))
                .isEqualTo(FaultState.Phase.RECOVERED);
    }

    @Test
    void aSilenceLastsUntilTrafficReturnsEvenAtNight() throws Exception {
        GeneratedSeries series =
                new GeneratedSeries().add(REQUESTS, START, 0, 100).add(REQUESTS, 9 * HOUR, END, 5);
        assertThat(phaseOf(only(series, 9 * HOUR))).isEqualTo(FaultState.Phase.ONGOING);
        assertThat(phaseOf(only(series, 9 * HOUR + 300))).isEqualTo(FaultState.Phase.RECOVERED);
    }

    @Test
    void eachEnvironmentHasItsOwnIncident() throws Exception {
        GeneratedSeries series =
                new GeneratedSeries()
                        .add(in("production", REQUESTS), START, END, 1000)
                        .add(in("staging", REQUESTS), START, END, 2)
                        .add(in("staging", FAILURES), 0, END, 2)
                        .add(in("production", FAILURES), 600, END, 500);
        assertThat(only(series, 600).detected().environment()).isEqualTo("staging");
        assertThat(series.at(900))
                .extracting(one -> one.detected().environment())
                .containsExactly("staging", "production");
        assertThat(series.at(900))
                .extracting(one -> one.detected().id().cause())
                .doesNotHaveDuplicates();
    }

    private static RouteSeriesKey in(String environment, RouteSeriesKey key) {
        return new RouteSeriesKey(
                key.service(),
                key.route(),
                key.kind(),
                "",
                "",
                key.operation(),
                key.error(),
                new Deployment(environment, ""),
                1,
                false);
    }

    private static GeneratedSeries steady() {
        return new GeneratedSeries().add(REQUESTS, START, END, 10);
    }

    private static RatedIncident only(GeneratedSeries series, int now) throws Exception {
        return Iterables.getOnlyElement(series.at(now));
    }

    private static FaultState.Phase phaseOf(RatedIncident incident) {
        return FaultState.of(incident, "", Optional.empty()).phase();
    }
}
