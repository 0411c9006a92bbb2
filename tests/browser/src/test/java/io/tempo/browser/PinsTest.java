package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.files.FileTrees;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

import java.nio.file.Path;
import java.time.Instant;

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
                browser.see(".heading:not(:has(.pinned))", "GET /cart");
                pin(browser);
            }
        }
        FileTrees.delete(folder.resolve("blocks/single-tenant"));
        FileTrees.delete(folder.resolve("live"));

        try (RunningTempo tempo = new RunningTempo(folder);
                Browser.Visit _ = browser.visit(tempo.address(link))) {
            browser.see(".waterfall .operation", "count");
            browser.see(".pinned", NOTE);
            browser.checkAccessibility();

            browser.click("header a", "Pins");
            browser.see("main tbody", NOTE);
            assertThat(browser.rows("main tbody tr").getFirst()).contains("web", "anonymous");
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
