package io.tempo.core.traceql.metrics;

import com.google.common.base.Suppliers;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeEntries;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.tasks.CancellationPoint;
import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.IntrinsicField;
import io.tempo.core.traceql.Intrinsic;
import io.tempo.core.traceql.MetricsFunction;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.Position;
import io.tempo.core.traceql.Scope;
import io.tempo.core.traceql.StaticType;
import io.tempo.core.traceql.engine.EntryKeys;
import io.tempo.core.traceql.engine.PlanColumns;
import io.tempo.core.traceql.engine.QueryPlan;
import io.tempo.core.traceql.engine.SpanKeys;
import io.tempo.core.traceql.engine.TableEvaluation;
import io.tempo.core.traceql.engine.Value;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * One pass of {@code compare} over the counted spans of a table, one attribute at a time. Each
 * occurrence of a value costs a key lookup and an addition. A range query repeats the additions for
 * the frequent values, and only these become objects. Not thread-safe.
 */
final class ComparePass {

    private static final List<Intrinsic> INTRINSICS =
            List.of(
                    Intrinsic.NAME,
                    Intrinsic.STATUS,
                    Intrinsic.STATUS_MESSAGE,
                    Intrinsic.KIND,
                    Intrinsic.SPAN_CHILD_COUNT,
                    Intrinsic.ROOT_NAME,
                    Intrinsic.ROOT_SERVICE_NAME,
                    Intrinsic.INSTRUMENTATION_NAME,
                    Intrinsic.INSTRUMENTATION_VERSION);

    private final MetricsSubquery unit;
    private final TraceTable table;
    private final TableEvaluation evaluation;
    private final ComparedSeries result;
    private final IntervalWindow window;

    /** The number of intervals in the window. */
    private final int intervals;

    private final BooleanSupplier cancelled;

    private final ComparedSpans all;

    private final EntryKeys entryKeys = new EntryKeys();

    /** The frequencies by key: first in the baseline, then in the selection. */
    private double[] frequency = new double[128];

    private final DenseValueCounts keyed;
    private Predicate<TableColumn> wanted;

    private final int[] batch = new int[SpanBatch.CAPACITY];
    private final int[] keys = new int[SpanBatch.CAPACITY];

    /**
     * @param spans at least one
     */
    ComparePass(
            MetricsSubquery unit,
            TraceTable table,
            TableEvaluation evaluation,
            ComparedSpans spans,
            ComparedSeries result,
            BooleanSupplier cancelled) {
        this.unit = unit;
        this.table = table;
        this.evaluation = evaluation;
        this.result = result;
        this.all = spans;
        this.window = spans.narrow(unit.axis().intervals());
        this.intervals = window.count();
        this.cancelled = cancelled;
        this.keyed = new DenseValueCounts(window.width(), result.memory());
    }

    /** The columns that a comparison reads of the spans found. */
    static List<TableColumn> columns(MetricsFunction.Compare function) {
        List<TableColumn> columns =
                new ArrayList<>(
                        List.of(
                                TraceTable.NumberField.SPAN_START,
                                new TableColumn.AllAttributes(AttributeScope.RESOURCE),
                                new TableColumn.AllAttributes(AttributeScope.INSTRUMENTATION),
                                new TableColumn.AllAttributes(AttributeScope.SPAN)));
        for (Intrinsic intrinsic : INTRINSICS) {
            columns.addAll(PlanColumns.of(new IntrinsicField(intrinsic, Position.NONE)));
        }
        columns.addAll(selectionColumns(function));
        return columns;
    }

    /** The columns that tell the selection from the baseline. */
    static List<TableColumn> selectionColumns(MetricsFunction.Compare function) {
        return selection(function).fieldsRead().stream()
                .flatMap(field -> PlanColumns.of(field).stream())
                .toList();
    }

    static QueryPlan selection(MetricsFunction.Compare function) {
        return QueryPlan.of(
                new Pipeline(List.of(function.filter()), Position.NONE));
    }

