package io.tempo.browser;

import io.tempo.app.demo.DemoShop;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;

/**
 * Takes the screenshots for the documentation; not a test, and run by {@code docs/screenshots.sh}.
 */
class Screenshots {

    private static final Path FOLDER = Path.of("../../docs/images");

    @Test
    void take(@TempDir Path data) throws Exception {
        Files.createDirectories(FOLDER);
        try (Browser browser = Browser.start();
                RunningTempo tempo = new RunningTempo(data)) {
            Instant now = Instant.now();
            DemoShop shop = new DemoShop(3, now);
            for (int minutes = 60; minutes > 0; minutes -= 5) {
                Instant from = now.minusSeconds(60L * minutes);
                tempo.send(shop.traffic(from, from.plusSeconds(300)));
            }
            browser.size(1280, 760);
            browser.theme("light");
            browser.open(tempo.address("/"));
            browser.see(".summary", "failed");
            browser.see(".release", "");
            browser.see(".incidents", "N+1 query");
            save(browser, "search.png");
            browser.click(".incident", "bank.example");
            browser.see(".open-incident .stack", "");
            browser.see(".impact", "");
            save(browser, "incident.png");
            browser.click("nav a", "Errors");
            browser.click(".error-groups > li:nth-child(2) h2 button", "");
            browser.see(".impact table", "globex");
            save(browser, "errors.png");
            browser.click("nav a", "Changes");
            browser.see(".differences", "2.5.0");
            browser.see(".heat", "");
            browser.size(1280, 1300);
            save(browser, "changes.png");
            browser.size(1280, 760);
            browser.click("nav a", "Map");
            browser.see(".viewport", "catalog");
            save(browser, "map.png");
            browser.click("nav a", "Services");
            browser.see(".groups tbody", "storefront");
            save(browser, "explore.png");
            browser.click(".groups a", "cart");
            browser.see(".service-incidents .incident", "");
            browser.see(".neighbours", "postgresql");
            browser.size(1280, 1000);
            save(browser, "service.png");
            browser.size(1280, 760);
            browser.click("nav a", "Services");
            browser.enter("#query", "constraint violation");
            browser.see("#query", "constraint violation");
            browser.click("nav a", "Search");
            browser.click(".found .cause", "INSERT INTO order_lines");
            browser.theme("dark");
            browser.see(".details", "Span");
            browser.see(".row.match", "INSERT INTO order_lines");
            browser.see(".row .about", "qty=0");
            save(browser, "trace.png");
        }
    }

    private static void save(Browser browser, String name) throws IOException {
        browser.awaitIdle();
        Files.write(FOLDER.resolve(name), browser.picture());
    }
}
