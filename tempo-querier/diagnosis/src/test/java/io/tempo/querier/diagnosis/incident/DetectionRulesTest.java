package io.tempo.querier.diagnosis.incident;

import static io.tempo.querier.diagnosis.incident.GeneratedSeries.DAY;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.FAILURES;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.HOUR;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.MINUTE;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.REFUSALS;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.REQUESTS;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.ZERO;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.key;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.core.facts.RouteSeriesKey.Kind;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.function.IntFunction;

/** Each rule of what is listed as an incident, with a case on either side of its limit. */
class DetectionRulesTest {

    private static final int START = -2 * HOUR;
    private static final int NOW = 30 * MINUTE;

    /** In its first minutes, the median of the few slices of a baseline is often far too low. */
    @Test
    void aConstantErrorOfAYoungRouteIsNoIncident() throws Exception {
        GeneratedSeries series =
                new GeneratedSeries()
                        .add(REQUESTS, -600, 3000, 12)
                        .add(FAILURES, -550, -300, 150, 1, 1)
                        .add(FAILURES, -300, 0, 28, 1, 1)
                        .add(FAILURES, 0, 600, 14, 1, 1)
                        .add(FAILURES, 600, 3000, 21, 1, 1);

        assertThat(series.at(3000)).isEmpty();
    }

    @Test
    void fiveRequestsMustFail() throws Exception {
        assertLimit(4, 5, failed -> steady(10).add(FAILURES, 0, 10, failed));
        // Spread over the day, so that the series is searched.
        assertLimit(
                4,
                5,
                failed ->
                        steady(10)
                                .add(FAILURES, 0, 10, failed)
                                .add(FAILURES, START, START + 10, 2));
    }

    @Test
    void oneFailureCountsIfItTookFiveMinutes() throws Exception {
        assertLimit(
                299_000,
                301_000,
                millis -> new GeneratedSeries().add(FAILURES, 0, 10, 10, 1, millis));
    }

    @Test
    void failuresMustBeHalfAPercentOrAHundred() throws Exception {
        assertLimit(210, 190, requests -> steady(requests).add(FAILURES, 0, 500, 1));
        assertLimit(99, 101, failed -> steady(1000).add(FAILURES, 0, 10 * failed, 1));
    }

    @Test
    void anErrorThatFailsAFifthOfItsRequestsIsAFailure() throws Exception {
        IntFunction<GeneratedSeries> failing =
                failed ->
                        steady(100).add(FAILURES, 0, 60, failed).add(REFUSALS, 0, 60, 50 - failed);
        assertThat(only(failing.apply(9), NOW).kind()).isEqualTo(Anomaly.Kind.OTHER_ERRORS);
        assertThat(only(failing.apply(11), NOW).kind()).isEqualTo(Anomaly.Kind.FAILURES);
    }

    @Test
    void refusalsMustBeTwentyAndFivePercentAndHaveABaseline() throws Exception {
        assertLimit(19, 20, refused -> steady(50).add(REFUSALS, 0, 10, refused));
        assertLimit(21, 19, requests -> steady(requests).add(REFUSALS, 0, 600, 1));
        assertLimit(
                0,
                -600,
                first ->
                        new GeneratedSeries()
                                .add(REQUESTS, first, NOW, 10)
                                .add(REFUSALS, 0, NOW, 10));
    }

    @Test
    void anErrorRateMustBeTwoAndAHalfTimesTheBaseline() throws Exception {
        assertLimit(
                5, 7, more -> steady(100).add(FAILURES, START, NOW, 4).add(FAILURES, 0, 600, more));
    }

    @Test
    void aBurstMustBeFarBeyondChance() throws Exception {
        assertLimit(
                6, 7, more -> steady(10).add(FAILURES, START, NOW, 1).add(FAILURES, 0, 10, more));
    }

    @Test
    void whereBurstsAreCommonOneMustBeLonger() throws Exception {
        assertLimit(
                20,
                30,
                seconds ->
                        steady(10)
                                .add(FAILURES, -3 * DAY, 0, 300, 10, 1)
                                .add(REQUESTS, -3 * DAY, START, 10)
                                .add(FAILURES, 0, seconds, 10),
                0);
    }