    /** Compares the fields whose columns are wanted. */
    void evaluate(Predicate<TableColumn> columns) {
        wanted = columns;
        try (keyed) {
            run();
        }
    }

    private void run() {
        for (Intrinsic intrinsic : INTRINSICS) {
            Field field = new IntrinsicField(intrinsic, Position.NONE);
            if (PlanColumns.of(field).stream().allMatch(wanted)) {
                count(field);
            }
        }
        table.releaseIntrinsics();
        count(AttributeScope.RESOURCE, Scope.RESOURCE);
        count(AttributeScope.INSTRUMENTATION, Scope.INSTRUMENTATION);
        count(AttributeScope.SPAN, Scope.SPAN);
        Set<Field> mentioned = new LinkedHashSet<>();
        for (Field field : unit.fields()) {
            if (isComparable(field)) {
                mentioned.add(field);
            }
        }
        mentioned.forEach(this::count);
    }

    /** Adds the counts of all attributes of a scope. */
    private void count(AttributeScope stored, Scope scope) {
        Supplier<SpanCellMapping> places = Suppliers.memoize(() -> places(stored));
        table.visitAttributeKeys(
                stored,
                key -> {
                    checkCancelled();
                    boolean isWanted = wanted.test(new TableColumn.Attribute(stored, key, true));
                    AttributeEntries entries = isWanted ? table.attributeEntries(stored, key) : null;
                    if (entries != null) {
                        count(new Attribute(scope, key, Position.NONE).text(), entries, places.get());
                    }
                    return true;
                });
        table.releaseAttributes(stored);
    }

    private SpanCellMapping places(AttributeScope stored) {
        return switch (stored) {
            case RESOURCE ->
                    OwnerCells.of(
                            all, keyed.width(), table.spanResource(), table.resourceCount());
            case INSTRUMENTATION ->
                    OwnerCells.of(all, keyed.width(), table.spanScope(), table.scopeCount());
            case SPAN -> SpanCells.of(all, table.spanCount());
            case EVENT, LINK -> throw new IllegalArgumentException(stored.toString());
        };
    }

    private void checkCancelled() {
        CancellationPoint.pass(CancellationPoint.STEPS);
        if (cancelled.getAsBoolean()) {
            throw new CancellationException("the query was cancelled");
        }
    }

    /** Whether a field that the query mentions is compared as well: of events, of links, ids. */
    private static boolean isComparable(Field field) {
        return switch (field) {
            case Attribute attribute ->
                    attribute.scope() == Scope.EVENT || attribute.scope() == Scope.LINK;
            case IntrinsicField intrinsic ->
                    intrinsic.intrinsic().type() != StaticType.DURATION
                            && (intrinsic.intrinsic() == Intrinsic.SPAN_ID
                                    || intrinsic.intrinsic().level() == Intrinsic.Level.EVENT
                                    || intrinsic.intrinsic().level() == Intrinsic.Level.LINK);
        };
    }

    /** Adds the counts of an attribute, value by value. */
    private void count(String name, AttributeEntries entries, SpanCellMapping places) {
        entryKeys.begin(entries);
        if (entryKeys.isByRow() && places instanceof SpanCells spans && spans.weights() == null) {
            countIds(name, entries, spans.cells());
            return;
        }
        keyed.begin(entries.count());
        int[] owners = entries.owners();
        boolean any = false;
        for (int from = 0; from < entries.count(); from += batch.length) {
            int n = loadKeys(from, entries, places);
            if (!keyed.hold(entryKeys.bound())) {
                countMany(name, entries, places);
                return;
            }
            places.addTo(keyed, owners, batch, keys, n);
            any |= n > 0;
        }
        if (any) {
            addKeyed(name, entryKeys::value);
        }
    }

