package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Traces;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.List;

/** Each part of a page is requested once, and is shown when it arrives. */
@ExtendWith(ShopInBrowser.class)
@FullSuite
class PartsOfPagesTest {
    private static final long NOW_MILLIS = System.currentTimeMillis() / 1000 * 1000 - 60_000;

    /**
     * Stops the clock and the polls, makes the server look busy, and holds the responses to the
     * addresses that match {@code held} until {@code release} or {@code fail} is called.
     */
    private static final String HOLD =
            """
            requests.texts = [];
            const [plain, later] = [window.fetch, window.setTimeout];
            Date.now = () => now;
            window.setTimeout = (task, millis) => (millis >= 3000 ? 0 : later(task, millis));
            window.setInterval = () => 0;
            let gate = new Promise((resolve, reject) => {
              window.release = resolve;
              window.fail = () => { reject(new Error('lost')); gate = undefined; };
            });
            window.fetch = async (address, options) => {
              const response = await plain(address, options);
              if (held.test(address)) await gate;
              return address.includes('api/settled')
                ? Response.json({ busy: true, endUnixMs: now - 10000 })
                : response;
            };
            """;

    private static RunningTempo tempo;

    @BeforeAll
    static void send(@TempDir Path data) throws Exception {
        tempo = new RunningTempo(data);
        Shop shop = new Shop(1);
        for (int age = 200; age < 290_000; age += 200) {
            Shop.Made root = shop.root("web", "GET /", (NOW_MILLIS - age) * 1_000_000, 10);
            boolean fails = age < 80_000 && age % 400 == 0;
            root.with(Traces.attribute("zone", fails ? "zone-0" : "zone-1"));
            root.with(Traces.attribute("age", age % 1000 == 0 && age <= 15_000 ? "young" : "old"));
            boolean isInBurst = age == 2000 || (age > 11_000 && age <= 17_000);
            root.with(Traces.attribute("load", isInBurst ? "burst" : "steady"));
            if (fails) {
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

    @Test
    void searchShowsItsChartAndIncidentsBeforeItsListAndAsksForEachOnce(Browser browser) {
        open(browser, "Search", "Querier.Search");
        browser.see(".heat", "");
        browser.see(".incident", "disk full");
        assertThat(browser.count(".found")).isZero();

        browser.run("release()");
        browser.see(".summary", "the newest 50 traces");
        assertAskedOnce(browser, "/Search", "api/settled", "api/requests", "api/incidents");
    }

    @Test
    void aFilterWithSteadyTrafficIsSearchedOnce(Browser browser) {
        open(browser, "Search", "nothing");
        assertAskedOnce(browser, "/Search");
        browser.run("requests.texts = []");
        browser.enter("#query", "{ span.zone = \"zone-1\" }");
        browser.awaitRequest("/Search");
        assertAskedOnce(browser, "/Search");
        browser.see(".summary", "the newest 50 traces");
    }

    @Test
    void aFilterWithLittleTrafficAlsoListsTheLastSeconds(Browser browser) {
        open(browser, "Search", "nothing");
        browser.enter("#query", "{ span.age = \"young\" }");
        browser.see(".summary", "15 traces");
    }

    @Test
    void aFilterWhoseTracesFitOnOnePageListsThemAll(Browser browser) {
        open(browser, "Search", "nothing");
        browser.enter("#query", "{ span.load = \"burst\" }");
        browser.see(".summary", "31 traces");
    }

    @Test
    void searchShowsItsListBeforeItsCounts(Browser browser) {
        open(browser, "Search", "api.(requests|incidents|metrics)");
        browser.see(".found", "GET /");
        browser.see(".durations", "Counting");
        browser.see(".incidents", "Looking for incidents");
    }

    @Test
    void changesShowsItsFindingsFirstAndThenLoadsTheirAttributes(Browser browser) {
        open(browser, "Changes", "api.(changes(?!.runs)|requests|metrics)");
        browser.see(".findings", "disk full");
        browser.see(".attributes", "Comparing the attributes");

        browser.run("release()");
        browser.see(".findings .shared", "zone = zone-0");
        browser.see(".differences", "zone-0");
        assertAskedOnce(
                browser,
                "api/settled",
                "api/requests",
                "api/incidents",
                "changes/runs",
                "changes/attributes");
        assertThat(browser.countRequests("api/changes?")).isZero();
    }

    @Test
    void attributesThatFailLeaveTheFindingsAndAreRepeatedAlone(Browser browser) {
        open(browser, "Changes", "api.changes.attributes");
        browser.awaitAnswer("api/changes/attributes");
        browser.run("fail()");
        browser.see(".attributes", "The attributes were not compared");
        browser.see(".findings", "disk full");

        browser.click(".attributes button", "Try again");
        browser.see(".differences", "zone-0");
        assertAskedOnce(browser, "api/incidents");
    }

    @ParameterizedTest
    @CsvSource({
        "Map, api/map, api/incidents, release()",
        "Map, api/map, api/incidents, fail()",
        "Map, api/map, api/incidents, expire()",
        "Search, /Search, api/incidents, release()",
        "Changes, api/changes/attributes, api/requests, release()"
    })
    void theRestOfAPageWaitsUntilItsMainContentArrivesFailsOrIsLate(
            String page, String content, String rest, String event, Browser browser) {
        prepare(browser, content.replace('/', '.'));
        browser.run(
                """
                const deadline = new AbortController();
                window.expire = () => deadline.abort();
                AbortSignal.timeout = () => deadline.signal;
                """);
        browser.click("nav a", page);
        browser.awaitAnswer(content);
        browser.awaitFrames(10);
        assertThat(browser.countRequests(rest)).isZero();

        browser.run(event);
        browser.awaitRequest(rest);
    }

    @Test
    void servicesTakesItsTotalsFromItsGroupsAndLoadsExamplesOfFailuresOnDemand(Browser browser) {
        open(browser, "Services", "nothing");
        browser.see(".chart:nth-child(1)", "1,400 in all");
        browser.see(".chart:nth-child(2)", "175 in all");
        browser.see(".chart:nth-child(3)", "p99");
        browser.see(".groups tbody .wrongs", "175 ");
        browser.awaitIdle();
        // The rates and the quantiles by service, the quantiles of all, and the probe for split
        // requests.
        assertThat(browser.countRequests("requestOutcome")).isEqualTo(4);

        browser.point(".chart:nth-child(2)");
        browser.see(".chart:nth-child(2) .example", "");
    }

    private static void assertAskedOnce(Browser browser, String... requests) {
        browser.awaitIdle();
        assertThat(List.of(requests))
                .allSatisfy(one -> assertThat(browser.countRequests(one)).as(one).isOne());
    }

    private static void open(Browser browser, String page, String held) {
        prepare(browser, held);
        browser.click("nav a", page);
    }

    private static void prepare(Browser browser, String held) {
        browser.open(tempo.address("/ui/?p=status&since=5m"));
        browser.awaitIdle();
        browser.run("const [now, held] = [%d, /%s/];".formatted(NOW_MILLIS, held) + HOLD);
    }
}
