package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;

import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;

/** Pages whose server is paused, restarted or slow, and pages that come from the cache. */
@ExtendWith(ShopInBrowser.class)
@FullSuite
class ConnectionTest {

    private static final String QUERIES = "\\w+ /(api|tempopb).*";
    private static final String NOTICE = "The server does not respond. This page is as of";
    private static final String SHOWN_PROBLEMS =
            "arguments[0]([[...document.querySelectorAll('.unreachable, .reason')]"
                    + ".filter(one => one.checkVisibility()).length])";

    /** Makes cached results stale, but is too short for the range to move on by itself. */
    private static final String SOME_SECONDS_LATER =
            "Date.now = (now => () => now() + 6000)(Date.now)";

    private static RunningTempo tempo;

    private Gateway gateway;

    @BeforeAll
    static void send(@TempDir Path data) throws Exception {
        tempo = new RunningTempo(data);
        Shop shop = new Shop(1);
        long now = System.currentTimeMillis();
        for (int age = 15_000; age < 600_000; age += 500) {
            Shop.Made root = shop.root("web", "GET /", (now - age) * 1_000_000, 10);
            if (age < 120_000 && age % 1000 == 0) {
                root.fail("disk full", null);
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

    @BeforeEach
    void connect() {
        gateway = new Gateway(tempo);
    }

    @AfterEach
    void disconnect(Browser browser) {
        browser.open("about:blank");
        gateway.close();
        browser.checkLogs("Failed to load resource");
    }

    @Test
    void aPausedServerIsOneNoticeAndNotReady(Browser browser) {
        browser.open(gateway.address("/ui/?p=status"));
        browser.see("h1", "Ready");
        gateway.hold(".*");
        browser.see(".unreachable", NOTICE);
        browser.see("h1", "Unknown");
        browser.see(".state", "Version");
        assertThat(browser.measure(SHOWN_PROBLEMS)).containsExactly(1);

        gateway.heal();
        browser.see("h1", "Ready");
        assertThat(browser.measure(SHOWN_PROBLEMS)).containsExactly(0);
    }

    @Test
    void aFixedRangeRecoversIfOnlyTheApiWasUnavailable(Browser browser) {
        long end = System.currentTimeMillis() / 1000 - 60;
        gateway.respond(QUERIES, () -> HttpResponse.of(HttpStatus.SERVICE_UNAVAILABLE));
        browser.open(gateway.address("/ui/?p=errors&start=%d&end=%d".formatted(end - 900, end)));
        browser.see(".unreachable", "The server does not respond");
        gateway.heal();
        browser.see(".error-groups", "disk full");
    }

    @Test
    void aPollThatGetsNoResponseEnds(Browser browser) {
        browser.open(gateway.address("/ui/?p=status"));
        browser.see("h1", "Ready");
        gateway.hold("GET /status/cluster");
        browser.see(".problem", "The server has not responded within");
        browser.see("h1", "Unknown");
        gateway.heal();
        browser.see("h1", "Ready");
    }

    @Test
    void aPageKeepsItsDataDuringARestartAndThenContinues(Browser browser) {
        long end = System.currentTimeMillis() / 1000;
        browser.open(gateway.address("/ui/?p=explore&start=%d&end=%d".formatted(end - 900, end)));
        browser.see(".groups tbody", "web");
        browser.awaitAnswer("/Errors-");
        // The files that it imports may still be loading.
        browser.measure(
                """
                const files = performance.getEntriesByType('resource').map(({ name }) => name);
                import(files.find(name => name.includes('/Errors-'))).then(() => arguments[0]([]));
                """);
        browser.awaitIdle();
        gateway.close();
        browser.click("button.run", "Show");
        browser.see(".unreachable", NOTICE);
        browser.see(".charts", "1,170 in all");
        browser.see(".groups tbody", "web");
        assertThat(browser.measure(SHOWN_PROBLEMS)).containsExactly(1);
        browser.checkAccessibility();

        browser.click("nav a", "Errors");
        browser.awaitIdle();
        assertThat(browser.measure(SHOWN_PROBLEMS)).containsExactly(1);
        gateway.start();
        browser.see(".error-groups", "disk full");
        assertThat(browser.measure(SHOWN_PROBLEMS)).containsExactly(0);
    }

    @Test
    void neitherRecoveryNorTheClockRepeatsAQueryThatWasTooLarge(Browser browser) {
        String refusal = "{\"type\": \"urn:tempo:problem:too-large\", \"detail\": \"too large\"}";
        MediaType type = MediaType.create("application", "problem+json");
        gateway.respond(
                "GET /api/map.*",
                () -> HttpResponse.of(HttpStatus.UNPROCESSABLE_ENTITY, type, refusal));
        browser.open(gateway.address("/ui/?p=map"));
        browser.see(".problem", "too large");
        browser.point(".brand");
        gateway.close();
        browser.see(".unreachable", "");
        long before = gateway.countReceived("GET /api/incidents.*");
        browser.run("Date.now = (now => () => now() + 120000)(Date.now)");
        gateway.start();

        Eventually.until(
                "the range moves on", () -> gateway.countReceived("GET /api/incidents.*") > before);
        browser.awaitIdle();
        assertThat(gateway.countReceived("GET /api/map.*")).isOne();
        gateway.heal();
        browser.click(".problem button", "Try again");
        browser.see("main svg", "web");
    }

    @Test
    void slowQueriesThatHoldAllConnectionsAreNoOutage(Browser browser) {
        browser.open(gateway.address("/ui/?p=status"));
        browser.see("h1", "Ready");
        gateway.hold(QUERIES);
        browser.click("nav a", "Errors");
        // Without a free connection, the page could not load its code.
        Eventually.until("the page has sent a query", () -> gateway.countOpen(QUERIES) > 0);
        browser.run(
                """
                for (let i = 0; i < 6; i++) fetch('../api/echo?' + i);
                new MutationObserver(() => window.noticed ||= !!document.querySelector('.unreachable'))
                  .observe(document.body, { childList: true, subtree: true });
                """);
        Eventually.until("no connection is free", () -> gateway.countOpen(QUERIES) == 6);
        long probes = gateway.countReceived("HEAD .*");
        Eventually.until("two probes", () -> gateway.countReceived("HEAD .*") >= probes + 2);
        browser.see(".working button", "Cancel");

        gateway.heal();
        browser.see(".error-groups", "disk full");
        assertThat(browser.measure("arguments[0]([window.noticed ? 1 : 0])")).containsExactly(0);
    }

    @Test
    void anIncidentOutlastsAFailedRefresh(Browser browser) {
        browser.open(gateway.address("/ui/?p=incidents"));
        browser.run("setInterval = (every => task => every(task, 200))(setInterval)");
        browser.click(".all-incidents a", "disk full");
        browser.see(".incident-page", "disk full");
        gateway.respond(
                "GET /api/incidents/.*", () -> HttpResponse.of(HttpStatus.INTERNAL_SERVER_ERROR));
        browser.see(".incident-page .problem", "Not refreshed since");
        browser.see(".incident-page h2", "disk full");

        gateway.heal();
        Eventually.until("the page recovers", () -> browser.count(".problem") == 0);
        browser.see(".incident-page h2", "disk full");
    }

    @Test
    void visitedTabsAppearFromTheCacheAndAreRefreshed(Browser browser) {
        List<List<String>> tabs =
                List.of(
                        List.of("Services", ".groups tbody", "web"),
                        List.of("Incidents", ".all-incidents", "disk full"),
                        List.of("Errors", ".error-groups", "disk full"),
                        List.of("Changes", ".findings", "disk full"),
                        List.of("Map", "main svg", "web"),
                        List.of("Search", ".found", "disk full"));
        browser.open(gateway.address("/ui/?p=status"));
        for (List<String> tab : tabs) {
            browser.click("nav a", tab.getFirst());
            browser.see(tab.get(1), tab.get(2));
        }
        browser.click(".top > a", "Status");
        browser.awaitIdle();
        browser.run(SOME_SECONDS_LATER);

        gateway.hold("\\w+ /(api/(?!settled|status)|tempopb).*");
        for (List<String> tab : tabs) {
            browser.see("nav a", tab.getFirst()).click();
            browser.see(tab.get(1), tab.get(2));
            Eventually.until(tab + " is refreshed", () -> gateway.countOpen(QUERIES) > 0);
            browser.see(".top > a", "Status").click();
            Eventually.until(tab + " is cancelled", () -> gateway.countOpen(QUERIES) == 0);
        }
    }

    @Test
    void aFreshResultIsNotRequestedAgainAndKeepsItsNotes(Browser browser) {
        String caveats = "{\"partial\": [\"partition 4 of the span log has no live-store\"]}";
        gateway.respond(
                "GET /api/errors.*",
                () ->
                        HttpResponse.of(
                                ResponseHeaders.of(
                                        HttpStatus.OK,
                                        "content-type",
                                        "application/json",
                                        "x-tempo-caveats",
                                        caveats),
                                HttpData.ofUtf8("{\"groups\": []}")));
        browser.open(gateway.address("/ui/?p=status"));
        browser.run("Date.now = (now => () => now)(Date.now())");
        browser.click("nav a", "Errors");
        browser.see(".outage", "A live-store is unavailable");
        browser.click("nav a", "Incidents");
        browser.awaitIdle();
        assertThat(browser.count(".outage")).isZero();

        browser.click("nav a", "Errors");
        browser.see(".outage", "A live-store is unavailable");
        browser.awaitIdle();
        assertThat(gateway.countReceived("GET /api/errors.*")).isOne();
    }

    @Test
    void backFromATraceRepeatsASearchThatHadNotEnded(Browser browser) {
        browser.open(gateway.address("/ui/"));
        browser.see(".found", "disk full");
        browser.awaitIdle();
        gateway.hold("POST /tempopb.*");
        browser.run(
                "history.pushState(null, '', '?order=longest'); dispatchEvent(new"
                        + " Event('popstate'))");
        browser.see(".working button", "Cancel");
        browser.see(".found a[href*='p=trace']", "").click();
        browser.see("main.trace", "GET /");

        browser.back();
        browser.see(".working button", "Cancel");
        assertThat(browser.count(".nothing")).isZero();
        gateway.heal();
        browser.see(".found", "GET /");
    }

    @Test
    void aTabWithoutFindingsAlsoAppearsFromTheCache(Browser browser) {
        long end = System.currentTimeMillis() / 1000 - 400;
        browser.open(gateway.address("/ui/?p=errors&start=%d&end=%d".formatted(end - 900, end)));
        browser.see(".nothing", "No errors");
        browser.click("nav a", "Incidents");
        browser.see(".nothing", "No incidents");
        browser.run(SOME_SECONDS_LATER);

        gateway.hold(QUERIES);
        browser.see("nav a", "Errors").click();
        browser.see(".nothing.older", "No errors");
        browser.see("nav a", "Incidents").click();
        browser.see(".nothing.older", "No incidents");
    }

    @Test
    void aPageThatIsCancelledAtOnceStopsLoading(Browser browser) {
        gateway.hold(QUERIES);
        for (String page : List.of("explore", "service&service=web", "map")) {
            browser.open(gateway.address("/ui/?p=" + page));
            browser.see(".working button", "Cancel").click();
            browser.see(".working button", "Try again");
            assertThat(browser.count(".loading")).as(page).isZero();
        }
    }

    @Test
    void aPollEndsWithTheSignIn(Browser browser) {
        browser.open(gateway.address("/ui/"));
        browser.see(".found", "disk full");
        gateway.respond("GET /api/search.*", () -> HttpResponse.of(HttpStatus.UNAUTHORIZED));
        browser.see("dialog[open]", "Your sign-in at the proxy has ended");
        long polls = gateway.countReceived("GET /api/search.*");
        long probes = gateway.countReceived("HEAD .*");
        Eventually.until("two probes", () -> gateway.countReceived("HEAD .*") >= probes + 2);
        assertThat(gateway.countReceived("GET /api/search.*")).isEqualTo(polls);
    }

    @Test
    void aServicesPageShowsOneErrorOnce(Browser browser) {
        gateway.respond(QUERIES, () -> HttpResponse.of(HttpStatus.FORBIDDEN));
        browser.open(gateway.address("/ui/?p=service&service=web"));
        browser.see(".problem", "403");
        browser.awaitRequest("api/incidents");
        browser.awaitIdle();
        assertThat(browser.measure(SHOWN_PROBLEMS)).containsExactly(1);

        gateway.heal();
        browser.click(".problem button", "Sign in again");
        browser.see(".error-groups", "disk full");
    }

    @Test
    void aRangeOfYearsHasSteps(Browser browser) {
        long end = System.currentTimeMillis() / 1000;
        for (String page : List.of("explore", "search", "changes")) {
            browser.open(gateway.address("/ui/?p=%s&start=1577836800&end=%d".formatted(page, end)));
            browser.see("main svg", "");
            browser.awaitIdle();
            assertThat(browser.count(".problem")).as(page).isZero();
        }
    }
}