    /**
     * A variant of {@link #count} for an attribute whose values are all equally rare, such as IDs.
     * It keeps only as many arbitrary values as are shown.
     */
    private void countIds(String name, AttributeEntries entries, int[] cells) {
        int[] owners = entries.owners();
        double[] totals = new double[2 * intervals];
        double[] row = new double[2 * intervals];
        long ofBaseline = result.shown();
        long ofSelection = result.shown();
        for (int e = 0; e < entries.count(); e++) {
            int cell = cells[owners[e]];
            if (cell < 0) {
                continue;
            }
            totals[cell]++;
            if (cell < intervals ? ofBaseline-- > 0 : ofSelection-- > 0) {
                row[cell] = 1;
                result.add(name, entryKeys.value(e + 1).toAnyValue(), row, 0, window);
                row[cell] = 0;
            }
        }
        result.addTotal(name, totals, window);
    }

    /** A variant of {@link #count} for a high-cardinality attribute. */
    private void countMany(String name, AttributeEntries entries, SpanCellMapping places) {
        entryKeys.begin(entries);
        double[] totals = new double[2 * intervals];
        int[] keyOf = intervals > 1 ? new int[entries.count()] : null;
        int[] owners = entries.owners();
        boolean any = false;
        int used = 0;
        for (int from = 0; from < entries.count(); from += batch.length) {
            int n = loadKeys(from, entries, places);
            used = beginKeys(used, entryKeys.bound());
            for (int i = 0; i < n; i++) {
                int owner = owners[batch[i]];
                int key = keys[i];
                places.addTo(frequency, 2 * key, intervals, owner);
                places.addTo(totals, owner);
                if (keyOf != null) {
                    keyOf[batch[i]] = key;
                }
            }
            any |= n > 0;
        }
        if (!any) {
            return;
        }
        result.addTotal(name, totals, window);
        int[] rowOf = frequentRows(entryKeys.bound());
        for (int from = 0; keyOf != null && from < entries.count(); from += batch.length) {
            int to = Math.min(entries.count(), from + batch.length);
            int n = 0;
            for (int e = from; e < to; e++) {
                int row = rowOf[keyOf[e]];
                batch[n] = e;
                keys[n] = row;
                n += row == 0 ? 0 : 1;
            }
            places.addTo(keyed, owners, batch, keys, n);
        }
        addFrequent(name, rowOf, entryKeys::value);
    }

    /** The keys of the next entries, as many as a batch has, without those that do not count. */
    private int loadKeys(int from, AttributeEntries entries, SpanCellMapping places) {
        int to = Math.min(entries.count(), from + batch.length);
        int n = places.listCounting(entries.owners(), from, to, batch);
        entryKeys.load(batch, n, keys);
        return n;
    }

    /** Adds the counts of a field, span by span. */
    private void count(Field field) {
        checkCancelled();
        SpanKeys column = evaluation.keys(field);
        keyed.begin(all.count);
        boolean any = false;
        for (int from = 0; from < all.count; from += batch.length) {
            int n = load(column, from);
            if (!keyed.hold(column.bound())) {
                countMany(field, column);
                return;
            }
            double[] counts = keyed.counts();
            for (int i = 0; i < n; i++) {
                if (keys[i] != SpanKeys.NIL) {
                    counts[keys[i] * 2 * intervals + all.cells[from + i]] += all.weights[from + i];
                    any = true;
                }
            }
        }
        if (any) {
            addKeyed(field.text(), column::value);
        }
    }

    /** A variant of {@link #count(Field)} for a high-cardinality field. */
    private void countMany(Field field, SpanKeys column) {
        double[] totals = new double[2 * intervals];
        boolean any = false;
        int used = 0;
        for (int from = 0; from < all.count; from += batch.length) {
            int n = load(column, from);
            used = beginKeys(used, column.bound());
            for (int i = 0; i < n; i++) {
                if (keys[i] != SpanKeys.NIL) {
                    int cell = all.cells[from + i];
                    double weight = all.weights[from + i];
                    frequency[2 * keys[i] + (cell < intervals ? 0 : 1)] += weight;
                    totals[cell] += weight;
                    any = true;
                }
            }
        }
        if (!any) {
            return;
        }
        String name = field.text();
        result.addTotal(name, totals, window);
        int[] rowOf = frequentRows(column.bound());
        double[] counts = keyed.counts();
        for (int from = 0; intervals > 1 && from < all.count; from += batch.length) {
            int n = load(column, from);
            for (int i = 0; i < n; i++) {
                int row = rowOf[keys[i]];
                if (row != 0) {
                    counts[row * 2 * intervals + all.cells[from + i]] += all.weights[from + i];
                }
            }
        }
        addFrequent(name, rowOf, column::value);
    }

