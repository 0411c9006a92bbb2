package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.errorprone.annotations.FormatMethod;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.tempo.app.demo.DemoShop;
import io.tempo.browser.SentSpans.Sent;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.openqa.selenium.Keys;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Compares the numbers on each page, and the results of their links, with the spans that were sent.
 */
@ExtendWith(ShopInBrowser.class)
@FullSuite
class NumbersTest {

    private static final Map<String, Double> UNITS = Map.of("µs", 1e3, "ms", 1e6, "s", 1e9);
    private static final Predicate<Sent> REQUEST =
            sent ->
                    sent.span().getKind() == SpanKind.SPAN_KIND_SERVER
                            || sent.span().getKind() == SpanKind.SPAN_KIND_CONSUMER;

    private static final SentSpans sent = new SentSpans();

    @TempDir static Path data;

    private static RunningTempo tempo;

    @BeforeAll
    static void send() throws Exception {
        tempo = new RunningTempo(data);
        Instant end = Instant.now().minusSeconds(20);
        // The shop's outage is an hour away.
        send(new DemoShop(5, end.plusSeconds(5000)).traffic(end.minus(Duration.ofMinutes(8)), end));

        Shop shop = new Shop(11);
        // Successful requests with a failed child, on the edge between two steps of a chart.
        long minute = end.truncatedTo(ChronoUnit.MINUTES).toEpochMilli() * 1_000_000;
        for (int i = 0; i < 3; i++) {
            Shop.Made root = shop.root("importer", "Import", minute - i * 60_000_000_000L, 540);
            root.call("importer", "Read row", 1, 5).fail("no such column", null);
            root.finish();
        }
        // A trace whose root is missing, and one in the current, incomplete step.
        shop.root("lost", "Lost", minute - 1, 9).call("importer", "Orphan", 1, 5).finish();
        shop.root("importer", "Import", System.currentTimeMillis() * 1_000_000, 540).finish();
        send(shop.request());
    }

    private static void send(ExportTraceServiceRequest request) throws Exception {
        tempo.send(request);
        sent.add(request);
    }

    @AfterAll
    static void stop() {
        if (tempo != null) {
            tempo.close();
        }
    }

    @Test
    void searchCountsFailedRequestsWithoutHandledErrors(Browser browser) {
        long all = sent.traces(span -> true);

        long failed = sent.traces(s -> s.failed() && s.span().getParentSpanId().isEmpty());
        browser.open(tempo.address("/ui/?limit=10"));
        browser.see(
                ".summary", text("%,d failed of %,d requests · the newest 10 traces", failed, all));
        browser.see(".heat", "");
        browser.type(".durations .plot", Keys.chord(Keys.CONTROL, "a"));
        browser.see(".selected", text("%,d requests, %,d failed", all, failed));
        browser.click(".chart-key option", "whole traces");
        browser.see(".durations [aria-label^=traces]", "");
        browser.type(".durations .plot", Keys.chord(Keys.CONTROL, "a"));
        browser.see(".selected", text("%,d traces, %,d failed", all, failed));
        browser.click(".summary a", "failed");
        browser.see(".summary", text("%,d failed of %,d requests", failed, failed));
    }

    @Test
    void aDragSelectsTheRequestsThatItShows(Browser browser) {
        browser.open(tempo.address("/ui/?limit=1"));
        browser.see(".heat", "");
        browser.drag(".durations svg", 0.3, 0.1, 0.8, 0.5);
        String selected = browser.see(".selected b", "requests").getText();
        browser.click(".selected a", "What changed");
        browser.see(".sides p:first-child", " of " + selected);
    }

    @ParameterizedTest
    @CsvSource({"search, .heat", "changes, .call-tree", "explore, .groups tbody", "map, .calls"})
    void aPageSendsFewQueriesAndJoinsNoTraces(String page, String awaited, Browser browser) {
        browser.open(tempo.address("/ui/?p=" + page));
        browser.see(awaited, "");
        // The traces fill a small part of the hour, so most queries are sent again for that part.
        assertThat(browser.requests())
                .filteredOn(address -> address.contains("/api/"))
                // This route only tells the time at which the page ends.
                .filteredOn(address -> !address.endsWith("/api/settled"))
                .map(address -> URLDecoder.decode(address, StandardCharsets.UTF_8))
                .hasSizeLessThan(page.equals("explore") ? 18 : page.equals("changes") ? 13 : 12)
                .filteredOn(address -> !address.contains("join=false"))
                .noneMatch(
                        address -> address.matches(".*(trace:|nestedSetLeft|span:service|} &&).*"));
    }

