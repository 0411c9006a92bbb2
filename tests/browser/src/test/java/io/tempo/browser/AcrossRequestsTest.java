package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Questions about customers, whose ID is neither on the request's span nor on its query. */
@ExtendWith(ShopInBrowser.class)
@FullSuite
class AcrossRequestsTest {

    private static final String QUERIES_BY_CUSTOMER =
            "{ name = \"SELECT\" } | count_over_time() by (trace.customer.id)";

    @TempDir static Path data;

    private static RunningTempo tempo;

    @BeforeAll
    static void send() throws Exception {
        tempo =
                new RunningTempo(
                        data,
                        "ui: {queries: [{name: By <b>customer</b>, query: '%s'}]}"
                                .formatted(QUERIES_BY_CUSTOMER));
        Shop shop = new Shop(180);
        long start = (System.currentTimeMillis() - 300_000) * 1_000_000;
        for (String customer : List.of("zeta", "zeta", "zeta", "acme", "acme", "")) {
            start += 1_000_000_000L;
            Shop.Made root = shop.root("web", "GET /" + customer, start, 50);
            Shop.Made handler = root.call("web", "handler", 1, 40);
            if (!customer.isEmpty()) {
                handler.with(Shop.text("customer.id", customer));
            }
            handler.call("web", "SELECT", 2, 10);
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
    void servicesOffersTheAttributeOfTheTraceAndItsRowsLeadToTheirTraces(Browser browser) {
        browser.open(tempo.address("/ui/?p=explore&by=span.customer.id"));
        browser.see(".groups tbody th", "without");
        browser.see(".groups .offer", "other spans of their traces have it");
        browser.checkAccessibility();
        browser.click(".groups .offer a", "Group by trace.span.customer.id");
        browser.see(".groups tbody th", "zeta");
        assertThat(browser.rows(".groups tbody tr"))
                .map(row -> row.subList(0, 2))
                .containsExactly(
                        List.of("zeta", "3"), List.of("acme", "2"), List.of("without", "1"));
        assertThat(browser.count(".groups .offer")).isZero();

        browser.click(".groups .rate a", "2");
        browser.see(".found", "GET /acme");
        browser.see(".summary", "2 ");
        assertThat(browser.rows(".found").toString()).doesNotContain("zeta");
        browser.back();
        browser.click(".groups .rate a", "1");
        browser.see(".found", "GET /");
        assertThat(browser.rows(".found").toString()).doesNotContain("zeta", "acme");
    }

    @Test
    void aSharedQueryIsReadAsASortedTableAndDownloaded(Browser browser, @TempDir Path folder)
            throws IOException {
        browser.open(tempo.address("/ui/"));
        browser.click(".library summary", "☆");
        browser.click(".library [aria-label=Shared] b", "By <b>customer</b>");
        browser.see(".measured .legend", "zeta");
        browser.see(".library summary", "★");
        browser.click(".measured [role=tab]", "Table");
        assertThat(browser.rows(".measured tbody tr"))
                .containsExactly(
                        List.of("zeta", "3"), List.of("acme", "2"), List.of("without", "1"));
        browser.checkAccessibility();

        browser.click(".measured th button", "trace.customer.id");
        browser.reload();
        browser.see(".measured [aria-sort=ascending]", "trace.customer.id");
        browser.saveIn(folder);
        browser.click(".measured button", "CSV");
        assertThat(Files.readString(browser.saved(folder.resolve("totals.csv"))))
                .isEqualTo(
                        """
                        \ufefftrace.customer.id,value,estimated
                        ,1,false
                        acme,2,false
                        zeta,3,false
                        """);
    }

    @Test
    void aTableMarksEstimatesAndSaysWhatASumDropped(Browser browser) {
        openTable(browser, "{ } | count_over_time() with (sample=0.5)");
        browser.see(".measured td", "about ");

        String slice =
                "({ trace.customer.id = `acme` } | count_over_time() by (trace.customer.id))";
        openTable(browser, "(" + QUERIES_BY_CUSTOMER + ") + " + slice);
        assertThat(browser.rows(".measured tbody tr")).containsExactly(List.of("acme", "8"));
        assertThat(browser.see(".note", "'+' dropped 2 series").getText())
                .doesNotContain("partial");
    }

    @Test
    void completionKnowsTheFieldsOfOtherSpans(Browser browser) {
        for (List<String> typedAndOffered :
                List.of(
                        List.of("{ trace.cus", "trace.customer.id"),
                        List.of("{ parent.span.cus", "parent.span.customer.id"),
                        List.of("{ trace.customer.id = \"ze", "zeta"),
                        List.of("{ self", "span:selfTime"))) {
            browser.open(tempo.address("/ui/"));
            browser.click("#query", "");
            browser.press(typedAndOffered.getFirst());
            browser.see("#query >>> .cm-tooltip li", typedAndOffered.getLast());
        }
    }

    private static void openTable(Browser browser, String query) {
        browser.open(
                tempo.address(
                        "/ui/?as=table&q=" + URLEncoder.encode(query, StandardCharsets.UTF_8)));
    }
}
