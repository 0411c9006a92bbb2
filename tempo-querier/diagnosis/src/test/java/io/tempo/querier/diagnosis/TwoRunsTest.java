package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.changes.ChangeAnalyzer;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.map.ServiceMap;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.function.IntFunction;

/** A developer restarts an application, and sends each of its runs a few requests. */
class TwoRunsTest {

    private static final long BEFORE = 1000;
    private static final long NOW = 2000;
    private static final String NAMES = "select name from customers where id = ?";
    private static final Call PAGE = server("web", 5);

    /** Spreads the requests of each run over a minute. */
    private static SpanSource runs(List<Call> before, List<Call> now) {
        SpanSource source = new SpanSource();
        for (int i = 0; i < before.size(); i++) {
            source.add(BEFORE + 10L * i, 1, before.get(i));
        }
        for (int i = 0; i < now.size(); i++) {
            source.add(NOW + 10L * i, 1, now.get(i));
        }
        return source;
    }

    private static ChangeReport changes(SpanSource source, boolean ofRuns) throws Exception {
        DiagnosisFilter now = DiagnosisFilter.of("", NOW, NOW + 99);
        DiagnosisFilter before = DiagnosisFilter.of("", BEFORE, BEFORE + 99);
        return source.ask(session ->
                (ofRuns
                                ? ChangeAnalyzer.betweenRuns(session, now, before)
                                : ChangeAnalyzer.between(session, now, before))
                        .quickReport());
    }

    private static List<String> findings(List<Call> before, List<Call> now) throws Exception {
        return changes(runs(before, now), true).findings().stream()
                .map(ChangeReport.Finding::text)
                .toList();
    }

    private static List<Call> thrice(Call request) {
        return Collections.nCopies(3, request);
    }

    private static String database(int number) {
        return new UUID(number, number).toString();
    }

    private static Call query(String service, String database) {
        return client(service, 1)
                .with("db.system", "h2")
                .with("db.name", database)
                .with("db.statement", NAMES);
    }

    private static Call page(int queries, String database) {
        return server(
                "web",
                5,
                Collections.nCopies(queries, query("web", database)).toArray(Call[]::new));
    }

    private static Call page(int queries) {
        return page(queries, "shop");
    }

    private static List<String> databasesOf(SpanSource source) throws Exception {
        return source.map(DiagnosisFilter.of("", BEFORE, NOW + 99)).nodes().stream()
                .filter(node -> node.kind().equals("database"))
                .map(ServiceMap.Node::name)
                .toList();
    }

    @Test
    void aConstantChangeOfCallsIsAFindingOnlyBetweenRuns() throws Exception {
        assertThat(findings(thrice(page(1, database(1))), thrice(page(26, database(2)))))
                .containsExactly("web " + NAMES + " to h2database <id>: 1 → 26 calls, +25 ms");
        assertThat(findings(thrice(page(1)), List.of(page(6), page(26), page(12)))).hasSize(1);
        assertThat(changes(runs(thrice(page(1)), thrice(page(26))), false).findings()).isEmpty();
    }

    @Test
    void aColdCacheVaryingDataAndEarlyExitsAreNotAConstantChange() throws Exception {
        assertThat(findings(thrice(page(0)), List.of(page(9), page(0), page(0)))).isEmpty();
        assertThat(findings(List.of(page(2), page(3), page(4)), List.of(page(5), page(7), page(9))))
                .isEmpty();
        assertThat(findings(thrice(page(2)), thrice(page(0).with("http.status_code", "401"))))
                .containsExactly("web serve: 0% → 100% refused");
        assertThat(findings(List.of(page(1)), List.of(page(4)))).isEmpty();
    }

    @Test
    void oneNewErrorIsAFindingEvenBesideAnOldOne() throws Exception {
        Call old = PAGE.failing("disk full");
        Call broken = PAGE.failing("coupon is null");
        SpanSource source = runs(List.of(PAGE, PAGE, old), List.of(PAGE, broken, old));
        assertThat(changes(source, true).findings())
                .map(one -> one.text() + " | " + one.message())
                .containsExactly("web serve: new error in 1 of 3 requests | coupon is null");
        assertThat(changes(source, false).findings()).isEmpty();
    }

