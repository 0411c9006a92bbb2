package io.tempo.browser;

import static io.tempo.browser.Shop.text;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/** What a group of errors and an incident say about their causes and their impact. */
@FullSuite
class ErrorDetailsTest extends WithEmptyServer {

    private static final String NULL_REFERENCE = "System.NullReferenceException";

    private final long end = Instant.now().getEpochSecond();
    private final Shop shop = new Shop(1);

    private Shop.Made request(String service, String name, int age) {
        return shop.root(service, name, (end - age) * 1_000_000_000, 20);
    }

    @Test
    void aGroupShowsEachPlaceThatThrowsItAlthoughTheNewestHasNoStackTrace(Browser browser)
            throws Exception {
        for (int age = 60; age < 100; age++) {
            String stack =
                    "%s: not set\n   at System.Linq.Step%d()\n   at Shop.%s\n   at Shop.Main()"
                            .formatted(
                                    NULL_REFERENCE,
                                    age % 2,
                                    age < 90 ? "Cart.Add()" : "Order.Pay()");
            request("web", "GET /", age)
                    .with(text("tenant.id", "t" + age % 25))
                    .throwing(NULL_REFERENCE, "not set", age < 65 ? "" : stack)
                    .finish();
        }
        tempo.send(shop.request());

        browser.open(tempo.address("/ui/?p=errors"));
        browser.click(".error-groups h2 button", "not set");
        browser.see(".error-details .stack", "Shop.Cart.Add()");
        browser.see(".impact tfoot", "and 5 more");
        assertThat(browser.count(".impact table:first-child tbody a")).isEqualTo(20);
        assertThat(browser.count(".top-frames li")).isEqualTo(2);
        browser.checkAccessibility();
        browser.click(".top-frames li:last-child a", "trace");
        browser.see(".stack", "Shop.Order.Pay()");
    }

    /** A database fails for five minutes, with two errors and in two callers. */
    private void sendOutage() throws Exception {
        for (int age = 1500; age > 0; age--) {
            boolean isWeb = age % 3 > 0;
            Shop.Made request = request(isWeb ? "web" : "admin", "GET /stock", age);
            request.with(text("customer.id", "c" + age % (age > 300 && age <= 600 ? 8 : 40)));
            Shop.Made call = request.call("stock", "count", 1, 5).of(SpanKind.SPAN_KIND_SERVER);
            if (age > 300 && age <= 600) {
                call.fail(isWeb ? "disk full" : "table locked", null);
                request.fail("", null);
            }
            request.finish();
        }
        tempo.send(shop.request());
    }

    @Test
    void anIncidentHasAllItsGroupsCallersAndCustomersWhateverTheQuery(
            Browser browser, @TempDir Path folder) throws Exception {
        sendOutage();
        browser.open(tempo.address("/ui/?p=incidents&q=service:admin"));
        browser.click(".incident", "stock");
        browser.see(".incident-page header", "300 requests failed");
        browser.see(".impact .verdict", "300 requests");
        browser.see(".impact .verdict", "67% web GET /stock; 8 customers");
        browser.see(".parts li", "200 × disk full");
        browser.see(".own-traces .cause", "disk full");
        browser.see(".own-traces .cause", "table locked");
        browser.checkAccessibility();
        browser.saveIn(folder);
        browser.click("button", "Download report");
        String id = browser.address().replaceAll(".*incident=([^&]+).*", "$1");
        assertThat(Files.readString(browser.saved(folder.resolve("incident-" + id + ".html"))))
                .contains("300 requests failed", "table locked", "admin GET /stock", ">c7<");

        browser.click(".impact a", "admin GET /stock");
        browser.see(".summary", "100");
        browser.back();
        browser.click(".impact a", "c7");
        browser.see(".summary", "38");
        browser.back();
        browser.click(".parts a", "100 × table locked");
        browser.see(".error-groups .impact .verdict", "100 requests");
    }

    @Test
    void anIncidentThatOnlyAQueryShowsNamesThatQuery(Browser browser) throws Exception {
        for (int age = 1500; age > 0; age--) {
            boolean isGold = age % 10 == 0;
            Shop.Made request =
                    request("web", "GET /", age).with(text("plan", isGold ? "gold" : "free"));
            if (isGold ? age > 300 && age <= 600 : age % 10 < 4) {
                request.fail("quota exceeded", null);
            }
            request.finish();
        }
        tempo.send(shop.request());
        browser.open(tempo.address("/ui/?p=incidents&q=%7Bspan.plan=%22gold%22%7D"));
        browser.click(".incident", "quota exceeded");
        browser.see(".incident-page header .note", "gold");
        browser.see(".incident-page header", "30 requests failed");
        browser.see(".impact .verdict", "30 requests");
        browser.checkLogs("404");
    }

    @Test
    void aReportIsNotSavedWithoutItsImpact(Browser browser, @TempDir Path folder) throws Exception {
        sendOutage();
        browser.open(tempo.address("/ui/?p=incidents"));
        browser.click(".incident", "stock");
        browser.see(".impact .verdict", "300 requests");
        browser.saveIn(folder);
        browser.run(
                """
                window.fetch = (fetch => async (...request) => String(request[0]).includes('api/errors/')
                  ? new Response('the querier broke', { status: 500 }) : fetch(...request))(window.fetch);
                """);
        browser.click("button", "Download report");
        browser.see("header .problem", "No report");
        browser.see("header .problem", "the querier broke");
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void aQueryThatMatchesNothingIsNoAllClear(Browser browser) throws Exception {
        request("web", "GET /", 60).finish();
        tempo.send(shop.request());
        for (String page : List.of("incidents", "errors")) {
            browser.open(tempo.address("/ui/?p=" + page + "&q=%7Bname=%22other%22%7D"));
            browser.see(".nothing", "No trace matches the query");
            browser.open(tempo.address("/ui/?p=" + page));
            browser.see(".nothing", "No " + page + " in this time");
        }
    }
}
