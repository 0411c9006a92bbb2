package io.tempo.core.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.common.v1.KeyValueList;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.testing.Traces;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.SearchWords;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.TraceQl;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** {@code words("…")} in live data and in blocks. */
final class WordsTest {

    private static List<TraceTable> tables;

    @BeforeAll
    static void writeSpans() throws IOException {
        byte[] map =
                AnyValue.newBuilder()
                        .setKvlistValue(
                                KeyValueList.newBuilder()
                                        .addValues(Traces.attribute("content", "Grüße, ZOË")))
                        .build()
                        .toByteArray();
        TestSpans spans = new TestSpans();
        spans.service("web");
        spans.begin(1, 1, 0).name("POST /checkout").attribute("http.url", "/pay/4711?qty=0").end();
        spans.begin(2, 3, 0)
                .name("GET /cart")
                .attribute("city", "Kayıt İstanbul")
                .attribute("note", "read timeout")
                .end();
        spans.begin(3, 5, 0).attribute("order.id", 1798310400123456789L).attribute("m", map).end();
        spans.begin(4, 6, 0)
                .attribute("db.query.text", "SELECT * FROM orders\nWHERE status = 'open'")
                .attribute("sizes", List.of(38L, 42L))
                .attribute("total", 19.5)
                .end();
        spans.begin(4, 7, 6).name("select").attribute("tags", List.of("gift", "Express")).end();
        spans.service("payment");
        spans.begin(1, 2, 1).name("charge").status(2, "gateway: Timeout").end();
        spans.begin(2, 4, 3).event(1, "retry", Map.of("reason", "bank busy")).end();
        SpanColumns columns = spans.columns();
        tables =
                List.of(
                        new SpanTable(columns),
                        TableSource.written(columns, BlockVersion.VPARQUET4).table(0),
                        TableSource.written(columns, BlockVersion.VPARQUET5).table(0));
    }

    private static List<SpanMatch> found(String query, TraceTable table) {
        return Searches.search(query, List.of(table)).stream()
                .flatMap(trace -> trace.spanSets().stream())
                .flatMap(set -> set.spans().stream())
                .toList();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            textBlock =
                    """
                    words("timeout gateway") | 2
                    words("PAYMENT timeout") | 234
                    words("checkout bank") | ~~
                    words(`"read timeout"`) | 3
                    words(`"timeout read"`) | ~~
                    words("“read timeout”") | 3
                    words("qty=0 4711") | 1
                    words("471") | ~~
                    words("711") | ~~
                    words("retry busy") | 4
                    words("1798310400123456789") | 5
                    words("1798310400123456788") | ~~
                    words("42 19.5") | 6
                    words("express") | 7
                    words("Kayıt") | 3
                    words("istanbul") | 3
                    words("zoë GRÜßE") | 5
                    words("SELECT * FROM orders WHERE status = 'open';") | 6
                    words("failed") | 2
                    words("0000000000000007") | 7
                    words("timeout") && resource.service.name = "web" | 3
                    !words("timeout") && resource.service.name = "payment" | 4
                    words("gift") = true | 7
                    """)
    void findsTheSameSpansEverywhere(String condition, String spanIds) {
        String query = "{ " + condition + " }";
        for (TraceTable table : tables) {
            assertThat(
                            found(query, table).stream()
                                    .map(span -> Long.toString(span.spanId()))
                                    .sorted()
                                    .collect(Collectors.joining()))
                    .isEqualTo(spanIds);
        }
        Query parsed = TraceQl.parse(query);
        assertThat(TraceQl.parse(parsed.text())).isEqualTo(parsed);
    }

