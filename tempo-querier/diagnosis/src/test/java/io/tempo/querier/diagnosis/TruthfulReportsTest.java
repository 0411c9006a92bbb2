package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.changes.ChangeReport.Finding;
import io.tempo.querier.diagnosis.errors.ErrorImpact;
import io.tempo.querier.diagnosis.incident.FaultState;
import io.tempo.querier.diagnosis.incident.IncidentFinder;
import io.tempo.querier.diagnosis.incident.IncidentId;
import io.tempo.querier.diagnosis.incident.IncidentKind;
import io.tempo.querier.diagnosis.incident.IncidentReport.Incident;
import io.tempo.querier.diagnosis.incident.Severity;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.IntFunction;

/** Incidents and Changes say what the spans show. Times are seconds from the first request. */
class TruthfulReportsTest {
    private static final long START = 36_000;

    private final SpanSource source = new SpanSource();
    private final Random random = new Random(1);

    @Test
    void aSlowdownThatTurnsIntoTimeoutsKeepsItsLinkAndNeverRecoversInBetween() throws Exception {
        add(
                1500,
                second ->
                        cached(
                                second < 600 || second >= 1300
                                        ? 5
                                        : second < 900 || second >= 1000 ? 900 : 1,
                                second >= 900 && second < 1000 ? "i/o timeout" : ""));

        Incident slow = incidentsAt(880).getFirst();
        assertThat(slow.kind()).isEqualTo(IncidentKind.SLOWER);
        for (int now : List.of(990, 1200)) {
            List<FaultState> states =
                    source.ask(
                            at(now),
                            session -> IncidentFinder.states(session, upTo(now), Severity.WARNING));
            assertThat(states)
                    .extracting(FaultState::kind, FaultState::severity, FaultState::phase)
                    .containsExactly(
                            tuple(
                                    IncidentKind.ERRORS,
                                    Severity.CRITICAL,
                                    FaultState.Phase.ONGOING));
        }
        List<Incident> whole = incidentsAt(1499);
        assertThat(whole)
                .extracting(Incident::kind, one -> one.impact().requests())
                .containsExactly(tuple(IncidentKind.ERRORS, 100L));
        assertThat(whole.getFirst().consequences())
                .anyMatch(line -> line.contains("redis is slow"));
        assertThat(withId(slow.id()))
                .extracting(Incident::id)
                .containsExactly(whole.getFirst().id());
        assertThat(withId(slow.id().substring(0, 16) + "abcdef")).isEmpty();
    }

    @Test
    void theChartOfAnOutageHasTheErrorsOfAllItsPhases() throws Exception {
        add(
                1500,
                second ->
                        second < 900 || second >= 1140
                                ? cached(5, "")
                                : cached(5, second < 1020 ? "i/o timeout" : "connection refused"));

        var chart = withId(incidentsAt(1499).getFirst().id()).getFirst().chart();
        double failingSeconds =
                chart.values().stream().mapToDouble(rate -> rate * chart.stepMs() / 1000.0).sum();
        assertThat(failingSeconds).isEqualTo(240);
    }

    @ParameterizedTest
    @CsvSource({
        "1100, redis does not answer in time, '10:18:20 UTC, redis refuses connections'",
        "940, redis refuses connections, '10:15:00 UTC, redis does not answer in time'"
    })
    void anOutageNamesEachOfItsPhasesOnce(int refusesFrom, String title, String phase)
            throws Exception {
        add(
                1500,
                second ->
                        second < 900 || second >= 1140
                                ? cached(second >= 600 && second < 900 ? 900 : 5, "")
                                : cached(
                                        5,
                                        second < refusesFrom
                                                ? "i/o timeout"
                                                : "connection refused"));

        List<Incident> incidents = incidentsAt(1499);

        assertThat(incidents).extracting(one -> one.description().title()).containsExactly(title);
        assertThat(incidents.getFirst().consequences())
                .satisfiesExactly(
                        slow -> assertThat(slow).startsWith("From 10:10:00 UTC, redis is slow"),
                        other -> assertThat(other).startsWith("From " + phase));
    }

    @Test
    void errorsAfterASlowPhaseAreNamedOnce() throws Exception {
        add(700, _ -> cached(5, ""));
        for (int second = 700; second < 1500; second++) {
            String error = second < 900 ? "i/o timeout" : "connection refused";
            boolean fails = second < 900 || (second >= 1100 && second < 1200);
            boolean isSlow = second >= 900 && second < 1100;
            source.add(START + second, 1, cached(isSlow ? 900 : 5, fails ? error : ""));
        }

        assertThat(incidentsAt(1499).getFirst().consequences())
                .containsExactly(
                        "From 10:15:00 UTC, redis is slow for web: 5 ms → 900 ms",
                        "From 10:18:20 UTC, redis refuses connections");
    }

