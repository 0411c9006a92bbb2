package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;

import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.incident.IncidentFinder;
import io.tempo.querier.diagnosis.incident.IncidentReport.Incident;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.Arrays;
import java.util.Set;

/** The incident of an N+1 query names the statement that is repeated. */
class RepeatedQueryTest {

    private static final long START = 36_000;
    private static final int MINUTES = 12;
    private static final String PRICE = "select cents from prices where id = ?";

    private static Call query(String statement, double millis) {
        return client("cart", millis)
                .with("db.system", "postgresql")
                .with("db.name", "shop")
                .with("db.statement", statement);
    }

    private static Call cart(int prices) {
        Call[] queries = new Call[1 + prices];
        Arrays.fill(queries, query(PRICE, 3));
        queries[0] = query("select * from items where cart = ?", 80);
        return server("cart", 2, queries);
    }

    @Test
    void aSingleSlowerStatementIsNotNamedInsteadOfTheRepeatedOne() throws Exception {
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < MINUTES; minute++) {
            source.add(START + 60L * minute, 30, cart(minute < 8 ? 1 : 25));
        }
        DiagnosisFilter range = DiagnosisFilter.of("", START, START + 60 * MINUTES - 1);
        Incident incident =
                Iterables.getOnlyElement(
                        source.ask(
                                        Instant.ofEpochSecond(range.endSeconds() + 1),
                                        session ->
                                                IncidentFinder.findQuickly(
                                                        session, range, Set.of()))
                                .incidents());

        assertThat(incident.description().title()).isEqualTo("cart has an N+1 query: " + PRICE);
        assertThat(incident.description().figure())
                .isEqualTo("2 → 26 calls a request, 83 ms → 155 ms in these calls");
    }
}
