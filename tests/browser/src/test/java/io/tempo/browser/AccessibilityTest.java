package io.tempo.browser;

import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks all views in both themes with axe-core. */
@ExtendWith(ShopInBrowser.class)
@FullSuite
class AccessibilityTest {

    private static final String ERRORS = "q=%7B%20status%20=%20error%20%7D";

    @ParameterizedTest
    @CsvSource({
        "?" + ERRORS + ", .found",
        "?p=errors, .error-groups h2",
        "?p=explore, .groups tbody",
        "?p=changes&against=rest, .call-tree",
        "?p=map, .calls",
        "?p=live&q=checkout, .found",
        "?p=status, .state ~ .config summary"
    })
    void pageIsAccessible(String view, String awaited, Browser browser, RunningTempo tempo) {
        browser.open(tempo.address("/ui/" + view));
        browser.see(awaited, "");
        check(browser);
    }

    @Test
    void traceAndSpanDetailsAreAccessible(Browser browser, RunningTempo tempo) {
        browser.open(tempo.address("/ui/?" + ERRORS));
        browser.click(".found b", "POST /checkout");
        browser.click(".row .operation", "POST /v2/charges");
        browser.see(".details", "Resource");
        check(browser);
        browser.checkAccessibility("label-content-name-mismatch");
    }

    @Test
    void traceComparisonIsAccessible(Browser browser, RunningTempo tempo) {
        browser.open(tempo.address("/ui/?" + ERRORS));
        browser.click(".found b", "POST /checkout");
        browser.click(".actions a", "Compare");
        browser.see("main", "Changed fields");
        check(browser);
    }

    private static void check(Browser browser) {
        try {
            browser.checkAccessibility();
            browser.theme("dark");
            // No other rule depends on the theme.
            browser.checkAccessibility("color-contrast", "link-in-text-block");
        } finally {
            browser.theme("light");
        }
    }
}
