package io.tempo.querier.diagnosis.alert;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TenantId;
import io.tempo.querier.diagnosis.alert.Poll.Observation;
import io.tempo.querier.diagnosis.incident.IncidentKind;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;

/** Which alerts are due after a series of looks. Times are minutes. */
class TenantAlertsTest {

    private final TenantAlerts alerts = new TenantAlerts(TenantId.SINGLE_TENANT);

    @Test
    void labelsStayWhileTheIncidentMoves() {
        Alert first = poll(10, ongoing(IncidentKind.ERRORS, "cart", 8)).getFirst();
        Observation moved = ongoing(IncidentKind.FAILING, "orders", 7);
        assertThat(poll(11, moved))
                .containsExactly(new Alert(first.labels(), moved, at(7), at(16)));
    }

    @Test
    void aSenderThatSeesOnlyFailuresHasTheSameLabels() {
        assertThat(
                        Alert.Labels.of(
                                TenantId.SINGLE_TENANT, ongoing(IncidentKind.FAILING, "cart", 0)))
                .isEqualTo(poll(10, ongoing(IncidentKind.ERRORS, "cart", 8)).getFirst().labels());
    }

    @Test
    void anEndIsDueUntilItIsAccepted() {
        poll(10, ongoing(IncidentKind.ERRORS, "cart", 8));
        Alert end = poll(13, ended(8, 12)).getFirst();
        assertThat(end.endsAt()).isEqualTo(at(12));
        assertThat(poll(200)).containsExactly(end);
        alerts.accepted(end);
        assertThat(poll(201, ended(8, 12))).isEmpty();
        assertThat(alerts.isEmpty()).isTrue();
    }

    @Test
    void anEndThatIsNeverAcceptedIsDropped() {
        poll(10, ongoing(IncidentKind.ERRORS, "cart", 8));
        poll(13, ended(8, 12));
        assertThat(poll(12 + 361)).isEmpty();
    }

    @Test
    void aRelapseReplacesAnEndThatWasNotSent() {
        poll(10, ongoing(IncidentKind.ERRORS, "cart", 8));
        poll(13, ended(8, 12));
        assertThat(poll(20, ongoing(IncidentKind.ERRORS, "cart", 19), ended(8, 12)))
                .extracting(Alert::endsAt)
                .containsExactly(at(25));
    }

    @Test
    void failedAndPartialPollsRenewForAnHourAndEndNothing() {
        poll(10, ongoing(IncidentKind.ERRORS, "cart", 8));
        alerts.update(new Poll(at(8), List.of(ended(8, 12)), List.of("a block")), at(13));
        assertThat(alerts.due(at(70))).extracting(Alert::endsAt).containsExactly(at(75));
        assertThat(alerts.due(at(71))).isEmpty();
    }

    @Test
    void anOldObservationIsSentOnlyBeforeItsAlertWouldExpire() {
        poll(10, ongoing(IncidentKind.ERRORS, "cart", 8));
        assertThat(alerts.due(at(11))).isEmpty();
        assertThat(alerts.due(at(13))).extracting(Alert::endsAt).containsExactly(at(18));
    }

    @Test
    void anObservationIsSentOnce() {
        alerts.accepted(poll(10, ongoing(IncidentKind.ERRORS, "cart", 8)).getFirst());
        assertThat(alerts.due(at(10))).isEmpty();
        assertThat(poll(11, ongoing(IncidentKind.ERRORS, "cart", 8))).hasSize(1);
    }

    @Test
    void missingDataBeginsNoSilence() {
        List<String> missing = List.of("a block");
        alerts.update(
                new Poll(at(5), List.of(ongoing(IncidentKind.FEWER_CALLS, "cart", 8)), missing),
                at(10));
        assertThat(alerts.due(at(10))).isEmpty();
        alerts.update(
                new Poll(at(5), List.of(ongoing(IncidentKind.ERRORS, "cart", 8)), missing), at(10));
        assertThat(alerts.due(at(10))).hasSize(1);
    }

    @Test
    void anIncidentThatVanishesExpiresAndAnEarlierEndIsNotItsOwn() {
        poll(10, ongoing(IncidentKind.ERRORS, "cart", 8));
        assertThat(poll(11, ended(2, 7))).isEmpty();
        assertThat(poll(16)).isEmpty();
        assertThat(alerts.isEmpty()).isTrue();
    }

    @Test
    void theRangeReachesBackToTheOldestAlertForSixHours() {
        assertThat(alerts.rangeStart(at(10))).isEqualTo(at(5));
        poll(10, ongoing(IncidentKind.ERRORS, "cart", 8));
        poll(300, ongoing(IncidentKind.ERRORS, "cart", 100));
        assertThat(alerts.rangeStart(at(301))).isEqualTo(at(8));
        poll(400, ongoing(IncidentKind.ERRORS, "cart", 8));
        assertThat(alerts.rangeStart(at(401))).isEqualTo(at(41));
        assertThat(poll(401, ended(8, 390))).as("it may have become the usual level").isEmpty();
    }

    @Test
    void whatHasAlwaysFailedKeepsTheRangeShort() {
        poll(200, ongoing(IncidentKind.FAILING, "cart", 75));
        assertThat(alerts.rangeStart(at(201))).isEqualTo(at(196));
        assertThat(poll(202, ended(77, 201))).extracting(Alert::endsAt).containsExactly(at(201));
    }

    private List<Alert> poll(int minute, Observation... incidents) {
        Instant now = at(minute);
        alerts.update(new Poll(alerts.rangeStart(now), List.of(incidents), List.of()), now);
        return alerts.due(now);
    }

    private static Observation ongoing(IncidentKind kind, String service, int start) {
        return new Observation(
                "id" + start, "3fa9c1", kind, service, "", "", at(start), at(start + 1), true);
    }

    private static Observation ended(int start, int end) {
        return new Observation(
                "id" + start,
                "3fa9c1",
                IncidentKind.ERRORS,
                "cart",
                "",
                "",
                at(start),
                at(end),
                false);
    }

    private static Instant at(int minute) {
        return Instant.parse("2026-03-14T00:00:00Z").plusSeconds(60L * minute);
    }
}
