package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.SpanSource;
import io.tempo.querier.diagnosis.SpanSource.Call;

import org.junit.jupiter.api.Test;

import java.util.Collections;
import java.util.List;
import java.util.function.IntFunction;

/** Who is blamed, and what is no finding. */
class ChangeAnalyzerTest {

    private static final long BEFORE = 1000;
    private static final long NOW = 2000;

    /** A front service that calls three others, with the time between the services. */
    private static Call page(double self, double toA, double toB, double toC) {
        return server(
                "web",
                self,
                client("web", toA, server("a", 10)),
                client("web", toB, server("b", 10)),
                client("web", toC, server("c", 10)));
    }

    private static SpanSource usual(int count) {
        return new SpanSource().add(BEFORE, count, page(5, 1, 1, 1));
    }

    private static List<String> findings(Call before, Call now) throws Exception {
        return findings(new SpanSource().add(BEFORE, 20, before).add(NOW, 20, now));
    }

    private static List<String> findings(SpanSource source) throws Exception {
        return source
                .ask(traces ->
                        SpanSource.changes(
                                traces,
                                DiagnosisFilter.of("", NOW, NOW + 99),
                                DiagnosisFilter.of("", BEFORE, BEFORE + 99),
                                true))
                .findings()
                .stream()
                .map(finding -> finding.service() + " | " + finding.text())
                .toList();
    }

    @Test
    void theTimeBetweenTwoServicesIsTheFaultOfTheCallee() throws Exception {
        assertThat(findings(usual(20).add(NOW, 20, page(5, 1, 200, 1))))
                .containsExactly("b | web GET to b: 1 ms → 200 ms between the services");
    }

    @Test
    void aLongerWaitForMessagesOrALongerConnectionIsNoSlowdown() throws Exception {
        IntFunction<Call> waiting =
                millis ->
                        server(
                                "mail",
                                5,
                                client("mail", millis)
                                        .named("mails receive")
                                        .with("messaging.operation", "receive"));
        assertThat(findings(waiting.apply(100), waiting.apply(2000))).isEmpty();
        IntFunction<Call> chat = millis -> server("web", millis).with("http.status_code", "101");
        assertThat(findings(chat.apply(100), chat.apply(2000))).isEmpty();
        IntFunction<Call> working =
                millis -> server("mail", millis).with("messaging.operation", "process");
        assertThat(findings(working.apply(100), working.apply(2000))).hasSize(1);
    }

    @Test
    void theQueryOfAFindingHasOnlyTheCallsToItsPeer() throws Exception {
        Call bank = client("web", 1).with("server.address", "bank.example");
        Call mail = client("web", 1).with("server.address", "mail.example");
        Call toA = client("web", 1, server("a", 1));
        Call toB = client("web", 1, server("b", 1));
        SpanSource source =
                new SpanSource()
                        .add(BEFORE, 20, server("web", 5, bank, toA))
                        .add(BEFORE, 10, server("web", 5, mail, toB).named("other"))
                        .add(
                                NOW,
                                20,
                                server(
                                        "web",
                                        5,
                                        bank.failing("down"),
                                        client("web", 200, server("a", 1))))
                        .add(NOW, 10, server("web", 5, mail, toB).named("other"));
        ChangeReport report =
                source.ask(traces ->
                        SpanSource.changes(
                                traces,
                                DiagnosisFilter.of("", NOW, NOW + 99),
                                DiagnosisFilter.of("", BEFORE, BEFORE + 99),
                                false));
        assertThat(report.findings()).map(one -> source.count(one.query())).containsExactly(20, 20);
    }

    @Test
    void callerIsBlamedIfMostOfItsCallsOrItsOwnWorkAreSlow() throws Exception {
        assertThat(findings(usual(20).add(NOW, 20, page(5, 150, 200, 1))))
                .hasSize(2)
                .allMatch(finding -> finding.startsWith("web |"));
        assertThat(findings(usual(20).add(NOW, 20, page(90, 1, 200, 1))))
                .hasSize(2)
                .allMatch(finding -> finding.startsWith("web |"));
    }

    @Test
    void aFewCallsThatAreFarSlowerAreAFindingButOneOutlierIsNot() throws Exception {
        assertThat(findings(usual(4).add(NOW, 3, page(2000, 1, 1, 1)))).hasSize(1);
        assertThat(
                        findings(
                                usual(4).add(NOW, 2, page(5, 1, 1, 1))
                                        .add(NOW, 1, page(9000, 1, 1, 1))))
                .isEmpty();
    }

