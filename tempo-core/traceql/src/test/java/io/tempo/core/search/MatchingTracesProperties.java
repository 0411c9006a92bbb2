package io.tempo.core.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.model.TraceId;
import io.tempo.core.testing.RandomSpans;
import io.tempo.core.traceql.TraceQl;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** The traces that match are those that a search without a limit finds. */
class MatchingTracesProperties {

    private static final List<String> QUERIES =
            List.of(
                    "{ status = error }",
                    "{ kind = server } && { status = ok }",
                    "{ kind = server } >> { kind = client }",
                    "{ true } | count() > 3",
                    "{ kind != client } | by(status) | count() = 1",
                    "{ rootServiceName != \"\" || kind = internal }",
                    "{ true }",
                    "{ false }");

    @Property(tries = 40)
    void findsWhatASearchFinds(@ForAll long seed) throws IOException {
        SpanTable table = new SpanTable(new RandomSpans(seed).columns);
        for (String query : QUERIES) {
            Set<TraceId> expected =
                    Searches.search(query, List.of(table)).stream()
                            .map(TraceMatch::traceId)
                            .collect(Collectors.toCollection(TreeSet::new));
            assertThat(matches(MatchingTraces.of(TraceQl.parseAndValidate(query)), table))
                    .as(query)
                    .isEqualTo(expected);
        }
    }

    @Property(tries = 20)
    void aWindowLeavesOutTracesThatDoNotReachIntoIt(@ForAll long seed) throws IOException {
        SpanTable table = new SpanTable(new RandomSpans(seed).columns);
        if (table.traceCount() == 0) {
            return;
        }
        long first = table.numbers(NumberField.TRACE_START)[0];
        long end = first + table.numbers(NumberField.TRACE_DURATION)[0];
        MatchingTraces all = MatchingTraces.of(TraceQl.parseAndValidate("{ true }"));

        assertThat(matches(all.between(first, end), table)).contains(table.traceId(0));
        assertThat(matches(all.between(end + 1, end + 2), table)).doesNotContain(table.traceId(0));
    }

    private static Set<TraceId> matches(MatchingTraces query, TraceTable table) throws IOException {
        return query.in(table).stream()
                .mapToObj(table::traceId)
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
