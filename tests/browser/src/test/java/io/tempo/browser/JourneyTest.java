package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

import java.nio.file.Path;

/** User journeys through the web UI, starting with the first span, on a separate server. */
@ExtendWith(ShopInBrowser.class)
@FullSuite
class JourneyTest {

    private static final String MARKUP = "<img src=x onerror=alert()> & <b>bold</b>";

    private static final String OPTION = "#query >>> .cm-tooltip li";

    @TempDir static Path data;
    private static RunningTempo tempo;

    @BeforeAll
    static void start(Browser browser) throws Exception {
        tempo = new RunningTempo(data);
        browser.open(tempo.address("/"));
        browser.see("h1", "Waiting for the first span");
        browser.see(".command", "OTEL_SERVICE_NAME");
        browser.see(".command", "curl http://localhost:4318/v1/traces");
        tempo.send(Shop.busy(40, 600));
        // The page updates without user action.
        browser.see(".summary", "40 traces");
    }

    @AfterAll
    static void stop() {
        if (tempo != null) {
            tempo.close();
        }
    }

    @Test
    void theCauseOfAFailureIsOnTheFirstPage(Browser browser) {
        browser.open(tempo.address("/"));
        String cause = "HttpTimeoutException the bank did not answer within 300 ms";
        browser.see(".found .cause", cause);
        browser.click(".summary a", "failed");
        browser.see("#query", "{ trace:outcome = \"failed\" }");

        browser.see(".found .badge", "failed · 502");
        browser.see(".builder .chip", "Outcome");
        browser.click(".found b", "POST /checkout");
        browser.see("main > .cause", cause);
        browser.see(".row.failed", "the bank did not answer");
        browser.press("e");
        browser.see(".details h2", "POST /v2/charges");
        browser.see(".details .message", "503 Service Unavailable");
        browser.see(".details", "the bank did not answer within 300 ms");
        browser.see(".details .event:has(~ .figures)", "exception");

        String address = browser.address();
        browser.reload();
        browser.see(".details h2", "POST /v2/charges");
        assertThat(browser.address()).isEqualTo(address);

        browser.click("[aria-label='Search for http.response.status_code with this value']", "+");
        browser.see("#query", "\"failed\" && span.http.response.status_code = 503 }");
        browser.see(".found", "POST /checkout");
        browser.back();
        browser.see(".details h2", "POST /v2/charges");
    }

    @Test
    void theQueryBoxSuggestsAndShowsMistakes(Browser browser) {
        browser.open(tempo.address("/ui/"));
        browser.click("#query", "");
        browser.press("{ resource.service.na");
        browser.see(OPTION, "resource.service.name");
        browser.press(Keys.TAB);
        browser.press("= \"pay");
        browser.see(OPTION, "\"payment\"");
        browser.press(Keys.TAB);
        browser.press(Keys.ENTER);
        browser.see(".summary", "8 spans match");
        browser.press("&& status == error");
        browser.see("#query >>> .wrong", "=");
        browser.click(".correction button", "&& status = error");
        browser.see(".found .cause", "bank-gateway");
        browser.enter("#query", "{ name = } ");
        browser.see(".mistake", "unexpected '}'");
        browser.enter("#query", "receipt");
        browser.see(".matches", "Send receipt");
        browser.enter("#query", "get /products/{id}");
        browser.see(".found", "GET /products/{id}");
        browser.click(".brand", "tempo");
        browser.see(".found", "GET /cart");
        browser.click("#query", "");
        browser.see(OPTION, "receipt");
    }

    @Test
    void keysAndValuesAreSuggestedAndAResultSaysNothingTwice(Browser browser) {
        browser.open(tempo.address("/ui/"));
        browser.click("#query", "");
        browser.press("response.status_c");
        browser.see(OPTION, "http.response.status_code=");
        browser.press(Keys.TAB);
        browser.press("50");
        browser.see(OPTION, "503");
        browser.enter(
                "#query",
                "{ name = \"POST /v2/charges\" && span.http.response.status_code = 503 }");
        browser.see(".summary", "3 spans match");
        assertThat(browser.count(".matches")).isZero();
    }

    @Test
    void aTraceOpensByItsIdAndTellsWhereTheTimeWent(Browser browser) {
        browser.open(tempo.address("/ui/?order=longest"));
        browser.click(".found b", "POST /checkout");
        browser.click("[role=tab]", "Statistics");
        browser.see("tbody tr:first-child", "stock-db");
        browser.click("tbody a", "stock-db");
        browser.see(".find", "2 matches");
        String id = browser.address().replaceAll(".*[?&]id=([0-9a-f]+).*", "$1");
        browser.click(".brand", "tempo");
        browser.enter("#query", id);
        browser.see(".heading h1", "POST /checkout");
    }