    @Test
    void anOutageBeginsAndEndsWithItsSlowPhases() throws Exception {
        add(
                1500,
                second ->
                        cached(
                                second >= 600 && second < 1200 ? 900 : 5,
                                second >= 840 && second < 960 ? "i/o timeout" : ""));

        assertThat(incidentsAt(1499))
                .extracting(one -> one.time().startUnixMs(), one -> one.time().endUnixMs())
                .containsExactly(tuple(at(600).toEpochMilli(), at(1200).toEpochMilli()));
    }

    @Test
    void aLongSlowdownWithAFewTimeoutsIsASlowdown() throws Exception {
        add(
                1500,
                second ->
                        cached(
                                second >= 600 && second < 1200 ? 900 : 5,
                                second >= 1000 && second < 1008 ? "i/o timeout" : ""));

        assertThat(incidentsAt(1499))
                .extracting(Incident::kind, Incident::severity)
                .containsExactly(tuple(IncidentKind.SLOWER, Severity.WARNING));
    }

    @Test
    void outagesOfADependencyThatAreMinutesApartStayApart() throws Exception {
        add(
                1700,
                second ->
                        cached(
                                second >= 600 && second < 850 ? 900 : 5,
                                second >= 1200 && second < 1400 ? "connection refused" : ""));

        assertThat(incidentsAt(1699))
                .extracting(Incident::kind)
                .containsExactly(IncidentKind.ERRORS, IncidentKind.SLOWER);
    }

    @Test
    void theLastSecondOfAnOutageCountsAlthoughItsErrorWasThereBefore() throws Exception {
        add(
                1500,
                second ->
                        cached(
                                5,
                                second == 100 || (second >= 909 && second <= 1090)
                                        ? "connection refused"
                                        : ""));

        assertThat(incidentsAt(1499))
                .extracting(one -> one.impact().requests())
                .containsExactly(182L);
    }

