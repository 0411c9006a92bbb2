package io.tempo.browser;

import static io.tempo.browser.Shop.text;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.net.URLEncoder;
import java.util.stream.IntStream;

/** Tables with long names and many columns fit the screen. */
@FullSuite
class NarrowScreenTest extends WithEmptyServer {

    private static final String SERVICE = "checkout-orchestration-service";

    private final Shop shop = new Shop(1);

    @BeforeEach
    void send() throws Exception {
        long now = System.currentTimeMillis();
        for (int i = 0; i < 1200; i++) {
            Shop.Made root =
                    shop.root(
                            SERVICE,
                            "POST /api/organizations/{id}/orders",
                            (now - 60_000 - 2000L * i) * 1_000_000,
                            i < 300 ? 1250 : 90);
            Shop.Made call = root.request("payments.eu-central-1.bank.example.com");
            root.with(text("customer.id", RandomOutage.CUSTOMERS.get(i % 3)));
            if (i % 8 == 0) {
                call.fail("connection refused", null);
                root.fail("", null);
            }
            root.finish();
        }
        tempo.send(shop.request());
    }

    @AfterEach
    void widen(Browser browser) {
        browser.size(1440, 900);
    }

    @Test
    void tablesFitAPhoneAndALinkOfTheMapHasALabel(Browser browser) {
        browser.size(390, 800);
        browser.open(tempo.address("/ui/?p=explore"));
        browser.see(".groups tbody", SERVICE);
        browser.checkWidth(".groups");
        browser.click(".legend a", "1.2");
        browser.see(".summary", "300 spans match");

        browser.follow("?p=map");
        browser.see(".calls", SERVICE);
        browser.checkWidth("main");
        browser.click(".calls .wrongs", "150");
        browser.see(".labelled", "failed calls from " + SERVICE);
        browser.see(".found", "");

        browser.follow("?p=trace&id=" + shop.traceId());
        browser.click(".actions button", "Pin");
        browser.click("dialog.pinning .main", "Pin");
        browser.click(".pinned a", "Pinned");
        browser.see(".pin-id", shop.traceId());
        browser.checkWidth(".status-table");
    }

    @Test
    void theHeadingsOfManyColumnsDoNotOverlap(Browser browser) {
        String columns =
                IntStream.range(0, 12)
                        .mapToObj(i -> "span.column.number" + i)
                        .collect(joining(", "));
        browser.open(
                tempo.address(
                        "/ui/?q="
                                + URLEncoder.encode(
                                        "{ kind = server } | select(span.customer.id, "
                                                + columns
                                                + ")",
                                        UTF_8)));
        browser.see(".columns", "Matching spans");
        double[] overflows =
                browser.measure(
                        "arguments[0]([...document.querySelectorAll('.columns > span')]"
                                + ".map(one => one.scrollWidth - one.clientWidth))");
        assertThat(overflows).hasSize(14).containsOnly(0);
        browser.checkWidth("main");
    }
}
