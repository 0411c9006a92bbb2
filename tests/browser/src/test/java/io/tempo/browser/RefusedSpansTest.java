package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;

/** A tenant that exceeds its limit. */
@FullSuite
@ExtendWith(ShopInBrowser.class)
class RefusedSpansTest {

    @Test
    void onlyPagesOfThatTenantAndTimeSaySo(Browser browser, @TempDir Path data) throws Exception {
        try (RunningTempo tempo =
                        new RunningTempo(
                                data,
                                "multitenancy_enabled: true",
                                "overrides: {defaults: {ingestion: {rate_limit_bytes: 10,"
                                        + " burst_size_bytes: 10}}}");
                var _ = browser.visit(tempo.address("/ui/?tenant=other"))) {
            assertThatThrownBy(() -> tempo.send(Shop.busy(10, 600), "X-Scope-OrgID", "shop"))
                    .hasMessageContaining("RATE_LIMITED");
            Eventually.until(
                    "the refusal is reported",
                    () ->
                            tempo.get("/api/echo", "X-Scope-OrgID", "shop")
                                    .headers()
                                    .firstValue("x-tempo-refused-until")
                                    .isPresent());

            for (String page : List.of("search", "explore", "errors", "status")) {
                browser.open(tempo.address("/ui/?tenant=shop&p=" + page));
                browser.see(".refused", "Spans of shop were refused");
                browser.see(".refused", "rate_limit_bytes");
                browser.see(".refused", "sent most");
            }
            browser.checkAccessibility();

            for (String view : List.of("tenant=other", "tenant=shop&start=1000&end=2000")) {
                browser.open(tempo.address("/ui/?" + view));
                browser.see("main", "span");
                assertThat(browser.count(".refused")).as(view).isZero();
            }
        }
    }
}