    @Test
    void aTitleNamesItsHostOnce() throws Exception {
        add(
                1000,
                second ->
                        second < 700
                                ? server("web", 5, toBank())
                                : server("web", 5, toBank().with("http.status_code", "503"))
                                        .with("http.status_code", "500"));

        assertThat(incidentsAt(999))
                .extracting(one -> one.description().title())
                .containsExactly("Calls to bank fail with “HTTP 503”");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void withRetriesTheRateAndTheTracesAreThoseOfFailedRequests(boolean isSplit) throws Exception {
        Call good = client("web", 1, server("cart", 5)).ok();
        Call bad = client("web", 1, server("cart", 5).failing("disk is full")).failing("500");
        // Of three requests, one succeeds, one after a retry, and one fails twice: 2 of 5 attempts.
        List<Call> requests =
                List.of(
                        server("web", 1, good).ok(),
                        server("web", 1, bad, good).ok(),
                        server("web", 1, bad, bad).failing("500"));
        add(1500, second -> requests.get(second >= 900 && second < 1140 ? second % 3 : 0));
        source.inBlocks(one ->
                isSplit
                                && one.getResource()
                                        .getAttributes(0)
                                        .getValue()
                                        .getStringValue()
                                        .equals("cart")
                        ? 1
                        : 0);

        Incident incident = incidentsAt(1499).getFirst();

        assertThat(incident.impact().requests()).isEqualTo(80);
        assertThat(incident.impact().inside()).isBetween(0.38, 0.42);
        assertThat(incident.impact().estimated()).isEqualTo(isSplit);
        assertThat(
                        source.<Integer>ask(session ->
                                session.search(upTo(1499).withQuery(incident.affectedQuery()), 500)
                                        .size()))
                .isEqualTo(80);
    }

    @ParameterizedTest
    @CsvSource({"200, 1, true", "200, 4, false", "404, 1, false"})
    void aServiceAnswersOnlyIfItsCallsSucceedAsOftenAsUsual(
            String status, int every, boolean answers) throws Exception {
        Call unanswered =
                client("web", 5).with("server.address", "orders").with("http.status_code", status);
        Call answered = client("web", 1, server("orders", 4)).with("server.address", "orders").ok();
        for (int second = 0; second < 1200; second++) {
            source.add(
                    START + second,
                    1,
                    second < 900
                            ? server("web", 5, answered)
                            : second % every == 0
                                    ? server("web", 5, unanswered).ok()
                                    : server("web", 5));
        }

        String said =
                incidentsAt(1199).stream()
                        .map(one -> one.description().title() + one.consequences())
                        .toList()
                        .toString();

        assertThat(said).contains("orders");
        assertThat(said.contains("orders answers, but sends no spans")).as(said).isEqualTo(answers);
    }

    @Test
    void missingSpansAreNoConsequenceOfASlowCaller() throws Exception {
        Call answered = client("web", 1, server("orders", 4)).with("server.address", "orders").ok();
        add(
                1200,
                second ->
                        second < 900
                                ? server("web", 5, answered)
                                : server(
                                        "web",
                                        900,
                                        client("web", 5).with("server.address", "orders").ok()));

        assertThat(incidentsAt(1199))
                .extracting(Incident::kind, Incident::severity, one -> one.description().title())
                .containsExactlyInAnyOrder(
                        tuple(IncidentKind.SLOWER, Severity.WARNING, "web is slow in its own code"),
                        tuple(
                                IncidentKind.FEWER_CALLS,
                                Severity.WARNING,
                                "orders answers, but sends no spans"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCallThatHasLostItsContextIsNoGain(boolean isStillMade) throws Exception {
        Call quote = client("web", 1, server("worker", 50)).with("server.address", "worker");
        source.add(START, 100, server("web", 5, quote))
                .add(START + 600, 100, server("web", 5))
                .add(START + 600, isStillMade ? 100 : 0, quote);

        Finding fewer =
                changes("{ name = `serve` && nestedSetParent < 0 }", false).findings().stream()
                        .filter(one -> one.kind().equals("fewer_calls"))
                        .findFirst()
                        .orElseThrow();

        assertThat(fewer.text().contains("lost their context")).isEqualTo(isStillMade);
        assertThat(fewer.deltaMs() < 0).isEqualTo(!isStillMade);
    }

    @Test
    void cluesComeOnlyFromTheCallsOfTheFinding() throws Exception {
        for (int second = 0; second < 1200; second += 5) {
            boolean isSlow = second >= 600 && second % 2 == 0;
            Call quote =
                    post("worker", isSlow ? 400 : 5, "/quote")
                            .with("plan", isSlow ? "gold" : "basic");
            source.add(
                    START + second,
                    1,
                    server("web", 1, post("orders", 500, "/orders"), quote).named("checkout"));
            source.add(
                    START + second,
                    1,
                    server("web", 1, post("worker", 900, "/turn")).named("chat"));
        }

        assertThat(changes("{ name = `checkout` }", false).findings().getFirst().shared())
                .extracting(ErrorImpact.Field::key, field -> field.values().getFirst().share())
                .containsExactly(tuple("span.plan", 1.0));
    }

    @Test
    void attributesThatDoNotFitIntoMemoryAreComparedInASmallerSample() throws Exception {
        source.withAnswerBytes(4 << 20);
        for (int second = 0; second < 1200; second++) {
            Call step =
                    client("web", second < 600 ? 1 : 30)
                            .with("plan", second < 600 ? "basic" : "gold")
                            .with("note", "x".repeat(300) + random.nextInt());
            source.add(
                    START + second,
                    1,
                    server("web", 1, Collections.nCopies(20, step).toArray(Call[]::new)));
        }

        assertThat(changes("", true).attributes())
                .extracting(ErrorImpact.Field::key)
                .contains("span.plan");
    }

    private static Call post(String host, double millis, String path) {
        return client("web", millis)
                .named("POST")
                .with("server.address", host)
                .with("url.path", path);
    }

    private static Call toBank() {
        return client("web", 5).with("server.address", "bank");
    }

    private static Call cached(double millis, String error) {
        return server("web", 5, client("web", millis).with("db.system", "redis").failing(error))
                .failing(error.isEmpty() ? "" : "500");
    }

    private void add(int seconds, IntFunction<Call> request) {
        for (int second = 0; second < seconds; second++) {
            source.add(START + second, 1, request.apply(second));
        }
    }

    private static Instant at(int second) {
        return Instant.ofEpochSecond(START + second);
    }

    private static DiagnosisFilter upTo(int second) {
        return DiagnosisFilter.of("", START, START + second);
    }

    private List<Incident> incidentsAt(int now) throws Exception {
        return source.ask(at(now), session -> IncidentFinder.find(session, upTo(now), Set.of()))
                .incidents();
    }

    private List<Incident> withId(String id) throws Exception {
        return source.ask(
                        at(1499),
                        session ->
                                IncidentFinder.withId(
                                        session,
                                        "",
                                        IncidentId.parse(id).orElseThrow(),
                                        Set.of(IncidentFinder.Detail.values())))
                .incidents();
    }

    private ChangeReport changes(String query, boolean withAttributes) throws Exception {
        DiagnosisFilter current = DiagnosisFilter.of(query, START + 600, START + 1199);
        return source.ask(session ->
                SpanSource.changes(
                        session, current, current.during(START, START + 599), withAttributes));
    }
}
