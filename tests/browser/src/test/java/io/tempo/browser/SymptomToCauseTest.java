package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.app.demo.DemoShop;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Collectors;

/**
 * Follows {@code docs/symptom-to-cause.md} in one visit, as a reader does: each step begins on the
 * page where the last one ended. The steps quote the whole text, so neither can change alone.
 */
@ExtendWith(ShopInBrowser.class)
@FullSuite
class SymptomToCauseTest {

    private static final String FIRST_FINDING = ".findings li:first-child";
    private static final String FIRST_CARD = ".differences table:first-child";

    /** The part of the tutorial that no step has quoted yet. */
    private String unread = "";

    @Test
    void eachStepLeadsWhereTheTutorialSays(Browser browser, @TempDir Path data) throws Exception {
        unread = tutorial();
        try (RunningTempo tempo = new RunningTempo(data)) {
            Instant now = Instant.now();
            DemoShop shop = new DemoShop(3, now);
            for (int minutes = 35; minutes > 0; minutes -= 5) {
                Instant from = now.minus(Duration.ofMinutes(minutes));
                tempo.send(shop.traffic(from, from.plus(Duration.ofMinutes(5))));
            }
            browser.size(1366, 680);
            read(
                    """
                    Four problems, each solved in the [web UI](ui.md). To follow along, start `tempo demo` and open
                    `http://localhost:3200`. In its first minutes, the last hour has all four.
                    """);
            try (var _ = browser.visit(tempo.address("/"))) {
                // This shop sends no more spans, which a running clock would show as an outage.
                browser.run("Date.now = () => " + now.toEpochMilli());
                requestsFailedForAWhile(browser);
                itGotSlower(browser);
                someRequestsFailAllTheTime(browser);
                aFewRequestsAreAlwaysSlow(browser);
            } finally {
                browser.size(1440, 900);
            }
        }
        assertThat(unread).isEmpty();
    }

    private void requestsFailedForAWhile(Browser browser) {
        read(
                """
                The first page lists the incidents next to the chart. One says that the bank did not answer, when that was,
                and how far the error rate rose.
                """);
        browser.see(".incident.ended", "bank");
        read(
                "Click it: its page has the message, the stack trace, who is affected and"
                        + " examples.");
        browser.click(".incident.ended", "bank");
        browser.see(".open-incident .stack .title", "The bank did not answer");
        browser.see(".open-incident .impact", "POST /checkout");
        browser.see(".open-incident .examples a", "");
        read("The shop's own frames are marked, and those of libraries are folded.");
        browser.see(".stack .in-application", "BankClient.java:63");
        assertThat(browser.see(".stack", "").getText()).doesNotContain("DispatcherServlet");
        browser.click(".stack summary", "and others");
        browser.see(".stack .in-library", "DispatcherServlet");
    }

    private void itGotSlower(Browser browser) {
        read(
                """
                Another incident is ongoing: `cart` sends a query about 25 times in a request, since its release
                2.5.0. Go back, click it, and then *What changed*.
                """);
        browser.back();
        browser.click(".incident", "cart");
        browser.click(".incident-page header a", "What changed");
        read(
                """
                *Changes* compares the incident with the time before. The attribute that differs is `service.version`.
                """);
        browser.see(".against option:checked", "the time before");
        browser.see(FIRST_CARD + " caption b", "service.version");
        browser.see(FIRST_CARD + " tbody tr:first-child", "2.5.0");
        read("*Example* opens a request, with the repeated query named above its spans.");
        browser.click(FIRST_FINDING + " a", "Example");
        browser.see(".repeats", "FROM prices");
    }

    private void someRequestsFailAllTheTime(Browser browser) {
        read(
                """
                An error that has always been there is not an incident.
                Go to *Errors* and click the violated constraint in `orders`.
                """);
        browser.click("nav a", "Errors");
        assertThat(browser.address()).endsWith("?p=errors");
        browser.click(".error-groups h2 button", "constraint violation");
        read(
                """
                Next to its stack trace, the page shows that these are all checkouts of the tenant `globex`.
                """);
        browser.see(".stack .thrown:first-of-type .title", "PSQLException");
        browser.see(".impact .verdict", "all POST /checkout; tenant.id globex 100%");
        browser.see(".impact " + FIRST_CARD, "globex");
        browser.see(".impact .differences", "user.id");
        read("*What else differs* finds the input: `qty=0`.");
        browser.click(".impact a", "What else differs");
        browser.see(".query .chip", "SQLIntegrityConstraintViolationException");
        var answer = browser.see(FIRST_CARD + " tbody tr:first-child", "qty=0").getRect();
        assertThat(answer.y + answer.height).as("the answer is in view").isLessThan(680);
        browser.checkAccessibility();
        read(
                """
                Go to *Errors* again. The grey groups were handled: a coupon that does not exist, and a cache timeout
                that was retried. Their requests succeeded.
                """);
        browser.click("nav a", "Errors");
        browser.see(".error-groups > .handled", "coupons.example");
        browser.see(".error-groups > .handled", "RedisCommandTimeoutException");
    }

    private void aFewRequestsAreAlwaysSlow(Browser browser) {
        read("Go to *Search*, and search for `http.route=/products/{id}`.");
        browser.click("nav a", "Search");
        browser.see(".incident", "");
        browser.enter("#query", "http.route=/products/{id}");
        browser.see("#query", "http.route=/products/{id}");
        read("In *Changes*, choose *compared with the rest* and *Slowest 5%*.");
        browser.click("nav a", "Changes");
        browser.click(".against option", "the rest");
        browser.click(".selection button", "Slowest 5%");
        read(
                """
                The time goes into a query of `stock_movements` in `inventory`, and the attributes point to product 7.
                """);
        browser.see(FIRST_FINDING, "inventory SELECT sum(amount) FROM stock_movements");
        browser.see(FIRST_CARD + " tbody tr:first-child", "/7");
        read(
                """
                For any other odd part of the chart in *Search*, drag over it: the page names what differs most from
                the rest.
                """);
        browser.click("nav a", "Search");
        browser.seeTranslation("\"/products/{id}\"");
        browser.see(".heat", "");
        browser.drag(".durations svg", 0.5, 0.05, 0.9, 0.3);
        browser.see(".selected .first", "stock_movements");
        read(
                """
                Scripts and agents get the same results from the [API](api.md), [`tempo query`](cli.md) and MCP.
                """);
    }

    /** The sentences of the tutorial, without headings, pictures and the numbers of steps. */
    private static String tutorial() throws IOException {
        return oneLine(
                Files.readAllLines(Path.of("../../docs/symptom-to-cause.md")).stream()
                        .filter(line -> !line.startsWith("#") && !line.startsWith("!["))
                        .map(line -> line.replaceFirst("^\\d+\\. ", ""))
                        .collect(Collectors.joining(" ")));
    }

    /** Asserts that the tutorial goes on with these sentences. */
    private void read(String sentences) {
        String quoted = oneLine(sentences);
        assertThat(unread).startsWith(quoted);
        unread = unread.substring(quoted.length()).strip();
    }

    private static String oneLine(String text) {
        return text.strip().replaceAll("\\s+", " ");
    }
}