    @Test
    void aSlowMinorityIsFoundAlthoughTheMedianStays() throws Exception {
        assertThat(
                        findings(
                                usual(100)
                                        .add(NOW, 85, page(5, 1, 1, 1))
                                        .add(NOW, 15, page(500, 1, 1, 1))))
                .containsExactly(
                        "web | web serve: 5 ms → 500 ms of self time in 15% of the requests"
                                + " (before: 0%)");
    }

    @Test
    void aCertainButTinyChangeIsNoFinding() throws Exception {
        assertThat(findings(usual(100).add(NOW, 100, page(5, 3, 1, 1)))).isEmpty();
    }

    @Test
    void aServiceThatIsDownComesBeforeTheCallsThatAreNoLongerMade() throws Exception {
        Call before = server("web", 5, client("web", 1, server("a", 10)), server("b", 10));
        Call now = server("web", 5, client("web", 1).failing("refused")).failing("500");
        List<String> findings =
                findings(new SpanSource().add(BEFORE, 20, before).add(NOW, 20, now));
        assertThat(findings.getFirst()).isEqualTo("a | web GET to a: 0% → 100% failed");
        assertThat(findings).contains("web | b serve: 1 → 0 calls, −10 ms");
    }

    @Test
    void handledErrorsComeAfterSlowerCalls() throws Exception {
        Call before = server("web", 5, client("web", 1));
        Call now = server("web", 50, client("web", 1).failing("miss")).ok();
        assertThat(findings(new SpanSource().add(BEFORE, 20, before).add(NOW, 20, now)))
                .containsExactly(
                        "web | web serve: 5 ms → 50 ms of self time",
                        "web | web GET: 0% → 100% failed (handled)");
    }

    @Test
    void pathsThatAreAllRareAreComparedTogether() throws Exception {
        assertThat(findings(rarePaths(10))).isEmpty();
        assertThat(findings(rarePaths(100))).containsExactly("db | db serve: 10 ms → 100 ms");
    }

    /** Each request reaches the database on a path of its own, and a tenth of them fail there. */
    private static SpanSource rarePaths(double millisNow) {
        SpanSource source = new SpanSource();
        for (int i = 0; i < 400; i++) {
            boolean isNow = i >= 200;
            Call query = server("db", isNow ? millisNow : 10).failing(i % 10 == 0 ? "busy" : "");
            Call step = server("web", 1, query).named("step " + i);
            source.add((isNow ? NOW : BEFORE) + i % 60, 1, server("web", 5, step));
        }
        return source;
    }

    @Test
    void muchMoreTrafficIsAFinding() throws Exception {
        assertThat(findings(usual(30).add(NOW, 300, page(5, 1, 1, 1))))
                .containsExactly("web | web serve: 18 → 182 requests a minute");
    }

    @Test
    void aFifthOfTheRequestIsAFindingWhateverTheFactor() throws Exception {
        assertThat(
                        findings(
                                server("web", 50, client("web", 500)),
                                server("web", 50, client("web", 700))))
                .containsExactly("web | web GET: 500 ms → 700 ms");
    }

    @Test
    void fewFailuresAmongManyRequestsAreAFindingOnlyIfTheyAreNew() throws Exception {
        Call page = server("web", 5);
        SpanSource source =
                new SpanSource()
                        .add(BEFORE, 3000, page)
                        .add(NOW, 2980, page)
                        .add(NOW, 20, page.failing("disk full"));
        assertThat(findings(source))
                .singleElement()
                .asString()
                .matches("web . web serve: 0% → 0\\.[67]\\d?% failed");
        assertThat(findings(source.add(BEFORE, 9, page.failing("disk full")))).isEmpty();
    }

    @Test
    void aRareOrNewRouteThatFailsIsAFinding() throws Exception {
        Call page = server("web", 5);
        Call checkout = page.named("checkout");
        SpanSource source =
                new SpanSource()
                        .add(BEFORE, 10_000, page)
                        .add(NOW, 10_000, page)
                        .add(NOW, 20, checkout)
                        .add(NOW, 20, checkout.failing("declined"));
        assertThat(findings(source))
                .containsExactly("web | web checkout: new, 50% failed; 0 → 24 requests a minute");
        assertThat(findings(source.add(BEFORE, 40, checkout)))
                .containsExactly("web | web checkout: 0% → 50% failed");
    }

