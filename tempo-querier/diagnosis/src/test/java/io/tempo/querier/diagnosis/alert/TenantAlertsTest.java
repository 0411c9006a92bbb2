package io.tempo.querier.diagnosis.alert;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TenantId;
import io.tempo.querier.diagnosis.incident.FaultState;
import io.tempo.querier.diagnosis.incident.FaultState.Culprit;
import io.tempo.querier.diagnosis.incident.FaultState.Phase;
import io.tempo.querier.diagnosis.incident.IncidentKind;
import io.tempo.querier.diagnosis.incident.Severity;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Which alerts are due after a series of searches. Times are minutes. */
class TenantAlertsTest {

    private static final Culprit CART = new Culprit("cart", "");
    private static final Culprit DATABASE = new Culprit("", "postgresql db/shop");

    private TenantAlerts alerts =
            new TenantAlerts(TenantId.SINGLE_TENANT, Severity.WARNING, Map.of());

    @Test
    void anAlertOutlastsItsFaultAndItsEndIsRepeated() {
        assertThat(poll(10, errors(Phase.ONGOING, 10)))
                .extracting(Alert::endsAt)
                .containsExactly(at(25));
        assertThat(poll(13, errors(Phase.RECOVERED, 12)))
                .extracting(Alert::endsAt)
                .containsExactly(at(28));
        assertThat(poll(33, errors(Phase.RECOVERED, 12)))
                .extracting(Alert::endsAt)
                .containsExactly(at(29));
        assertThat(poll(35, errors(Phase.RECOVERED, 12))).isEmpty();
    }

    @Test
    void anEndIsKeptForSixHoursForAnAlertmanagerThatIsDown() {
        poll(13, errors(Phase.RECOVERED, 12));
        assertThat(alerts.due(at(29 + 360), at(13))).hasSize(1);
        assertThat(alerts.due(at(29 + 361), at(13))).isEmpty();
        assertThat(alerts.isEmpty()).isTrue();
    }

    @Test
    void aRecurrenceContinuesTheAlert() {
        poll(13, errors(Phase.RECOVERED, 12));
        IncidentPollResult again =
                new IncidentPollResult(
                        List.of(errors(Phase.RECOVERED, 12), errors(Phase.ONGOING, 27)), List.of());
        assertThat(alerts.update(again, at(27))).as("a new alert").isFalse();
        assertThat(alerts.due(at(27), at(26))).extracting(Alert::endsAt).containsExactly(at(42));
    }

    @Test
    void minorFaultsAreNotSent() {
        assertThat(poll(10, fault(IncidentKind.ERRORS, Severity.MINOR, CART, Phase.ONGOING, 10)))
                .isEmpty();
    }

    @Test
    void labelsStayWhenTheCulpritMoves() {
        Alert first = poll(10, errors(Phase.ONGOING, 10)).getFirst();
        FaultState traced =
                fault(IncidentKind.ERRORS, Severity.CRITICAL, DATABASE, Phase.ONGOING, 11);
        assertThat(poll(11, traced))
                .containsExactly(new Alert(first.labels(), traced, false, at(8), at(26)));
    }

    @Test
    void aSlowdownThatTurnsIntoFailuresPagesAgainAndIsNotResolved() {
        poll(10, fault(IncidentKind.SLOWER, Severity.WARNING, CART, Phase.ONGOING, 10));
        poll(11, errors(Phase.ONGOING, 11));
        poll(60, errors(Phase.ONGOING, 60));
        assertThat(poll(90, errors(Phase.ONGOING, 90)))
                .extracting(Alert::endsAt)
                .containsExactly(at(105), at(105));
    }

    @Test
    void failedAndPartialSearchesRenewForAnHourAndEndNothing() {
        poll(10, errors(Phase.ONGOING, 10));
        alerts.update(
                new IncidentPollResult(List.of(errors(Phase.RECOVERED, 11)), List.of("a block")),
                at(13));
        assertThat(alerts.due(at(50), at(49))).extracting(Alert::endsAt).containsExactly(at(65));
        assertThat(alerts.due(at(71), at(70)))
                .singleElement()
                .matches(Alert::isLost)
                .extracting(Alert::endsAt)
                .isEqualTo(at(70));
    }

    @Test
    void missingDataBeginsNoSilence() {
        FaultState silence =
                fault(IncidentKind.FEWER_CALLS, Severity.WARNING, CART, Phase.ONGOING, 10);
        assertThat(
                        alerts.update(
                                new IncidentPollResult(List.of(silence), List.of("a block")),
                                at(10)))
                .isFalse();
        assertThat(
                        alerts.update(
                                new IncidentPollResult(
                                        List.of(errors(Phase.ONGOING, 10)), List.of("a block")),
                                at(10)))
                .isTrue();
    }

