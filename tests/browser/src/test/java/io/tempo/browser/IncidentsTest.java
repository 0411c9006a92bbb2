package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.app.demo.DemoShop;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * Solves each incident of the demo by the clicks that {@code docs/symptom-to-cause.md} describes.
 */
@ExtendWith(ShopInBrowser.class)
class IncidentsTest {

    private static final String FIRST_FINDING = ".findings li:first-child";
    private static final String FIRST_CARD = ".differences table:first-child";

    @TempDir static Path data;

    private static RunningTempo tempo;

    /** The pages get fixed times, so that it does not matter how long the tests take. */
    private static String lastHour;

    @BeforeAll
    static void send() throws Exception {
        tempo = new RunningTempo(data);
        Instant now = Instant.now();
        DemoShop shop = new DemoShop(3, now);
        for (int minutes = 35; minutes > 0; minutes -= 5) {
            Instant from = now.minus(Duration.ofMinutes(minutes));
            tempo.send(shop.traffic(from, from.plus(Duration.ofMinutes(5))));
        }
        long end = now.getEpochSecond();
        lastHour = tempo.address("/ui/?start=" + (end - 3600) + "&end=" + end);
    }

    @AfterAll
    static void stop() {
        if (tempo != null) {
            tempo.close();
        }
    }

    @Test
    void oneClickLeadsFromTheFirstScreenToTheStackTrace(Browser browser) {
        browser.open(lastHour);
        browser.click(".incident.ended", "bank.example");
        browser.see(".open-incident .stack", "HttpTimeoutException");
        browser.see(".open-incident .impact", "POST /checkout");
        browser.checkAccessibility();
        browser.see(".incident-page h2", "bank.example does not answer");
        browser.see(".incident-page .chart", "Error rate");
        browser.see(".incident-page .stack", "HttpTimeoutException");
        browser.see(".own-traces .found .cause", "The bank did not answer");
        browser.checkAccessibility();
        browser.click(".incident-page header a", "What changed");
        browser.see(".selection option:checked", "ended");
        browser.see(FIRST_FINDING, "bank.example");
        browser.see(FIRST_FINDING + " q", "The bank did not answer");
    }

    @Test
    @FullSuite
    void wordsMatchAnywhereInTheTraceBesideAFilter(Browser browser) {
        browser.open(lastHour + "&q=payment+globex");
        String totals = browser.see(".summary p", " requests").getText().replaceAll(" ·.*", "");
        for (String text : List.of("service=payment+globex", "service:payment+globex+bank")) {
            browser.open(lastHour + "&q=" + text);
            browser.see(".summary p", totals);
        }
        browser.open(lastHour + "&q=globex");
        browser.enter(".builder input", "payment");
        browser.see("#query", "globex service=payment");
        browser.see(".summary p", totals);
        browser.click(".translation summary", "TraceQL");
        browser.see(".translation code", "words(");
        browser.enter("#query", "service:payment status:error globex");
        browser.click(".found > li:first-child > .cause", "The bank did not answer");
        browser.see(".row.match", "storefront");
        browser.see(".row.match", "payment");
    }

    @Test
    @FullSuite
    void theErrorOfALongJobThatFailedOnceOpens(Browser browser) throws Exception {
        long end = Instant.now().minus(Duration.ofDays(1)).getEpochSecond();
        Shop shop = new Shop(1);
        Shop.Made job = shop.root("loader", "export", (end - 1560) * 1_000_000_000, 1_500_000);
        job.call("loader", "upload", 1_495_000, 4000).fail("quota exceeded", null);
        job.fail("", null);
        job.finish();
        for (int age = 30; age < 3600; age += 30) {
            shop.root("web", "GET /", (end - age) * 1_000_000_000, 20).finish();
        }
        tempo.send(shop.request());

        browser.open(tempo.address("/ui/?start=" + (end - 3600) + "&end=" + end));
        browser.see(".durations .grid text", "10 min");
        browser.click(".incident", "quota exceeded");
        browser.see(".open-incident .impact", "1 request");
    }

    @Test
    @FullSuite
    void anEndedIncidentSaysThatItsFaultHasReturned(Browser browser, @TempDir Path folder)
            throws Exception {
        long end = Instant.now().getEpochSecond();
        Shop shop = new Shop(1);
        for (int age = 1500; age > 0; age -= 2) {
            Shop.Made request = shop.root("web", "GET /", (end - age) * 1_000_000_000, 20);
            if (age < 120 || (age > 480 && age < 600)) {
                request.fail("disk is full", null);
            }
            request.finish();
        }
        try (RunningTempo own = new RunningTempo(folder)) {
            own.send(shop.request());
            try (Browser.Visit _ = browser.visit(own.address("/ui/?p=incidents"))) {
                browser.click(".all-incidents .incident.ended", "disk is full");
                browser.click(".recurrence a", "ongoing since");
                browser.see(".incident-page header", "2 times since");
            }
        }
    }

    @Test
    @FullSuite
    void theTabLeadsToASlowdownWithItsChartAndTraces(Browser browser) {
        browser.open(lastHour);
        browser.click("nav a", "Incidents");
        browser.see(".all-incidents .incident.critical", "bank.example");
        browser.checkAccessibility();
        browser.click(".all-incidents .incident.warning", "N+1 query: SELECT cents FROM prices");
        browser.see(".incident-page .chart", "Calls per request");
        browser.see(".incident-page .release", "cart 2.5.0");
        assertThat(browser.see(".incident-page header", "").getText())
                .containsPattern("calls a request, [\\d.]+ ms → [\\d.]+ ms");
        browser.see(".own-traces .found", "cart");
        browser.click(".incident-page header a", "Service cart");
        browser.see(".service-incidents .incident", "N+1 query");
        browser.click("nav a", "Map");
        browser.see(".summary", "ongoing incident");
        browser.see(".alarm.warning", "!");
    }

