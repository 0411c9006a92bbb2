package io.tempo.browser;

import static io.tempo.browser.Shop.number;
import static io.tempo.browser.Shop.text;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.openqa.selenium.Keys;

import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;

/** A developer restarts an application that has an embedded database and a scheduled job. */
@FullSuite
class RestartLoopTest extends WithEmptyServer {

    private static final String NAMES = "select name from customers where id = ?";

    /**
     * Simulates the time of a page's next ten looks for new traces. The first two take three
     * seconds each, and a reload of the list takes {@code reloadMillis}. Returns the number of
     * looks before each reload.
     */
    private static final String SLOW_MOMENT =
            """
            const [done] = arguments;
            const [date, uptime, plain, later] = [Date.now(), performance.now(), window.fetch, window.setTimeout];
            const reloads = [];
            let [passed, looks] = [0, 0];
            Date.now = () => date + passed;
            performance.now = () => uptime + passed;
            window.setInterval = (task, millis) => {
              if (millis === 4000) return 0; // the probe of the connection
              return looks < 10 ? later(() => { passed += millis; task(); }) : done(reloads);
            };
            window.fetch = (address, options) => {
              const response = plain(address, options);
              if (address.includes('cursor=') && ++looks <= 2) passed += 3000;
              if (requests.texts.at(-1).includes('"page":"first"')) {
                passed += reloadMillis;
                reloads.push(looks);
              }
              return response;
            };
            """;

    private final long nowMillis = System.currentTimeMillis();
    private int traces;

    @Test
    void theSearchBoxKeepsItsTextAndAnotherWordNarrows(Browser browser) throws Exception {
        run(1, 300, false);
        browser.open(tempo.address("/ui/"));
        browser.enter("#query", "checkout");
        browser.seeTranslation("{ words(\"checkout\") }");
        browser.see(".summary", "3 traces");
        browser.press(" globex", Keys.ENTER);
        browser.see(".summary", "1 trace");
        browser.enter(".builder input", "orders");
        browser.see("#query", "checkout globex service=orders");
        browser.click("nav a", "Errors");
        browser.reload();
        browser.click("nav a", "Search");
        browser.see("#query", "checkout globex service=orders");
        browser.click(".builder .chip [aria-label$=Service]", "×");
        browser.seeTranslation("{ words(\"checkout globex\") }");
        assertThat(browser.see("#query", "").getText()).isEqualTo("checkout globex");

        browser.enter("#query", "{ kind = server } globex");
        browser.seeTranslation("({ words(\"globex\") } && { }) | { kind = server }");
        browser.see(".summary", "1 trace");

        browser.enter("#query", "{ words(\"checkout\") } // with a note");
        browser.seeTranslation("{ words(\"checkout\") }");
        browser.see("#query", "// with a note");
        browser.see(".summary", "3 traces");

        browser.open(tempo.address("/ui/?q=checkout+//double"));
        browser.seeTranslation("checkout //double");
    }

    @Test
    void theListKeepsItsRequestsAcrossARestartAndFoldsTheJob(Browser browser) throws Exception {
        run(1, 300, false);
        browser.open(tempo.address("/ui/?p=live"));
        browser.see(".found .runs", "job · 8 runs");
        browser.point(".found");
        run(2, 100, true);
        browser.see(".summary .held", "");
        assertThat(browser.count(".found > li")).isEqualTo(10);
        browser.point(".brand");
        browser.see(".results > button", "104 traces of work in the background and 14 more runs");
        browser.see(".found > li:has(.runs) .cause", "no column expired");
        assertThat(browser.count(".found > li")).isEqualTo(20);

        browser.click(".summary button", "Pause");
        for (int i = 0; i < 8; i++) {
            Shop shop = new Shop(++traces);
            shop.root("orders", "GET /burst", System.currentTimeMillis() * 1_000_000, 5).finish();
            send(shop, 2);
        }
        browser.awaitIdle();
        // The page's own timer would fire before this one, which is set later and is longer.
        double[] requests =
                browser.measure(
                        """
                        const count = () => requests.texts.filter(one => /cursor|Search/.test(one)).length;
                        const before = count();
                        setTimeout(() => arguments[0]([count() - before]), 2500);
                        """);
        assertThat(requests).containsExactly(0);
        assertThat(browser.count(".found > li")).isEqualTo(20);
        browser.click(".summary button", "Resume");
        browser.see(".found > li:nth-child(8)", "GET /burst");
        assertThat(browser.count(".arriving")).isZero();
    }

