package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.otlp.KeyValues;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.map.ServiceMap;
import io.tempo.querier.diagnosis.requests.RequestCounter;
import io.tempo.querier.diagnosis.requests.RequestReport;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * The answers of the diagnosis from the rows of blocks among which most traces are split. Each
 * service sends its spans with a delay of its own, up to several blocks.
 */
class StoredCountsProperties {

    private static final long BEFORE = 1000;
    private static final long NOW = 1100;
    private static final DiagnosisFilter RANGE = DiagnosisFilter.of("", NOW - 1, NOW + 99);
    private static final int USUAL = 3000;
    private static final int FREQUENT = 400;

    @Property(tries = 2, shrinking = ShrinkingMode.OFF)
    void countsAreExactAndNothingIsInventedOrLost(@ForAll long seed) throws Exception {
        Random random = new Random(seed);
        int outage = 40 + random.nextInt(100);
        SpanSource source = new SpanSource();
        for (long second : new long[] {BEFORE, NOW}) {
            source.add(second, USUAL, order("", "", ""))
                    .add(second, FREQUENT, order("sold out", "", ""))
                    .add(
                            second,
                            200,
                            server("rootless", 1)
                                    .with(span ->
                                            span.setParentSpanId(
                                                    ByteString.copyFromUtf8("not sent"))));
        }
        source.add(NOW, outage, order("", "no model", ""))
                .add(NOW + 7, 1, order("books differ", "", ""))
                .add(NOW + 9, 1, order("", "", "no such address"));
        Map<String, Integer> delays = new HashMap<>(Map.of("mailer", 25));
        source.inBlocks(one -> {
            String service = KeyValues.text(one.getResource().getAttributesList(), "service.name");
            long end =
                    TimeUnit.NANOSECONDS.toSeconds(
                            one.getScopeSpans(0).getSpans(0).getEndTimeUnixNano());
            return (end
                            + delays.computeIfAbsent(
                                    service, _ -> random.nextInt(3) * random.nextInt(12)))
                    / 20;
        });
        long orders = 2L + USUAL + FREQUENT + outage;
        long failed = 2L + FREQUENT + outage;

        ErrorReport errors = source.ask(traces -> ErrorReportBuilder.report(traces, RANGE, 10));
        assertThat(errors.groups())
                .extracting(
                        ErrorReport.Group::message,
                        ErrorReport.Group::failed,
                        ErrorReport.Group::estimated)
                .containsExactlyInAnyOrder(
                        tuple("sold out", (long) FREQUENT, false),
                                tuple("no model", (long) outage, false),
                        tuple("books differ", 1L, false), tuple("no such address", 1L, false));
        assertThat(errors.groups().getFirst().trend()).isEqualTo("new");
        assertThat(errors.failedRequests()).isEqualTo(failed);

        RequestReport requests = source.ask(traces -> RequestCounter.count(traces, RANGE, 10));
        assertThat(requests.requests()).isEqualTo(orders + 200);
        assertThat(requests.failedRequests()).isEqualTo(failed);
        assertThat(requests.estimated()).isEmpty();
        assertThat(requests.cells().stream().mapToLong(RequestReport.Cell::requests).sum())
                .isEqualTo(orders + 200);

        assertThat(source.map(RANGE).edges())
                .extracting(
                        ServiceMap.Edge::from,
                        ServiceMap.Edge::to,
                        ServiceMap.Edge::calls,
                        ServiceMap.Edge::failed,
                        ServiceMap.Edge::unanswered)
                .containsExactlyInAnyOrder(
                        tuple("service:web", "service:stock", orders, FREQUENT + 1L, 0L),
                        tuple("service:web", "service:fraud", orders, (long) outage, 0L),
                        tuple("service:web", "service:mailer", orders, 1L, 0L));

        ChangeReport changes =
                source.ask(traces ->
                        SpanSource.changes(
                                traces,
                                RANGE,
                                DiagnosisFilter.of("", BEFORE - 1, BEFORE + 98),
                                true));
        assertThat(changes.findings())
                .singleElement()
                .satisfies(finding -> {
                    assertThat(finding.service()).isEqualTo("fraud");
                    assertThat(finding.after())
                            .isCloseTo((double) outage / (double) orders, withinPercentage(2));
                });

        DiagnosisFilter ofMailer =
                DiagnosisFilter.of(
                        "{ resource.service.name = \"mailer\" }",
                        RANGE.startSeconds(),
                        RANGE.endSeconds());
        RequestReport mailed = source.ask(traces -> RequestCounter.count(traces, ofMailer, 10));
        assertThat(mailed.estimated()).isEmpty();
        assertThat(mailed.requests()).isEqualTo(orders);

        DiagnosisFilter rare =
                DiagnosisFilter.of(
                        "{ statusMessage = \"books differ\" }",
                        RANGE.startSeconds(),
                        RANGE.endSeconds());
        assertThat(source.ask(traces -> RequestCounter.count(traces, rare, 10)).requests()).isOne();
        assertThat(source.map(rare).edges())
                .extracting(ServiceMap.Edge::calls)
                .containsExactly(1L, 1L, 1L);
    }