    @ParameterizedTest
    @CsvSource({
        "58213, 48.58213, false",
        "58213, 58213.5, false",
        "58213, 9f3c58213ab0, false",
        "58213, 58213ab0, false",
        "58213, at 48.58213N., false",
        "58213, 0af76519-58213cd4, false",
        "58213, at -48.58213, false",
        "58213, v2.58213, true",
        "4711, ORD-2026.4711, true",
        "4711, invoice 4711.2026-01-05.pdf, true",
        "58213, 2026.01.58213, true",
        "183, 10.47.11.183:80, true",
        "10, 10.47.11.183, true",
        "4711, B2B4711, true",
        "58213, INV2026A58213, true",
        "58213, 58213e, true",
        "58213, ORD58213, true",
        "58213, /v2/58213.json, true",
        "58213, 2026-58213, true",
        "58213, took 58213ms., true",
        "10.0.0, 10.0.0.7, true",
        "9f3c, 9f3c58213ab0, true"
    })
    void aNumberDoesNotMatchInsideAFractionOrAnId(String word, String text, boolean matches) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);

        assertThat(SearchWords.of(word).inText(bytes, 0, bytes.length) != 0).isEqualTo(matches);
    }

    @Test
    void showsTheFieldThatHasTheWords() {
        for (TraceTable table : tables) {
            SpanMatch span = found("{ words(`payment gateway`) }", table).getFirst();
            assertThat(span.name()).isEqualTo("charge");
            assertThat(span.attributes())
                    .containsExactly(Traces.attribute("statusMessage", "gateway: Timeout"));
            assertThat(found("{ words(`busy`) && event.reason != nil }", table).getFirst())
                    .extracting(match -> match.attributes().stream().map(KeyValue::getKey).toList())
                    .isEqualTo(List.of("reason"));
        }
    }

    @Test
    void showsTheFieldHoweverManyOthersHaveWords() {
        TestSpans spans = new TestSpans();
        for (int trace = 1; trace <= 600; trace++) {
            var span = spans.begin(trace, 1, 0);
            for (int key = 0; key < 100; key++) {
                span.attribute("id.%d.%d".formatted(trace, key), "gift");
            }
            span.end();
        }
        spans.begin(601, 1, 0).attribute("note", "gift wrap").end();

        assertThat(found("{ words(`gift wrap`) }", new SpanTable(spans.columns())))
                .flatExtracting(SpanMatch::attributes)
                .containsExactly(Traces.attribute("note", "gift wrap"));
    }

    @Test
    void saysWhatIsWrongWithTheArgument() {
        String many =
                IntStream.range(0, 65).mapToObj(i -> "w" + i).collect(Collectors.joining(" "));
        Map.of(
                        "{ words(` `) }",
                        "at least one word",
                        "{ words(`a`, `b`) }",
                        "all words in one string",
                        "{ words(a) }",
                        "expected a string",
                        "{ words(`" + many + "`) }",
                        "at most 64",
                        "{ `timeout` }",
                        "words(\"…\") searches for text")
                .forEach((query, message) ->
                        assertThatThrownBy(() -> TraceQl.parseAndValidate(query))
                                .hasMessageContaining(message));
    }

    @Test
    void severalWordsDependOnTheOtherSpansOfTheTrace() {
        assertThat(SpanRelations.needsWholeTraces(TraceQl.parse("{ words(`\"a b\"`) }"))).isFalse();
        assertThat(SpanRelations.needsWholeTraces(TraceQl.parse("{ words(`a b`) }"))).isTrue();
    }

    @Test
    void agreesWithStringContainsOnRandomTexts() {
        Random random = new Random(Seeds.ofRun());
        for (int i = 0; i < 5000; i++) {
            String argument = "a " + text(random, "abAé É\".", 14);
            List<String> words = SearchWords.split(argument);
            String text = text(random, "abABéÉ \".", 20);
            long expected = 0;
            for (int w = 0; w < words.size(); w++) {
                String word = words.get(w).toLowerCase(Locale.ROOT);
                expected |= text.toLowerCase(Locale.ROOT).contains(word) ? 1L << w : 0;
            }
            byte[] padded = ("b" + text + "b").getBytes(StandardCharsets.UTF_8);
            assertThat(SearchWords.of(argument).inText(padded, 1, padded.length - 2))
                    .as("%s in %s", words, text)
                    .isEqualTo(expected);
        }
    }

    private static String text(Random random, String alphabet, int maxLength) {
        return random.ints(random.nextInt(maxLength), 0, alphabet.length())
                .mapToObj(at -> alphabet.substring(at, at + 1))
                .collect(Collectors.joining());
    }
}
