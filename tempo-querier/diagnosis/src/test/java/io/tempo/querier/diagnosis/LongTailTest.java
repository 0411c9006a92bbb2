package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;

import io.tempo.core.otlp.KeyValues;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.map.ServiceMap;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import java.util.Random;

/**
 * The diagnosis of a system with 500 routes, most of them rare, each of which fails now and then.
 * Its calls name no address, and some spans of the callees are in another block. In the third of
 * three minutes, the stock service fails.
 */
class LongTailTest {

    private static final int ROUTES = 500;
    private static final int SERVICES = 6;
    private static final long QUIET = 1100;
    private static final long OUTAGE = 1200;
    private static final SpanSource SOURCE = new SpanSource();

    /** Of the last minute. */
    private static final Multiset<String> TRUTH = HashMultiset.create();

    @BeforeAll
    static void store() {
        Random random = new Random(7);
        for (long second : new long[] {1000, QUIET, OUTAGE}) {
            TRUTH.clear();
            for (int request = 0; request < 12_000; request++) {
                int route = (int) Math.pow(ROUTES, random.nextDouble());
                String service = "shop" + route % SERVICES;
                String tenant = random.nextInt(3) == 0 ? "acme" : "other";
                boolean locked = second == OUTAGE && random.nextInt(25) == 0;
                String error = locked ? "upstream" : random.nextInt(30) == 0 ? "disk full" : "";
                Call stock = server("stock", 1).failing(locked ? "locked" : "");
                Call handler = server(service, 1, stock).named("do " + word(route)).failing(error);
                SOURCE.add(
                        second + random.nextInt(60),
                        1,
                        server("web", 1, client("web", 1, handler).failing(error))
                                .named("GET /" + word(route))
                                .failing(error)
                                .with("tenant", tenant));
                TRUTH.add("requests");
                TRUTH.add("failed", error.isEmpty() ? 0 : 1);
                TRUTH.add("failed in service:" + service, error.isEmpty() ? 0 : 1);
                TRUTH.add("locked for " + tenant, locked ? 1 : 0);
            }
        }
        SOURCE.inBlocks(one ->
                KeyValues.text(one.getResource().getAttributesList(), "service.name")
                                        .startsWith("shop")
                                && random.nextInt(20) == 0
                        ? 1
                        : 0);
    }

    private static String word(int number) {
        return "" + (char) ('a' + number / 26) + (char) ('a' + number % 26) + "x";
    }

    private static DiagnosisFilter minute(long second) {
        return DiagnosisFilter.of("", second - 1, second + 98);
    }

    private static ChangeReport changes(DiagnosisFilter range) throws Exception {
        DiagnosisFilter before = range.during(range.startSeconds() - 100, range.endSeconds() - 100);
        return SOURCE.ask(traces -> SpanSource.changes(traces, range, before, false));
    }

    @Test
    void nothingChangesBetweenQuietTimes() throws Exception {
        assertThat(changes(minute(QUIET)).findings()).isEmpty();
        assertThat(changes(DiagnosisFilter.of("", QUIET, QUIET + 29)).findings()).isEmpty();
    }

    @Test
    void theOutageIsTheOnlyChange() throws Exception {
        ChangeReport changes = changes(minute(OUTAGE));

        assertThat(changes.findings())
                .extracting(ChangeReport.Finding::text)
                .singleElement()
                .asString()
                .startsWith("stock serve: 0% → ");
        assertThat(changes.current().failedShare())
                .isCloseTo(
                        (double) TRUTH.count("failed") / TRUTH.count("requests"),
                        withinPercentage(10));
    }

    @Test
    void aQueryHasItsShareOfTheLargestError() throws Exception {
        DiagnosisFilter acme = minute(OUTAGE).withQuery("{ span.tenant = `acme` }");

        ErrorReport.Group locked =
                SOURCE.ask(traces -> ErrorReportBuilder.report(traces, acme, 10))
                        .groups()
                        .getFirst();

        assertThat(locked.message()).isEqualTo("locked");
        assertThat(locked.estimated()).isFalse();
        assertThat(locked.requests()).isEqualTo(TRUTH.count("locked for acme"));
    }

    @Test
    void theMapInventsNoServiceAndCountsItsFailures() throws Exception {
        ServiceMap map = SOURCE.map(minute(OUTAGE));

        assertThat(map.nodes()).hasSize(SERVICES + 2);
        assertThat(map.edges())
                .filteredOn(edge -> edge.from().equals("service:web"))
                .hasSize(SERVICES)
                .allMatch(edge ->
                        !edge.estimated()
                                && edge.failed() == TRUTH.count("failed in " + edge.to()));
    }
}
