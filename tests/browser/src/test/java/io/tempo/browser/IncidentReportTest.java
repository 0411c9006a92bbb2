package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;

/** The file that <i>Download report</i> saves. */
@FullSuite
@ExtendWith(ShopInBrowser.class)
class IncidentReportTest {

    private static final String MARKUP = "</title></style>\"><script>x()</script><img src=x>";
    private static final int STEPS = 60;

    /** Adds a warning to the responses with the impact of an error. */
    private static final String LOSE_A_LIVE_STORE =
            """
            window.fetch = (fetch => async (...request) => {
              const response = await fetch(...request);
              const warnings = ['partition 0 of the span log has no live-store'];
              return String(request[0]).includes('api/errors/')
                ? Response.json({ ...await response.json(), warnings }) : response;
            })(window.fetch);
            """;

    @Test
    void opensWithoutTheServerAndShowsMarkupAsText(Browser browser, @TempDir Path folder)
            throws Exception {
        Path file;
        try (RunningTempo tempo = new RunningTempo(folder)) {
            tempo.send(outage().request());
            try (Browser.Visit _ = browser.visit(tempo.address("/ui/?p=incidents"))) {
                browser.click(".incident", "web");
                browser.saveIn(folder);
                browser.see(".impact", "30 requests");
                browser.run(LOSE_A_LIVE_STORE);
                browser.click("button", "Download report");
                String id = browser.address().replaceAll(".*incident=([^&]+).*", "$1");
                file = browser.saved(folder.resolve("incident-" + id + ".html"));

                browser.see(".pin-offer", "3 example traces");
                browser.click("button", "Pin the examples");
                browser.click("dialog.pinning .main", "Pin");
                browser.click(".pin-offer a", "3 example traces pinned");
                browser.see("main", "3 of 1,000 pins");
                browser.see("tbody", "Incident " + id);
                for (var links : browser.links("tbody tr")) {
                    String trace = links.get(1).getLast().replaceFirst(".*id=", "");
                    assertThat(file).content().contains("id=" + trace);
                }
            }
        }
        assertThat(Files.readString(file)).doesNotContain("url(", "@import");

        try (Browser.Visit _ = browser.visit(file.toUri().toString())) {
            browser.see("header", "30 requests failed");
            browser.see(".note", "partition 0 of the span log has no live-store");
            browser.see(".chart svg .line", "");
            browser.see(".exception", MARKUP);
            browser.see(".impact", "30 requests");
            browser.see(".waterfall .operation", MARKUP);
            assertThat(browser.count(".waterfall")).isEqualTo(3);
            // The page itself draws only the rows that are in view.
            assertThat(browser.count(".row")).isEqualTo(3 * (STEPS + 2));
            assertThat(browser.count("script, img, link, button, [src]")).isZero();
            browser.see("header a[href*='/ui/?incident=']", "Incident");
            assertThat(browser.count("[href]:not(a[href^='http'])")).isZero();
            assertThat(browser.requests()).isEmpty();
            browser.checkAccessibility();
            browser.size(390, 800);
            browser.checkWidth();
        } finally {
            browser.size(1440, 900);
        }
    }

    @Test
    void aSlowdownListsItsCallersOnThePageAndInTheReport(Browser browser, @TempDir Path folder)
            throws Exception {
        long end = Instant.now().getEpochSecond();
        Shop shop = new Shop(1);
        for (int age = 1500; age > 0; age--) {
            int millis = age > 320 && age <= 600 ? 3000 : 20;
            String caller = "caller-" + (char) ('a' + age % 7);
            Shop.Made request = shop.root(caller, "GET /", (end - age) * 1_000_000_000, millis + 2);
            request.call("stock", "count", 1, millis);
            request.finish();
        }
        Path file;
        try (RunningTempo tempo = new RunningTempo(folder)) {
            tempo.send(shop.request());
            try (Browser.Visit _ = browser.visit(tempo.address("/ui/?p=incidents"))) {
                browser.click(".incident", "stock");
                browser.saveIn(folder);
                browser.see(".impact", "without 80 requests of other operations");
                browser.click("button", "Download report");
                String id = browser.address().replaceAll(".*incident=([^&]+).*", "$1");
                file = browser.saved(folder.resolve("incident-" + id + ".html"));
                browser.click(".impact a", "caller-b GET /");
                browser.see("main", "40 traces");
            }
        }
        try (Browser.Visit _ = browser.visit(file.toUri().toString())) {
            browser.see(".impact a", "caller-b GET /");
        }
    }

    private static Shop outage() {
        long end = Instant.now().getEpochSecond();
        Shop shop = new Shop(1);
        for (int age = 1500; age > 0; age -= 4) {
            Shop.Made request = shop.root("web", "GET /", (end - age) * 1_000_000_000, 100);
            if (age > 480 && age <= 600) {
                for (int step = 0; step < STEPS; step++) {
                    request.call("web", "step " + "x".repeat(step + 1), step, 1);
                }
                request.call("web", MARKUP, 90, 5).fail(MARKUP, null);
                request.fail("", null);
            }
            request.finish();
        }
        return shop;
    }
}
