package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.incident.IncidentFinder;
import io.tempo.querier.diagnosis.incident.IncidentKind;
import io.tempo.querier.diagnosis.incident.IncidentReport.Incident;
import io.tempo.querier.diagnosis.incident.Severity;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Instant;
import java.util.List;
import java.util.Set;

/** A stream is not timed, and its regular end is no failure. Calls that hang still fail. */
class StreamsTest {

    private static final long START = 1200;
    private static final int MINUTES = 90;
    private static final int TEN_MINUTES = 600_000;
    private static final String OK = "0";
    private static final String DEADLINE_EXCEEDED = "4";
    private static final String INTERNAL = "13";
    private static final String UNAVAILABLE = "14";

    private final SpanSource source = new SpanSource().inBlocks(_ -> 0);

    @ParameterizedTest
    @ValueSource(strings = {DEADLINE_EXCEEDED, UNAVAILABLE})
    void aStreamThatHasAlwaysEndedAlikeIsNoIncident(String code) throws Exception {
        add(0, 80, 2, rpc(TEN_MINUTES, code));

        assertThat(incidents()).isEmpty();
    }

    @Test
    void aStreamBelowASpanOfItsOwnIsNoIncident() throws Exception {
        Call watch = server("shop", 1, rpc(TEN_MINUTES, DEADLINE_EXCEEDED)).named("watch flags");
        add(
                0,
                80,
                2,
                watch.with(span -> span.setKind(SpanKind.SPAN_KIND_INTERNAL)).failing("ended"));

        assertThat(incidents()).isEmpty();
    }

    @Test
    void aNewStreamWhoseShorterConnectionsEndFirstIsNoIncident() throws Exception {
        add(0, 87, 3, rpc(180_000, OK));
        add(0, 50, 20, rpc(4 * TEN_MINUTES, DEADLINE_EXCEEDED));

        assertThat(incidents()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 40})
    void callsThatWereShortAndNowReachTheirDeadlineAreCritical(int healthyMinutes)
            throws Exception {
        add(0, healthyMinutes, 2, rpc(20, OK));
        add(healthyMinutes, 80, 2, rpc(TEN_MINUTES, DEADLINE_EXCEEDED));

        assertThat(incidents()).extracting(Incident::severity).contains(Severity.CRITICAL);
    }

    @Test
    void callsThatHaveAlwaysReachedAShortDeadlineAreCritical() throws Exception {
        add(0, MINUTES, 2, rpc(60_000, DEADLINE_EXCEEDED));

        assertThat(incidents()).extracting(Incident::severity).containsExactly(Severity.CRITICAL);
    }

    @ParameterizedTest
    @ValueSource(strings = {DEADLINE_EXCEEDED, UNAVAILABLE})
    void aStreamThatNowFailsSoonAfterOpeningIsCritical(String code) throws Exception {
        add(0, 60, 2, rpc(TEN_MINUTES, DEADLINE_EXCEEDED));
        add(70, MINUTES, 6, rpc(2000, code));

        assertThat(incidents())
                .singleElement()
                .satisfies(one -> {
                    assertThat(one.severity()).isEqualTo(Severity.CRITICAL);
                    assertThat(one.kind()).isEqualTo(IncidentKind.ERRORS);
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {INTERNAL, DEADLINE_EXCEEDED})
    void longRpcsThatUsedToSucceedAndNowAllFailAreCritical(String code) throws Exception {
        add(0, 50, 2, rpc(TEN_MINUTES, OK));
        add(50, 80, 2, rpc(TEN_MINUTES, code));

        assertThat(incidents()).extracting(Incident::severity).containsExactly(Severity.CRITICAL);
    }

    @Test
    void longRequestsThatAreNoRpcsStillFail() throws Exception {
        add(
                0,
                80,
                2,
                server("shop", TEN_MINUTES).named("GET /export").failing("deadline exceeded"));

        assertThat(incidents()).extracting(Incident::severity).containsExactly(Severity.CRITICAL);
    }

    @ParameterizedTest
    @ValueSource(strings = {"101", "200"})
    void onlyAnUpgradedConnectionMayLastLonger(String status) throws Exception {
        add(0, 40, 6, chat(2000, status));
        add(40, MINUTES, 6, chat(40_000, status));

        assertThat(incidents()).hasSize(status.equals("101") ? 0 : 1);
    }

    @Test
    void upgradedConnectionsThatBreakAtOnceAreCritical() throws Exception {
        add(0, 60, 6, chat(TEN_MINUTES, "101").failing("idle"));
        add(70, MINUTES, 6, chat(50, "101").failing("no session store"));

        assertThat(incidents())
                .singleElement()
                .satisfies(one -> {
                    assertThat(one.severity()).isEqualTo(Severity.CRITICAL);
                    assertThat(one.description().title()).contains("no session store");
                });
    }

    private static Call rpc(int millis, String code) {
        Call served = server("flags", millis).named("flags.Flags/Watch").with("rpc.system", "grpc");
        return client("shop", 1, served)
                .named("flags.Flags/Watch")
                .with("rpc.system", "grpc")
                .with("rpc.grpc.status_code", code);
    }

    private static Call chat(int millis, String status) {
        return server("shop", millis).named("GET /chat").with("http.status_code", status);
    }

    /** Adds requests that begin in each of some minutes. */
    private void add(int from, int to, int perMinute, Call root) {
        for (int minute = from; minute < to; minute++) {
            source.add(START + 60L * minute, perMinute, root);
        }
    }

    private List<Incident> incidents() throws Exception {
        long end = START + 60L * MINUTES;
        return source.ask(
                        Instant.ofEpochSecond(end),
                        traces ->
                                IncidentFinder.find(
                                        traces, DiagnosisFilter.of("", START, end - 1), Set.of()))
                .incidents();
    }
}