    @Test
    void changesFindsWhatTheLastEditBrokeAndNothingInARestart(Browser browser) throws Exception {
        run(1, 500, false);
        run(2, 300, false);
        browser.open(tempo.address("/ui/?p=changes"));
        browser.see(".against option:checked", "the previous run");
        browser.see(".unchanged", "");

        run(3, 100, true);
        browser.reload();
        browser.see(".findings li:has(code.statement)", "1 → 26 calls");
        browser.see(".findings li", "ms → 805 ms");
        assertThat(browser.see(".findings li", "coupon is null").getText())
                .contains("new error in 1 of 3 requests");
        browser.see(".findings li", "no column expired");
        assertThat(browser.count(".findings li")).isEqualTo(4);
        browser.see(".sides p:last-child", "0% failed of 17 requests");
        browser.checkAccessibility();

        browser.click(".against option", "yesterday");
        browser.see(".sides p:last-child", "no requests");
        browser.click(".against option", "the previous run");
        browser.see(".findings li", "coupon is null");
    }

    @Test
    void changesSaysWhyItHasNoRunsAndKeepsADraggedTime(Browser browser) throws Exception {
        run(1, 500, false);
        browser.open(tempo.address("/ui/?p=changes"));
        browser.see(".sides", "");
        browser.click(".against option", "the previous run");
        browser.see(".note", "no two runs");
        browser.awaitIdle();
        assertThat(browser.count(".sides")).isZero();

        browser.click(".against option", "yesterday");
        browser.see(".heat", "");
        browser.drag(".durations svg", 0.6, 0.2, 0.95, 0.6);
        String dragged = browser.see(".selection .chip", "").getText();
        browser.awaitIdle();
        String dates = browser.see(".sides p:last-child small", "").getText();
        browser.click(".against option", "last week");
        browser.awaitIdle();
        assertThat(browser.see(".selection .chip", "").getText()).isEqualTo(dragged);
        assertThat(browser.see(".sides p:last-child small", "").getText()).isNotEqualTo(dates);
    }

    @Test
    void anotherVersionIsOneOfTheQuerysServiceEvenIfItHasNoName(Browser browser) throws Exception {
        release("cart", "", 900, 5);
        release("cart", "2.0", 600, 500);
        release("web", "1", 900, 5);
        release("web", "2", 300, 5);
        release("mail", "1", 900, 5);
        String page = tempo.address("/ui/?p=changes&against=version&q=service:");
        browser.open(page + "cart");
        browser.see(".selection option:checked", "no version");
        browser.see(".findings li", "5 ms → 500 ms");

        browser.open(page + "mail");
        browser.see(".selection", "The service mail has no other");
    }

    private void release(String service, String version, int secondsAgo, int millis)
            throws Exception {
        Shop shop = new Shop(++traces);
        for (int i = 0; i < 30; i++) {
            shop.root(service, "GET /", (nowMillis - 1000L * (secondsAgo - i)) * 1_000_000, millis)
                    .finish();
        }
        ExportTraceServiceRequest.Builder request = shop.request().toBuilder();
        var resource = request.getResourceSpansBuilder(0).getResourceBuilder();
        resource.clearAttributes().addAttributes(text("service.name", service));
        if (!version.isEmpty()) {
            resource.addAttributes(text("service.version", version));
        }
        tempo.send(request.build());
    }

