package io.tempo.querier.api.text;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;

import io.tempo.core.columns.SpanTable;
import io.tempo.core.search.MatchingTraces;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.Scope;
import io.tempo.core.traceql.TraceQl;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;

/** Searches for random words and filters in random traces. */
final class FreeTextTranslatorProperties {

    private static final int TRACES = 40;
    private static final List<String> WORDS = List.of("bank", "cart", "globex", "mail", "pay");
    private static final List<String> KEYS = List.of("service", "name", "tenant");
    private static final KnownAttributes KNOWN =
            new KnownAttributes(Map.of(Scope.SPAN, List.of("tenant")));

    private final Random random = new Random(Seeds.ofRun());

    @Test
    void anotherWordKeepsExactlyTheTracesThatHaveItAndAnotherFilterAddsNone() throws IOException {
        TestSpans spans = new TestSpans();
        for (int trace = 1; trace <= TRACES; trace++) {
            for (int span = 1 + random.nextInt(3); span > 0; span--) {
                spans.service(any(WORDS));
                spans.begin(trace, span, span - 1)
                        .name(any(WORDS))
                        .attribute("tenant", any(WORDS))
                        .end();
            }
        }
        SpanTable table = new SpanTable(spans.columns());
        for (int round = 0; round < 200; round++) {
            List<String> terms = new ArrayList<>();
            Set<Integer> before = found("", table);
            assertThat(before).hasSize(TRACES);
            while (terms.size() < 5) {
                boolean isWord = random.nextInt(3) > 0;
                String term = (isWord ? "" : any(KEYS) + any(List.of("=", ":"))) + any(WORDS);
                terms.add(random.nextInt(terms.size() + 1), term);
                Set<Integer> after = found(String.join(" ", terms), table);
                Set<Integer> both = Sets.intersection(before, found(term, table));
                assertThat(after).as("%s after %s", terms, term).isSubsetOf(both);
                if (isWord) {
                    assertThat(after).as("%s after %s", terms, term).isEqualTo(both);
                }
                before = after;
            }
        }
    }

    private String any(List<String> values) {
        return values.get(random.nextInt(values.size()));
    }

    private static Set<Integer> found(String text, SpanTable table) throws IOException {
        return MatchingTraces.of(
                        TraceQl.parseAndValidate(FreeTextTranslator.of(text, KNOWN).query()))
                .in(table)
                .stream()
                .boxed()
                .collect(Collectors.toSet());
    }
}