    /** Adds what was counted by key, of values that are frequent enough to be kept. */
    private void addKeyed(String name, IntFunction<Value> values) {
        int bound = keyed.bound();
        int width = keyed.width();
        double[] counts = keyed.counts();
        double[] totals = new double[width];
        beginKeys(0, bound);
        for (int key = 1; key < bound; key++) {
            int row = key * width;
            frequency[2 * key] = sum(counts, row, row + intervals);
            frequency[2 * key + 1] = sum(counts, row + intervals, row + width);
            for (int cell = 0; cell < width; cell++) {
                totals[cell] += counts[row + cell];
            }
        }
        result.addTotal(name, totals, window);
        FrequentKeys frequent = new FrequentKeys(frequency, bound, result.kept());
        for (int key = 1; key < bound; key++) {
            if (frequent.isKept(key)) {
                addRow(name, values.apply(key), key);
            }
        }
    }

    /** Makes room for the frequencies of keys; those from {@code used} on begin with 0. */
    private int beginKeys(int used, int bound) {
        if (frequency.length < 2 * bound) {
            frequency = Arrays.copyOf(frequency, Math.max(2 * bound, 2 * frequency.length));
        }
        if (bound > used) {
            Arrays.fill(frequency, 2 * used, 2 * bound, 0);
        }
        return Math.max(used, bound);
    }

    /**
     * Assigns a row of {@link #keyed} to each value that is frequent enough to be kept, and 0 to
     * the others. With a single interval, the rows already hold the frequencies; otherwise they are
     * empty.
     */
    private int[] frequentRows(int bound) {
        FrequentKeys frequent = new FrequentKeys(frequency, bound, result.kept());
        int[] rowOf = new int[bound];
        int rows = 1;
        for (int key = 1; key < bound; key++) {
            rowOf[key] = frequent.isKept(key) ? rows++ : 0;
        }
        keyed.beginRows(rows);
        for (int key = 1; intervals == 1 && key < bound; key++) {
            if (rowOf[key] != 0) {
                System.arraycopy(frequency, 2 * key, keyed.counts(), 2 * rowOf[key], 2);
            }
        }
        return rowOf;
    }

    private void addFrequent(String name, int[] rowOf, IntFunction<Value> values) {
        for (int key = 1; key < rowOf.length; key++) {
            if (rowOf[key] != 0) {
                addRow(name, values.apply(key), rowOf[key]);
            }
        }
    }

    private void addRow(String name, Value value, int row) {
        if (!value.isNil()) {
            result.add(name, value.toAnyValue(), keyed.counts(), row * keyed.width(), window);
        }
    }

    private int load(SpanKeys column, int from) {
        int n = Math.min(batch.length, all.count - from);
        System.arraycopy(all.spans, from, batch, 0, n);
        column.load(batch, n, keys);
        return n;
    }

    /** Sums in four independent parts, which the processor adds in parallel. */
    private static double sum(double[] numbers, int from, int to) {
        double a = 0;
        double b = 0;
        double c = 0;
        double d = 0;
        int i = from;
        for (; i + 4 <= to; i += 4) {
            a += numbers[i];
            b += numbers[i + 1];
            c += numbers[i + 2];
            d += numbers[i + 3];
        }
        for (; i < to; i++) {
            a += numbers[i];
        }
        return a + b + (c + d);
    }
}