    @Test
    void changesSkipsARunOfJobsAndConfirmsEachFixAlsoInAFixedRange(Browser browser)
            throws Exception {
        run(1, 500, true);
        job(2, nowMillis - 300_000);
        long end = nowMillis / 1000;
        browser.open(tempo.address("/ui/?p=changes&start=" + (end - 900) + "&end=" + end));
        browser.see(".note", "The newest run is empty");
        assertThat(browser.count(".unchanged")).isZero();

        run(3, 200, false);
        browser.reload();
        browser.see(".side-choice", "Skipped 1 run with only jobs");
        browser.see(".findings li", "26 → 1 calls");
        browser.see(".findings li", "805 ms → 5 ms");
        browser.see(".changed-errors li", "no column expired");
        assertThat(browser.see(".changed-errors li", "coupon is null").getText())
                .contains("Error gone", "1 of 3 → 0 of 3 requests");
        browser.checkAccessibility();
        browser.click(".changed-errors li:last-child a", "Traces");
        browser.see(".found .cause", "coupon is null");
    }

    @Test
    void anotherRunOfAJobDoesNotReloadTheFoldedPages(Browser browser) throws Exception {
        run(1, 500, false);
        run(2, 300, false);
        browser.open(tempo.address("/ui/"));
        browser.point(".brand");
        browser.see(".found .runs", "job · 16 runs");
        // On a loaded machine, the page would rest after each update until its cursor has expired.
        browser.run("const now = performance.now(); performance.now = () => now");
        browser.awaitAnswer("cursor=0");
        // The first update reads everything, and so does one after the page has fallen behind.
        long pages = 1;
        for (int runs = 17; pages > 0 && runs < 24; runs++) {
            long before = laterPages(browser);
            job(2, nowMillis - 300_000 + 10_000L * (runs - 8));
            browser.see(".found .runs", "job · " + runs + " runs");
            pages = laterPages(browser) - before;
        }
        assertThat(pages).isZero();
        assertThat(laterPages(browser)).isPositive();
        browser.see(".results > button", "104 traces of work in the background");
    }

    @ParameterizedTest
    @ValueSource(ints = {3_000, 9_000})
    void anIdleListStopsReloadingAfterASlowMoment(int reloadMillis, Browser browser)
            throws Exception {
        run(1, 500, false);
        run(2, 300, false);
        browser.open(tempo.address("/ui/"));
        browser.point(".brand");
        browser.see(".found .runs", "job · 16 runs");
        // The range follows a real timer, and the list would wait for its charts in simulated time.
        // A row with the focus holds the range, but not the list.
        browser.run("document.querySelector('.found a').focus({ preventScroll: true })");
        browser.awaitIdle();

        double[] looksBeforeReloads =
                browser.measure("const reloadMillis = " + reloadMillis + ";" + SLOW_MOMENT);

        // The rest after the slow looks outlasts the cursor, so the third look needs a reload.
        assertThat(looksBeforeReloads).endsWith(3);
    }

    private static long laterPages(Browser browser) {
        return (long)
                browser.measure(
                                "arguments[0]([requests.texts.filter(one =>"
                                        + " /\"page\":\"(?!first)/.test(one)).length])")[0];
    }

    @Test
    void aServiceKeepsItsColourAcrossPageLoads(Browser browser) throws Exception {
        // These names hash alike, so each would get the same colour on a page of its own.
        Shop shop = new Shop(++traces);
        List<String> services = List.of("search", "payment");
        services.forEach(
                name -> shop.root(name, "GET /", (nowMillis - 60_000) * 1_000_000, 5).finish());
        send(shop, 1);
        browser.open(tempo.address("/ui/"));
        UnaryOperator<String> colour =
                name -> browser.see(".found .service", name).getDomAttribute("style");
        List<String> colours = services.stream().map(colour).toList();
        assertThat(colours).doesNotHaveDuplicates();
        for (String name : services) {
            browser.open(tempo.address("/ui/?q=service:" + name));
            assertThat(colour.apply(name)).isEqualTo(colours.get(services.indexOf(name)));
        }
    }

    private void job(int pid, long startMillis) throws Exception {
        Shop shop = new Shop(++traces);
        shop.root("orders", "ExpiryJob.expire", startMillis * 1_000_000, 2)
                .of(SpanKind.SPAN_KIND_INTERNAL)
                .finish();
        send(shop, pid);
    }