    @Test
    void anEarlierIncidentIsLeftOutOfTheBaseline() throws Exception {
        GeneratedSeries series =
                steady(20).add(FAILURES, -40 * MINUTE, -35 * MINUTE, 20).add(FAILURES, 0, 300, 3);
        assertThat(only(series, NOW).start()).isEqualTo(ZERO);
    }

    @Test
    void withoutABaselineMostRequestsMustFail() throws Exception {
        assertLimit(
                49,
                51,
                failed ->
                        new GeneratedSeries()
                                .add(REQUESTS, 0, NOW, 100)
                                .add(FAILURES, 0, NOW, failed));
    }

    @Test
    void aBaselineNeedsFiveRequests() throws Exception {
        IntFunction<GeneratedSeries> after =
                earlier ->
                        new GeneratedSeries()
                                .add(REQUESTS, -600, -590, earlier)
                                .add(REQUESTS, 0, NOW, 10)
                                .add(FAILURES, 0, NOW, 10);
        assertThat(only(after.apply(4), NOW).isFailing()).isTrue();
        assertThat(only(after.apply(5), NOW).isFailing()).isFalse();
    }

    @Test
    void halfAMinuteOfNormalRequestsEndsAnIncident() throws Exception {
        GeneratedSeries series = steady(10).add(FAILURES, 0, 300, 10);
        assertThat(only(series, 320).isOngoing()).isTrue();
        assertThat(only(series, 330).isOngoing()).isFalse();
    }

    @Test
    void fewNormalRequestsDoNotEndIt() throws Exception {
        GeneratedSeries series = steady(1).add(FAILURES, 0, 1200, 20, 1, 1);
        assertThat(only(series, 1190 + 90).isOngoing()).isTrue();
        assertThat(only(series, 1190 + 120).isOngoing()).isFalse();
    }

    @Test
    void aPauseOfTwoMinutesDoesNotSplitAnIncident() throws Exception {
        IntFunction<GeneratedSeries> pausing =
                pause -> steady(10).add(FAILURES, 0, 60, 10).add(FAILURES, 60 + pause, 400, 10);
        assertThat(pausing.apply(120).at(NOW)).hasSize(1);
        assertThat(pausing.apply(130).at(NOW)).hasSize(2);
    }

    @Test
    void slowIsTwiceTheMedianAndTenMillisecondsMore() throws Exception {
        assertLimit(170, 260, millis -> slowed(100, 10, 600, 10, millis));
        assertLimit(7, 14, millis -> slowed(1, 10, 600, 10, millis));
    }

    @Test
    void fiveRequestsMustBeSlow() throws Exception {
        assertLimit(40, 50, seconds -> slowed(100, 1, seconds, 1, 10_000));
    }

    @Test
    void aStallMustShowInFourStepsOrCostTenMinutes() throws Exception {
        assertLimit(30, 40, seconds -> slowed(100, 10, seconds, 10, 2000));
        assertLimit(59_000, 61_000, millis -> slowed(100, 10, 10, 10, millis));
    }

    @Test
    void aSlowdownMustCostFiveSecondsOrAffectMostAndThirtyRequests() throws Exception {
        assertLimit(480, 540, millis -> slowed(10, 10, 100, 1, millis));
        assertLimit(290, 300, seconds -> slowed(10, 1, seconds, 1, 50));
        assertLimit(4, 5, slow -> slowed(10, 10, 100, slow, 50));
    }

    @Test
    void aSlowdownMustAddAQuarterOrFiveSecondsToEachSlowRequest() throws Exception {
        assertLimit(2400, 2800, millis -> slowed(100, 100, 600, 1, millis));
        assertLimit(4900, 5300, millis -> slowed(100, 1000, 600, 1, millis));
    }

    @Test
    void hangingRequestsShowAmongHeavyTails() throws Exception {
        assertLimit(
                0,
                2,
                hanging ->
                        new GeneratedSeries()
                                .timed(START, NOW, 12, 100)
                                .timed(START, NOW, 8, 400)
                                .timed(0, 600, hanging, 3000));
        assertLimit(
                0,
                2,
                hanging ->
                        new GeneratedSeries()
                                .timed(START, NOW, 12, 100)
                                .timed(START, NOW, 8, 1500)
                                .timed(0, 600, hanging, 30_000));
    }