    @Example
    void aPartInAnotherBlockIsNoRequest() throws Exception {
        SpanSource source =
                new SpanSource()
                        .add(BEFORE, USUAL, order("", "", ""))
                        .add(NOW, USUAL, order("", "", ""));

        Random random = new Random(1);
        source.inBlocks(one ->
                KeyValues.text(one.getResource().getAttributesList(), "service.name")
                                        .equals("stock")
                                && random.nextInt(4) == 0
                        ? 1 + random.nextInt(60)
                        : 0);

        ChangeReport changes =
                source.ask(traces ->
                        SpanSource.changes(
                                traces,
                                RANGE,
                                DiagnosisFilter.of("", BEFORE - 1, BEFORE + 98),
                                false));

        assertThat(changes.tree())
                .filteredOn(node -> node.parent() == null)
                .extracting(ChangeReport.Node::service)
                .containsExactly("web");
        assertThat(changes.findings()).isEmpty();
        assertThat(changes.current().storedTraces()).isEqualTo(USUAL);
    }

    @Example
    void aSmallPartOfALargeBlockIsComparedWithoutAScan() throws Exception {
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < 10; minute++) {
            source.add(
                    BEFORE + 60L * minute,
                    4000,
                    server("web", 1, server("stock", minute == 8 ? 50 : 1)));
        }
        source.inBlocks(_ -> 0);
        long start = BEFORE + 8 * 60;
        DiagnosisFilter before = DiagnosisFilter.of("", BEFORE, start - 1);