    @Test
    void resultsOfOverOneMessageAreAllListed(Browser browser) throws Exception {
        for (int i = 0; i < 20; i++) {
            Shop shop = new Shop(++traces);
            Shop.Made root = shop.root("agent", "chat", (nowMillis - 60_000) * 1_000_000, 5);
            root.with(text("prompt", "-".repeat(100_000) + " a refund please")).finish();
            send(shop, 1);
        }
        browser.open(tempo.address("/ui/?q=refund"));
        browser.see(".summary", "20 traces");
        browser.see(".matches code", "- a refund please");
        // A column has its whole value.
        browser.enter("#query", "{ } | select(span.prompt)");
        browser.see(".columns", "prompt");
        browser.awaitIdle();
        assertThat(browser.count(".found > li")).isEqualTo(20);
    }

    @Test
    void aRowDoesNotRepeatItsStatusInASecondLine(Browser browser) throws Exception {
        Shop shop = new Shop(++traces);
        long start = (nowMillis - 60_000) * 1_000_000;
        shop.root("orders", "GET /old", start, 5)
                .with(number("http.response.status_code", 404))
                .finish();
        Shop.Made checkout = shop.root("orders", "POST /checkout", start, 5);
        checkout.with(number("http.response.status_code", 500)).fail("coupon is null", null);
        checkout.finish();
        send(shop, 1);
        browser.open(tempo.address("/ui/"));
        browser.see(".found .what", "404");
        browser.see(".found .cause", "coupon is null");
        assertThat(browser.count(".found .cause")).isEqualTo(1);
    }

    /** Sends the start-up of a process, eight runs of its job, and three requests to each route. */
    private void run(int pid, int secondsAgo, boolean isBroken) throws Exception {
        Shop shop = new Shop(++traces);
        long start = (nowMillis - 1000L * secondsAgo) * 1_000_000;
        long second = 1_000_000_000;
        for (int i = 0; i < 52; i++) {
            query(shop.root("orders", "INSERT", start + i, 1), "insert into orders values (?)", pid)
                    .finish();
        }
        for (int i = 0; i < 8; i++) {
            Shop.Made job =
                    shop.root("orders", "ExpiryJob.expire", start + (10 + 10 * i) * second, 2)
                            .of(SpanKind.SPAN_KIND_INTERNAL);
            if (isBroken && i % 2 == 1) {
                job.fail("no column expired", null);
            }
            job.finish();
        }
        for (int i = 0; i < 3; i++) {
            long at = start + (12 + i) * second;
            int queries = isBroken ? 26 : 1;
            Shop.Made list = shop.root("orders", "GET /orders", at, 5 + 2 * queries);
            for (int n = 0; n < queries; n++) {
                query(list.call("orders", "SELECT", 2 * n, 2), NAMES, pid);
            }
            list.finish();
            shop.root("orders", "GET /price", at, isBroken ? 805 : i == 0 ? 900 : 5).finish();
            Shop.Made checkout =
                    shop.root("orders", "POST /checkout", at, 9)
                            .with(text("tenant", i == 0 ? "globex" : "acme"));
            if (isBroken && i == 2) {
                checkout.fail("coupon is null", null);
            }
            checkout.finish();
        }
        send(shop, pid);
    }

    private static Shop.Made query(Shop.Made span, String statement, int pid) {
        return span.of(SpanKind.SPAN_KIND_CLIENT)
                .with(
                        text("db.system", "h2"),
                        text("db.name", new UUID(pid, pid).toString()),
                        text("db.statement", statement));
    }

    private void send(Shop shop, int pid) throws Exception {
        ExportTraceServiceRequest.Builder request = shop.request().toBuilder();
        for (ResourceSpans.Builder spans : request.getResourceSpansBuilderList()) {
            spans.getResourceBuilder().addAttributes(number("process.pid", pid));
        }
        tempo.send(request.build());
    }
}
