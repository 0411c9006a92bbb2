package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Traces;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Requests that are sampled, lack their root, or go on in another trace. Each test has a minute of
 * its own.
 */
@ExtendWith(ShopInBrowser.class)
@FullSuite
class RequestsTest {

    private static final AtomicLong IDS = new AtomicLong();
    private static final AtomicLong SECONDS = new AtomicLong(Instant.now().getEpochSecond());

    @TempDir private static Path data;
    private static RunningTempo tempo;

    private final long second = SECONDS.addAndGet(-120);
    private final ExportTraceServiceRequest.Builder spans = ExportTraceServiceRequest.newBuilder();

    @BeforeAll
    static void start() throws Exception {
        tempo = new RunningTempo(data);
    }

    @AfterAll
    static void stop() {
        if (tempo != null) {
            tempo.close();
        }
    }

    @Test
    void sampledRequestsCountForThoseThatWereDropped(Browser browser) throws Exception {
        span("till", "GET /bill").setTraceState("ot=th:e");
        fail(span("till", "GET /bill"), "disk full");
        fail(span("till", "GET /bill"), "disk full");
        open(browser, "explore");
        browser.see(".chart", "2 in all · 20%");
        browser.see(".groups tbody tr", "20%");
        browser.see(".note", "These traces were sampled");
    }

    @Test
    void theTopSpanStandsForARootThatNeverArrives(Browser browser) throws Exception {
        span("refunds", "GET")
                .setParentSpanId(id())
                .addAttributes(Traces.attribute("url.path", "/open"));
        fail(span("refunds", "POST /refund").setParentSpanId(id()), "busy");
        open(browser, "search");
        browser.see(".found", "GET /open");
        browser.click(".summary a", "1 failed");
        browser.see(".summary", "1 trace");
        browser.see(".found", "POST /refund");
    }

    @Test
    void theTotalsComeWithTheHeatmapAndIncludeRequestsWithoutDurationOrRoot(Browser browser)
            throws Exception {
        addMoreThanAPage("");
        open(browser, "search");
        browser.see(".summary b", "40 failed of 80 requests");
        browser.see(".heat", "");
        assertThat(browser.requests()).noneMatch(address -> address.contains("histogram"));
        browser.click(".summary a", "40 failed");
        browser.see(".summary", "40 traces");
    }

    @Test
    void theTotalsOfSampledTracesAreEstimates(Browser browser) throws Exception {
        addMoreThanAPage("ot=th:c");
        open(browser, "search");
        browser.see(".note", "These traces were sampled");
        browser.see(".summary b", "40 failed of about 140 requests");
    }

    @Test
    void aMessageIsFollowedInBothDirections(Browser browser) throws Exception {
        Span.Builder producer = span("shop", "send bills").setKind(SpanKind.SPAN_KIND_PRODUCER);
        fail(span("billing", "process bills"), "invalid currency")
                .addLinksBuilder()
                .setTraceId(producer.getTraceId())
                .setSpanId(producer.getSpanId());
        open(browser, "map");
        assertThat(browser.see(".calls tbody tr", "linked").getText())
                .containsSubsequence("shop", "billing");
        browser.click(".calls a", "linked");
        browser.click(".found .cause", "invalid currency");
        browser.click(".link a", "send bills");
        browser.see(".cause", "A linked trace failed");
        assertThat(browser.see(".link", "process bills").getText())
                .contains("failed", "invalid currency");
    }

    @Test
    void theMapKnowsOlderAttributesAndTellsRefusalsFromFailures(Browser browser) throws Exception {
        fail(call("tax.example"), "").addAttributes(Traces.attribute("http.status_code", 404));
        call("db-1").addAttributes(Traces.attribute("db.system", "postgresql"));
        call("db-2").addAttributes(Traces.attribute("db.system", "postgresql"));
        open(browser, "map");
        assertThat(browser.see(".calls", "1 refused").getText())
                .contains("tax.example", "postgresql db-1", "postgresql db-2");
        assertThat(browser.count(".call.bad")).isZero();
        browser.click(".calls a", "1 refused");
        browser.see(".summary", "1 trace");
    }

    @Test
    void theSlowestAreFivePercentOfTheRequestsDespiteCallsInTheBackground(Browser browser)
            throws Exception {
        for (long i = 1; i <= 100; i++) {
            span("till", "GET /bill").setEndTimeUnixNano(second * 1_000_000_000 + i * 10_000_000);
            call("queue");
        }
        open(browser, "changes&against=rest");
        browser.click(".selection button", "Slowest 5%");
        browser.see(".sides p:first-child", "of 5 requests");
    }

