package io.tempo.browser;

import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.openqa.selenium.Keys;

import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Reading one trace. */
@ExtendWith(ShopInBrowser.class)
@FullSuite
class TraceTest {

    /** Part of a trace, as a collector writes it: its first span is missing. */
    private static final String FILE =
            """
            {"resourceSpans": [{"resource": {"attributes": [{"key": "service.name", "value": {"stringValue": "cart"}}]},
              "scopeSpans": [{"spans": [{"traceId": "5b8efff798038103d269b633813fc60c", "spanId": "4d00000000000002",
                "parentSpanId": "4d00000000000001", "name": "Charge", "kind": 2, "startTimeUnixNano": "1767225600000000000",
                "endTimeUnixNano": "1767225600723000000", "status": {"code": 2, "message": "no answer"},
                "attributes": [{"key": "db.query.text", "value": {"stringValue": "SELECT id, amount, currency FROM charges WHERE state = 'from'"}}],
                "events": [{"name": "retry", "timeUnixNano": "1767225600041000000",
                  "attributes": [{"key": "attempt", "value": {"intValue": "2"}}]}]}]}]}]}
            """;

    /** The first is the parent of the others. */
    private static String span(int number) {
        boolean root = number == 1;
        return """
        {"traceId": "0af7651916cd43dd8448eb211c80319c", "spanId": "%016x", "parentSpanId": "%s", "name": "%s",
          "startTimeUnixNano": "%d000000000", "endTimeUnixNano": "%d000000000",
          "attributes": [{"key": "month", "value": {"intValue": "%d"}}]}
        """
                .formatted(
                        number,
                        root ? "" : "0000000000000001",
                        root ? "Monthly report" : "SELECT sales",
                        number,
                        root ? 99 : number + 1,
                        number);
    }

    @Test
    void equalSpansAreOneRowAndKeysAreEnough(Browser browser, RunningTempo tempo) {
        String spans =
                IntStream.rangeClosed(1, 13)
                        .mapToObj(TraceTest::span)
                        .collect(Collectors.joining(","));
        browser.open(tempo.address("/ui/?p=status"));
        browser.see("h1", "Ready");
        browser.drop(
                "report.json",
                "{\"resourceSpans\": [{\"scopeSpans\": [{\"spans\": [" + spans + "]}]}]}");
        browser.see(".heading h1", "Monthly report");
        browser.type(".waterfall", Keys.HOME, Keys.ARROW_DOWN);
        browser.see(".row.current", "12 ×");
        browser.press(Keys.ARROW_RIGHT, Keys.ARROW_DOWN, Keys.ARROW_DOWN, Keys.ENTER);
        browser.see(".details .fields", "month");
        browser.press(Keys.ESCAPE);
        browser.see(".row.current:not(.selected)", "SELECT sales");
        browser.press(Keys.ARROW_LEFT, Keys.ARROW_LEFT);
        browser.see(".row.current[aria-expanded=false]", "12 ×");
    }

    @Test
    void theWordsOfASearchAreMarkedInItsTraces(Browser browser, RunningTempo tempo) {
        browser.open(tempo.address("/ui/"));
        browser.enter("#query", "receipt reserve");
        browser.see("#query", "receipt reserve");
        browser.click(".found b", "POST /checkout");
        browser.see(".row.match", "Send receipt");
        browser.see(".row.match", "Reserve items");
    }

    @Test
    void aSlowTraceIsComparedWithATypicalOne(Browser browser, RunningTempo tempo) {
        browser.open(tempo.address("/ui/?order=longest"));
        browser.click(".found b", "POST /checkout");
        browser.click(".actions a", "Compare");
        browser.see(".causes", "stock-db SELECT id, amount FROM items");
        browser.see(".row.slower", "FROM items");
        browser.see(".side.a", "typical of ");
        browser.type(".waterfall", Keys.HOME, Keys.ENTER);
        browser.see(".both", "http.request.method");
        browser.click("[role=tab]", "Changed fields");
        browser.see("main.compare", "span");
        browser.back();
        browser.back();
        browser.see(".heading h1", "POST /checkout");
    }

    @Test
    void aFileOfJaegerOpensWithItsWarningsAndMarks(Browser browser, RunningTempo tempo) {
        browser.open(tempo.address("/ui/?p=status"));
        browser.see("h1", "Ready");
        browser.drop(
                "jaeger.json",
                """
                {"data": [{"spans": [{"traceID": "a", "spanID": "b", "operationName": "Chat",
                  "startTime": 1767225600000000, "duration": 900, "processID": "p1"}],
                  "processes": {"p1": {"serviceName": "assistant"}}}]}
                {"data": [{"spa\
                """);
        browser.see(".heading h1", "Chat");
        browser.see(".note", "the last record is incomplete");
        browser.drop(
                "cut.json",
                FILE.replace(
                        "\"attributes\": [{\"key\": \"db.",
                        """
                        "attributes": [{"key": "tempo.truncated_attributes",
                          "value": {"arrayValue": {"values": [{"stringValue": "db.query.text"}]}}}, {"key": "db.\
                        """));
        browser.see(".heading h1", "Charge");
        browser.type(".waterfall", Keys.HOME, Keys.ARROW_DOWN, Keys.ENTER);
        browser.see(".details .truncated", "distributor.max_attribute_bytes");
    }

    @Test
    void aDroppedFileOpensInTheBrowser(Browser browser, RunningTempo tempo) {
        browser.open(tempo.address("/ui/?p=status"));
        browser.see("h1", "Ready");
        browser.drop("charge.json", FILE);
        browser.see(".heading h1", "Charge");
        browser.see(".note", "The first span has not been received");
        browser.see(".row.absent", "not received");
        browser.see("main > .cause", "no answer");
        browser.enter("#find", "currency from");
        browser.see(".find", "1 match");
        browser.type(".waterfall", Keys.HOME, Keys.ARROW_DOWN, Keys.ENTER);
        browser.see(
                ".details dd", "SELECT id, amount, currency\nFROM charges\nWHERE state = 'from'");
        browser.click("[role=tab]", "Events");
        browser.see(".events li", "attempt=2");
        browser.reload();
        browser.see(".problem", "charge.json is no longer open");
    }
}
