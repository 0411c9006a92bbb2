package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Navigation from search results to follow-up queries. */
@ExtendWith(ShopInBrowser.class)
@FullSuite
class SearchTest {

    private static final String PICTURE = ".durations .plot";

    @Test
    void aPartOfThePictureIsSelectedWithKeys(Browser browser, RunningTempo tempo) {
        browser.open(tempo.address("/ui/?limit=20"));
        browser.see(".summary", "of 40 requests · the newest 20 traces");
        browser.type(PICTURE, Keys.chord(Keys.CONTROL, "a"));
        browser.see(".selected", "40 requests");
        browser.type(PICTURE, Keys.chord(Keys.SHIFT, Keys.ARROW_DOWN, Keys.ARROW_DOWN));
        browser.press(Keys.ENTER, Keys.TAB, Keys.ENTER);
        browser.see("#query", "{ nestedSetParent < 0 && duration <= ");
        browser.see(".range option:checked", "–");

        browser.back();
        browser.see(".summary", "of 40 requests · the newest 20 traces");
        browser.type(PICTURE, Keys.chord(Keys.CONTROL, "a"));
        browser.press(Keys.ENTER, Keys.ENTER);
        browser.see(".against option:checked", "the rest");
    }

    @Test
    void showMoreAddsTheNextPageOfTwoWeeks(Browser browser, RunningTempo tempo) {
        browser.open(tempo.address("/ui/?limit=15&since=14d&q=%7B%20name%20!=%20%22Brew%22%20%7D"));
        browser.see(".summary", "of 40 requests · the newest 15 traces");
        browser.click(".more button", "Show more");
        browser.see(".summary", "40 traces");

        browser.open(tempo.address("/ui/?since=14d&q=%7B%7D%20%7C%20count_over_time()"));
        browser.see(".measured", "count_over_time()");
    }

    @Test
    void aQueryHasColumnsIsSavedAndMeasured(Browser browser, RunningTempo tempo) {
        browser.open(tempo.address("/ui/"));
        browser.click("#query", "");
        browser.press("{ name = \"Charge card\"", Keys.ENTER);
        browser.click(".summary button", "+ Column");
        browser.press("span.payment.provider", Keys.ENTER);
        browser.see(".columns", "payment.provider");
        browser.see(".matches .value", "first-bank");

        browser.click(".library summary", "☆");
        browser.enter(".library [name=name]", "Payments");
        browser.click(".brand", "tempo");
        browser.see(".found", "GET /cart");
        browser.click(".library summary", "☆");
        browser.click(".library b", "Payments");
        browser.see(".matches .value", "first-bank");

        browser.enter("#query", "{ name = \"Charge card\" } | rate()");
        browser.see(".measured .chart", "rate()");
        browser.click(".found li:nth-child(1) .choose", "");
        browser.click(".found li:nth-child(3) .choose", "");
        browser.click(".summary .button", "Compare both");
        browser.see(".compare", "POST /checkout");
    }

    @Test
    void theResultsAreDownloadedAsCsv(Browser browser, RunningTempo tempo, @TempDir Path folder)
            throws IOException {
        browser.open(tempo.address("/ui/"));
        browser.enter("#query", "{ name = \"Charge card\" } | select(span.payment.provider)");
        browser.see(".matches .value", "first-bank");
        browser.see(".progress:not(.running)", "");
        browser.saveIn(folder);
        browser.click(".summary button", "CSV");
        List<String> lines = Files.readAllLines(browser.saved(folder.resolve("traces.csv")));
        assertThat(lines).hasSize(1 + browser.count(".matches .value"));
        assertThat(lines.getFirst())
                .startsWith("\ufefftrace_id,")
                .endsWith(",span.payment.provider");
        assertThat(lines.subList(1, lines.size()))
                .allMatch(line ->
                        line.matches(
                                "\\w+,[-\\d]+ [:.\\d]+,.*,Charge card,\\w+,[.\\d]+,\\w+-bank"));
    }

    @Test
    void keysLeadFromTheQueryToASpanAndBack(Browser browser, RunningTempo tempo) {
        browser.open(tempo.address("/ui/"));
        browser.see("#query", "");
        browser.see(".found", "GET /cart");
        browser.press(Keys.ARROW_DOWN);
        browser.press(Keys.ARROW_DOWN.toString().repeat(30));
        String result = browser.see(".found a:focus", "").getDomAttribute("href");
        browser.press(Keys.ENTER);
        browser.see(".waterfall:focus", "");
        browser.back();
        assertThat(browser.see(".found a:focus", "").getDomAttribute("href")).isEqualTo(result);
        browser.see("#query", "");
        browser.press("/");
        browser.press("http.response.status_code=503", Keys.ENTER);
        browser.seeTranslation("span.http.response.status_code = 503");
        browser.see(".found .cause", "POST /v2/charges");
    }

    @Test
    void theBuilderAndHintsAddWhatIsMissing(Browser browser, RunningTempo tempo) {
        browser.open(tempo.address("/ui/"));
        browser.click(".builder .add", "+ Condition");
        browser.awaitAnswer("search/tags");
        browser.type(".builder [name=field]", "http.response.status_code");
        browser.type(".builder [name=value]", "\"503\"", Keys.ENTER);
        browser.click(".nothing .correction a", "http.response.status_code = 503");
        browser.see(".found .cause", "POST /v2/charges");
        browser.enter("#query", "{ service.name = stock }");
        browser.click(".correction button", "{ resource.service.name = \"stock\" }");
        browser.see(".summary", "8 spans match");
    }

    @Test
    void anUnknownKeyOrAnotherSpanIsSuggested(Browser browser, RunningTempo tempo) {
        browser.open(tempo.address("/ui/"));
        browser.enter("#query", "http.status_code=503");
        browser.see(".nothing", "No span of this time has the attribute http.status_code");
        browser.click(".nothing .correction a", "span.http.response.status_code = 503");
        browser.see(".found .cause", "POST /v2/charges");
        browser.enter("#query", "service=stock http.response.status_code=503");
        browser.click(".nothing .correction a", "} && {");
        browser.see(".found .cause", "POST /v2/charges");
    }

    @Test
    void ifNothingMatchesItSaysWhichConditionIsOneTooMany(Browser browser, RunningTempo tempo) {
        browser.open(tempo.address("/ui/"));
        browser.click("#query", "");
        browser.press("{ name = \"Charge card\" && status = ok", Keys.ENTER);
        browser.click(".nothing .chip", "status = ok");
        browser.see(".matches", "Charge card");
        // The newest checkout has failed, so its cause comes before the match.
        browser.type(".found a", Keys.ARROW_DOWN);
        browser.press(Keys.ARROW_DOWN);
        browser.press(Keys.ENTER);
        browser.see(".details h2", "Charge card");
    }
}
