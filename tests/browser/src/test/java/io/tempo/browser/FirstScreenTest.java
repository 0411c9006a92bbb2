package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Traces;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/** The first pages on a busy server, with the browser's clock stopped at its newest trace. */
@ExtendWith(ShopInBrowser.class)
@FullSuite
class FirstScreenTest {
    private static final long NOW_MILLIS = System.currentTimeMillis() / 1000 * 1000 - 60_000;

    /**
     * Counts the metrics queries that are not probes for split requests, and refuses those that
     * have the text in {@code refused}.
     */
    private static final String WATCH =
            """
            const plain = window.fetch;
            let queries = 0;
            window.fetch = async (address, options) => {
              document.body.dataset.queries = queries += /api.metrics(?!.*parentService)/.test(address);
              return window.refused && address.includes(window.refused)
                ? new Response('busy', { status: 429 })
                : plain(address, options);
            };
            """;

    private static RunningTempo tempo;

    @BeforeAll
    static void send(@TempDir Path data) throws Exception {
        tempo = new RunningTempo(data);
        Shop shop = new Shop(1);
        for (int age = 200; age < 290_000; age += 200) {
            Shop.Made root =
                    shop.root(
                            "web",
                            (age < 5000 ? "Fragment" : "Whole")
                                    + (age % 1000 == 200 ? " list" : ""),
                            (NOW_MILLIS - age) * 1_000_000,
                            10);
            if (age < 40_000 && age % 1000 == 0) {
                root.fail("disk full", null);
            } else if (age < 40_000 && age % 1000 == 200) {
                root.with(Traces.attribute("http.status_code", "429"));
            }
            root.finish();
        }
        tempo.send(shop.request());
    }

    @AfterAll
    static void stop() {
        if (tempo != null) {
            tempo.close();
        }
    }

    @Test
    void aSlowAnswerDoesNotMakeItsTracesLookComplete(Browser browser) {
        open(browser, "Map", "");
        browser.run(
                """
                const [quick, later] = [window.fetch, Date.now() + 40000];
                window.fetch = (address, options) => {
                  if (address.includes('/Search')) Date.now = () => later;
                  return quick(address, options);
                };
                """);
        browser.click("nav a", "Search");
        browser.see(".found > li:first-child", "Whole");
    }

    @Test
    void withMuchTrafficTheListLeavesOutTracesThatAreStillArriving(Browser browser) {
        open(browser, "Search", "");
        browser.see(".found > li:first-child", "Whole");
        assertThat(browser.count(".arriving")).isZero();
    }

    @Test
    void aNewErrorIsAnIncidentThatOpensItsGroup(Browser browser) {
        open(browser, "Search", "");
        browser.see(".durations .period", "");
        browser.click(".incident", "disk full");
        browser.see(".open-incident .exception", "disk full");
    }

    @Test
    void theChartOfChangesSaysThatItFailed(Browser browser) {
        open(browser, "Changes", "api/requests");
        browser.see(".problem", "No chart: busy");
        browser.run("window.refused = ''");
        browser.click(".problem button", "Try again");
        browser.see(".durations svg", "");
    }

    @Test
    void newRefusalsAreNamedToo(Browser browser) {
        open(browser, "Search", "");
        browser.see(".incident", "HTTP 429");
    }

    @Test
    void aPartThatFailsLeavesTheOthersAndIsRepeatedAlone(Browser browser) {
        open(browser, "Services", "quantile");
        browser.see(".chart:nth-child(1)", "1,449 in all");
        browser.see(".chart:nth-child(2)", "39 in all");
        browser.see(".chart:nth-child(3) .problem", "Duration: busy");
        browser.see(".groups .problem", "No table");
        browser.see("body[data-queries='5']", "");
        browser.run("window.refused = ''");
        browser.click(".chart .problem button", "Try again");
        browser.see(".chart:nth-child(3)", "p99");
        browser.see(".groups tbody", "web");
        browser.see("body[data-queries='7']", "");
    }

    @Test
    void theTotalsAndTheHeatmapDoNotWaitForItsFinerRows(Browser browser) {
        open(browser, "Map", "");
        browser.run(
                """
                const quick = window.fetch;
                window.fetch = (address, options) =>
                  /[0-9]ns/.test(address)
                    ? new Promise((_, reject) => (window.fail = reject))
                    : quick(address, options);
                """);
        browser.click("nav a", "Search");
        browser.click(".chart-key option", "whole traces");
        browser.see(".durations [aria-label^=traces]", "");
        browser.see(".summary", "39 failed of 1,449 requests");
        browser.run("window.fail(new Error('busy'))");
        browser.see(".overview .problem", "The chart has less detail: The server did not respond");
        browser.see(".heat", "");
    }

    private static void open(Browser browser, String page, String refused) {
        browser.open(tempo.address("/ui/?p=status&since=5m"));
        browser.run(
                WATCH
                        + "window.refused = '%s'; Date.now = () => %d;"
                                .formatted(refused, NOW_MILLIS));
        browser.click("nav a", page);
    }
}
