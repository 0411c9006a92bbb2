package io.tempo.querier.diagnosis.incident;

import static io.tempo.querier.diagnosis.incident.GeneratedSeries.HOUR;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.MINUTE;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.key;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;

import io.tempo.core.facts.Deployment;
import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.core.facts.RouteSeriesKey.Kind;
import io.tempo.querier.diagnosis.incident.series.AnomalyPeriod;
import io.tempo.querier.diagnosis.incident.series.StepGrid;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;

/**
 * Which anomalies make one incident, and what is blamed for it, with a case on either side of each
 * limit. Times are seconds.
 */
class GroupingRulesTest {

    private static final int START = -2 * HOUR;
    private static final int NOW = 55 * MINUTE;
    private static final StepGrid GRID = new StepGrid(0, 0, 10, 1000);

    @Test
    void periodsBeginTogetherWithinFortySecondsAndATenthOfTheShorterUpToTwoMinutes() {
        assertThat(period(0, 90).beginsWith(period(40, 130))).isTrue();
        assertThat(period(0, 90).beginsWith(period(50, 140))).isFalse();
        assertThat(period(0, 300).beginsWith(period(70, 900))).isTrue();
        assertThat(period(0, 300).beginsWith(period(80, 900))).isFalse();
        assertThat(period(0, 3000).beginsWith(period(120, 3000))).isTrue();
        assertThat(period(0, 3000).beginsWith(period(130, 3000))).isFalse();
    }

    @Test
    void theirEndsMayDifferByTwiceAsMuch() {
        assertThat(period(0, 90).coincidesWith(period(0, 170))).isTrue();
        assertThat(period(0, 90).coincidesWith(period(0, 180))).isFalse();
    }

    @Test
    void rareRequestsWidenTheTolerance() {
        assertThat(new AnomalyPeriod(GRID, 0, 9, true, 3).beginsWith(period(70, 160))).isFalse();
        assertThat(period(0, 90).beginsWith(new AnomalyPeriod(GRID, 7, 16, true, 3))).isTrue();
        assertThat(period(0, 90).beginsWith(new AnomalyPeriod(GRID, 8, 17, true, 3))).isFalse();
    }

    @Test
    void aPeriodContainsOneThatExceedsItByAStep() {
        assertThat(period(100, 200).contains(period(90, 210))).isTrue();
        assertThat(period(100, 200).contains(period(80, 200))).isFalse();
        assertThat(period(100, 200).contains(period(100, 220))).isFalse();
    }

    @Test
    void failuresOfTwoServicesAreOneIncidentIfOneCallsTheOtherAndTheyCoincide() throws Exception {
        RouteSeriesKey calls = key("web", Kind.CALLS, "cart", "");
        assertThat(bothFailing(60).add(calls, START, NOW, 10).at(NOW)).hasSize(1);
        assertThat(bothFailing(70).add(calls, START, NOW, 10).at(NOW)).hasSize(2);
        assertThat(bothFailing(0).at(NOW)).hasSize(2);
    }

    @Test
    void aCallerNamesTheFaultOfADatabaseFromThirtyPercentOfTheWorstOnesFailures() throws Exception {
        assertThat(leadingCaller(29)).isEqualTo("web");
        assertThat(leadingCaller(31)).isEqualTo("cart");
    }

    @Test
    void aSymptomWithATenthOfTheHarmCanMoveTheStart() throws Exception {
        for (int failed : List.of(8, 10)) {
            GeneratedSeries series =
                    twoServices()
                            .add(key("web", Kind.CALLS, "cart", ""), START, NOW, 10)
                            .add(failures("web", "", ""), 0, 300, 100)
                            .add(failures("cart", "", ""), -30, 300, failed);
            assertThat(only(series).start() - GeneratedSeries.ZERO)
                    .isEqualTo(failed == 10 ? -30 : 0);
        }
    }

    @Test
    void slowdownsOfOneDatabaseMustOverlapByAThirdOfTheShorter() throws Exception {
        for (int start : List.of(500, 510)) {
            GeneratedSeries series = twoServices();
            slow(series, keyOf("web", Kind.DATABASE, "postgresql", ""), 0, 600);
            slow(series, keyOf("cart", Kind.DATABASE, "postgresql", ""), start, start + 300);
            assertThat(series.at(NOW)).hasSize(start == 500 ? 1 : 2);
        }
    }

