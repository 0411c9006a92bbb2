package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Traces;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.WebElement;

import java.nio.file.Path;
import java.util.List;

/** Pages whose time range has more traces than their budget, which the test lowers. */
@ExtendWith(ShopInBrowser.class)
@FullSuite
class EstimatesTest {

    /**
     * On a page with the parameter {@code lowered}, lowers the budget of requests, and multiplies
     * the count by which a service's page decides. With {@code busy}, the map has more calls too. A
     * query with a limit on its scans gets the response of a sample that missed the failures.
     */
    private static final String LOWER_BUDGET =
            """
            if (location.search.includes('lowered')) {
              const plain = window.fetch;
              window.fetch = async (address, options) => {
                const response = await plain(address.replace('maxTraces=1000000', 'maxTraces=1000'), options);
                if (location.search.includes('busy') && address.includes('api/map')) {
                  const map = await response.json();
                  map.edges.forEach((edge) => (edge.calls *= 1000));
                  return Response.json(map);
                }
                if (address.includes('scan_traces')) {
                  const { series } = await response.json();
                  if (location.search.includes('gap')) {
                    series.forEach((one) => one.samples?.splice(0, one.samples.length / 2));
                  }
                  return Response.json({
                    series: series.filter((one) => !JSON.stringify(one.labels).includes('failed')),
                    status: 'PARTIAL',
                    message: 'Values are estimated from 1 of 9 scans of blocks: choose a shorter time to see all',
                  });
                }
                if (!/metrics.query\\?.*by\\+%28resource.service.name%29/.test(address)) {
                  return response;
                }
                const answer = await response.json();
                answer.series.forEach((series) => (series.value *= 1000));
                return Response.json(answer);
              };
            }
            """;

    private static final String SERVE = "%7Bname=%22Serve%22%7D";

    private static RunningTempo tempo;

    /** The parameters of a range that the spans fill, so a page neither fits nor moves it. */
    private static String fixedRange;

    @BeforeAll
    static void send(@TempDir Path data, Browser browser) throws Exception {
        tempo = new RunningTempo(data);
        Shop shop = new Shop(1);
        // The first request fails. Just before a whole second it could be alone in its step of a
        // chart, which would then be counted exactly.
        long second = System.currentTimeMillis() / 1_000 - 300;
        long start = second * 1_000_000_000;
        fixedRange = "&start=%d&end=%d".formatted(second - 10, second + 160);
        for (int i = 0; i < 3_000; i++) {
            Shop.Made root = shop.root("till", "Pay", start + i * 50_000_000L, 10);
            Shop.Made cart = root.call("cart", "Serve", 1, 5);
            Shop.Made query = root.request("db.local");
            query.with(Traces.attribute("db.system", "mysql"))
                    .with(Traces.attribute("db.statement", "SELECT * FROM carts"));
            if (i % 500 == 1) {
                query.fail("deadlock", null);
            }
            if (i % 100 == 0) {
                cart.fail("busy", null);
                root.fail("500", null);
            }
            root.finish();
        }
        tempo.send(shop.request());
        browser.runFirst(LOWER_BUDGET);
    }

    @AfterAll
    static void stop(Browser browser) {
        browser.open("about:blank");
        tempo.close();
    }

    @Test
    void searchMarksOnlyTheSuccessesAndCanCountExactly(Browser browser) {
        browser.open(tempo.address("/ui/?lowered=1"));
        browser.see(".summary", "30 failed of about 3,000 requests");
        assertThat(browser.count(".note")).isZero();

        browser.click(".working a", "Count exactly");

        browser.see(".summary", "30 failed of 3,000 requests");
        browser.awaitIdle();
        assertThat(browser.count(".working a")).isZero();
    }

    @Test
    void theChartOfChangesSamplesOnlyTheSuccessesAndCanCountExactly(Browser browser) {
        browser.open(tempo.address("/ui/?lowered=1&p=changes&q=" + SERVE + fixedRange));
        WebElement hint = browser.see(".hint", "The chart estimates the successful spans");
        assertThat(hint.getRect().getX()).as("the page's left margin").isPositive();
        assertThat(failuresInChart(browser)).isEqualTo(30);
        browser.awaitIdle();
        assertThat(browser.countRequests("histogram_over_time")).isEqualTo(2);
        assertThat(browser.count(".note")).isZero();

        browser.run("requests.texts = []");
        browser.click(".working a", "Count exactly");

        browser.awaitAnswer("ns%29");
        browser.awaitIdle();
        assertThat(failuresInChart(browser)).isEqualTo(30);
        assertThat(browser.see("main", "").getText()).doesNotContain("The chart estimates");
        assertThat(browser.countRequests("scan_traces%3D300000")).isZero();
    }