    @Test
    void aKnownErrorARefusalAndACancellationAreNotNewErrors() throws Exception {
        List<Call> before = List.of(PAGE, PAGE, PAGE, PAGE.named("other").failing("no order 17"));
        for (Call request :
                List.of(
                        PAGE.failing("no order 52"),
                        PAGE.with("http.status_code", "404"),
                        PAGE.failing("gone").with("http.status_code", "499"),
                        client("web", 1).failing("the pool cannot connect"))) {
            assertThat(findings(before, List.of(PAGE, PAGE, request))).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"401", "404"})
    void aRouteThatBeginsToRefuseEveryRequestIsAFindingAndSoIsItsFix(String code) throws Exception {
        Call route = PAGE.with("http.route", "/cart");
        Call refused = route.with("http.status_code", code);
        ChangeReport report = changes(runs(thrice(route.ok()), thrice(refused)), true);
        assertThat(report.findings())
                .map(one -> one.text() + " | " + one.message())
                .containsExactly("web serve: 0% → 100% refused | HTTP " + code);
        assertThat(findings(thrice(refused), thrice(route.ok())))
                .containsExactly("web serve: 100% → 0% refused");
        assertThat(findings(thrice(refused), thrice(refused))).isEmpty();
    }

    @Test
    void refusalsWithoutARouteAreAFindingOnlyForTheRouteOfTheirPath() throws Exception {
        Call cart = PAGE.named("GET /carts/{id}").with("http.route", "/carts/{id}").ok();
        Call home = PAGE.named("GET /").with("http.route", "/").ok();
        Call icon = unrouted("404", "url.path", "/favicon.ico");
        Call gone = unrouted("404", "url.path", "/carts/7");
        List<Call> before = List.of(cart, cart, cart, home, icon);
        for (Call refused :
                List.of(
                        gone,
                        unrouted("401", "http.target", "/carts/7/?next=/a"),
                        unrouted("404", "http.url", "http://shop:80/carts/8"))) {
            assertThat(findings(before, List.of(icon, refused, refused)))
                    .containsExactly(
                            "web GET /carts/{id}: 3 → 0 requests, while 2 for its path were"
                                    + " refused without a route");
        }
        assertThat(findings(before, List.of(cart, gone, gone, gone))).isEmpty();
        assertThat(findings(before, List.of(PAGE, gone))).isEmpty();
        // Nobody has visited the routes, and a browser or a scanner asks for something else.
        Call scan = unrouted("404", "url.path", "/carts/7/.env");
        assertThat(findings(before, List.of(PAGE, icon, icon, icon, scan, scan))).isEmpty();
    }

    private static Call unrouted(String code, String key, String path) {
        return PAGE.named("GET").with("http.status_code", code).with(key, path);
    }

    @Test
    void theInstanceIsNoDifferenceBetweenRuns() throws Exception {
        SpanSource source =
                new SpanSource()
                        .add(BEFORE, 30, PAGE.inProcess("a").inVersion("1"))
                        .add(NOW, 30, server("web", 500).inProcess("b").inVersion("2"));
        DiagnosisFilter all = DiagnosisFilter.of("", BEFORE, NOW + 99);
        ChangeReport report =
                source.ask(session ->
                        ChangeAnalyzer.betweenLastRuns(session, all, all).report(true, false));
        assertThat(report.attributes())
                .isNotEmpty()
                .allMatch(field -> field.key().endsWith("service.version"));
    }

    private static Call select(String table, double millis) {
        return client("web", millis)
                .with("db.system", "h2")
                .with("db.statement", "select name from " + table);
    }

    @Test
    void aQueryThatBecomesManyTimesSlowerIsAFinding() throws Exception {
        IntFunction<Call> taking = millis -> server("web", 5, select("plans", millis));
        List<Call> before = List.of(taking.apply(140), taking.apply(5), taking.apply(5));
        assertThat(findings(before, thrice(taking.apply(77))))
                .singleElement()
                .asString()
                .contains("from plans", "5 ms → 77 ms");
        assertThat(findings(before, thrice(taking.apply(20)))).isEmpty();
    }