    @Test
    void aGroupCountsHostsAndShowsItsStackTraceAsText(Browser browser) throws Exception {
        String markup = "<img src=x onerror=alert()>";
        String stack = "Error: %1$s\n    at %1$s (/app/till.js:1:2)".formatted(markup);
        fail(span("till", "GET /bill"), "disk full")
                .addEventsBuilder()
                .setName("exception")
                .addAttributes(Traces.attribute("exception.stacktrace", stack));
        spans.getResourceSpansBuilder(0)
                .getResourceBuilder()
                .addAttributes(Traces.attribute("host.name", "till-1"));
        open(browser, "errors");
        browser.click(".error-groups h2 button", "disk full");
        browser.see(".impact .verdict", "1 host");
        browser.see(".stack .title", markup);
        browser.see(".stack .in-application", markup);
        assertThat(browser.count("main img")).isZero();

        browser.click(".error-details dd a", "1 trace");
        browser.click(".query .chip button", "disk full in till");
        browser.see("#query", "status = error");
        browser.reload();
        browser.click(".query .chip button", "×");
        browser.see(".incidents", "");
    }

    @Test
    void aRequestThatFailsWithoutTheStatusErrorShowsItsChain(Browser browser) throws Exception {
        Span.Builder root =
                span("front", "GET /order")
                        .addAttributes(Traces.attribute("http.status_code", "502"));
        below(root, "back", "GET /stock")
                .addEventsBuilder()
                .setName("exception")
                .addAttributes(Traces.attribute("exception.message", "nil map"));
        open(browser, "errors");
        browser.see(".summary b", "1 request failed");
        browser.click(".error-groups h2 button", "");
        browser.see(".error-details", "No stack trace was found");
        browser.click(".examples a", "");
        assertThat(browser.see("main > .cause", "nil map").getText()).contains("Root cause");
        browser.see(".error-chain", "HTTP 502");
        browser.see(".row.failed", "GET /order");
        browser.checkAccessibility();
        browser.see(".row.failed", "nil map");
        browser.click("main a, main button", "Flame graph");
        browser.see(".frame.failed", "GET /order");
    }

    @Test
    void attemptsWithOneIdStayApartAndAStepThatNeverRanTakesNoTime(Browser browser)
            throws Exception {
        Span.Builder root = span("ci", "build");
        long start = root.getStartTimeUnixNano();
        Span.Builder first =
                fail(below(root, "ci", "fetch"), "reset by peer").setEndTimeUnixNano(start + 1000);
        below(root, "ci", "fetch").setSpanId(first.getSpanId()).setStartTimeUnixNano(start + 2000);
        long zeroTimeOfGo = Long.parseUnsignedLong("11651379494838206464");
        below(root, "ci", "publish")
                .setStartTimeUnixNano(zeroTimeOfGo)
                .setEndTimeUnixNano(zeroTimeOfGo);
        open(browser, "search");
        browser.see(".found .long", "5 ms");
        browser.click(".found a", "build");
        browser.see(".heading", "4 spans");
        browser.see(".row.failed", "reset by peer");
    }

    @Test
    void everyPageCallsARequestByItsRouteAndFoldsBackgroundWork(Browser browser) throws Exception {
        below(span("bff", "GET").setKind(SpanKind.SPAN_KIND_SERVER), "bff", "profile")
                .setKind(SpanKind.SPAN_KIND_INTERNAL)
                .addAttributes(Traces.attribute("http.route", "/profiles/:id"));
        span("worker", "BRPOP").setKind(SpanKind.SPAN_KIND_CLIENT);
        open(browser, "search");
        browser.awaitIdle();
        assertThat(browser.see(".found", "GET /profiles/:id").getText()).doesNotContain("BRPOP");
        browser.click(".results > button", "1 trace of work in the background");
        browser.see(".found", "BRPOP");
        browser.click(".found a", "GET /profiles/:id");
        browser.see(".heading h1", "GET /profiles/:id");
        open(browser, "explore&by=name");
        browser.see(".groups tbody", "GET /profiles/:id");
        assertThat(browser.count(".groups tbody tr")).isOne();
    }

