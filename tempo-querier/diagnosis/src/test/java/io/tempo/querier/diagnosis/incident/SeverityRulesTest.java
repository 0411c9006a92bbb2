package io.tempo.querier.diagnosis.incident;

import static io.tempo.querier.diagnosis.incident.GeneratedSeries.DAY;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.FAILURES;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.HOUR;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.REFUSALS;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.REQUESTS;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.ZERO;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.error;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.key;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.core.facts.RouteSeriesKey.Kind;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.function.IntFunction;

/** Each rule of how severe an incident is, with a case on either side of its limit. */
class SeverityRulesTest {

    private static final int START = -2 * DAY;
    private static final int END = 3 * HOUR;

    /** A time in the day before that is far from the same time of day. */
    private static final int EARLIER = -10 * HOUR;

    @Test
    void failuresAreCriticalFromAMinuteTenRequestsAndFivePercent() throws Exception {
        assertLimit(
                Severity.CRITICAL,
                50,
                60,
                seconds -> steady(10).add(FAILURES, 0, seconds, 10),
                300);
        assertLimit(
                Severity.CRITICAL,
                9,
                10,
                failed -> steady(10).add(FAILURES, 0, 10 * failed, 1),
                300);
        assertLimit(
                Severity.CRITICAL,
                21,
                19,
                requests -> steady(requests).add(FAILURES, 0, 300, 1),
                300);
    }

    @Test
    void aHundredFailuresAreCriticalFromOnePercent() throws Exception {
        assertLimit(
                Severity.CRITICAL,
                90,
                100,
                seconds -> steady(500).add(FAILURES, 0, seconds, 10),
                300);
        assertLimit(
                Severity.CRITICAL,
                9,
                11,
                failed -> steady(1000).add(FAILURES, 0, 300, failed),
                300);
    }

    @Test
    void failuresMustBeTwiceAsFrequentAsAnyOfTheDayBefore() throws Exception {
        RouteSeriesKey other = error(Kind.FAILURES, "b");
        assertLimit(
                Severity.CRITICAL,
                35,
                45,
                failed ->
                        steady(100)
                                .add(other, EARLIER, EARLIER + 120, 20)
                                .add(FAILURES, 0, 120, failed),
                120);
    }

    @Test
    void twoFailuresAtNightHideNothing() throws Exception {
        assertLimit(
                Severity.CRITICAL,
                4,
                2,
                atNight ->
                        new GeneratedSeries()
                                .add(REQUESTS, EARLIER, EARLIER + 10, 4)
                                .add(FAILURES, EARLIER, EARLIER + 10, atNight)
                                .add(REQUESTS, -2 * HOUR, END, 10)
                                .add(FAILURES, 0, 120, 5),
                120);
    }

    @Test
    void anOutageOfFiveMinutesIsCriticalWhateverHappenedYesterday() throws Exception {
        IntFunction<GeneratedSeries> again =
                requests -> steady(requests).add(FAILURES, -DAY, -DAY + HOUR, requests);
        assertLimit(
                Severity.CRITICAL,
                290,
                300,
                seconds -> again.apply(100).add(FAILURES, 0, seconds, 100),
                600);
        assertLimit(
                Severity.CRITICAL,
                49,
                51,
                failed -> again.apply(100).add(FAILURES, 0, 600, failed),
                600);
    }

    @Test
    void afterAQuarterOfAnHourFailuresAreComparedWithTheSameTimeYesterday() throws Exception {
        IntFunction<GeneratedSeries> after =
                start -> steady(100).add(FAILURES, start, start + 600, 100);
        assertLimit(
                Severity.CRITICAL,
                890,
                900,
                seconds -> after.apply(EARLIER).add(FAILURES, 0, seconds, 20),
                1200);
        assertLimit(
                Severity.CRITICAL,
                4,
                6,
                failed -> after.apply(EARLIER).add(FAILURES, 0, 1200, failed),
                1200);
        assertLimit(
                Severity.CRITICAL,
                -DAY + HOUR,
                -DAY + 2 * HOUR,
                start -> after.apply(start).add(FAILURES, 0, 1200, 20),
                1200);
    }

    @Test
    void aSlowdownIsAWarningFromThreeMinutesThirtyRequestsAndHalfOfAll() throws Exception {
        assertLimit(Severity.WARNING, 170, 180, seconds -> slowed(10, 10, seconds), 600);
        assertLimit(Severity.WARNING, 290, 300, seconds -> slowed(1, 1, seconds), 600);
        assertLimit(Severity.WARNING, 49, 51, slow -> slowed(100, slow, 600), 600);
    }

    @Test
    void fromHalfAnHourOnATenthOfTheRequestsIsEnough() throws Exception {
        assertLimit(Severity.WARNING, 1790, 1800, seconds -> slowed(10, 2, seconds), 2000);
        assertLimit(Severity.WARNING, 9, 11, slow -> slowed(100, slow, 2 * HOUR), 2 * HOUR);
    }

    @Test
    void aSlowdownMustBeTwiceAsSlowAsAnyOfTheDayBefore() throws Exception {
        assertLimit(
                Severity.WARNING,
                750,
                700,
                millis -> slowed(10, 10, 600).timed(EARLIER, EARLIER + 600, 100, millis),
                600);
    }

