package io.tempo.browser;

import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_CONSUMER;
import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_SERVER;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/** Services counts a request once, wherever its spans are stored. */
@ExtendWith(ShopInBrowser.class)
@FullSuite
class SplitRequestsTest {

    /** What separates the spans that are named "late" from the others. */
    enum Split {
        NOTHING,
        PUSHES,
        SEGMENTS,
        BLOCKS
    }

    private final long second = Instant.now().getEpochSecond() - 300;
    private final long start = second * 1_000_000_000;
    private final Shop shop = new Shop(1);

    @TempDir private Path data;
    private RunningTempo tempo;

    @AfterEach
    void stop(Browser browser) {
        browser.open("about:blank");
        tempo.close();
    }

    @ParameterizedTest
    @EnumSource
    void aRequestCountsOnce(Split split, Browser browser) throws Exception {
        for (int i = 0; i < 10; i++) {
            Shop.Made direct = shop.root("direct", "late", start, 10);
            Shop.Made handler = direct.call("direct", "handler", 1, 5).of(SPAN_KIND_SERVER);
            Shop.Made wrapped = shop.root("wrapped", "late", start, 10);
            Shop.Made tool =
                    wrapped.call("wrapped", "router", 1, 8)
                            .call("wrapped", "tool", 2, 5)
                            .of(SPAN_KIND_SERVER);
            Shop.Made receive = shop.root("queue", "receive", start, 1).of(SPAN_KIND_CONSUMER);
            receive.with(Shop.text("messaging.operation", "receive"));
            Shop.Made process = receive.call("queue", "late", 2, 5).of(SPAN_KIND_CONSUMER);
            if (i < 2) {
                List.of(handler, tool, process).forEach(one -> one.fail("no stock", null));
            }
            List.of(direct, wrapped, receive).forEach(Shop.Made::finish);
        }
        send(split);

        for (String service : List.of("direct", "wrapped", "queue")) {
            open(browser, "&q=%7Bresource.service.name=%22" + service + "%22%7D");
            browser.see(".chart:nth-child(1)", "10 in all");
            browser.see(".chart:nth-child(2)", "2 in all · 20%");
            assertThat(joins(browser)).isEqualTo(split == Split.SEGMENTS || split == Split.BLOCKS);
        }
        open(browser, "");
        browser.see(".groups tbody", "queue");
        assertThat(browser.rows(".groups tbody tr"))
                .extracting(row -> row.get(1))
                .containsExactly("10", "10", "10");
        assertThat(browser.count(".note, .working a")).isZero();
    }

    @Test
    void callsBetweenServicesAreNotJoined(Browser browser) throws Exception {
        for (int i = 0; i < 200; i++) {
            Shop.Made root = shop.root("web", i < 20 ? "late" : "GET /", start, 30_000);
            root.call("cart", "GET /cart", 1, 20_000).of(SPAN_KIND_SERVER);
            root.finish();
        }
        send(Split.BLOCKS);

        open(browser, "");

        browser.see(".chart:nth-child(1)", "400 in all");
        assertThat(joins(browser)).isFalse();
        assertThat(browser.count(".note, .working a")).isZero();
    }

    /** No fragment has both spans of a request, and nothing else tells that the service nests. */
    @ParameterizedTest
    @EnumSource(names = {"SPAN_KIND_SERVER", "SPAN_KIND_CONSUMER"})
    void rareRequestsCountOnceIfEveryOneIsSplit(Span.SpanKind kind, Browser browser)
            throws Exception {
        for (int i = 0; i < 1_000; i++) {
            shop.root("chat", "quick", start, 1).of(kind).finish();
        }
        for (int i = 0; i < 3; i++) {
            Shop.Made outer = shop.root("chat", "jobs", start, 10).of(kind);
            outer.with(Shop.text("messaging.operation", "receive"));
            outer.call("chat", "late", 2, 5).of(kind);
            outer.finish();
        }
        send(Split.SEGMENTS);

        open(browser, "");
        browser.see(".chart:nth-child(1)", "1,003 in all");
    }

    @Test
    void aJobThatWaitsBeyondTheRangeIsNoRequestInIt(Browser browser) throws Exception {
        shop.root("mails", "GET /status", start, 1).finish();
        Shop.Made receive = shop.root("mails", "jobs", start, 1).of(SPAN_KIND_CONSUMER);
        receive.with(Shop.text("messaging.operation", "receive"));
        receive.call("mails", "late", 200_000, 5).of(SPAN_KIND_CONSUMER);
        receive.finish();
        send(Split.SEGMENTS);

        open(browser, "");
        browser.see(".chart:nth-child(1)", "1 in all");
    }