    @Test
    void aFaultThatVanishesIsMarkedAsLost() {
        poll(10, errors(Phase.ONGOING, 10));
        assertThat(poll(27))
                .singleElement()
                .matches(Alert::isLost)
                .extracting(Alert::endsAt)
                .isEqualTo(at(27));
    }

    @Test
    void aFaultWithoutTrafficKeepsItsAlertAlsoAfterARestartButBeginsNone() {
        assertThat(poll(60, errors(Phase.WITHOUT_TRAFFIC, 10))).hasSize(1);
        assertThat(poll(110, errors(Phase.WITHOUT_TRAFFIC, 10)))
                .extracting(Alert::endsAt)
                .containsExactly(at(125));
        FaultState other =
                fault(IncidentKind.SLOWER, Severity.WARNING, DATABASE, Phase.WITHOUT_TRAFFIC, 10);
        assertThat(poll(111, errors(Phase.WITHOUT_TRAFFIC, 10), other)).hasSize(1);
    }

    @Test
    void aNewBaselineEndsTheAlertOnce() {
        poll(1447, errors(Phase.ONGOING, 1447));
        assertThat(poll(1448, errors(Phase.BASELINE, 1448)))
                .extracting(Alert::endsAt)
                .containsExactly(at(1448));
        assertThat(poll(1460, errors(Phase.BASELINE, 1460))).isEmpty();
    }

    @Test
    void theLowerAlertOfAnEscalatedFaultSurvivesARestart() {
        poll(10, fault(IncidentKind.SLOWER, Severity.WARNING, CART, Phase.ONGOING, 10));
        restart(poll(11, errors(Phase.ONGOING, 11)));
        assertThat(poll(13, errors(Phase.ONGOING, 13)))
                .extracting(Alert::endsAt)
                .containsExactly(at(28), at(28));
    }

    @Test
    void aCulpritThatHasMovedDoesNotPageAgainAfterARestart() {
        FaultState traced =
                fault(IncidentKind.ERRORS, Severity.CRITICAL, DATABASE, Phase.ONGOING, 11);
        Alert first = poll(10, errors(Phase.ONGOING, 10)).getFirst();
        restart(poll(11, traced));
        assertThat(poll(13, traced)).extracting(Alert::labels).containsExactly(first.labels());
    }

    @Test
    void aWarningWithoutTrafficSurvivesARestartAndAnIncompleteSearch() {
        restart(poll(10, fault(IncidentKind.SLOWER, Severity.WARNING, CART, Phase.ONGOING, 10)));
        alerts.update(new IncidentPollResult(List.of(), List.of("a block")), at(19));
        assertThat(
                        poll(
                                20,
                                fault(
                                        IncidentKind.SLOWER,
                                        Severity.WARNING,
                                        CART,
                                        Phase.WITHOUT_TRAFFIC,
                                        10)))
                .extracting(Alert::endsAt)
                .containsExactly(at(35));
    }

    @Test
    void anAlertWhoseFaultIsNotFoundIsLeftAloneAfterARestart() {
        restart(poll(10, errors(Phase.ONGOING, 10)));
        assertThat(poll(12)).isEmpty();
    }

    private void restart(List<Alert> firing) {
        alerts =
                new TenantAlerts(
                        TenantId.SINGLE_TENANT,
                        Severity.WARNING,
                        firing.stream().collect(Collectors.toMap(Alert::labels, Alert::startsAt)));
    }

    /** Returns what is due for an Alertmanager that has accepted everything a minute before. */
    private List<Alert> poll(int minute, FaultState... faults) {
        alerts.update(new IncidentPollResult(List.of(faults), List.of()), at(minute));
        return alerts.due(at(minute), at(minute - 1));
    }

    private static FaultState errors(Phase phase, int end) {
        return fault(IncidentKind.ERRORS, Severity.CRITICAL, CART, phase, end);
    }

    private static FaultState fault(
            IncidentKind kind, Severity severity, Culprit culprit, Phase phase, int end) {
        return new FaultState(
                "id",
                "",
                "",
                kind,
                severity,
                culprit,
                Set.copyOf(List.of(CART, culprit)),
                phase,
                at(8),
                at(end),
                1,
                Optional.empty());
    }

    private static Instant at(int minute) {
        return Instant.parse("2026-03-14T00:00:00Z").plusSeconds(60L * minute);
    }
}