    @Test
    void aSilenceHasAtMostFifteenPercentOfTheTraffic() throws Exception {
        assertLimit(16, 14, left -> pausing(100, 600).add(REQUESTS, 0, 600, left));
    }

    @Test
    void aSilenceMustLastThreeStepsAndMissSixteenRequests() throws Exception {
        assertLimit(20, 30, seconds -> pausing(100, seconds));
        assertLimit(150, 170, seconds -> pausing(1, seconds));
    }

    @Test
    void moreRequestsMustBeMissingIfTheyComeInBursts() throws Exception {
        IntFunction<GeneratedSeries> bursty =
                seconds -> {
                    GeneratedSeries series = pausing(5, seconds);
                    for (int from = START; from < 0; from += 120) {
                        series.add(REQUESTS, from, from + 60, 10);
                    }
                    return series;
                };
        assertThat(pausing(10, 60).at(NOW)).hasSize(1);
        assertLimit(270, 360, bursty);
    }

    @Test
    void theRequestsMustBeMissingWithinAQuarterOfAnHour() throws Exception {
        assertLimit(60, 50, every -> new GeneratedSeries().add(REQUESTS, START, 0, every, 1, 1));
    }

    @Test
    void aSilenceMustLastThreeUsualPauses() throws Exception {
        assertLimit(
                140,
                150,
                seconds ->
                        new GeneratedSeries()
                                .add(REQUESTS, START + 50, 0, 60, 60, 1)
                                .add(REQUESTS, seconds, NOW, 10));
    }

    @Test
    void twoEarlierPausesAreNotUsual() throws Exception {
        assertLimit(
                3,
                2,
                pauses -> {
                    GeneratedSeries series =
                            new GeneratedSeries().add(REQUESTS, START, -600 * pauses - 300, 100);
                    for (int from = -600 * pauses - 300; from < -300; from += 600) {
                        series.add(REQUESTS, from + 40, from + 600, 100);
                    }
                    return series.add(REQUESTS, -300, 0, 100).add(REQUESTS, 60, NOW, 100);
                },
                0);
    }

    @Test
    void aServiceThatNobodyCallsIsSilentOnlyAfterThreeMinutes() throws Exception {
        RouteSeriesKey calls = key("web", Kind.CALLS, "cart", "");
        RouteSeriesKey cart = key("cart", Kind.REQUESTS);
        assertLimit(
                170,
                180,
                seconds ->
                        steady(10)
                                .add(calls, START, 0, 10)
                                .add(cart, START, 0, 10)
                                .add(calls, seconds, NOW, 10)
                                .add(cart, seconds, NOW, 10));
    }

    private static GeneratedSeries steady(int requests) {
        return new GeneratedSeries().add(REQUESTS, START, NOW, requests);
    }

    private static GeneratedSeries pausing(int requests, int seconds) {
        return new GeneratedSeries()
                .add(REQUESTS, START, 0, requests)
                .add(REQUESTS, seconds, NOW, requests);
    }

    /** Of the requests of each step, some take longer for a while. */
    private static GeneratedSeries slowed(
            int usualMillis, int requests, int seconds, int slow, int millis) {
        return new GeneratedSeries()
                .timed(START, 0, requests, usualMillis)
                .timed(0, seconds, requests - slow, usualMillis)
                .timed(0, seconds, slow, millis)
                .timed(seconds, NOW, requests, usualMillis);
    }

    private static DetectedIncident only(GeneratedSeries series, int now) throws Exception {
        return Iterables.getOnlyElement(series.at(now)).detected();
    }

    private static void assertLimit(int without, int with, IntFunction<GeneratedSeries> series)
            throws Exception {
        assertLimit(without, with, series, -HOUR);
    }

    /** Asserts that only the second value gives an incident that begins at a time or later. */
    private static void assertLimit(
            int without, int with, IntFunction<GeneratedSeries> series, int from) throws Exception {
        for (int value : List.of(without, with)) {
            assertThat(
                            series.apply(value).at(NOW).stream()
                                    .filter(one -> one.detected().start() >= ZERO + from)
                                    .count())
                    .as("incidents with %d", value)
                    .isEqualTo(value == with ? 1 : 0);
        }
    }
}
