package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.errors.ErrorImpact;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.map.ServiceMap;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The diagnosis of a query that finds many traces. Rare calls fail with an error that is frequent,
 * so a sample of that error does not have them.
 */
class RareFailuresTest {
    private static final long NOW = 1100;
    private static final SpanSource SOURCE = new SpanSource();

    @BeforeAll
    static void store() {
        Call stock = server("stock", 1);
        Call locked = stock.failing("locked");
        Call deadlock = client("web", 1).with("db.system", "postgresql").failing("deadlock");
        SOURCE.add(NOW, 8000, request("paid", stock))
                .add(NOW, 4000, request("paid", locked))
                .add(NOW, 2000, request("paid", handling("cart", stock)))
                .add(NOW, 1, request("paid", handling("cart", locked)).named("late"))
                .add(NOW, 500, request("paid", handling("cart", stock)).named("late"))
                .add(NOW, 2000, request("free", handling("wishes", locked)))
                .add(NOW, 2000, request("paid", handling("wishes", stock)))
                .add(NOW, 2, request("paid", handling("wishes", locked)))
                .add(NOW, 2000, request("paid", handling("gifts", stock)))
                .add(NOW, 3000, server("web", 1, deadlock).ok().with("plan", "free"))
                .add(NOW, 3, server("web", 1, deadlock).ok().with("plan", "paid"))
                .add(NOW, 1, request("free", handling("gifts", locked)));
        // Some roots, which have the plan, are in another block than the rest of their traces.
        SOURCE.inBlocks(one -> one.getScopeSpans(0).getSpans(0).getName().equals("late") ? 1 : 0);
    }

    private static Call request(String plan, Call callee) {
        return server("web", 1, client("web", 1, callee).ok()).ok().with("plan", plan);
    }

    private static Call handling(String service, Call callee) {
        return server(service, 1, client(service, 1, callee).ok()).ok();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{ span.plan = `paid` }",
                "{ span.plan = `paid` } >> { resource.service.name = `stock` }"
            })
    void eachConnectionWithFailuresShowsThemAndNoOtherDoes(String query) throws Exception {
        ServiceMap map = SOURCE.map(DiagnosisFilter.of(query, NOW - 1, NOW + 99));

        assertThat(map.edges())
                .filteredOn(edge -> !edge.from().equals("service:web"))
                .extracting(ServiceMap.Edge::from, ServiceMap.Edge::to, ServiceMap.Edge::failed)
                .containsExactly(
                        tuple("service:wishes", "service:stock", 2L),
                        tuple("service:cart", "service:stock", 1L),
                        tuple("service:gifts", "service:stock", 0L));
    }

    @Test
    void rareDatabaseFailuresShowAmongTheCallersOtherFailures() throws Exception {
        ServiceMap map =
                SOURCE.map(DiagnosisFilter.of("{ span.plan = `paid` }", NOW - 1, NOW + 99));

        assertThat(map.edges())
                .filteredOn(edge -> edge.to().startsWith("database:"))
                .extracting(ServiceMap.Edge::failed)
                .containsExactly(3L);
    }

    @Test
    void anErrorThatIsFrequentOnlyInOtherTracesIsListed() throws Exception {
        DiagnosisFilter paid = DiagnosisFilter.of("{ span.plan = `paid` }", NOW - 1, NOW + 99);

        ErrorReport errors = SOURCE.ask(traces -> ErrorReportBuilder.report(traces, paid, 10));

        assertThat(errors.groups())
                .extracting(ErrorReport.Group::message)
                .containsExactly("locked", "deadlock");
        String id = errors.groups().getLast().id();
        ErrorImpact impact =
                SOURCE.ask(traces -> ErrorReportBuilder.impact(traces, paid, 10, id)).orElseThrow();
        assertThat(impact.text()).startsWith("3 requests");
        assertThat(impact.sample().traces()).isEqualTo(3);
    }

    @Test
    void anOperatorBetweenPipelinesIsNoSyntaxError() throws Exception {
        String query =
                "({ span.plan = `paid` } | count() > 0) && ({ kind = client } | count() > 1)";

        assertThat(SOURCE.map(DiagnosisFilter.of(query, NOW - 1, NOW + 99)).edges()).isNotEmpty();
    }
}