    @Test
    void aQueryThatReplacesAnotherIsNoFindingUnlessItIsFarSlower() throws Exception {
        List<Call> calls = new ArrayList<>(Collections.nCopies(20, select("pets", 0.4)));
        calls.add(select("owners", 17));
        Call separate = server("web", 30, calls.toArray(Call[]::new));
        IntFunction<Call> joined = millis -> server("web", 30, select("owners_with_pets", millis));
        assertThat(findings(thrice(joined.apply(28)), thrice(separate)))
                .singleElement()
                .asString()
                .contains("from pets", "0 → 20 calls");
        assertThat(findings(thrice(separate), thrice(joined.apply(28))))
                .singleElement()
                .asString()
                .contains("from pets", "20 → 0 calls");
        assertThat(findings(thrice(separate), thrice(joined.apply(900))).getFirst())
                .contains("owners_with_pets", "0 → 1 calls");
    }

    @Test
    void aRareErrorAmongManyRequestsIsNoFinding() throws Exception {
        SpanSource source =
                new SpanSource()
                        .add(BEFORE, 101, PAGE)
                        .add(NOW, 101, PAGE)
                        .add(NOW, 1, PAGE.failing("reset by peer"));
        assertThat(changes(source, true).findings()).isEmpty();
    }

    private static List<String> errorsOf(ChangeReport report) {
        return report.errors().stream()
                .map(one -> one.kind() + " " + one.message() + ": " + one.text())
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"159, 160", "5999, about 6000"})
    void newAndGoneErrorsAreListedAtAnySizeButAreNoFindings(int good, String all) throws Exception {
        SpanSource source =
                new SpanSource()
                        .add(BEFORE, good, PAGE)
                        .add(BEFORE, 1, PAGE.failing("disk full"))
                        .add(NOW, good, PAGE)
                        .add(NOW, 1, PAGE.failing("no coupon"));
        ChangeReport report = changes(source, true);
        assertThat(errorsOf(report))
                .containsExactly(
                        "new no coupon: 0 of %1$s → 1 of %1$s requests".formatted(all),
                        "gone disk full: 1 of %1$s → 0 of %1$s requests".formatted(all));
        assertThat(report.findings()).isEmpty();
        assertThat(report.warnings()).anyMatch(text -> text.contains("more than 100 requests"));
        assertThat(changes(source, false).errors()).isEmpty();
    }

    @Test
    void aSignificantNewErrorIsOneFindingWithItsCounts() throws Exception {
        ChangeReport report =
                changes(
                        new SpanSource()
                                .add(BEFORE, 160, PAGE)
                                .add(NOW, 160, PAGE.failing("no order 7")),
                        true);
        assertThat(report.findings().getFirst().text())
                .endsWith("new error: 0 of 160 → 160 of 160 requests");
        assertThat(report.errors()).singleElement().matches(ChangeReport.ChangedError::inFindings);
    }

    @Test
    void anErrorIsNotGoneUnlessItsOperationSucceededAndAllTracesAreStored() throws Exception {
        Call query = query("web", "shop");
        List<Call> before = thrice(server("web", 5, query.failing("deadlock")).failing("500"));
        assertThat(errorsOf(changes(runs(before, thrice(page(1))), true)))
                .containsExactly("gone deadlock: 3 of 3 → 0 of 3 requests");
        for (Call request :
                List.of(
                        page(0),
                        page(0).with("http.status_code", "401"),
                        page(1).named("other"),
                        server("web", 5, query.failing("no connection")),
                        page(1).sampled())) {
            ChangeReport report = changes(runs(before, thrice(request)), true);
            assertThat(errorsOf(report)).noneMatch(text -> text.startsWith("gone"));
            assertThat(report.warnings()).anyMatch(text -> text.startsWith("1 error"));
        }
    }

    @Test
    void theErrorOfACorrectedStatementIsGone() throws Exception {
        Call wrong =
                client("web", 1)
                        .with("db.system", "h2")
                        .with("db.name", "shop")
                        .with("db.statement", "select nam from customers")
                        .failing("no column");
        assertThat(
                        errorsOf(
                                changes(
                                        runs(
                                                thrice(server("web", 5, wrong).failing("500")),
                                                thrice(page(1))),
                                        true)))
                .containsExactly("gone no column: 3 of 3 → 0 of 3 requests");
    }

    @Test
    void theEndOfASlowdownIsFoundDespiteAColdStart() throws Exception {
        assertThat(findings(thrice(server("web", 805)), List.of(server("web", 900), PAGE, PAGE)))
                .containsExactly("web serve: 805 ms → 5 ms");
    }

    @ParameterizedTest
    @CsvSource({"12, 50", "12, 500", "60, 50"})
    void aSlowdownOfAFewColdRequestsIsAFindingWithAWarning(int requests, int millis)
            throws Exception {
        ChangeReport report =
                changes(
                        new SpanSource()
                                .add(BEFORE, 160, PAGE)
                                .add(NOW, requests, server("web", millis)),
                        true);
        assertThat(report.findings()).hasSize(1);
        assertThat(report.warnings().toString().contains("warming up")).isEqualTo(requests == 12);
    }

    @Test
    void aRareErrorAmongManyInternalRootsIsNoFinding() throws Exception {
        Call task = PAGE.with(span -> span.setKind(SpanKind.SPAN_KIND_INTERNAL));
        Call failed = task.failing("reset by peer");
        assertThat(findings(thrice(task), List.of(task, task, failed))).hasSize(1);
        SpanSource source =
                new SpanSource().add(BEFORE, 101, task).add(NOW, 101, task).add(NOW, 1, failed);
        assertThat(changes(source, true).findings()).isEmpty();
    }

    @Test
    void theRunsOfAJobDoNotCountAsManyRequests() throws Exception {
        Call job = PAGE.named("job").with(span -> span.setKind(SpanKind.SPAN_KIND_INTERNAL));
        SpanSource source = runs(thrice(page(1)), thrice(page(26)));
        source.add(BEFORE, 200, job).add(NOW, 200, job);
        assertThat(changes(source, true).findings()).hasSize(1);
    }

    @Test
    void aSlowCallIsFoundDespiteAColdStartButAWarmUpIsNot() throws Exception {
        IntFunction<Call> taking = millis -> server("web", millis);
        List<Call> before = List.of(taking.apply(900), PAGE, PAGE, PAGE);
        assertThat(findings(before, thrice(taking.apply(805))))
                .containsExactly("web serve: 5 ms → 805 ms");
        assertThat(findings(before, List.of(taking.apply(2500), taking.apply(200), PAGE)))
                .isEmpty();
        assertThat(findings(before, thrice(taking.apply(60)))).isEmpty();
    }

    @Test
    void aRestartAloneIsNoFindingAndItsStatementsAreNotRequests() throws Exception {
        SpanSource source =
                runs(thrice(page(1, database(1))), List.of())
                        .add(BEFORE + 30, 52, query("web", database(2)))
                        .add(NOW, 90, page(1, database(2)));
        ChangeReport report = changes(source, true);
        assertThat(report.findings()).isEmpty();
        assertThat(report.baseline().sample().total()).isEqualTo(3);
        assertThat(report.baseline().medianMs()).isBetween(5.9, 6.1);
        assertThat(databasesOf(source)).containsExactly("h2database <id>");
    }

    @Test
    void eachServiceKeepsItsOwnRestartedDatabase() throws Exception {
        SpanSource source =
                runs(
                        List.of(
                                page(1, database(1)),
                                server("stock", 5, query("stock", database(2)))),
                        List.of(
                                page(1, database(3)),
                                server("stock", 5, query("stock", database(4)))));
        assertThat(databasesOf(source))
                .containsExactly("h2database <id> of stock", "h2database <id> of web");
    }

    @Test
    void databasesOfTenantsOfOneRequestOrOfOtherNamesStayApart() throws Exception {
        Call first = page(1, database(1));
        Call second = page(1, database(2));
        Call both = server("web", 5, query("web", database(1)), query("web", database(2)));
        IntFunction<Call> onHost =
                host ->
                        server(
                                "web",
                                5,
                                query("web", "shop")
                                        .with("server.address", database(host) + ".example"));
        for (SpanSource source :
                List.of(
                        runs(List.of(first, second), List.of(first, second)),
                        runs(List.of(both), List.of(both)),
                        runs(
                                List.of(page(1, "live_" + database(1))),
                                List.of(page(1, "test_" + database(2)))),
                        runs(List.of(onHost.apply(1)), List.of(onHost.apply(2))))) {
            assertThat(databasesOf(source)).hasSize(2).noneMatch(name -> name.contains("<id>"));
            assertThat(changes(source, true).tree())
                    .noneMatch(node -> node.peer().contains("<id>"));
        }
    }
}
