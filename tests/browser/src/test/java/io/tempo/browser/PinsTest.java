package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.tempo.core.files.FileTrees;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HexFormat;
import java.util.stream.Stream;

/** Pinning on a trace's page, and the list of pins. */
@FullSuite
@ExtendWith(ShopInBrowser.class)
class PinsTest {

    private static final String NOTE = "INC-7 <img src=x>";

    @Test
    void theLinkToAPinnedTraceOutlivesItsBlocks(Browser browser, @TempDir Path folder)
            throws Exception {
        Shop shop = new Shop(1);
        long start = (Instant.now().getEpochSecond() - 5) * 1_000_000_000;
        Shop.Made request = shop.root("web", "GET /cart", start, 100);
        request.call("stock", "count", 1, 20);
        request.finish();
        String link;
        try (RunningTempo tempo = new RunningTempo(folder)) {
            tempo.send(shop.request());
            try (Browser.Visit _ = browser.visit(tempo.address("/ui/"))) {
                browser.click("main a", "GET /cart");
                pin(browser);
                link = browser.address().replaceFirst(".*/ui/", "/ui/");

                // Another copy exists, so there is nothing to confirm.
                browser.click(".actions button", "Unpin");
                browser.see(".heading:not(:has(.pinned)) .unpinned", "was removed");
                pin(browser);
            }
        }
        dropAllButPins(folder);

        try (RunningTempo tempo = new RunningTempo(folder);
                Browser.Visit _ = browser.visit(tempo.address(link))) {
            browser.see(".waterfall .operation", "count");
            browser.see(".pinned", NOTE);
            browser.checkAccessibility();

            browser.click("header a", "Pins");
            browser.see("main tbody", NOTE);
            assertThat(browser.see("main tbody tr", NOTE).getText())
                    .contains("web", "by anonymous");
            browser.see("main tbody a", "GET /cart");
            browser.see("main tbody th", link.replaceAll(".*id=(\\w+).*", "$1"));
            assertThat(browser.count("main img")).isZero();
            browser.checkAccessibility();
            browser.size(390, 800);
            browser.checkWidth();
            browser.size(1440, 900);

            browser.click("main button", "Unpin");
            browser.see("dialog", "Delete the last copy?");
            browser.click("dialog.pinning button", "Cancel");
            browser.reload();
            browser.click("main button", "Unpin");
            browser.click("dialog.pinning button", "Unpin");
            browser.see("main", "0 of 1,000 pins");
            browser.checkLogs("409");
        }
    }

    @Test
    void longNotesLeaveRoomForTheTraceAndTheListUsesThePage(Browser browser, @TempDir Path folder)
            throws Exception {
        Shop shop = new Shop(1);
        long start = (Instant.now().getEpochSecond() - 5) * 1_000_000_000;
        shop.root("web", "GET /cart", start, 100).finish();
        try (RunningTempo tempo = new RunningTempo(folder)) {
            tempo.send(shop.request());
            try (Browser.Visit _ = browser.visit(tempo.address("/ui/"))) {
                browser.click("main a", "GET /cart");
                for (int i = 0; i < 5; i++) {
                    browser.click(".actions button", "Pin");
                    browser.see("dialog.pinning", "Note");
                    browser.run(
                            "document.querySelector('.pinning input').value = 'INC-%d '.repeat(160)"
                                    .formatted(i));
                    browser.click("dialog.pinning .main", "Pin");
                    browser.see(".heading:not(:has(dialog)) .pinned", "INC-" + i);
                }
                assertThat(height(browser, ".pinned")).isLessThan(100);
                browser.checkAccessibility();

                browser.click("header a", "Pins");
                browser.see("main", "5 of 1,000 pins");
                assertThat(height(browser, ".status-table"))
                        .isGreaterThanOrEqualTo(height(browser, "main table"));
            }
        }
    }

