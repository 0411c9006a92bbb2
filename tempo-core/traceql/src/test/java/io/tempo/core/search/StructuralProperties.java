package io.tempo.core.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.testing.GoldenBlocks;
import io.tempo.core.testing.GoldenSpans;
import io.tempo.core.testing.RandomSpans;
import io.tempo.core.traceql.SpansetOperator;
import io.tempo.core.traceql.SpansetOperator.Form;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** Structural operators find what comparing each span with each other finds. */
class StructuralProperties {

    @Property(tries = 40)
    void operatorsRelateSpansByTheirNumbers(@ForAll long seed) {
        RandomSpans data = new RandomSpans(seed);
        SpanTable table = new SpanTable(data.columns);
        Relatives relatives = (operator, l, r) -> related(table, operator, l, r);
        for (SpansetOperator operator : SpansetOperator.values()) {
            if (!operator.isStructural()) {
                continue;
            }
            check(
                    table,
                    relatives,
                    operator,
                    "{ kind = server || kind = internal }",
                    "{ status = ok }",
                    0b110);
            check(table, relatives, operator, "{ true }", "{ kind != client }", -1);
        }
    }

    /**
     * Data with traces whose root is missing, fresh and in blocks that have no numbers for them.
     */
    @ParameterizedTest
    @ValueSource(strings = {"fresh", "vParquet4", "vParquet5"})
    void operatorsRelateSpansByTheirParentIds(String source) throws IOException {
        TraceTable table =
                source.equals("fresh")
                        ? new SpanTable(GoldenSpans.columns())
                        : GoldenBlocks.tables(source).getFirst();
        Relatives relatives = new ByParentIds(table);
        for (SpansetOperator operator : SpansetOperator.values()) {
            if (operator.isStructural()) {
                check(table, relatives, operator, "{ true }", "{ kind != client }", -1);
            }
        }
    }

    /** Tells whether two spans of a trace are in a relation, one way or another. */
    private interface Relatives {
        boolean related(SpansetOperator operator, int l, int r);
    }

    private record ByParentIds(long[] ids, long[] parentIds, long[] kinds, int[] parents)
            implements Relatives {

        ByParentIds(TraceTable table) {
            this(
                    table.numbers(NumberField.SPAN_ID),
                    table.numbers(NumberField.SPAN_PARENT_ID),
                    table.numbers(NumberField.SPAN_KIND),
                    new int[table.spanCount()]);
            int[] start = table.traceSpanStart();
            for (int t = 0; t < table.traceCount(); t++) {
                for (int s = start[t]; s < start[t + 1]; s++) {
                    parents[s] = parent(s, start[t], start[t + 1]);
                }
            }
        }

        private int parent(int span, int from, int to) {
            int[] candidates =
                    IntStream.range(from, to).filter(s -> ids[s] == parentIds[span]).toArray();
            long wanted = kinds[span] == 2 ? 3 : 2;
            return Arrays.stream(candidates)
                    .filter(s -> candidates.length == 1 || kinds[s] == wanted)
                    .findFirst()
                    .orElse(-1);
        }

        private boolean isAncestor(int l, int r) {
            int span = parents[r];
            while (span >= 0 && span != l) {
                span = parents[span];
            }
            return span == l;
        }

        @Override
        public boolean related(SpansetOperator operator, int l, int r) {
            return switch (operator.relation()) {
                case CHILD -> parents[r] == l;
                case PARENT -> parents[l] == r;
                case DESCENDANT -> isAncestor(l, r);
                case ANCESTOR -> isAncestor(r, l);
                case SIBLING -> l != r && parents[l] == parents[r] && parentIds[l] == parentIds[r];
                case LOGICAL -> throw new IllegalArgumentException();
            };
        }
    }

    /**
     * @param leftKinds kinds of the left operand as bits; of all if -1
     */
    private static void check(
            TraceTable table,
            Relatives relatives,
            SpansetOperator operator,
            String left,
            String right,
            int leftKinds) {
        Set<Long> expected = new TreeSet<>();
        long[] ids = table.numbers(NumberField.SPAN_ID);
        long[] kinds = table.numbers(NumberField.SPAN_KIND);
        long[] statuses = table.numbers(NumberField.SPAN_STATUS);
        for (int t = 0; t < table.traceCount(); t++) {
            int from = table.traceSpanStart()[t];
            int to = table.traceSpanStart()[t + 1];
            for (int r = from; r < to; r++) {
                if (leftKinds == -1 ? kinds[r] == 3 : statuses[r] != 1) {
                    continue;
                }
                boolean related = false;
                for (int l = from; l < to; l++) {
                    boolean isLeft = leftKinds == -1 || (leftKinds >> kinds[l] & 1) != 0;
                    if (isLeft && relatives.related(operator, l, r)) {
                        related = true;
                        if (operator.form() == Form.UNION) {
                            expected.add(ids[l]);
                        }
                    }
                }
                if (related == (operator.form() != Form.NEGATED)) {
                    expected.add(ids[r]);
                }
            }
        }
        String query = left + " " + operator + " " + right;
        Set<Long> found = new TreeSet<>();
        for (TraceMatch match : Searches.search(query, List.of(table))) {
            match.spanSets().forEach(s -> s.spans().forEach(span -> found.add(span.spanId())));
        }
        assertThat(found).as(query).isEqualTo(expected);
    }

    private static boolean related(SpanTable table, SpansetOperator operator, int l, int r) {
        long[] left = table.numbers(NumberField.SPAN_NESTED_SET_LEFT);
        long[] right = table.numbers(NumberField.SPAN_NESTED_SET_RIGHT);
        long[] parent = table.numbers(NumberField.SPAN_NESTED_SET_PARENT);
        boolean numbered = left[l] != 0 && left[r] != 0;
        return numbered
                && switch (operator.relation()) {
                    case CHILD -> left[l] == parent[r];
                    case PARENT -> parent[l] == left[r];
                    case DESCENDANT -> left[l] < left[r] && right[r] < right[l];
                    case ANCESTOR -> left[r] < left[l] && right[l] < right[r];
                    case SIBLING -> l != r && parent[l] == parent[r];
                    case LOGICAL -> throw new IllegalArgumentException();
                };
    }
}