    @Test
    void textInAFilterIsNotTakenForAHint(Browser browser) throws Exception {
        Shop.Made root = shop.root("web", "join=false", start, 10);
        root.call("web", "late", 1, 5).of(SPAN_KIND_SERVER);
        root.finish();
        send(Split.SEGMENTS);

        String query = "{ trace:rootName = \"join=false\" }";
        open(browser, "&of=requests&q=" + URLEncoder.encode(query, UTF_8));

        browser.see(".chart:nth-child(1)", "1 in all");
    }

    @Test
    void aBusyServerMarksAnEstimateAndCanCountExactly(Browser browser) throws Exception {
        for (int i = 0; i < 200; i++) {
            Shop.Made root = shop.root("web", i < 3 ? "late" : "GET /", start, 10);
            root.call("web", "handler", 1, 5).of(SPAN_KIND_SERVER);
            root.finish();
        }
        send(Split.BLOCKS);
        browser.runFirst(
                """
                if (location.search.includes('crowded')) {
                  const plain = window.fetch;
                  window.fetch = async (address, options) => address.includes('api/settled')
                      ? Response.json({ busy: true, endUnixMs: Date.now() })
                      : plain(address, options);
                }
                """);

        open(browser, "&crowded=1");
        browser.see(".chart:nth-child(1)", "203 in all");
        browser.see(".note", "may count twice");

        browser.click(".working a", "Count exactly");
        browser.see(".chart:nth-child(1)", "200 in all");
        browser.awaitIdle();
        assertThat(browser.count(".note, .working a")).isZero();
    }

    @Test
    void aRangeAtTheLimitOfMetricsQueriesIsCounted(Browser browser) throws Exception {
        tempo = new RunningTempo(data, "query_frontend: {metrics: {max_duration: 1m}}");
        shop.root("web", "GET /", start, 10).finish();
        tempo.send(shop.request());

        open(browser, "");

        browser.see(".chart:nth-child(1)", "1 in all");
    }

    private void send(Split split) throws Exception {
        boolean cutsSoon = split == Split.SEGMENTS || split == Split.BLOCKS;
        start("first", cutsSoon ? "1s" : "1h");
        if (split == Split.NOTHING) {
            tempo.send(shop.request());
            return;
        }
        tempo.send(spans(false));
        if (cutsSoon) {
            awaitBlock();
        }
        if (split == Split.BLOCKS) {
            tempo.close();
            start("second", "1s");
        }
        tempo.send(spans(true));
        if (split == Split.BLOCKS) {
            awaitBlock();
            tempo.close();
            start("third", "1h");
        }
    }

    /** A server with a new local folder has the earlier spans only in the blocks of the store. */
    private void start(String folder, String segmentDuration) throws Exception {
        tempo =
                new RunningTempo(
                        data.resolve(folder),
                        "backend: local, local: {path: \"" + data + "/blocks\"}",
                        "",
                        List.of(
                                "  max_block_duration: " + segmentDuration,
                                "  max_trace_idle: 10ms",
                                "overrides: {defaults: {compaction: {compaction_disabled:"
                                        + " true}}}"));
    }

    private void awaitBlock() {
        Eventually.until(
                "a block is stored",
                () ->
                        new String(tempo.get("/metrics").body(), UTF_8)
                                .matches(
                                        "(?s).*\n"
                                                + "tempo_live_store_local_blocks_flushed_total\\S*"
                                                + " [1-9].*"));
    }

    private ExportTraceServiceRequest spans(boolean late) {
        ExportTraceServiceRequest.Builder request = shop.request().toBuilder();
        for (ResourceSpans.Builder resource : request.getResourceSpansBuilderList()) {
            List<Span> kept =
                    resource.getScopeSpans(0).getSpansList().stream()
                            .filter(span -> span.getName().equals("late") == late)
                            .toList();
            resource.getScopeSpansBuilder(0).clearSpans().addAllSpans(kept);
        }
        return request.build();
    }

    private void open(Browser browser, String parameters) {
        browser.open(
                tempo.address(
                        "/ui/?p=explore&start=%d&end=%d%s"
                                .formatted(second - 30, second + 30, parameters)));
    }

    /** Whether the charts' queries join, and not only the count that decides it. */
    private static boolean joins(Browser browser) {
        browser.awaitIdle();
        return browser.requests().stream()
                .map(address -> URLDecoder.decode(address, UTF_8))
                .anyMatch(address -> address.contains("rate()") && address.contains("join=true"));
    }
}
