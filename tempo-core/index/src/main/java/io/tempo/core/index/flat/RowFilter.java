package io.tempo.core.index.flat;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.index.rows.SpanConditionEvaluator;
import io.tempo.core.index.rows.SyntheticSpanTable;
import io.tempo.core.index.search.IndexPredicates;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.Literal;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.SpansetExpression.SpansetOperation;
import io.tempo.core.traceql.SpansetOperator;
import io.tempo.core.traceql.Stage;
import io.tempo.core.traceql.engine.Bits;
import io.tempo.core.traceql.engine.PlanColumns;
import io.tempo.core.traceql.engine.QueryPlan;

import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/**
 * A prefilter made of the query conditions that can be evaluated on dictionary codes. Each
 * condition is evaluated once per dictionary, and the whole query then runs only on the rows that
 * pass. Immutable.
 */
sealed interface RowFilter {

    /** Passes all rows. */
    RowFilter ALL = new Junction(true, List.of());

    /**
     * Returns a filter for the rows that may match any of the plans, and that have the {@code
     * needed} attribute.
     */
    static RowFilter of(List<QueryPlan> plans, Optional<FieldExpression.Attribute> needed) {
        RowFilter found = new Junction(false, plans.stream().map(RowFilter::of).toList());
        return needed.isEmpty()
                        || plans.stream()
                                .map(QueryPlan::pipeline)
                                .anyMatch(IndexPredicates::canFail)
                ? found
                : new Junction(
                        true,
                        List.of(
                                found,
                                of(new FieldExpression.Exists(needed.get(), needed.get().at()))));
    }

    private static RowFilter of(QueryPlan plan) {
        // Skipping rows could hide an evaluation error that a scan would report.
        return IndexPredicates.canFail(plan.pipeline())
                ? ALL
                : new Junction(
                        true,
                        plan.pipeline().stages().stream()
                                .map(stage -> ofStage(stage).orElseThrow())
                                .toList());
    }

    /**
     * Whether a pipeline is {@code { A } > { B }}, optionally followed by filters, and {@code A}
     * can be evaluated on the parent columns. Its row filter then passes only children of {@code
     * A}.
     */
    static boolean findsChildren(Pipeline pipeline) {
        return !IndexPredicates.canFail(pipeline)
                && ofStage(pipeline.stages().getFirst()).isPresent()
                && pipeline.stages().stream().skip(1).allMatch(SpansetFilter.class::isInstance);
    }

    private static Optional<RowFilter> ofStage(Stage stage) {
        return switch (stage) {
            case SpansetFilter filter -> Optional.of(of(filter.expression()));
            case SpansetOperation(
                            SpansetOperator operator,
                            SpansetFilter left,
                            SpansetFilter right,
                            _)
                    when operator == SpansetOperator.CHILD ->
                    onParents(of(left.expression()))
                            .map(parents ->
                                    new Junction(true, List.of(parents, of(right.expression()))));
            default -> Optional.empty();
        };
    }

    /**
     * Rewrites a filter to test each row's parent; empty unless the parent columns cover the whole
     * filter.
     */
    private static Optional<RowFilter> onParents(RowFilter filter) {
        return switch (filter) {
            case OfColumn test ->
                    FlatColumns.ofParent(test.column)
                            .map(name -> new OfColumn(name, test.column, test.condition));
            case Junction(boolean all, List<RowFilter> own) -> {
                List<RowFilter> moved =
                        own.stream().flatMap(one -> onParents(one).stream()).toList();
                yield own.isEmpty() || moved.size() < own.size()
                        ? Optional.empty()
                        : Optional.of(new Junction(all, moved));
            }
        };
    }

    private static RowFilter of(FieldExpression condition) {
        Optional<TableColumn> column = onlyColumn(condition);
        if (column.isPresent()) {
            return new OfColumn(
                    FlatColumns.name(column.get()).orElseThrow(),
                    column.get(),
                    SpanConditionEvaluator.plan(List.of(condition)));
        }
        return condition instanceof BinaryOperation chain && chain.operator().isLogical()
                ? new Junction(
                        chain.operator() == Operator.AND,
                        SpanRelations.operands(chain, chain.operator()).stream()
                                .map(RowFilter::of)
                                .toList())
                : ALL;
    }

