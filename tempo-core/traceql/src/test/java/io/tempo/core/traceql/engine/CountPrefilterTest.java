package io.tempo.core.traceql.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.testing.GoldenSpans;
import io.tempo.core.traceql.TraceQl;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.stream.IntStream;

class CountPrefilterTest {

    private static final TraceTable TABLE = new SpanTable(GoldenSpans.columns());

    private static TableEvaluation evaluate(String query) {
        return QueryPlan.of(TraceQl.parseAndValidate(query)).evaluate(TABLE, 0, 0, () -> false);
    }

    /** For each trace, the sizes of its spansets. */
    private static List<List<Integer>> sizes(String query) {
        TableEvaluation evaluation = evaluate(query);
        return IntStream.range(0, TABLE.traceCount())
                .mapToObj(trace -> evaluation.spanSets(trace).stream().map(SpanSet::size).toList())
                .toList();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{ } | count() > N",
                "{ kind = server } | count() >= N",
                "{ kind = server } | count() = N",
                "{ kind = server } | count() < N",
                "{ kind = server } | count() != N",
                "{ duration > 1ms } | { kind != server } | by(kind) | count() > N",
                "{ } | avg(duration) > 1ms | count() > N | by(name) | select(status)",
                "{ } | count() > N | { status = error }",
                "{ } | by(kind) | coalesce() | count() > N",
                "{ } >> { kind = server } | count() > N"
            })
    void answersAreThoseOfCountingEveryTrace(String query) {
        boolean matched = false;
        for (int count = 0; count < 8; count++) {
            List<List<Integer>> found = sizes(query.replace("N", Integer.toString(count)));
            // No bound is derived from a float.
            assertThat(found).isEqualTo(sizes(query.replace("N", count + ".0")));
            matched |= count > 1 && found.stream().anyMatch(sets -> !sets.isEmpty());
        }
        assertThat(matched).isTrue();
    }

    @Test
    void tracesWithTooFewSpansAreNoCandidates() {
        Bits all = evaluate("{ kind = server }").candidates();
        Bits some = evaluate("{ kind = server } | by(name) | count() > 2").candidates();
        int[] start = TABLE.traceSpanStart();
        for (int trace = 0; trace < TABLE.traceCount(); trace++) {
            int matches = all.count(start[trace], start[trace + 1]);
            assertThat(some.count(start[trace], start[trace + 1]))
                    .isEqualTo(matches > 2 ? matches : 0);
        }
        assertThat(some.count()).isStrictlyBetween(0, all.count());
    }
}
