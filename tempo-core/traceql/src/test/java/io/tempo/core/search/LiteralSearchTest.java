package io.tempo.core.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.engine.LiteralSearch;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/** A row group whose URLs are too many for a dictionary, with one trace for each rare value. */
class LiteralSearchTest {
    private static final int TRACES = 5_000;
    private static final List<BlockReader> BLOCKS = new ArrayList<>();

    @BeforeAll
    static void write() throws IOException {
        Random random = new Random(1);
        TestSpans spans = new TestSpans();
        for (int t = 1; t <= TRACES; t++) {
            spans.resource(Map.of("service.name", t == 100 ? "rare-service" : "shop"));
            for (int s = 1; s <= 4; s++) {
                spans.begin(t, t == 200 && s == 4 ? 0xabcdef0123456789L : s, s - 1)
                        .name(t == 300 ? "Rare-Name" : "GET")
                        .status(0, t == 400 ? "rare-message" : "")
                        .attribute(
                                "link",
                                "https://shop.example.com/orders/%d/?token=%x"
                                        .formatted(t, random.nextLong()))
                        .attribute("size", t == 500 ? 987654321987L : 1L)
                        .attribute("share", t == 600 ? 0.375 : 1.0)
                        .attribute("tags", List.of("a", t == 700 ? "rare-element" : "b"));
                if (t == 800) {
                    spans.event(1, "rare-event", Map.of("detail", "rare-detail"));
                }
                spans.end();
            }
        }
        BLOCKS.add(TableSource.written(spans.columns(), BlockVersion.VPARQUET4));
        BLOCKS.add(TableSource.written(spans.columns(), BlockVersion.VPARQUET5));
    }

    private static Optional<BitSet> candidates(Query query, BlockReader block) {
        return LiteralSearch.of(SpanRelations.fragmentFilters(query))
                .flatMap(search -> search.candidates(block.table(0)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "span.link =~ `.*/orders/4711/.*`",
                ".link =~ `.*/orders/1/.*` && name = `GET`",
                "span.link =~ `(?i).*/ORDERS/5000/.*`",
                "words(`rare-service`)",
                "words(`abcdef0123456789`)",
                "words(`000000000000000000000000000000aa`)",
                "words(`shop RARE-NAME`)",
                "words(`rare-message`)",
                "words(`987654321987`)",
                "words(`0.375`)",
                "words(`rare-element`)",
                "words(`rare-event`)",
                "words(`rare-detail`)"
            })
    void fewTracesAreLeftAndTheMatchIsAmongThem(String condition) throws IOException {
        Query query = TraceQl.parseAndValidate("{" + condition + "}");
        for (BlockReader block : BLOCKS) {
            int[] matching = MatchingTraces.of(query).in(block.table(0)).stream().toArray();

            assertThat(matching).hasSize(1);
            assertThat(candidates(query, block).orElseThrow().stream().toArray())
                    .contains(matching)
                    .hasSizeLessThan(TRACES / 20);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "words(`orders`)",
                "words(`failed`)",
                "span.link !~ `.*/4711/.*`",
                "words(`rare-name`) || duration >= 0s"
            })
    void otherQueriesEvaluateAllTraces(String condition) {
        assertThat(candidates(TraceQl.parseAndValidate("{" + condition + "}"), BLOCKS.getLast()))
                .isEmpty();
    }
}