    @Test
    void aChangeOfSamplingIsNoFinding() throws Exception {
        Call page = server("web", 5);
        Call failed = server("web", 900).failing("disk full");
        SpanSource source =
                new SpanSource()
                        .add(BEFORE, 800, page)
                        .add(BEFORE, 40, failed)
                        .add(NOW, 100, page.sampled())
                        .add(NOW, 40, failed);
        assertThat(findings(source)).isEmpty();
        assertThat(findings(source.add(NOW, 160, failed)))
                .singleElement()
                .asString()
                .contains("4.8% → 20% failed");
    }

    @Test
    void aQueueThatBacksUpIsTheFaultOfItsConsumer() throws Exception {
        assertThat(findings(message(30), message(20_000)))
                .containsExactly("mailer | mailer serve: 30 ms → 20 s of waiting in the queue");
    }

    @Test
    void aLongTraceIsNoChangeOfTrafficButRequestsThatStopAre() throws Exception {
        assertThat(
                        findings(
                                usual(200)
                                        .add(1, 1, server("job", 1_010_000))
                                        .add(NOW, 200, page(5, 1, 1, 1))))
                .isEmpty();
        assertThat(findings(usual(198)))
                .containsExactly("web | web serve: 120 → 0 requests a minute");
    }

    @Test
    void anotherMixOfRoutesBehindAProxyIsNoFinding() throws Exception {
        Call list =
                server("proxy", 1, client("proxy", 1, server("shop", 5).named("GET /a")))
                        .named("GET");
        Call item =
                server("proxy", 1, client("proxy", 1, server("shop", 50).named("GET /b")))
                        .named("GET");
        assertThat(
                        findings(
                                new SpanSource()
                                        .add(BEFORE, 80, list)
                                        .add(BEFORE, 20, item)
                                        .add(NOW, 20, list)
                                        .add(NOW, 80, item)))
                .isEmpty();
    }

    @Test
    void aNewErrorComesBeforeTheCallsThatItRemoves() throws Exception {
        Call before = server("web", 5, client("web", 1), server("b", 10));
        Call now = server("web", 5, client("web", 1).failing("refused")).ok();
        assertThat(findings(before, now)).hasSize(2).first().asString().contains("100% failed");
    }

    @Test
    void findingNamesSharedAttributesAndWhetherItIsChronic() throws Exception {
        SpanSource source = new SpanSource();
        for (long second = NOW - 300; second <= NOW; second += 100) {
            source.add(second, 90, server("stock", 5).with("item", "1"))
                    .add(second, 10, server("stock", 700).with("item", "7"));
            source.add(second, 50, server("bank", 5))
                    .add(second, 50, server("bank", second == NOW ? 900 : 5));
        }
        assertThat(
                        source.ask(traces ->
                                        SpanSource.changes(
                                                traces,
                                                DiagnosisFilter.of(
                                                        "{ duration > 500ms }", NOW, NOW + 99),
                                                DiagnosisFilter.of("", NOW, NOW + 99),
                                                false))
                                .findings())
                .map(one ->
                        one.service()
                                + " "
                                + one.usual()
                                + " "
                                + one.shared().stream()
                                        .map(field ->
                                                field.key()
                                                        + "="
                                                        + field.values().getFirst().value())
                                        .toList())
                .containsExactly("bank false []", "stock true [span.item=7]");
    }

    private static Call message(long queuedMillis) {
        Call consumer = server("mailer", 5).with(span -> span.setKind(SpanKind.SPAN_KIND_CONSUMER));
        return client("web", (double) queuedMillis + 1, consumer)
                .with(span ->
                        span.setKind(SpanKind.SPAN_KIND_PRODUCER)
                                .setEndTimeUnixNano(span.getStartTimeUnixNano() + 1_000_000));
    }

    @Test
    void timeoutsComeAfterTheSlowerOperationThatTheyWaitFor() throws Exception {
        Call before = client("web", 1, server("orders", 1, server("stock", 10)));
        Call now =
                client("web", 1, server("orders", 1, server("stock", 5000)))
                        .failing("timeout")
                        .with(span ->
                                span.setEndTimeUnixNano(span.getStartTimeUnixNano() + 900_000_000));
        assertThat(findings(before, now))
                .containsExactly(
                        "stock | stock serve: 10 ms → 5000 ms",
                        "stock | web GET to orders: 0% → 100% timed out");
    }

