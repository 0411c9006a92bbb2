package io.tempo.browser;

import static io.tempo.browser.Shop.number;
import static io.tempo.browser.Shop.text;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** What the list, its columns, its CSV and the waterfall show of a request with a late job. */
@FullSuite
class ColumnsAndLateJobsTest extends WithEmptyServer {

    private static final String ID = "00000000000000a1b2c3d4e5f6a7b8c9";

    private final long start = (System.currentTimeMillis() - 600_000) * 1_000_000;

    /** A checkout of 700 ms sends two messages: one is handled in its trace, one in another. */
    private void send() throws Exception {
        Shop shop = new Shop(1);
        Shop.Made root = shop.root("web", "POST /orders/{id}", start, 700);
        root.with(
                text("url.path", "/orders/7"),
                number("http.response.status_code", 201),
                text("region", "us"));
        root.call("web", "send", 100, 400)
                .of(SpanKind.SPAN_KIND_PRODUCER)
                .with(text("status", "queued"))
                .call("mail", "process", 150_700, 300)
                .of(SpanKind.SPAN_KIND_CONSUMER);
        root.finish();
        ExportTraceServiceRequest.Builder request = shop.request().toBuilder();
        for (var resource : request.getResourceSpansBuilderList()) {
            resource.getResourceBuilder().addAttributes(text("region", "eu"));
            resource.getScopeSpansBuilder(0)
                    .getSpansBuilderList()
                    .forEach(span -> span.setTraceId(ByteString.fromHex(ID)));
        }
        tempo.send(request.build());

        Span sender = request.getResourceSpans(0).getScopeSpans(0).getSpans(1);
        Shop batch = new Shop(2);
        batch.root("billing", "batch", start + 45_500_000_000L, 5)
                .of(SpanKind.SPAN_KIND_CONSUMER)
                .finish();
        request = batch.request().toBuilder();
        request.getResourceSpansBuilder(0)
                .getScopeSpansBuilder(0)
                .getSpansBuilder(0)
                .addLinksBuilder()
                .setTraceId(sender.getTraceId())
                .setSpanId(sender.getSpanId());
        tempo.send(request.build());
    }

    private void search(Browser browser, String query) {
        browser.open(tempo.address("/ui/?q=" + URLEncoder.encode(query, UTF_8)));
        browser.see(".found", "");
        browser.awaitIdle();
    }

    private static List<String> csv(Browser browser, Path folder) throws Exception {
        browser.saveIn(folder);
        browser.click(".summary button", "CSV");
        Path file = browser.saved(folder.resolve("traces.csv"));
        List<String> lines = Files.readAllLines(file);
        Files.delete(file);
        return lines;
    }

    @Test
    void columnsAndTheirCsvHaveIntrinsicsScopesAndGroups(Browser browser, @TempDir Path folder)
            throws Exception {
        send();
        String query =
                "{ kind = server } | select(span.region, resource.region, span.status, duration,"
                        + " trace:duration, rootName)";
        search(browser, query);
        assertThat(browser.rows(".matches a").getFirst())
                .endsWith("us", "eu", "", "700 ms", "2 min 31 s", "POST /orders/{id}");
        assertThat(csv(browser, folder).get(1))
                .startsWith(ID + ",")
                .contains(",web,POST /orders/{id},151000,3,ok,,/orders/7,201,700,1,")
                .endsWith(",web,POST /orders/{id},unset,700,us,eu,,700,151000,POST /orders/{id}");

        String plain =
                new String(
                        tempo.get("/api/search?since=1h&q=" + URLEncoder.encode(query, UTF_8))
                                .body(),
                        UTF_8);
        assertThat(plain).contains("\"key\":\"region\"").doesNotContain(".region", "\"request\"");

        search(browser, "{ trace:duration > 1s } | by(resource.service.name) | count() > 0");
        List<String> groups = csv(browser, folder);
        assertThat(groups.getFirst()).endsWith(",resource.service.name,count(),matching_spans");
        assertThat(groups.stream().skip(1).map(row -> row.replaceFirst(".*,700,", "")))
                .containsExactlyInAnyOrder("web,2,2", "mail,1,1");
    }

    @Test
    void aLateJobHidesNeitherItsRequestNorItsWait(Browser browser) throws Exception {
        send();
        search(browser, "{ }");
        assertThat(browser.see(".found .long", "2 min 31 s").getText()).contains("request 700 ms");
        assertThat(browser.count(".found .request")).isEqualTo(1);

        browser.click(".found a", "POST /orders");
        browser.see(".times .idle", "2 min 30 s idle");
        int track = browser.see(".row .track", "").getRect().width;
        assertThat(browser.see(".row .bar", "").getRect().width).isGreaterThan(track / 2);
        browser.checkAccessibility();

        browser.click(".row", "send");
        browser.see(".link", "waited 45 s");
        browser.click(".link a", "batch");
        browser.see("h1", "batch");
        assertThat(browser.see(".link", "send").getText()).contains("waited 45 s");
    }

    @Test
    void aRefusedQueryShowsItsMessageBesideItsLabel(Browser browser) {
        browser.open(
                tempo.address("/ui/?label=errors&q=" + URLEncoder.encode("{ name = } | x", UTF_8)));
        browser.awaitIdle();
        browser.see(".problem", "parse error");
    }
}