    @Test
    void overlappingErrorsOfOneCalleeAreOneIncident() throws Exception {
        for (String peer : List.of("postgresql", "redis")) {
            GeneratedSeries series =
                    twoServices()
                            .add(keyOf("web", Kind.FAILURES, "postgresql", "a"), 0, 600, 50)
                            .add(keyOf("web", Kind.FAILURES, peer, "b"), 200, 400, 5);
            assertThat(series.at(NOW)).as(peer).hasSize(peer.equals("redis") ? 2 : 1);
        }
    }

    @Test
    void timeLostBetweenServicesIsBlamedOnTheCallerOnlyIfTwoCalleesAreSlow() throws Exception {
        GeneratedSeries series = twoServices();
        slow(series, key("web", Kind.NETWORK, "cart", ""), 0, 300);
        assertThat(only(series).fault().suspect(Anomaly.Kind.DELAY).name()).isEqualTo("cart");
        slow(series, key("web", Kind.NETWORK, "stock", ""), 0, 300);
        assertThat(only(series).fault().suspect(Anomaly.Kind.DELAY).name()).isEqualTo("web");
    }

    @Test
    void aVersionIsNewForAQuarterOfAnHour() throws Exception {
        assertThat(release(-900, 100)).contains("2");
        assertThat(release(-910, 100)).isEmpty();
    }

    @Test
    void aVersionMustHaveFourFifthsOfTheFailures() throws Exception {
        assertThat(release(-60, 81)).contains("2");
        assertThat(release(-60, 79)).isEmpty();
    }

    private static AnomalyPeriod period(int start, int end) {
        return new AnomalyPeriod(GRID, start / 10, end / 10, true, 0);
    }

    private static GeneratedSeries twoServices() {
        return new GeneratedSeries()
                .add(key("web", Kind.REQUESTS), START, NOW, 100)
                .add(key("cart", Kind.REQUESTS), START, NOW, 100);
    }

    private static void slow(GeneratedSeries series, RouteSeriesKey key, int from, int to) {
        series.add(key, START, from, 10, 100, 10)
                .add(key, from, to, 10, 100, 2000)
                .add(key, to, NOW, 10, 100, 10);
    }

    private static RouteSeriesKey keyOf(String service, Kind kind, String peer, String error) {
        return new RouteSeriesKey(
                service, "GET /", kind, peer, "", "", error, Deployment.UNKNOWN, 1, false);
    }

    /** The failures of cart begin later than those of web, and end with them. */
    private static GeneratedSeries bothFailing(int later) {
        return twoServices()
                .add(failures("web", "", ""), 0, 300, 100)
                .add(failures("cart", "", ""), later, 300, 100);
    }

    private static String leadingCaller(int failedInCart) throws Exception {
        GeneratedSeries series =
                twoServices()
                        .add(failures("web", "postgresql", ""), 0, 300, 100)
                        .add(failures("cart", "postgresql", ""), 0, 300, failedInCart);
        return only(series).cause().subject().service();
    }

    /** Version 2 joins version 1 at a time, and later has a percentage of the failures. */
    private static Optional<String> release(int deployed, int percent) throws Exception {
        DetectedIncident incident =
                only(
                        new GeneratedSeries()
                                .add(requests("1"), START, NOW, 100)
                                .add(requests("2"), deployed, NOW, 100)
                                .add(failures("web", "", "1"), 0, 300, 100 - percent)
                                .add(failures("web", "", "2"), 0, 300, percent));
        return ReleaseFinder.behind(incident.cause(), incident.series())
                .map(IncidentReport.Release::version);
    }

    private static RouteSeriesKey requests(String version) {
        return new RouteSeriesKey(
                "web",
                "GET /",
                Kind.REQUESTS,
                "",
                "",
                "",
                "",
                new Deployment("", version),
                1,
                false);
    }

    private static RouteSeriesKey failures(String service, String peer, String version) {
        return new RouteSeriesKey(
                service,
                "GET /",
                Kind.FAILURES,
                peer,
                "",
                "GET /",
                service,
                new Deployment("", version),
                1,
                false);
    }

    private static DetectedIncident only(GeneratedSeries series) throws Exception {
        return Iterables.getOnlyElement(series.at(NOW)).detected();
    }
}