    @Test
    void addressesAndQueriesDoNotTellOperationsApart() throws Exception {
        SpanSource source = new SpanSource();
        for (int i = 0; i < 40; i++) {
            Call call =
                    client("web", i < 20 ? 20 : 200)
                            .named("GET /items?id=" + i)
                            .with("server.address", "192.0.2." + i);
            source.add((i < 20 ? BEFORE : NOW) + i, 1, server("web", 5, call));
        }
        assertThat(findings(source))
                .containsExactly("web | web GET /items?… to <ip>: 20 ms → 200 ms");
    }

    private static Call query(double millis, String statement) {
        return client("web", millis)
                .named("SELECT")
                .with("db.statement", statement)
                .with("db.system", "h2");
    }

    @Test
    void queriesWithOneNameAreToldApartByTheirStatements() throws Exception {
        Call carts = query(10, "SELECT * FROM carts WHERE id = 7");
        assertThat(
                        findings(
                                new SpanSource()
                                        .add(
                                                BEFORE,
                                                20,
                                                server(
                                                        "web",
                                                        5,
                                                        carts,
                                                        query(10, "SELECT * FROM prices")))
                                        .add(
                                                NOW,
                                                20,
                                                server(
                                                        "web",
                                                        5,
                                                        carts,
                                                        query(400, "SELECT * FROM prices")))))
                .containsExactly("web | web SELECT * FROM prices to h2database: 10 ms → 400 ms");
    }

    @Test
    void aRewrittenQueryIsComparedWithItsPredecessor() throws Exception {
        assertThat(
                        findings(
                                new SpanSource()
                                        .add(
                                                BEFORE,
                                                20,
                                                server("web", 5, query(10, "SELECT a FROM prices")))
                                        .add(
                                                NOW,
                                                20,
                                                server(
                                                        "web",
                                                        5,
                                                        query(400, "SELECT b FROM prices")))))
                .containsExactly("web | web SELECT b FROM prices to h2database: 10 ms → 400 ms");
    }

    @Test
    void aBareMethodIsNamedByTheRouteBelowIt() throws Exception {
        SpanSource source = new SpanSource();
        for (String route : List.of("/carts/:id", "/health")) {
            Call handler =
                    server("web", 5)
                            .named("handle")
                            .with("http.route", route)
                            .with(span -> span.setKind(SpanKind.SPAN_KIND_INTERNAL));
            source.add(BEFORE, 20, server("web", 10, handler).named("GET"))
                    .add(
                            NOW,
                            20,
                            server("web", route.equals("/health") ? 10 : 400, handler)
                                    .named("GET"));
        }
        assertThat(findings(source))
                .containsExactly("web | web GET /carts/:id: 10 ms → 400 ms of self time");
    }

    @Test
    void theChangeThatAddsMostTimeIsFirst() throws Exception {
        Call product = query(25, "SELECT * FROM products");
        Call[] many = Collections.nCopies(17, product).toArray(Call[]::new);
        many[16] = client("web", 90).named("POST");
        assertThat(
                        findings(
                                new SpanSource()
                                        .add(
                                                BEFORE,
                                                20,
                                                server(
                                                        "web",
                                                        10,
                                                        product,
                                                        client("web", 5).named("POST")))
                                        .add(NOW, 20, server("web", 100, many))))
                .first()
                .asString()
                .contains("1 → 16 calls");
    }

    @Test
    void backgroundWorkIsNoFinding() throws Exception {
        assertThat(
                        findings(
                                new SpanSource()
                                        .add(BEFORE, 20, server("web", 5))
                                        .add(NOW, 20, server("web", 5))
                                        .add(BEFORE, 20, client("worker", 5))
                                        .add(NOW, 20, client("worker", 500))))
                .isEmpty();
    }

    @Test
    void aScannerIsNoFindingAndRefusalsRankBelowFailures() throws Exception {
        Call refused = server("gate", 1).with("http.status_code", "404");
        assertThat(
                        findings(
                                new SpanSource()
                                        .add(BEFORE, 40, server("web", 5))
                                        .add(NOW, 20, server("web", 5))
                                        .add(NOW, 20, server("web", 5).failing("deadlock"))
                                        .add(NOW, 40, refused.named("GET"))
                                        .add(
                                                NOW,
                                                40,
                                                refused.named("GET /img/{id}")
                                                        .with("http.route", "/img/{id}"))))
                .containsExactly(
                        "web | web serve: 0% → 50% failed",
                        "gate | gate GET /img/{id}: new, 100% refused; 0 → 24 requests a minute");
    }