    @Test
    void afterAnHourASlowdownIsComparedWithTheSameTimeYesterday() throws Exception {
        assertLimit(
                Severity.WARNING,
                HOUR - 10,
                HOUR,
                seconds -> slowed(10, 10, seconds).timed(EARLIER, EARLIER + HOUR, 100, 2000),
                HOUR);
        assertLimit(
                Severity.WARNING,
                -DAY,
                EARLIER,
                start -> slowed(10, 10, HOUR).timed(start, start + HOUR, 100, 2000),
                HOUR);
    }

    @Test
    void aDailyJobMayStartAnHourLate() throws Exception {
        assertLimit(
                Severity.WARNING,
                -DAY - HOUR,
                -DAY - 2 * HOUR,
                start -> slowed(10, 10, 600).timed(start, start + 600, 100, 2000),
                600);
    }

    @Test
    void refusalsAreAWarning() throws Exception {
        assertLimit(
                Severity.WARNING,
                170,
                180,
                seconds -> steady(10).add(REFUSALS, 0, seconds, 10),
                600);
    }

    @Test
    void aSilenceMustLastThreeMinutesAndTwiceTheLongestPause() throws Exception {
        assertLimit(Severity.WARNING, 170, 180, seconds -> silent(0, seconds), 600);
        assertLimit(Severity.WARNING, 1190, 1200, seconds -> silent(600, seconds), 1500);
    }

    @Test
    void aServiceThatPausesForHoursMayBeSilent() throws Exception {
        assertThat(silent(3 * HOUR - 600, DAY).at(8 * HOUR))
                .extracting(RatedIncident::severity)
                .containsExactly(Severity.WARNING);
        assertThat(silent(3 * HOUR + 600, DAY).at(8 * HOUR)).isEmpty();
    }

    @Test
    void theEndOfARushIsMinor() throws Exception {
        assertLimit(
                Severity.WARNING,
                6,
                4,
                left ->
                        new GeneratedSeries()
                                .add(REQUESTS, START, 0, 10)
                                .add(REQUESTS, -2 * HOUR, 0, 200)
                                .add(REQUESTS, 0, END, left),
                600);
    }

    @Test
    void aConsumerIsMissedAfterFiveMinutesAndThirtyMessagesAlthoughItDiedYesterday()
            throws Exception {
        assertLimit(Severity.WARNING, 290, 300, seconds -> deadAgain(10, seconds), 900);
        assertLimit(Severity.WARNING, 560, 620, seconds -> deadAgain(20, seconds), 900);
    }

    @Test
    void shortOccurrencesAddUp() throws Exception {
        List<RatedIncident> all =
                steady(10).add(FAILURES, 0, 30, 10).add(FAILURES, 300, 330, 10).at(600);
        assertThat(all)
                .extracting(RatedIncident::severity)
                .containsExactly(Severity.MINOR, Severity.CRITICAL);
    }

    @Test
    void aRecurrenceWithinAQuarterOfAnHourContinuesTheFault() throws Exception {
        IntFunction<GeneratedSeries> after =
                gap -> steady(10).add(FAILURES, 0, 120, 10).add(FAILURES, 120 + gap, 140 + gap, 10);
        RatedIncident soon = after.apply(900).at(1200).getLast();
        assertThat(soon.severity()).isEqualTo(Severity.CRITICAL);
        assertThat(soon.occurrences()).isEqualTo(2);
        assertThat(soon.first().start()).isEqualTo(ZERO);
        RatedIncident later = after.apply(910).at(1200).getLast();
        assertThat(later.severity()).isEqualTo(Severity.MINOR);
        assertThat(later.occurrences()).isEqualTo(1);
    }

    private static GeneratedSeries steady(int requests) {
        return new GeneratedSeries().add(REQUESTS, START, END, requests);
    }

    private static GeneratedSeries slowed(int requests, int slow, int seconds) {
        return new GeneratedSeries()
                .timed(START, 0, requests, 100)
                .timed(0, seconds, requests - slow, 100)
                .timed(0, seconds, slow, 2000)
                .timed(seconds, END, requests, 100);
    }

    private static GeneratedSeries silent(int earlierPause, int seconds) {
        return new GeneratedSeries()
                .add(REQUESTS, START, EARLIER, 10)
                .add(REQUESTS, EARLIER + earlierPause, 0, 10)
                .add(REQUESTS, seconds, END, 10);
    }

    private static GeneratedSeries deadAgain(int every, int seconds) {
        int count = every == 10 ? 10 : 1;
        GeneratedSeries series =
                steady(10).add(key("web", Kind.SENDING, "", "send"), START, END, every, count, 1);
        for (RouteSeriesKey key :
                List.of(key("mail", Kind.MESSAGES), key("mail", Kind.QUEUE, "web", "send"))) {
            series.add(key, START, -DAY, every, count, 1)
                    .add(key, -DAY + HOUR, 0, every, count, 1)
                    .add(key, seconds, END, every, count, 1);
        }
        return series;
    }

    /** Asserts that both values give an incident, which is minor only with the first. */
    private static void assertLimit(
            Severity severity, int minor, int severe, IntFunction<GeneratedSeries> series, int now)
            throws Exception {
        for (int value : List.of(minor, severe)) {
            assertThat(series.apply(value).at(now).stream().map(RatedIncident::severity))
                    .as("with %d", value)
                    .containsExactly(value == severe ? severity : Severity.MINOR);
        }
    }
}