        for (int seconds : new int[] {60, 10}) {
            DiagnosisFilter slow = DiagnosisFilter.of("", start, start + seconds - 1);
            ChangeReport changes =
                    source.ask(traces -> SpanSource.changes(traces, slow, before, false));

            assertThat(changes.findings())
                    .extracting(ChangeReport.Finding::service, ChangeReport.Finding::kind)
                    .containsExactly(tuple("stock", "slower"));
            assertThat(changes.current().sample().traces()).isBetween(600, 1200);
            assertThat(changes.current().sample().total())
                    .isCloseTo(4000L * seconds / 60, withinPercentage(2));
        }
    }

    @Example
    void theCountsFindTheOutageOfARareOperationButNotOneLongLoop() throws Exception {
        Call export = server("export", 1);
        Call[] retries =
                Collections.nCopies(60, server("stock", 1).failing("busy")).toArray(Call[]::new);
        SpanSource source =
                new SpanSource()
                        .add(BEFORE, USUAL, server("web", 1, server("stock", 1)))
                        .add(NOW, USUAL, server("web", 1, server("stock", 1)))
                        .add(NOW, 1, server("web", 1, retries).failing("busy"))
                        .add(BEFORE, 9, export)
                        .add(NOW, 9, export.failing("no space"))
                        .inBlocks(_ -> 0);
        DiagnosisFilter before = DiagnosisFilter.of("", BEFORE - 1, BEFORE + 98);

        assertThat(
                        source.ask(traces -> SpanSource.changes(traces, RANGE, before, false))
                                .findings())
                .filteredOn(finding -> finding.kind().equals("errors"))
                .extracting(ChangeReport.Finding::text)
                .containsExactly("export serve: 0% → 100% failed");
    }

    @Example
    void theErrorsOfAStatementAndOfARetriedCallAreFoundInASmallSample() throws Exception {
        Call insert = client("web", 1).named("INSERT orders").with("db.system", "postgresql");
        Call quote = client("web", 1).named("quote").with("server.address", "shipping");
        Call down = quote.failing("refused");
        SpanSource source = new SpanSource();
        for (long second : new long[] {BEFORE, NOW}) {
            source.add(second, 20_000, server("web", 1));
        }
        source.add(BEFORE, 200, server("web", 1, insert).named("order"))
                .add(NOW, 140, server("web", 1, insert).named("order"))
                .add(
                        NOW,
                        60,
                        server("web", 1, insert.failing("deadlock")).named("order").failing("500"))
                .add(BEFORE, 30, server("web", 1, quote).named("ship"))
                .add(NOW, 30, server("web", 1, down, down, down).named("ship").failing("500"))
                .inBlocks(_ -> 0);
        DiagnosisFilter before = DiagnosisFilter.of("", BEFORE - 1, BEFORE + 98);

        assertThat(
                        source.ask(traces -> SpanSource.changes(traces, RANGE, before, false))
                                .findings())
                .filteredOn(finding -> finding.kind().equals("errors"))
                .extracting(ChangeReport.Finding::operation)
                .containsExactlyInAnyOrder("INSERT orders", "quote");
    }

    @Example
    void oneFailedStatementIsNoChange() throws Exception {
        Call insert = client("web", 1).named("INSERT orders").with("db.system", "postgresql");
        SpanSource source =
                new SpanSource()
                        .add(BEFORE, 4 * USUAL, server("web", 1, insert))
                        .add(NOW, 20, server("web", 1, insert))
                        .add(NOW, 1, server("web", 1, insert.failing("deadlock")).failing("500"))
                        .inBlocks(_ -> 0);
        DiagnosisFilter before = DiagnosisFilter.of("", BEFORE - 1, BEFORE + 98);

        assertThat(
                        source.ask(traces -> SpanSource.changes(traces, RANGE, before, false))
                                .findings())
                .noneMatch(finding -> finding.kind().equals("errors"));
    }

    @Example
    void twoStoredErrorsAreNoChangeWhateverTheyStandFor() throws Exception {
        Call charge = server("payment", 1).sampled();
        SpanSource source =
                new SpanSource()
                        .add(BEFORE, USUAL, server("web", 1).sampled())
                        .add(NOW, USUAL, server("web", 1).sampled())
                        .add(BEFORE, 100, charge)
                        .add(NOW, 4, charge)
                        .add(NOW, 2, charge.failing("declined"))
                        .inBlocks(_ -> 0);
        DiagnosisFilter before = DiagnosisFilter.of("", BEFORE - 1, BEFORE + 98);

        assertThat(
                        source.ask(traces -> SpanSource.changes(traces, RANGE, before, false))
                                .findings())
                .noneMatch(finding -> finding.text().contains("failed"));
    }

    @Example
    void lateSpansAreErrorsOfTheirTracesAndNoCalls() throws Exception {
        Call late =
                new Call(
                        "stock",
                        "late",
                        Span.SpanKind.SPAN_KIND_INTERNAL,
                        1,
                        "",
                        List.of(),
                        _ -> {});
        SpanSource source =
                new SpanSource()
                        .add(NOW, USUAL, server("web", 1, client("web", 1, server("stock", 1))))
                        .add(
                                NOW,
                                3,
                                server(
                                        "web",
                                        1,
                                        client(
                                                "web",
                                                1,
                                                server("stock", 1, late.failing("too late")))))
                        .add(NOW, 5, server("web", 1, client("web", 1, server("stock", 1, late))))
                        .inBlocks(one ->
                                one.getScopeSpans(0).getSpans(0).getName().equals("late")
                                        ? 2
                                        : KeyValues.text(
                                                                one.getResource()
                                                                        .getAttributesList(),
                                                                "service.name")
                                                        .length()
                                                / 5);
        DiagnosisFilter web =
                DiagnosisFilter.of(
                        "{ resource.service.name = `web` }",
                        RANGE.startSeconds(),
                        RANGE.endSeconds());

        assertThat(source.ask(traces -> ErrorReportBuilder.report(traces, web, 10)).groups())
                .extracting(ErrorReport.Group::message, ErrorReport.Group::requests)
                .containsExactly(tuple("too late", 3L));
        assertThat(source.map(RANGE).edges())
                .extracting(ServiceMap.Edge::calls, ServiceMap.Edge::estimated)
                .containsExactly(tuple(USUAL + 8L, false));
    }

    @Example
    void theMapOfASampleHasTheLinksOfItsTraces() throws Exception {
        ByteString first = ByteString.copyFrom(Longs.toByteArray(1));
        ByteString second = ByteString.copyFrom(Longs.toByteArray(2));
        ByteString trace = ByteString.copyFrom(new byte[Long.BYTES]).concat(first);
        Call linked =
                server("mailer", 1)
                        .with(span -> span.addLinksBuilder().setTraceId(trace).setSpanId(second));
        SpanSource source =
                new SpanSource()
                        .add(NOW, USUAL, server("web", 1))
                        .add(NOW, USUAL, linked.with("coupon", "spring"))
                        .add(NOW, 5, linked.with("coupon", "winter"))
                        .add(NOW, 5, server("mailer", 1).with("coupon", "summer"))
                        .inBlocks(_ -> 0);
        for (String query :
                List.of(
                        "resource.service.name = `mailer`",
                        "span.coupon = `winter`",
                        "span.coupon = `summer`")) {
            DiagnosisFilter filter =
                    DiagnosisFilter.of(
                            "{ " + query + " }", RANGE.startSeconds(), RANGE.endSeconds());

            assertThat(source.map(filter).edges())
                    .as(query)
                    .extracting(edge -> edge.from() + " " + edge.to())
                    .isEqualTo(
                            query.contains("summer")
                                    ? List.of()
                                    : List.of("service:web service:mailer"));
        }
    }

    @Example
    void aCalleeInALargerBlockIsCalledAsOftenAsOnTheMap() throws Exception {
        SpanSource source =
                new SpanSource()
                        .add(BEFORE, FREQUENT, order("", "", ""))
                        .add(NOW, 9 * FREQUENT, order("", "", ""))
                        .add(NOW, FREQUENT, order("sold out", "", ""))
                        .add(NOW, 15_000, server("cdn", 1));
        Random random = new Random(1);
        source.inBlocks(one ->
                switch (KeyValues.text(one.getResource().getAttributesList(), "service.name")) {
                    case "cdn" -> 0;
                    case "stock" -> 2L * random.nextInt(2);
                    default -> 1;
                });
        ChangeReport changes =
                source.ask(traces ->
                        SpanSource.changes(
                                traces,
                                RANGE,
                                DiagnosisFilter.of("", BEFORE - 1, BEFORE + 98),
                                false));
        assertThat(changes.tree())
                .filteredOn(node -> node.service().equals("stock"))
                .singleElement()
                .satisfies(stock -> {
                    assertThat(stock.current().calls()).isCloseTo(1, withinPercentage(2));
                    assertThat(stock.current().errorShare()).isCloseTo(0.1, withinPercentage(2));
                });
    }

    /**
     * The call of stock names its address and that of fraud does not; the mail goes through a
     * queue.
     */
    private static Call order(String stock, String fraud, String mailer) {
        Call consumer =
                new Call(
                        "mailer",
                        "send",
                        Span.SpanKind.SPAN_KIND_CONSUMER,
                        1,
                        mailer,
                        List.of(),
                        _ -> {});
        return server(
                        "web",
                        1,
                        client("web", 1, server("stock", 1).failing(stock))
                                .with("server.address", "stock")
                                .failing(stock.isEmpty() ? "" : "500"),
                        client("web", 1, server("fraud", 1).failing(fraud))
                                .named("POST")
                                .failing(fraud.isEmpty() ? "" : "500"),
                        consumer)
                .failing(stock.isEmpty() && fraud.isEmpty() ? "" : "500");
    }
}