    @Test
    void aSmallOutageOfARareRouteIsAFindingWhateverTheSampleHasOfItsSuccesses() throws Exception {
        SpanSource source = new SpanSource();
        int routes = 16;
        for (long second : List.of(BEFORE, NOW)) {
            source.add(second, 8000, server("web", 5));
            for (int route = 0; route < routes; route++) {
                Call rare = server("web", 5).named("route-" + route);
                source.add(second, 250, rare)
                        .add(second, second == NOW ? 25 : 0, rare.failing("busy"));
            }
        }
        assertThat(findings(source)).hasSize(routes).allMatch(text -> text.endsWith("% failed"));
    }

    @Test
    void moreCallsOfRareRoutesThatFailAsOftenAsBeforeAreNoFindingOfErrors() throws Exception {
        SpanSource source = new SpanSource();
        for (long second : List.of(BEFORE, NOW)) {
            source.add(second, 8000, server("web", 5));
            int factor = second == NOW ? 6 : 1;
            for (int route = 0; route < 16; route++) {
                Call rare = server("web", 5).named("route-" + route);
                source.add(second, 40 * factor, rare).add(second, 6 * factor, rare.failing("busy"));
            }
        }
        assertThat(findings(source)).noneMatch(text -> text.contains("failed"));
    }

    @Test
    void routesThatWereRareAndFailAsOftenAsBeforeAreNoFindingOfErrors() throws Exception {
        SpanSource source = new SpanSource();
        for (long second : List.of(BEFORE, NOW)) {
            source.add(second, 8000, server("web", 5));
            int factor = second == NOW ? 10 : 1;
            for (int route = 0; route < 16; route++) {
                Call grown = server("web", 5).named("route-" + route);
                source.add(second, 24 * factor, grown)
                        .add(second, 6 * factor, grown.failing("busy"));
            }
        }
        assertThat(findings(source)).noneMatch(text -> text.contains("failed"));
    }

    @Test
    void manyRareRoutesThatFailAsAlwaysAreNoFinding() throws Exception {
        SpanSource source = new SpanSource();
        for (long second : List.of(BEFORE, NOW)) {
            source.add(second, 10_000, server("web", 5));
            for (int route = 0; route < 12; route++) {
                Call rare = server("web", 5).named("route-" + route);
                source.add(second, 10, rare).add(second, 8, rare.failing("busy"));
            }
        }
        assertThat(findings(source)).isEmpty();
    }

    /** Returns traces in which 1,300 operations each fail once in each given period. */
    private static SpanSource withManyErrors(long... seconds) {
        SpanSource source = new SpanSource();
        for (long second : seconds) {
            source.add(second, 5000, server("web", 5));
            for (int i = 0; i < 1300; i++) {
                Call step = server("jobs-" + i % 50, 5).named("step-" + i / 50).failing("busy");
                source.add(second, 1, server("web", 5, step).named("job").failing("500"));
            }
        }
        return source;
    }

    @Test
    void ofOverAThousandErrorsOnlyTheChangedOnesAreOversampled() throws Exception {
        Call pay = server("web", 5).named("pay");
        SpanSource source =
                withManyErrors(BEFORE, NOW)
                        .add(BEFORE, 60, pay)
                        .add(NOW, 40, pay)
                        .add(NOW, 20, pay.failing("sealed"));
        ChangeReport report =
                source.ask(traces ->
                        SpanSource.changes(
                                traces,
                                DiagnosisFilter.of("", NOW, NOW + 99),
                                DiagnosisFilter.of("", BEFORE, BEFORE + 99),
                                false));
        assertThat(report.findings())
                .map(ChangeReport.Finding::text)
                .containsExactly("web pay: 0% → 33% failed");
        // The uniform sample has about 1,000 traces. Oversampling 300 errors would add 250.
        assertThat(report.baseline().sample().traces()).isBetween(900, 1130);
    }

    @Test
    void statementsThatFailAsAlwaysAreNoFindingIfOnlyOneSampleHasThem() throws Exception {
        SpanSource source = withManyErrors(BEFORE).add(NOW, 5000, server("web", 5));
        for (char table = 'a'; table <= 'z'; table++) {
            Call query = query(5, "SELECT id FROM " + table).failing("locked");
            Call route = server("web", 5, query).named("route-" + table).failing("500");
            source.add(NOW, 6, route);
            if (table != 'z') {
                source.add(BEFORE, 6, route);
            }
        }
        assertThat(findings(source))
                .filteredOn(text -> text.contains("SELECT"))
                .singleElement()
                .asString()
                .contains("FROM z", "new, 100% failed");
    }
}
