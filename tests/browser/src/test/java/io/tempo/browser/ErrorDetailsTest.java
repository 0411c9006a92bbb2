package io.tempo.browser;

import static io.tempo.browser.Shop.text;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;

import java.time.Instant;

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
}