    @Test
    void searchMarksTheSpansThatItsChartHasSampled(Browser browser) {
        browser.open(tempo.address("/ui/?lowered=1&q=" + SERVE));
        browser.see(".summary", "about 3,000 spans match");
        assertThat(failuresInChart(browser)).isEqualTo(30);
    }

    @Test
    void aChartIsCountedExactlyIfItsSampleHasNoSpanBesideSomeFailures(Browser browser) {
        browser.open(tempo.address("/ui/?lowered=gap&q=" + SERVE + fixedRange));

        assertThat(browser.see(".summary", "3,000 spans match").getText())
                .doesNotContain("about 3,000 spans");
        assertThat(failuresInChart(browser)).isEqualTo(30);
    }

    @Test
    void aChartOfFailuresIsNotSampled(Browser browser) {
        browser.open(tempo.address("/ui/?lowered=1&limit=10&q=%7Bstatus=error%7D"));
        assertThat(browser.see(".summary", "66 spans match").getText()).doesNotContain("about 66");
    }

    @Test
    void changesChecksWithASampleThatTheSpansFillItsRange(@TempDir Path data, Browser browser)
            throws Exception {
        // Only a relative range is checked. It moves past the few minutes of the class's spans
        // while the other tests run, so this test has an hour of its own.
        Shop shop = new Shop(2);
        long now = System.currentTimeMillis() * 1_000_000;
        for (int minutes = 1; minutes < 60; minutes++) {
            shop.root("cart", "Serve", now - minutes * 60_000_000_000L, 10).finish();
        }
        try (RunningTempo filled = new RunningTempo(data)) {
            filled.send(shop.request());
            try (var _ = browser.visit(filled.address("/ui/?p=changes&since=1h&q=" + SERVE))) {
                browser.see(".heat", "");

                assertThat(browser.requests())
                        .filteredOn(address -> address.contains("count_over_time"))
                        .filteredOn(address -> address.contains("Serve"))
                        .singleElement()
                        .asString()
                        .contains("scan_traces");
            }
        }
    }

    private static int failuresInChart(Browser browser) {
        return browser.rows(".durations ~ .unseen tbody tr").stream()
                .mapToInt(row -> Integer.parseInt(row.getLast()))
                .sum();
    }

    @Test
    void errorsNeedNoEstimate(Browser browser) {
        browser.open(tempo.address("/ui/?lowered=1&p=errors"));
        assertThat(browser.see(".error-groups", "30 failed").getText()).doesNotContain("about");
        browser.awaitIdle();
        assertThat(browser.count(".working a")).isZero();
    }

    @Test
    void theMapMarksItsCallsButNotItsFailures(Browser browser) {
        browser.open(tempo.address("/ui/?lowered=1&p=map"));
        browser.see(".working a", "Count exactly");
        browser.see(".calls tbody", "till");

        List<String> edge = browser.rows(".calls tbody tr").getFirst();
        assertThat(edge.get(2)).matches("about \\d,\\d00");
        assertThat(edge.get(3)).startsWith("30 ");
    }

    @Test
    void theQueriesOfABusyServiceAreSampledButTheirErrorsAreExact(Browser browser) {
        browser.open(tempo.address("/ui/?lowered=1&busy=1&p=service&service=till"));
        browser.see(".queries tbody", "about 3,000");
        browser.see(".queries tbody .wrongs", "6 ");
        browser.awaitIdle();

        assertThat(browser.countRequests("scan_traces")).isEqualTo(3);
        assertThat(browser.count(".note")).isZero();
    }

    @Test
    void aServiceGetsItsQueriesWithoutTheFieldThatNeedsAScan(Browser browser) {
        browser.open(tempo.address("/ui/?lowered=1&p=service&service=till"));
        browser.see(".queries h3", "name a database");
        browser.see(".queries tbody", "3,000");
        browser.see(".neighbours", "about");
        assertThat(browser.countRequests("callTarget")).isZero();

        browser.click(".working a", "Count exactly");

        browser.awaitRequest("callTarget");
        browser.see(".queries tbody", "3,000");
        assertThat(browser.see(".neighbours", "3,000").getText()).doesNotContain("about");
    }
}