    @Test
    @FullSuite
    void aServiceMarksTheOutageOfItsDependencyButNoUnrelatedRelease(Browser browser) {
        browser.open(lastHour + "&p=service&service=orders");
        browser.see(".service-incidents .incident", "bank.example");
        browser.see(".chart .period", "");
        browser.awaitIdle();
        assertThat(browser.count(".release")).isZero();
    }

    @Test
    @FullSuite
    void changesOpenOnTheNewestIncident(Browser browser) {
        browser.open(lastHour + "&p=changes");
        browser.see(".selection option:checked", "More calls in cart");
        browser.see(FIRST_FINDING, "FROM prices");
        browser.see(FIRST_CARD + " caption b", "service.version");
    }

    @Test
    @FullSuite
    void aDragOverTheRedBandNamesTheBank(Browser browser) {
        browser.open(lastHour);
        browser.see(".heat", "");
        // From 25 to 17 minutes ago, in the upper rows.
        browser.drag(".durations svg", 0.61, 0.09, 0.71, 0.33);
        browser.see(".selected .first", "bank.example");
        browser.click(".selected a", "What changed");
        browser.see(FIRST_FINDING, "payment POST");
        browser.see(".call-tree .worse", "bank.example");
        browser.click(FIRST_FINDING + " a", "Example");
        browser.see("main > .cause", "The bank did not answer");
        browser.click(".actions a", "Compare");
        browser.see(".verdict", "The second failed in payment POST");
        String typical = browser.address();
        browser.click(".side button", "Another");
        assertThat(browser.address()).isNotEqualTo(typical);
    }

    @Test
    @FullSuite
    void errorsNameTheTenantThatViolatesAConstraint(Browser browser) {
        browser.open(lastHour + "&p=errors");
        browser.see(".error-groups > li:first-child", "The bank did not answer");
        browser.see(".error-groups > li:nth-child(2)", "order_lines_qty_positive");
        browser.click(".error-groups > li:nth-child(2) h2 button", "");
        browser.see(".error-details .stack", "order_lines_qty_positive");
        browser.see(".impact .verdict", "all POST /checkout");
        browser.see(".impact .verdict", "globex 100%");

        browser.checkAccessibility();
        browser.click(".impact a", "globex");
        browser.see(".found .cause", "INSERT INTO order_lines");
        browser.back();
        browser.click(".impact a", "What else differs");
        browser.see(FIRST_FINDING, "orders INSERT INTO order_lines");
        browser.see(".differences tbody tr:first-child", "qty=0");
    }

    @Test
    @FullSuite
    void anAttributeOfAFilteredErrorLeadsToItsTraces(Browser browser) {
        browser.open(lastHour + "&p=errors&q=%7Bname=%22POST%20/checkout%22%7D");
        browser.click(".error-groups h2 button", "order_lines_qty_positive");
        browser.click(".impact a", "globex");
        browser.see(".found .cause", "INSERT INTO order_lines");
    }

    @Test
    @FullSuite
    void handledErrorsDoNotLookLikeFailures(Browser browser) {
        browser.open(lastHour + "&p=errors");
        browser.click(".error-groups > .handled h2 button", "HTTP 404 from coupons.example");
        browser.click(".error-details dd a", "traces");
        browser.click(".found .badge.handled", "1 handled error");
        browser.see("main > .cause.handled", "HTTP 404 from coupons.example");
        assertThat(browser.count(".badge:not(.handled)")).isZero();
    }

    @Test
    @FullSuite
    void changesNameTheReleaseThatRepeatsAQuery(Browser browser) {
        browser.open(lastHour + "&p=explore");
        browser.see(".release text", "cart 2.5.0");
        browser.click(".groups thead button", "Change");
        browser.see(".groups tbody tr:first-child", "cart");
        browser.click(".groups tbody tr:first-child .worse", "→");
        browser.see(FIRST_FINDING, "cart SELECT cents FROM prices WHERE product_id = ? to");
        browser.see(FIRST_CARD + " caption b", "service.version");
        browser.see(FIRST_CARD + " tbody tr:first-child", "2.5.0");

        browser.click(".against option", "another version");
        browser.see(".selection option:checked", "2.4.4");
        browser.see(FIRST_FINDING + " .peer", "to postgresql cart-db/cart");
        browser.see(FIRST_FINDING + " .amounts", "1 →");
        browser.click(FIRST_FINDING + " a", "Example");
        browser.see(".repeats", "FROM prices");
    }

    @Test
    @FullSuite
    void theSlowestProductPagesAreThoseOfOneProduct(Browser browser) {
        browser.open(lastHour + "&q=http.route=/products/%7Bid%7D");
        browser.see("#query", "http.route");
        browser.click("nav a", "Changes");
        browser.click(".against option", "the rest");
        browser.click(".selection button", "Slowest 5%");
        browser.see(FIRST_FINDING, "inventory SELECT sum(amount) FROM stock_movements");
        browser.see(FIRST_CARD + " tbody tr:first-child", "/7");
        browser.size(320, 640);
        try {
            browser.checkWidth("main");
        } finally {
            browser.size(1440, 900);
        }
    }
}