    @Test
    void textOfSpansIsNeverMarkup(Browser browser) throws Exception {
        Shop shop = new Shop(1);
        Shop.Made root = shop.root(MARKUP, MARKUP, System.currentTimeMillis() * 1_000_000, 5);
        root.with(Shop.text(MARKUP, MARKUP), Shop.text("link", "javascript:alert(1)"));
        root.fail(MARKUP, MARKUP);
        root.finish();
        tempo.send(shop.request());
        browser.open(tempo.address("/"));
        browser.click(".found b", MARKUP);
        browser.see(".heading h1", MARKUP);
        browser.click(".row", MARKUP);
        browser.see(".details .message", MARKUP);
        browser.see(".details dt", MARKUP);
        browser.see(".details dd", "javascript:alert(1)");
        assertThat(browser.count("main img, main b b, dd.text a")).isZero();
        browser.click("[role=tab]", "Flame graph");
        browser.see(".frame", MARKUP);
        browser.click("nav a", "Errors");
        browser.see(".error-groups h2", MARKUP);
        assertThat(browser.count("main img, main b b")).isZero();
        browser.click(".brand", "tempo");
        browser.click("#query", "");
        browser.press("bold");
        browser.see(OPTION, MARKUP);
    }

    @Test
    void ofALongTraceOnlyTheRowsInViewExist(Browser browser) throws Exception {
        Shop shop = new Shop(2);
        Shop.Made root = shop.root("batch", "Nightly", System.currentTimeMillis() * 1_000_000, 900);
        for (int i = 0; i < 5000; i++) {
            Shop.Made step = root.call("worker", "Step " + i, i / 10.0, 3);
            if (i == 2500) {
                step.fail("deadlock detected", null);
            }
        }
        root.finish();
        tempo.send(shop.request());
        browser.open(tempo.address("/"));
        browser.click(".found b", "Nightly");
        browser.see(".facts", "5,001 spans");
        browser.type(".waterfall", Keys.END);
        browser.see(".row", "Step 4999");
        assertThat(browser.count(".row")).isLessThan(200);
        browser.see(".ancestors", "batch Nightly");
        browser.see(".cause", "deadlock detected");
        browser.type("#find", "deadlock");
        browser.see(".row.match", "Step 2500");
    }

    @Test
    void aYoungTraceCompletesItself(Browser browser) throws Exception {
        Shop shop = new Shop(4);
        Shop.Made root =
                shop.root("kiosk", "Print ticket", System.currentTimeMillis() * 1_000_000, 9);
        root.call("printer", "Feed paper", 1, 3).finish();
        tempo.send(shop.request());
        browser.open(tempo.address("/"));
        browser.click(".found b", "Feed paper");
        browser.see(".row.absent", "not received");
        root.finish();
        tempo.send(shop.request());
        browser.see(".heading h1", "Print ticket");
        browser.see(".facts", "1 new span");
    }

    @Test
    void whereThereAreSeveralTenantsItAsksForOne(Browser browser, @TempDir Path others)
            throws Exception {
        try (RunningTempo shared = new RunningTempo(others, "multitenancy_enabled: true");
                var _ = browser.visit(shared.address("/"))) {
            browser.enter("input[name=tenant]", "team-a");
            browser.see(".tenant", "team-a");
            browser.see(".command", "-H 'X-Scope-OrgID: team-a'");
            browser.click(".top > a", "Status");
            browser.see(".tenant", "team-a");
            browser.see("h1", "Ready");
        }
        browser.checkLogs("status of 401");
    }

    @Test
    void theStatusNamesAPageWhoseSpansWereRefused(Browser browser) {

        browser.open(tempo.address("/ready"));
        browser.measure(
                """
                fetch('%s', { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: '{}' })
                  .catch(() => {}).then(() => arguments[0]([]))
                """
                        .formatted(tempo.receiver()));
        browser.checkLogs("CORS policy", "Failed to load");
        browser.open(tempo.address("/ui/?p=status"));
        browser.see(".arrivals .problem", "1 request from pages of " + tempo.address(""));
        browser.see(".arrivals .problem", "otlp.protocols.http.cors.allowed_origins");
    }

    @Test
    void theStatusShowsTheInstances(Browser browser, @TempDir Path others) throws Exception {
        try (RunningTempo peer = new RunningTempo(others, "peers: {enabled: true}");
                var _ = browser.visit(peer.address("/"))) {
            browser.click(".top > a", "Status");
            browser.see(".instances td", "ready");
            browser.see(".paths", "1 instance");
        }
    }

    @Test
    void allViewsFitANarrowScreen(Browser browser) {
        browser.size(320, 640);
        try {
            browser.open(tempo.address("/ui/?q=" + "%7B%20status%20%3D%20error%20%7D"));
            browser.see(".found", "POST /checkout");
            browser.checkWidth();
            browser.click(".found b", "POST /checkout");
            browser.see(".row", "web");
            browser.checkWidth();
            browser.click("[role=tab]", "Statistics");
            browser.see(".statistics", "Critical path");
            browser.checkWidth(".statistics");
            browser.open(tempo.address("/ui/?p=status"));
            browser.see("h1", "Ready");
            browser.checkWidth();
        } finally {
            browser.size(1440, 900);
        }
    }
}
