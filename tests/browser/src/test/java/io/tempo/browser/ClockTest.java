package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.openqa.selenium.Keys;

import java.nio.file.Path;
import java.time.Instant;

/** Time ranges: how they follow the clock, and how they are typed and moved. */
@ExtendWith(ShopInBrowser.class)
@FullSuite
class ClockTest {

    private static final String A_MINUTE_LATER =
            "Date.now = (now => () => now() + 60000)(Date.now);";

    private static RunningTempo tempo;

    @BeforeAll
    static void start(@TempDir Path data) throws Exception {
        tempo = new RunningTempo(data);
    }

    @AfterAll
    static void stop() {
        if (tempo != null) {
            tempo.close();
        }
    }

    @Test
    void aListThatIsNotByTimeIsUpdatedToo(Browser browser) throws Exception {
        fail("kettle", "no water");
        browser.open(tempo.address("/ui/?q=service=kettle&order=longest"));
        browser.point(".brand");
        browser.seeTranslation("{ resource.service.name = \"kettle\" }");
        browser.see(".found", "no water");
        fail("kettle", "no power");
        browser.see(".found", "no power");
    }

    @Test
    void aPageFollowsTheClockUnlessItIsHiddenOrRead(Browser browser) throws Exception {
        fail("oven", "too hot");
        browser.open(tempo.address("/ui/?p=errors&q=service=oven"));
        browser.click(".error-groups h2 button", "too hot");
        fail("oven", "door open");
        browser.run(A_MINUTE_LATER);
        browser.see(".working", "As of");
        assertThat(browser.count(".error-groups > li")).isEqualTo(1);
        browser.click(".working button", "Refresh");
        browser.see(".error-groups", "door open");
        browser.click(".error-groups h2 button", "too hot");
        browser.click(".summary", "");

        browser.awaitIdle();
        fail("oven", "no gas");
        // The page's own timer fires before this one, which is set later and is longer.
        double[] requests =
                browser.measure(
                        """
                        Object.defineProperty(document, 'hidden', { get: () => !window.shown });
                        const before = requests.started;
                        %s
                        setTimeout(() => arguments[0]([requests.started - before]), 1100);
                        """
                                .formatted(A_MINUTE_LATER));
        assertThat(requests).containsExactly(0);
        browser.run("window.shown = true");
        browser.see(".error-groups", "no gas");
    }

    @Test
    void aRangeIsTypedMovedAndWidened(Browser browser) {
        browser.open(tempo.address("/ui/?p=map"));
        browser.click(".range option", "From");
        browser.enter(".range [name=from]", "soon");
        browser.see(".range [role=alert]", "soon");
        browser.enter(".range [name=from]", "2026-02-30");
        browser.see(".range [role=alert]", "2026-02-30");
        browser.enter(".range [name=from]", "now-2h");
        browser.see(".range option:checked", "Last 2h");
        browser.click("[aria-label=Wider]", "");
        browser.see(".range option:checked", "Last 4h");
        browser.click(".range option", "From");
        browser.type(".range [name=from]", Keys.chord(Keys.CONTROL, "a"), "2020-01-01T01:00Z");
        browser.enter(".range [name=to]", "2020-01-01 02:00Z");
        browser.click("[aria-label=Earlier]", "");
        assertThat(browser.address()).contains("start=1577838600&end=1577842200");
    }

    @Test
    void aRangeThatCrossesMidnightFitsAPhone(Browser browser) {
        long midnight = Instant.parse("2020-09-29T00:00:00Z").getEpochSecond();
        browser.size(320, 640);
        try {
            browser.open(
                    tempo.address(
                            "/ui/?start=%d&end=%d".formatted(midnight - 1799, midnight + 1799)));
            browser.see(".range option:checked", "29");
            browser.checkWidth();
        } finally {
            browser.size(1440, 900);
        }
    }

    @Test
    void aWaitingPageShowsASpanOfAWrongClock(Browser browser, @TempDir Path data) throws Exception {
        try (RunningTempo own = new RunningTempo(data);
                var _ = browser.visit(own.address("/ui/"))) {
            browser.see("h1", "Waiting for the first span");
            Shop shop = new Shop(1);
            long start = Instant.now().plusSeconds(7200).toEpochMilli() * 1_000_000;
            shop.root("attic", "Dust", start, 5).finish();
            own.send(shop.request());
            browser.see(".nothing", "in the future");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {-9 * 24, 3})
    void theFirstPageShowsTracesOfAnotherTime(int hours, Browser browser, @TempDir Path data)
            throws Exception {
        try (RunningTempo own =
                new RunningTempo(data, "query_frontend: {search: {max_duration: 48h}}")) {
            Shop shop = new Shop(hours);
            long start = Instant.now().plusSeconds(3600L * hours).toEpochMilli() * 1_000_000;
            shop.root("attic", "Dust", start, 5).finish();
            own.send(shop.request());
            try (var _ = browser.visit(own.address("/ui/"))) {
                browser.see(".nothing", hours > 0 ? "in the future" : "The newest trace");
                browser.see(".found", "Dust");
                browser.click(".nothing a", "Show the hour");
                browser.see(".summary", "1 request");
            }
        }
    }

    private static void fail(String service, String message) throws Exception {
        Shop shop = new Shop(message.hashCode());
        Shop.Made root = shop.root(service, "Heat", System.currentTimeMillis() * 1_000_000, 5);
        root.fail(message, null);
        root.finish();
        tempo.send(shop.request());
    }
}
