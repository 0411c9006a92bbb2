package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.RealTraffic.graphQl;
import static io.tempo.querier.diagnosis.RealTraffic.operation;
import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.incident.IncidentFinder;
import io.tempo.querier.diagnosis.incident.IncidentReport.Incident;
import io.tempo.querier.diagnosis.incident.Severity;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** A GraphQL operation names its request, and is judged as a route. */
class GraphQlTest {

    private static final long START = 1200;
    private static final int MINUTES = 30;
    private static final Call ITEMS = graphQl("query", "Items", "");

    private final SpanSource source = new SpanSource().inBlocks(_ -> 0);

    @Test
    void aRareOperationThatAlwaysFailsIsCritical() throws Exception {
        add(0, MINUTES, 70, ITEMS);
        add(0, 15, 2, graphQl("mutation", "Pay", ""));
        add(15, MINUTES, 2, graphQl("mutation", "Pay", "the bank is down"));

        assertThat(incidents())
                .singleElement()
                .satisfies(one -> {
                    assertThat(one.severity()).isEqualTo(Severity.CRITICAL);
                    assertThat(one.description().figure()).contains("100% of mutation Pay");
                });
    }

    @Test
    void aRareOperationThatBecomesSlowIsAWarning() throws Exception {
        add(0, MINUTES, 70, ITEMS);
        add(0, 15, 3, graphQl(operation("mutation", "Pay", 20)));
        add(15, MINUTES, 3, graphQl(operation("mutation", "Pay", 900)));

        assertThat(incidents()).extracting(Incident::severity).containsExactly(Severity.WARNING);
    }

    @Test
    void requestsThatFailBeforeTheirOperationAreComparedWithAllOfTheRoute() throws Exception {
        add(0, MINUTES, 70, ITEMS);
        add(0, MINUTES, 2, server("api", 1).named("POST /graphql").failing("bad token"));

        assertThat(incidents()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aFaultOfManyRareOperationsAlertsAmongOtherRoutes(boolean fails) throws Exception {
        add(0, MINUTES, 400, server("api", 5).named("GET /image"));
        for (int minute = 0; minute < MINUTES; minute++) {
            for (char name = 'a'; name < 'i'; name++) {
                boolean isBad = minute >= 25;
                Call own = operation("query", "Load" + name, isBad && !fails ? 900 : 20);
                add(minute, minute + 1, 1, graphQl(own.failing(isBad && fails ? "down" : "")));
            }
        }

        assertThat(incidents())
                .extracting(Incident::severity)
                .containsExactly(fails ? Severity.CRITICAL : Severity.WARNING);
    }

    @Test
    void aSlowdownOfOperationsThatAreTooRareForABaselineIsAWarning() throws Exception {
        for (int i = 0; i < 10 * MINUTES; i++) {
            String name = "Load" + (char) ('a' + i % 10) + (char) ('a' + i / 10 % 10);
            source.add(START + 6L * i, 1, graphQl(operation("query", name, i < 200 ? 20 : 900)));
        }

        assertThat(incidents())
                .singleElement()
                .satisfies(one -> {
                    assertThat(one.severity()).isEqualTo(Severity.WARNING);
                    assertThat(one.impact().requests()).isEqualTo(100);
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"graphql.execute", "graphql.execute_query", "GraphQL Operation"})
    void aSpanWithAGeneralNameIsNamedByItsOperation(String name) throws Exception {
        add(0, 1, 4, graphQl(operation("mutation", "Pay", 1).named(name).failing("no")));

        assertThat(failedRequests()).containsExactly("mutation Pay");
    }

    @Test
    void aFloodOfNamesAddsNoRoutes() throws Exception {
        Random random = new Random(1);
        for (int i = 0; i < 300; i++) {
            String name = "Load" + (char) ('a' + i % 26) + (char) ('a' + i / 26);
            source.add(START + random.nextInt(60), 1, graphQl("query", name, "").failing("down"));
        }
        add(0, 1, 5, graphQl("mutation", "Pay", "").failing("down"));

        assertThat(failedRequests()).containsExactly("POST /graphql", "mutation Pay");
    }

    @Test
    void aBatchOfOperationsKeepsItsRoute() throws Exception {
        add(
                0,
                1,
                4,
                graphQl(
                        operation("query", "Items", 9),
                        operation("mutation", "Pay", 1).failing("no")));

        assertThat(failedRequests()).containsExactly("POST /graphql");
    }

    @Test
    void aCallToAGraphQlServerDoesNotNameTheCallersRequest() throws Exception {
        Call call = client("web", 1, ITEMS).with("graphql.operation.type", "query");
        add(0, 1, 4, server("web", 1, call).named("GET /cart").failing("no"));

        assertThat(failedRequests()).containsExactly("GET /cart");
    }

    @Test
    void aJobThatRunsAnOperationKeepsItsName() throws Exception {
        Call job =
                ITEMS.named("warm cache").with(span -> span.setKind(SpanKind.SPAN_KIND_INTERNAL));
        add(0, 1, 4, job.failing("no"));

        assertThat(failedRequests()).containsExactly("warm cache");
    }

    private List<String> failedRequests() throws Exception {
        DiagnosisFilter all = DiagnosisFilter.of("", START, START + 100);
        return source.ask(traces -> ErrorReportBuilder.report(traces, all, 10)).groups().stream()
                .flatMap(group -> group.roots().stream())
                .map(ErrorReport.Root::operation)
                .toList();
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