    @Test
    void wordsFindValuesAndMessages(Browser browser) {
        browser.open(tempo.address("/ui/"));
        browser.enter("#query", "500");
        seeSpans(browser, sent.where(s -> s.value("http.response.status_code").equals("500")));
        browser.enter("#query", "/products/1");
        seeSpans(
                browser,
                sent.where(
                        s -> (s.value("url.path") + s.value("url.full")).endsWith("/products/1")));
        browser.enter("#query", "constraint violation");
        seeSpans(browser, sent.where(s -> s.failed() && s.span().getName().startsWith("INSERT")));
        browser.enter("#query", "http.route=/checkout");
        seeSpans(browser, sent.where(s -> s.value("http.route").equals("/checkout")));
    }

    @Test
    void exploreCountsRequestsAndTheirQuantiles(Browser browser) {
        List<Sent> requests = sent.where(REQUEST);
        browser.open(tempo.address("/ui/?p=explore"));
        browser.see(".chart:nth-child(1)", text("%,d in all", requests.size()));
        browser.see(".chart:nth-child(2)", text("%,d in all", failed(requests).size()));
        List<List<String>> rows = browser.rows(".groups tbody tr");
        assertThat(rows).hasSize((int) requests.stream().map(Sent::service).distinct().count());
        for (List<String> row : rows) {
            List<Sent> own = sent.where(REQUEST.and(s -> s.service().equals(row.getFirst())));
            checkCounts(row.get(1), row.get(2), own);
            checkQuantile(row.get(3), own, 0.5);
            checkQuantile(row.get(4), own, 0.95);
            checkQuantile(row.get(5), own, 0.99);
        }
        List<Sent> first = sent.where(REQUEST.and(s -> s.service().equals("storefront")));
        browser.click(".groups .rate a", "");
        seeSpans(browser, first);
        browser.back();
        browser.click(".groups .wrongs", "");
        seeSpans(browser, failed(first));
    }

    @Test
    void theMapCountsCalls(Browser browser) {
        browser.open(tempo.address("/ui/?p=map"));
        browser.see(".calls", "refused");
        List<List<String>> rows = browser.rows(".calls tbody tr");
        assertThat(rows).hasSize(21);
        for (List<String> row : rows) {
            List<Sent> calls = calls(row.get(0), row.get(1));
            // The coupons' only errors are 404s.
            boolean refuses = row.get(1).equals("coupons.example");
            assertThat(row.get(3).matches("0 · \\d+ refused")).isEqualTo(refuses);
            checkCounts(row.get(2), row.get(3).replaceFirst("^0 · ", ""), calls);
            checkQuantile(row.get(4), calls, 0.95);
        }
        for (String callee : List.of("orders", "postgresql orders-db/orders", "bank.example")) {
            // Rows with equal counts have no fixed order.
            rows = browser.rows(".calls tbody tr");
            int row = 0;
            while (!rows.get(row).get(1).equals(callee)) {
                row++;
            }
            browser.click(".calls tbody tr:nth-child(" + (row + 1) + ") td:nth-child(3) a", "");
            seeSpans(browser, calls(rows.get(row).getFirst(), callee));
            browser.back();
        }
    }

    private static List<Sent> calls(String from, String to) {
        Predicate<Sent> between = s -> sent.caller(s).equals(from) && s.service().equals(to);
        Predicate<Sent> outside =
                s -> to.equals(databaseOf(s)) || (to.contains(".") && to.equals(hostOf(s)));

        return sent.where(between.or(outside.and(s -> s.service().equals(from))));
    }

    /** The demo's servers have their usual ports, and its Redis has only the default database. */
    private static String databaseOf(Sent call) {
        String server = call.value("server.address");
        return server.equals("redis")
                ? server
                : call.value("db.system.name") + " " + server + "/" + call.value("db.namespace");
    }

