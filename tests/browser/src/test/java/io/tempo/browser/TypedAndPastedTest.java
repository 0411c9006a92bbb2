package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.openqa.selenium.Keys;

import java.util.HexFormat;

/** The query field and the URL keep what the user meant. */
@FullSuite
class TypedAndPastedTest extends WithEmptyServer {

    private static final long SECOND = 1_000_000_000L;

    private final long now = System.currentTimeMillis() * 1_000_000;
    private final Shop shop = new Shop(3);

    /** Sends all traces so far, and returns the id of the first. */
    private String send() throws Exception {
        tempo.send(shop.request());
        var first = shop.request().getResourceSpans(0).getScopeSpans(0).getSpans(0);
        return HexFormat.of().formatHex(first.getTraceId().toByteArray());
    }

    @Test
    void aKeyThatOnlyAnotherRangeHasBecomesAConditionThere(Browser browser) throws Exception {
        shop.root("web", "Old order", now - 3 * 3600 * SECOND, 5)
                .with(Shop.number("order.id", 7001))
                .finish();
        shop.cart(now - 60 * SECOND);
        send();
        browser.open(tempo.address("/ui/"));

        browser.enter("#query", "order.id=7001");
        browser.click(".nothing a", "Show the hour around it");

        browser.see(".found", "Old order");
        browser.see("#query", "order.id=7001");
    }

    @Test
    void aCopiedLinkHasTheTracesThatArrivedAfterTheSearch(Browser browser) throws Exception {
        for (int i = 0; i < 12; i++) {
            shop.cart(now - 60 * SECOND);
        }
        send();
        browser.open(tempo.address("/ui/?limit=10&q=service=web"));
        browser.see(".found", "GET /cart");
        long searched = System.currentTimeMillis();
        browser.measure("setTimeout(() => arguments[0]([]), 1100)");
        Shop later = new Shop(4);
        for (int i = 0; i < 12; i++) {
            later.root("web", "Later", (searched + 1050) * 1_000_000, 1).finish();
        }
        tempo.send(later.request());
        browser.see(".found", "Later");

        browser.run("navigator.clipboard.writeText = async (link) => (window.copied = link)");
        browser.click(".summary button", "Copy link");
        browser.run("location.href = copied");

        browser.see(".range", "–");
        browser.see(".found", "Later");
    }

    @Test
    void aCopiedLinkHasTheRowsOfShowMore(Browser browser) throws Exception {
        for (int i = 0; i < 60; i++) {
            shop.cart(now - (60 + i) * SECOND);
        }
        send();
        browser.open(tempo.address("/ui/"));
        browser.click(".more button", "Show more");
        browser.see(".found > li:nth-child(60)", "");

        browser.run("navigator.clipboard.writeText = async (link) => (window.copied = link)");
        browser.click(".summary button", "Copy link");
        browser.run("location.href = copied");

        browser.see(".range", "–");
        browser.see(".found > li:nth-child(60)", "");
    }

    @Test
    void aPastedIdSurvivesEnterAndLeadsBackToTheResults(Browser browser) throws Exception {
        shop.cart(now - 60 * SECOND);
        String id = send();
        browser.open(tempo.address("/ui/?q=service=web"));
        browser.type("#query", Keys.chord(Keys.CONTROL, "a"));
        // The first request stays unanswered, as on a slow server.
        browser.run(
                """
                const plain = fetch;
                window.fetch = () => ((window.fetch = plain), new Promise(() => {}));
                const clipboardData = new DataTransfer();
                clipboardData.setData('text/plain', '%s');
                document.querySelector('#query').shadowRoot.querySelector('.cm-content')
                  .dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true }));
                """
                        .formatted(id));
        browser.press(Keys.ENTER);

        browser.click(".heading .back", "Results");
        browser.see("#query", "service=web");
    }

    @Test
    void aValueNarrowsAWordThatIsInAnotherSpan(Browser browser) throws Exception {
        Shop.Made root = shop.root("web", "Checkout", now - 60 * SECOND, 50);
        root.call("", "Charge", 1, 5).with(Shop.text("bank", "first"));
        root.finish();
        send();
        browser.open(tempo.address("/ui/"));
        browser.enter("#query", "checkout");
        browser.see(".translation", "");
        browser.click(".found a", "Checkout");
        browser.click(".row", "Charge");
        browser.point(".fields > div");

        browser.click("a[aria-label='Search for bank with this value']", "");

        browser.see(".found", "Checkout");
        assertThat(browser.address()).contains("bank");
    }

    @Test
    void aLargeTraceAndItsFileShowAFailureThatIsOnlyAnHttpStatus(Browser browser) throws Exception {
        Shop.Made root = shop.root("web", "Import", now - 120 * SECOND, 6000);
        root.with(Shop.number("http.response.status_code", 500));
        for (int i = 0; i < 5100; i++) {
            root.call("web", "Read row", i, 1).of(SpanKind.SPAN_KIND_INTERNAL);
        }
        root.finish();
        String id = send();

        browser.open(tempo.address("/ui/?p=trace&id=" + id));
        browser.see(".facts .badge", "1 error");
        browser.see(".cause", "HTTP 500");

        browser.run(
                """
                fetch('../api/traces/%s').then((answer) => answer.blob()).then((blob) => {
                  const dataTransfer = new DataTransfer();
                  dataTransfer.items.add(new File([blob], 'large.json'));
                  document.body.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true }));
                });
                """
                        .formatted(id));
        browser.see(".heading:not(:has(.menu)) .badge", "1 error");
        browser.see(".cause", "HTTP 500");
    }
}