    @Test
    void aNumberThatIsSentAsTextHasARowOfItsOwn(Browser browser) throws Exception {
        span("till", "pay").addAttributes(Traces.attribute("code", 200));
        span("till", "pay").addAttributes(Traces.attribute("code", 200));
        span("till", "pay").addAttributes(Traces.attribute("code", "200"));
        open(browser, "explore&by=span.code");
        browser.see(".groups tbody", "200");
        assertThat(browser.rows(".groups tbody tr"))
                .extracting(row -> row.get(0) + ": " + row.get(1))
                .containsExactly("200: 2", "\"200\": 1");
    }

    @Test
    void servicesThatShareANameAreListedWithTheirNamespaces(Browser browser) throws Exception {
        for (String service : List.of("shop/api", "billing/api", "shop/cart")) {
            span(service.split("/", 2)[1], "serve");
            spans.getResourceSpansBuilderList()
                    .getLast()
                    .getResourceBuilder()
                    .addAttributes(Traces.attribute("service.namespace", service.split("/", 2)[0]));
        }
        open(browser, "search");
        browser.see(".incidents", "No incidents");
        assertThat(browser.see(".found", "billing/api").getText())
                .contains("shop/api")
                .doesNotContain("shop/cart");
    }

    @Test
    void aLinkToASpanScrollsToIt(Browser browser) throws Exception {
        Span.Builder root = span("till", "pay");
        for (char step = 'a'; step < 'x'; step++) {
            below(root, "till", "step " + step);
        }
        fail(root, "");
        fail(below(root, "till", "print"), "no paper")
                .setStartTimeUnixNano(root.getStartTimeUnixNano() + 1000);
        open(browser, "errors");
        browser.click(".error-groups h2 button", "no paper");
        browser.click(".examples a", "");
        browser.see("main > .cause", "no paper");
        browser.awaitIdle();
        double[] hidden =
                browser.measure(
                        "arguments[0]([[...document.querySelectorAll('.row.failed')].pop().getBoundingClientRect().bottom"
                            + " - innerHeight])");
        assertThat(hidden[0]).isLessThan(1);
    }

    @Test
    void aWrongClockDoesNotStretchTheChart(Browser browser) throws Exception {
        below(span("kiosk", "pay"), "phone", "tap").setStartTimeUnixNano(1).setEndTimeUnixNano(2);
        span("kiosk", "list");
        open(browser, "search");
        browser.see(".summary", "2 traces");
        assertThat(browser.see(".durations svg", "").getText())
                .containsPattern("\\d\\d:\\d\\d:\\d\\d");
    }

    /** Adds 80 traces, of which 40 have failed, 40 have no duration and 20 have no root. */
    private void addMoreThanAPage(String traceState) {
        for (int i = 0; i < 20; i++) {
            span("till", "GET /bill").setTraceState(traceState);
            span("till", "tick").setEndTimeUnixNano(second * 1_000_000_000);
            fail(span("till", "tick"), "late").setEndTimeUnixNano(second * 1_000_000_000);
            fail(span("till", "POST /refund"), "busy").setParentSpanId(id());
        }
    }

    private Span.Builder below(Span.Builder parent, String service, String name) {
        return span(service, name)
                .setTraceId(parent.getTraceId())
                .setParentSpanId(parent.getSpanId());
    }

    private void open(Browser browser, String page) throws Exception {
        tempo.send(spans.build());
        browser.open(
                tempo.address(
                        "/ui/?p=%s&start=%d&end=%d".formatted(page, second - 30, second + 30)));
    }

    private Span.Builder call(String host) {
        return span("shop", "call")
                .setKind(SpanKind.SPAN_KIND_CLIENT)
                .addAttributes(Traces.attribute("net.peer.name", host));
    }

    /** Adds a trace of one span. */
    private Span.Builder span(String service, String name) {
        ResourceSpans.Builder resource = spans.addResourceSpansBuilder();
        resource.getResourceBuilder().addAttributes(Traces.attribute("service.name", service));
        return resource.addScopeSpansBuilder()
                .addSpansBuilder()
                .setTraceId(id().concat(id()))
                .setSpanId(id())
                .setName(name)
                .setStartTimeUnixNano(second * 1_000_000_000)
                .setEndTimeUnixNano(second * 1_000_000_000 + 5_000_000);
    }

    private static Span.Builder fail(Span.Builder span, String message) {
        return span.setStatus(
                Status.newBuilder()
                        .setCode(Status.StatusCode.STATUS_CODE_ERROR)
                        .setMessage(message));
    }

    private static ByteString id() {
        return ByteString.copyFrom(Longs.toByteArray(IDS.incrementAndGet()));
    }
}
