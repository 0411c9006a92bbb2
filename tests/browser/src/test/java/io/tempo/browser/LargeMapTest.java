package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Traces;

import org.junit.jupiter.api.Test;

import java.util.List;

/** The map of many services, and of calls that no span answers. */
@FullSuite
class LargeMapTest extends WithEmptyServer {

    private final long start = (System.currentTimeMillis() - 120_000) * 1_000_000;
    private final Shop shop = new Shop(1);

    @Test
    void theBusiestAndTheFailingConnectionsComeFirst(Browser browser) throws Exception {
        for (int caller = 0; caller < 40; caller++) {
            Shop.Made root = shop.root("caller" + caller / 2, "Work", start, 10);
            for (int callee = 0; callee < 16; callee++) {
                root.call("callee" + callee, "Serve", 1, 1);
            }
            if (caller == 0) {
                root.call("broken", "Serve", 1, 1).fail("down", null);
                root.call("archive", "Serve", 1, 1);
            }
            root.finish();
        }
        tempo.send(shop.request());

        browser.open(tempo.address("/ui/?p=map"));
        browser.see(".calls caption", "300 of 322 connections");
        browser.see(".place.bad", "broken");
        assertThat(callees(browser)).hasSize(300).startsWith("broken").doesNotContain("archive");
        browser.click(".summary button", "Show all");
        browser.see(".calls", "archive");
        assertThat(browser.count(".viewport .call")).isEqualTo(322);

        browser.click(".place", "callee7");
        browser.see(".summary", "20 connections");
        assertThat(callees(browser)).containsOnly("callee7");
    }

    @Test
    void partsOfTracesDoNotTurnAServiceIntoAnotherServer(Browser browser) throws Exception {
        Shop.Made root = shop.root("till", "Pay", start, 10);
        for (int i = 0; i < 5; i++) {
            root.request("cart.local").call("cart", "Serve", 1, 1);
            root.request("stock.local").call("stock", "Serve", 1, 1);
        }
        root.request("cart.local");
        root.request("stock.local").fail("connection refused", null);
        root.request("bank.example");
        root.finish();
        tempo.send(shop.request());

        browser.open(tempo.address("/ui/?p=map"));
        browser.see(".calls tbody tr:first-child", "1 unanswered");
        assertThat(callees(browser)).containsExactly("stock", "cart", "bank.example");
    }

    @Test
    void anOutageStandsOutFromSingleFailuresAndNamesItsDatabase(Browser browser) throws Exception {
        Shop.Made root = shop.root("till", "Pay", start, 10);
        root.call("cart", "Serve", 1, 1).fail("busy", null);
        for (int i = 0; i < 9; i++) {
            root.call("cart", "Serve", 1, 1);
            root.request("db.local")
                    .with(
                            Traces.attribute("db.system.name", "postgresql"),
                            Traces.attribute("db.namespace", "receipts_2024"))
                    .fail("too many connections", null);
        }
        root.finish();
        tempo.send(shop.request());

        browser.open(tempo.address("/ui/?p=map"));
        browser.see(".place.database.often", "receipts_2024");
        assertThat(browser.count(".call.bad")).isEqualTo(2);
        assertThat(browser.count(".call.often")).isEqualTo(1);
    }

    private static List<String> callees(Browser browser) {
        return browser.rows(".calls tbody tr").stream().map(row -> row.get(1)).toList();
    }
}