    /**
     * Returns the one dictionary-encoded column that a condition compares with constants; empty for
     * any other condition.
     */
    private static Optional<TableColumn> onlyColumn(FieldExpression condition) {
        List<TableColumn> columns =
                switch (condition) {
                    case BinaryOperation chain when chain.operator().isLogical() -> {
                        List<Optional<TableColumn>> each =
                                SpanRelations.operands(chain, chain.operator()).stream()
                                        .map(RowFilter::onlyColumn)
                                        .distinct()
                                        .toList();
                        yield each.size() == 1 ? each.getFirst().stream().toList() : List.of();
                    }
                    case BinaryOperation(Operator operator, Field field, Literal _, _)
                            when operator.isBoolean() ->
                            PlanColumns.of(field);
                    case FieldExpression.Exists(Field field, _) -> PlanColumns.of(field);
                    default -> List.of();
                };
        return columns.stream()
                .findFirst()
                .filter(column ->
                        columns.size() == 1
                                && FlatColumns.name(column).isPresent()
                                && (column instanceof TableColumn.Attribute
                                        || FlatColumns.INTRINSICS.containsKey(column)));
    }

    /** Evaluates the conditions on the dictionaries of a table. */
    Bound bind(FlatPages pages);

    /** Returns the single-column conditions of a filter. */
    static Stream<OfColumn> tests(RowFilter filter) {
        return switch (filter) {
            case Junction junction -> junction.operands.stream().flatMap(RowFilter::tests);
            case OfColumn test -> Stream.of(test);
        };
    }

    /**
     * A filter that is bound to one table.
     *
     * @param chunks a mask of the chunks that may have passing rows; see {@link
     *     FlatDictionary#chunks}
     * @param share the estimated fraction of their rows that pass, assuming equally frequent codes
     * @param rows returns a chunk's passing rows as a new set
     */
    record Bound(long chunks, double share, IntFunction<BitSet> rows) {}

    /** A conjunction of the operands if {@code all} is set, otherwise a disjunction. */
    record Junction(boolean all, List<RowFilter> operands) implements RowFilter {
        @Override
        public Bound bind(FlatPages pages) {
            List<Bound> bound = operands.stream().map(operand -> operand.bind(pages)).toList();
            long chunks =
                    bound.stream()
                            .mapToLong(Bound::chunks)
                            .reduce(all ? -1 : 0, (a, b) -> all ? a & b : a | b);
            double share =
                    bound.stream()
                            .mapToDouble(Bound::share)
                            .reduce(all ? 1 : 0, all ? Math::min : Double::sum);
            return new Bound(
                    chunks,
                    share,
                    chunk -> {
                        BitSet rows = new BitSet();
                        rows.set(0, pages.rows(chunk), all);
                        bound.stream()
                                .map(operand -> operand.rows.apply(chunk))
                                .forEach(all ? rows::and : rows::or);
                        return rows;
                    });
        }
    }

    /** A condition on the flat table's column {@code name}. */
    record OfColumn(String name, TableColumn column, QueryPlan condition) implements RowFilter {
        @Override
        public Bound bind(FlatPages pages) {
            if (!pages.covers(name)) {
                return ALL.bind(pages);
            }
            FlatDictionary dictionary = pages.dictionary(name);
            Bits passing =
                    SpanConditionEvaluator.evaluate(condition, table(dictionary)).candidates();
            byte[] passes = new byte[dictionary.size()];
            long chunks = 0;
            // Code 0 means that there is no parent, which never matches.
            int first = FlatColumns.OF_PARENTS.contains(name) ? 1 : 0;
            for (int code = passing.next(first);
                    code < passing.size();
                    code = passing.next(code + 1)) {
                passes[code] = 1;
                chunks |= dictionary.chunks(code);
            }
            return new Bound(
                    chunks,
                    (double) passing.count() / passes.length,
                    chunk -> rows(pages.ints(name, chunk), pages.rows(chunk), passes));
        }

        private SyntheticSpanTable table(FlatDictionary dictionary) {
            SyntheticSpanTable table = new SyntheticSpanTable(dictionary.size(), List.of());
            switch (column) {
                case NumberField field -> table.numbers.put(field, dictionary.values().values());
                case StringField field ->
                        table.strings.put(field, FlatDictionary.texts(dictionary.values()));
                case TableColumn.Attribute attribute ->
                        table.attributes.put(attribute.key(), dictionary.values());
                default -> throw new IllegalStateException(column + " has no dictionary");
            }
            return table;
        }

        private static BitSet rows(int[] codes, int count, byte[] passes) {
            long[] words = new long[Math.ceilDiv(count, Long.SIZE)];
            for (int word = 0; word < words.length; word++) {
                long bits = 0;
                for (int row = Math.min(count, (word + 1) * Long.SIZE) - 1;
                        row >= word * Long.SIZE;
                        row--) {
                    bits = bits << 1 | passes[codes[row]];
                }
                words[word] = bits;
            }
            return BitSet.valueOf(words);
        }
    }
}