    private static String hostOf(Sent call) {
        String port = call.value("server.port");
        return call.value("server.address") + (port.isEmpty() ? "" : ":" + port);
    }

    @Test
    void errorsAreCountedWhereTheyBegan(Browser browser) {
        Map<String, String> spanNames =
                Map.of(
                        "SQLIntegrityConstraintViolationException", "INSERT order_lines",
                        "HttpTimeoutException", "bank.example",
                        "no such column", "Read row");
        browser.open(tempo.address("/ui/?p=errors"));
        browser.see(".summary", "5 kinds of error");
        spanNames.forEach((title, name) -> {
            List<Sent> spans =
                    failed(
                            sent.where(s ->
                                    name.equals(s.span().getName())
                                            || name.equals(s.value("server.address"))));
            LongSummaryStatistics ends =
                    spans.stream()
                            .mapToLong(s -> s.span().getEndTimeUnixNano())
                            .summaryStatistics();
            assertThat(browser.see(".error-groups > li", title).getText())
                    .containsPattern("\\b" + spans.size() + " (failed|of unknown effect)")
                    .containsSubsequence(
                            "First", clock(ends.getMin()), "Last", clock(ends.getMax()));
            browser.click(".error-groups h2 button", title);
            browser.click(".error-details dd a", "trace");
            seeSpans(browser, spans);
            browser.back();
        });
    }

    @Test
    void aTraceSumsItsTokens(Browser browser) {
        String tokens = "gen_ai.usage.input_tokens";
        Sent call = sent.where(s -> !s.value(tokens).isEmpty()).getFirst();
        List<Sent> trace = sent.where(s -> s.span().getTraceId().equals(call.span().getTraceId()));
        long sum = trace.stream().mapToLong(s -> Long.parseLong("0" + s.value(tokens))).sum();
        String id = HexFormat.of().formatHex(call.span().getTraceId().toByteArray());
        browser.open(tempo.address("/ui/?p=trace&id=" + id));
        browser.see(".facts", trace.size() + " spans");
        browser.see(".facts", "2 model calls, 1 tool call: " + sum + " tokens in");
        browser.click(".row", "chat small-chat-2");
        browser.see(".conversation li", "Where is my order");
        browser.see(".conversation .output", "calls find_order");
    }

    @Test
    void statusCountsWhatArrived(Browser browser) {
        browser.open(tempo.address("/ui/?p=status"));
        for (List<String> row : browser.rows(".arrivals tbody tr")) {
            String service = row.getFirst();
            int spans =
                    sent.where(s -> service.equals("All") || s.service().equals(service)).size();
            assertThat(row.subList(1, 4)).containsExactly(text("%,d", spans), "0", "0");
        }
        browser.see(".disk", "% full");
    }

    private static void seeSpans(Browser browser, List<Sent> spans) {
        browser.see(".summary", text("· %,d span", spans.size()));
    }

    private static List<Sent> failed(List<Sent> spans) {
        return spans.stream().filter(Sent::failed).toList();
    }

    private static void checkCounts(String all, String failed, List<Sent> spans) {
        assertThat(all).isEqualTo(text("%,d", spans.size()));
        assertThat(failed.split(" ", 2)[0]).isEqualTo(text("%,d", failed(spans).size()));
    }

    /** The server is within 1%, and the page rounds to three digits. */
    private static void checkQuantile(String shown, List<Sent> spans, double quantile) {
        long[] nanos = spans.stream().mapToLong(Sent::nanos).sorted().toArray();
        String[] parts = shown.split(" ", 2);
        assertThat(Double.parseDouble(parts[0]) * UNITS.get(parts[1]))
                .isCloseTo(
                        (double) nanos[(int) Math.ceil(quantile * nanos.length) - 1],
                        withinPercentage(1.5));
    }

    private static String clock(long nanos) {
        return DateTimeFormatter.ofPattern("HH:mm:ss")
                .format(Instant.ofEpochSecond(0, nanos).atZone(ZoneId.systemDefault()));
    }

    @FormatMethod
    private static String text(String format, Object... arguments) {
        return String.format(Locale.ROOT, format, arguments);
    }
}
