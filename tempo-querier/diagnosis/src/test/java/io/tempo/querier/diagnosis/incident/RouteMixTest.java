package io.tempo.querier.diagnosis.incident;

import static io.tempo.querier.diagnosis.incident.GeneratedSeries.HOUR;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.MINUTE;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.ZERO;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.querier.diagnosis.incident.RandomRoute.Durations;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.SplittableRandom;

/** A change in the mix of a service's routes is no slowdown, and hides none. */
class RouteMixTest {

    private static final int START = -2 * HOUR;
    private static final Durations STEADY = new Durations(50, 0.3, 0);
    private static final Durations LONG_TAILED = new Durations(150, 0.8, 0);

    @ParameterizedTest
    @CsvSource({"0", "0.002"})
    void aLongTailedRouteThatIsNewOrBecomesPopularIsNoIncident(double before) throws Exception {
        for (int seed = 0; seed < 20; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            GeneratedSeries series =
                    new GeneratedSeries()
                            .add(
                                    new RandomRoute("GET /", random)
                                            .serve(START, HOUR, _ -> 0.04, STEADY, 0))
                            .add(
                                    new RandomRoute("GET /report", random)
                                            .serve(
                                                    START,
                                                    HOUR,
                                                    second -> second < 0 ? before : 0.1,
                                                    LONG_TAILED,
                                                    0));

            assertThat(series.at(HOUR)).as("seed %d", seed).isEmpty();
        }
    }

    @Test
    void aSlowdownOfManyRareRoutesAlertsSoonAfterARouteWasAdded() throws Exception {
        SplittableRandom random = new SplittableRandom(1);
        GeneratedSeries series =
                new GeneratedSeries()
                        .add(
                                new RandomRoute("GET /report", random)
                                        .serve(-20 * MINUTE, HOUR, _ -> 0.05, LONG_TAILED, 0));
        for (int route = 0; route < 30; route++) {
            series.add(
                    new RandomRoute("GET /" + route, random)
                            .serve(START, 0, _ -> 0.004, STEADY, 0)
                            .serve(0, HOUR, _ -> 0.004, STEADY.times(20), 0));
        }

        assertThat(series.at(6 * MINUTE))
                .singleElement()
                .satisfies(one -> {
                    assertThat(one.severity()).isEqualTo(Severity.WARNING);
                    assertThat(one.detected().start()).isBetween(ZERO - MINUTE, ZERO + MINUTE);
                });
    }

    @Test
    void aNewRouteThatBecomesSlowAlerts() throws Exception {
        SplittableRandom random = new SplittableRandom(1);
        GeneratedSeries series =
                new GeneratedSeries()
                        .add(
                                new RandomRoute("GET /", random)
                                        .serve(START, HOUR, _ -> 0.04, STEADY, 0))
                        .add(
                                new RandomRoute("GET /report", random)
                                        .serve(-20 * MINUTE, 0, _ -> 0.2, LONG_TAILED, 0)
                                        .serve(0, HOUR, _ -> 0.2, LONG_TAILED.times(20), 0));

        assertThat(series.at(5 * MINUTE))
                .extracting(RatedIncident::severity)
                .containsExactly(Severity.WARNING);
    }
}
