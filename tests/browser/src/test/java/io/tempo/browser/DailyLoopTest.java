package io.tempo.browser;

import static io.tempo.browser.Shop.number;
import static io.tempo.browser.Shop.text;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

import java.nio.file.Path;

/** A developer sends a request, finds an N+1 query, fixes it, compares, and starts afresh. */
@ExtendWith(ShopInBrowser.class)
@FullSuite
class DailyLoopTest {

    private static final String AUTHORS = "SELECT name FROM authors WHERE id = ?";

    private final long nowMillis = System.currentTimeMillis();
    private RunningTempo tempo;

    @Test
    void fromTheFirstRequestToAFreshStart(Browser browser, @TempDir Path data) throws Exception {
        try (RunningTempo own = RunningTempo.unconfigured(data);
                var _ = browser.visit(own.address("/ui/"))) {
            tempo = own;
            browser.see(".nothing", "Waiting for the first span");
            browser.point(".brand");
            send("/shelves/1", 25, 20);
            browser.see(".found > li:first-child .path", "/shelves/1");
            send("/shelves/2", 15, 0);
            browser.see(".found > li:first-child .path", "/shelves/2");
            aFilterStaysInPlace(browser);
            theLoopIsFoldedAndItsFixIsAnImprovement(browser);
            changesComparesTheRuns(browser);
            clearKeepsWhatArrivesLater(browser);
        }
    }

    @Test
    void aServerWithAConfigurationFileOffersNoClear(Browser browser, RunningTempo shop) {
        browser.open(shop.address("/ui/"));
        browser.see(".summary", "Copy link");
        browser.awaitAnswer("Clear-");
        browser.awaitIdle();
        assertThat(browser.see(".summary", "").getText()).doesNotContain("Delete");
    }

    private void aFilterStaysInPlace(Browser browser) {
        var before = browser.see(".run", "").getRect();
        browser.enter(".builder input", "library");
        browser.see("#query", "service=library");
        browser.see(".builder .chip", "Service");
        assertThat(browser.see(".run", "").getRect()).isEqualTo(before);
        browser.see(".summary", "spans match");
        assertThat(browser.count(".matches")).isZero();
        browser.click(".builder .chip button", "×");
        browser.enter("#query", "-authors");
        browser.see(".summary", "1 request");
        browser.press(Keys.ARROW_DOWN);
        browser.see(".found a:focus", "/shelves/2");
        assertThat(browser.count(".builder .chip, .note")).isZero();
        browser.enter("#query", "");
        browser.see(".summary", "2 requests");
    }

    private void theLoopIsFoldedAndItsFixIsAnImprovement(Browser browser) {
        browser.click(".found a", "/shelves/1");
        browser.see(".repeats", "20 × library " + AUTHORS);
        browser.see(".row:has(.times-many)", AUTHORS + " + pg-pool.connect");
        browser.see(".row .about", "user.id=7");
        assertThat(browser.count(".row")).isEqualTo(4);
        browser.back();
        browser.click(".found > li:first-child .choose", "");
        browser.click(".found > li:last-child .choose", "");
        browser.click(".summary a", "Compare both");
        browser.see(".verdict", "100 ms less");
        browser.see(".causes", "library " + AUTHORS);
        browser.see(".row", "20 → 0 rounds");
        browser.see(".row .about", "SELECT * FROM books");
        assertThat(browser.count(".row")).isEqualTo(4);
    }

    private void changesComparesTheRuns(Browser browser) throws Exception {
        for (int i = 1; i < 10; i++) {
            send("/shelves/1", 25 + i, 20);
            send("/shelves/2", 15 - i, 0);
        }
        browser.click("nav a", "Changes");
        browser.see(".against option:checked", "the previous run");
        browser.see(".findings li:first-child", "20 → 0 calls");
        browser.see(".findings li:first-child", "in GET /shelves/:id");
        browser.click(".findings li:first-child a", "Compare");
        browser.see(".row", "20 → 0 rounds");
    }

    private void clearKeepsWhatArrivesLater(Browser browser) throws Exception {
        browser.follow("?start=1000&end=2000");
        browser.see(".nothing", "No traces in this time");
        browser.see(".delete-all button", "Delete all traces");
        browser.follow("?");
        browser.click(".delete-all button", "Delete all traces");
        browser.see("dialog[open] h2", "Delete 20 traces?");
        send("/shelves/future", -2 * 86_400, 0);
        browser.click("dialog[open] button", "Delete");
        Eventually.until(
                "the traces are deleted",
                () ->
                        !new String(tempo.get("/api/search?start=1&end=4294967295").body(), UTF_8)
                                .contains("traceID"));
        send("/shelves/3", 60, 0);
        browser.see(".summary", "1 request, none failed");
        browser.see(".found", "/shelves/3");
    }

    /** A request as Express and pg report it. The process that has the loop has its own id. */
    private void send(String path, int secondsAgo, int queries) throws Exception {
        Shop shop = new Shop(secondsAgo);
        long start = (nowMillis - 1000L * secondsAgo) * 1_000_000;
        Shop.Made root = shop.root("library", "GET /shelves/:id", start, 10 + 5 * queries);
        root.with(text("url.path", path)).call("library", "middleware - jsonParser", 0, 0.1);
        Shop.Made handler =
                root.call("library", "request handler - /shelves/:id", 1, 8 + 5 * queries);
        handler.with(text("express.type", "request_handler"), number("user.id", 7));
        handler.call("library", "pg.query:SELECT db", 2, 5)
                .with(text("db.statement", "SELECT * FROM books"));
        for (int i = 0; i < queries; i++) {
            handler.call("library", "pg.query:SELECT db", 8 + 5 * i, 5)
                    .with(text("db.statement", AUTHORS.replace("?", "" + i)));
            handler.call("library", "pg-pool.connect", 8 + 5 * i, 0.1);
        }
        root.finish();
        ExportTraceServiceRequest.Builder request = shop.request().toBuilder();
        request.getResourceSpansBuilder(0)
                .getResourceBuilder()
                .addAttributes(number("process.pid", queries));
        tempo.send(request.build());
    }
}