    @Test
    void unpinningShowsAllNotesOfTheTraceAndSaysWhatItRemoved(Browser browser, @TempDir Path folder)
            throws Exception {
        Shop shop = new Shop(1);
        long start = (Instant.now().getEpochSecond() - 5) * 1_000_000_000;
        shop.root("web", "GET /cart", start, 100).finish();
        shop.root("web", "GET /price", start, 100).finish();
        String cart;
        String price;
        try (RunningTempo tempo = new RunningTempo(folder)) {
            tempo.send(shop.request());
            cart = traceId(shop.request(), "GET /cart");
            price = traceId(shop.request(), "GET /price");
            change(tempo, "POST", cart, "INC-1 slow checkout");
            duplicatePin(folder.resolve("blocks/@pins/single-tenant/" + cart));
            change(tempo, "POST", cart, "INC-2 post-mortem");
            change(tempo, "POST", price, "INC-3");
        }
        dropAllButPins(folder);

        try (RunningTempo tempo = new RunningTempo(folder);
                Browser.Visit _ = browser.visit(tempo.address("/ui/?p=pins"))) {
            browser.see("main", "3 of 1,000 pins");
            assertThat(browser.count("main tbody tr")).isEqualTo(2);
            assertThat(browser.see("main tbody tr", "GET /cart").getText())
                    .containsOnlyOnce("INC-1")
                    .containsOnlyOnce("INC-2");

            // Someone else was first.
            change(tempo, "DELETE", price + "?force=true", "");
            browser.click("main tr:has(a[href*='" + price + "']) button", "Unpin");
            browser.see(".unpinned", "Trace " + price + " was no longer pinned");
            browser.see("main", "2 of 1,000 pins");
            assertThat(browser.count("dialog.pinning")).isZero();

            // The question has the note that was added since the list was loaded.
            change(tempo, "POST", cart, "INC-4");
            browser.click("main button", "Unpin");
            assertThat(browser.see("dialog.pinning", "Remove all 3 pins?").getText())
                    .contains("INC-1", "INC-2", "INC-4");
            browser.checkAccessibility();
            browser.click("dialog.pinning button", "Cancel");

            browser.click("main a", "GET /cart");
            browser.see(".pinned", "INC-4");
            browser.click(".actions button", "Unpin");
            browser.click("dialog.pinning .main", "Unpin");
            browser.see("dialog.pinning", "Delete the last copy?");
            browser.click("dialog.pinning .main", "Unpin");
            assertThat(browser.see(".heading:not(:has(.pinned)) .unpinned", "All 3 pins").getText())
                    .contains("Spans that had no other copy are deleted");
            assertThat(tempo.get("/api/traces/" + cart).statusCode()).isEqualTo(404);
            browser.checkLogs("404", "409");
        }
    }

    @Test
    void largeTraceThatOnlyAPinKeepsHasStatisticsByAttribute(Browser browser, @TempDir Path folder)
            throws Exception {
        Shop shop = new Shop(1);
        long start = (Instant.now().getEpochSecond() - 5) * 1_000_000_000;
        Shop.Made request = shop.root("web", "GET /export", start, 100);
        for (int i = 0; i < 5100; i++) {
            request.call("web", "row", 1, 1).with(Shop.text("table", i < 100 ? "users" : "orders"));
        }
        request.finish();
        String id = traceId(shop.request(), "GET /export");
        try (RunningTempo tempo = new RunningTempo(folder)) {
            tempo.send(shop.request());
            change(tempo, "POST", id, "");
            checkStatisticsByTable(browser, tempo, id, "Sum of durations");
        }
        dropAllButPins(folder);
        try (RunningTempo tempo = new RunningTempo(folder)) {
            checkStatisticsByTable(browser, tempo, id, "Active");
        }
    }

    /** The column of the time tells whether queries or the browser have grouped the spans. */
    private static void checkStatisticsByTable(
            Browser browser, RunningTempo tempo, String id, String column) {
        try (Browser.Visit _ =
                browser.visit(tempo.address("/ui/?p=trace&tab=statistics&id=" + id))) {
            browser.click(".statistics option", "span.table");
            browser.see(".statistics thead", "span.table");
            browser.see(".statistics thead", column);
            assertThat(browser.see(".statistics tbody tr", "orders").getText()).contains("5,000");
            assertThat(browser.see(".statistics tbody tr", "users").getText()).contains("100");
            assertThat(browser.count(".statistics .note")).isZero();
        }
    }

    private static String traceId(ExportTraceServiceRequest request, String spanName) {
        return request.getResourceSpansList().stream()
                .flatMap(resource -> resource.getScopeSpansList().stream())
                .flatMap(scope -> scope.getSpansList().stream())
                .filter(span -> span.getName().equals(spanName))
                .map(span -> HexFormat.of().formatHex(span.getTraceId().toByteArray()))
                .findFirst()
                .orElseThrow();
    }

    /** Pins or unpins as another user would. */
    private static void change(RunningTempo tempo, String method, String trace, String note)
            throws IOException, InterruptedException {
        HttpRequest request =
                HttpRequest.newBuilder(URI.create(tempo.address("/api/pins/" + trace)))
                        .method(method, BodyPublishers.ofString("{\"note\": \"" + note + "\"}"))
                        .build();
        try (HttpClient client = HttpClient.newHttpClient()) {
            HttpResponse<String> response = client.send(request, BodyHandlers.ofString());
            assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        }
    }

    /** Adds a later version of a trace's only pin, as its renewal does. */
    private static void duplicatePin(Path trace) throws IOException {
        try (Stream<Path> files = Files.list(trace)) {
            for (Path file : files.toList()) {
                Files.copy(
                        file,
                        trace.resolve(
                                file.getFileName()
                                        .toString()
                                        .replaceFirst("-\\w{12}\\.", "-ffffffffffff.")));
            }
        }
    }

    /** Leaves what retention would. */
    private static void dropAllButPins(Path folder) throws IOException {
        FileTrees.delete(folder.resolve("blocks/single-tenant"));
        FileTrees.delete(folder.resolve("live"));
    }

    private static double height(Browser browser, String selector) {
        return browser.see(selector, "").getSize().getHeight();
    }

    private static void pin(Browser browser) {
        browser.click(".actions button", "Pin");
        browser.type("dialog.pinning input", NOTE);
        browser.checkAccessibility();
        browser.press(Keys.ENTER);
        browser.see(".pinned", NOTE);
    }
}
