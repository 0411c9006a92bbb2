package io.tempo.core.traceql.metrics;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.traceql.MetricsFunction;
import io.tempo.core.traceql.engine.TableEvaluation;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * How often each value of each attribute occurs in the selection and in the baseline of {@code
 * compare}. Of values that are too many, the most frequent ones are kept; how often the attribute
 * occurs at all is always exact.
 */
final class ComparedSeries extends UnitSeries {

    private static final int BASELINE = 0;
    private static final int SELECTION = 1;
    private static final String[] GROUPS = {"baseline", "selection"};
    private static final String META_TYPE = "__meta_type";
    private static final String NIL = "nil";

    /** Values kept for each that is shown: what is frequent in all may be rare in a part. */
    private static final int KEPT_PER_SHOWN = 20;

    private static final int MIN_KEPT = 100;

    private final MetricsUnit unit;
    private final MetricsFunction.Compare function;
    private final SeriesMemory memory;
    private final int intervals;

    /** By canonical name. */
    private final Map<String, Occurrences> attributes = new HashMap<>();

    /** The counts of one value on their way in or out. */
    private final SparseRow scratch;

    private int size;

    ComparedSeries(MetricsUnit unit, MetricsFunction.Compare function, SeriesMemory memory) {
        this.unit = unit;
        this.function = function;
        this.memory = memory;
        this.intervals = unit.axis().intervals();
        memory.reserve(2L * intervals * SparseRow.CELL_BYTES, 1);
        this.scratch = new SparseRow(2 * intervals);
    }

    /** Counts of one attribute: by group, then by interval. */
    private static final class Occurrences {
        final Map<AnyValue, CellCounts> values = new HashMap<>();
        final double[] total;

        Occurrences(int cells) {
            total = new double[cells];
        }
    }

    SeriesMemory memory() {
        return memory;
    }

    /** How many values of an attribute are shown in each group. */
    long shown() {
        return function.topN();
    }

    /** How many values of an attribute are kept in each group. */
    int kept() {
        return (int) Math.max(MIN_KEPT, KEPT_PER_SHOWN * function.topN());
    }

    @Override
    void evaluate(TraceTable table, TableEvaluation evaluation, BooleanSupplier cancelled) {
        ComparedSpans spans = ComparedSpans.find(unit, function, table, evaluation, cancelled);
        if (spans.count > 0) {
            new ComparedRun(unit, table, evaluation, spans, this, cancelled).evaluate();
        }
    }

    /**
     * Adds counts of an attribute as a whole.
     *
     * @param row has the cells of the window
     */
    void addTotal(String attribute, double[] row, IntervalWindow window) {
        double[] total = occurrences(attribute).total;
        for (int cell = 0; cell < window.width(); cell++) {
            total[window.widen(cell)] += row[cell];
        }
    }

    /**
     * Adds counts of a value.
     *
     * @param row has the cells of the window from {@code from} on
     */
    void add(String attribute, AnyValue value, double[] row, int from, IntervalWindow window) {
        scratch.setNonZero(row, from, window);
        add(occurrences(attribute), value, scratch);
    }

    private void add(Occurrences to, AnyValue value, CellCounts more) {
        more.copyTo(scratch);
        add(to, value, scratch);
    }

    private void add(Occurrences to, AnyValue value, SparseRow more) {
        CellCounts counts = counts(to, value);
        long before = counts.bytes();
        counts.add(more);
        memory.reserve(counts.bytes() - before, size);
    }

    private CellCounts counts(Occurrences occurrences, AnyValue value) {
        CellCounts counts = occurrences.values.get(value);
        if (counts == null) {
            counts = new CellCounts(2 * intervals);
            memory.reserve(
                    SeriesKey.of(new AnyValue[] {value}).memoryBytes() + counts.bytes(), ++size);
            occurrences.values.put(value, counts);
        }
        return counts;
    }

    private Occurrences occurrences(String attribute) {
        Occurrences known = attributes.get(attribute);
        if (known == null) {
            memory.reserve(200 + 2L * intervals * Double.BYTES, ++size);
            known = new Occurrences(2 * intervals);
            attributes.put(attribute, known);
        }
        return known;
    }

    @Override
    void add(UnitSeries other) {
        ((ComparedSeries) other)
                .attributes.forEach(
                        (name, theirs) -> {
                            Occurrences ours = occurrences(name);
                            addAll(ours.total, theirs.total);
                            theirs.values.forEach((value, counts) -> add(ours, value, counts));
                            shrink(ours);
                        });
    }

    private static void addAll(double[] to, double[] from) {
        for (int i = 0; i < to.length; i++) {
            to[i] += from[i];
        }
    }

    /** Forgets rare values, when there are twice as many as are kept. */
    private void shrink(Occurrences occurrences) {
        int most = 2 * kept();
        if (occurrences.values.size() <= 2 * most) {
            return;
        }
        Set<AnyValue> keep = new HashSet<>(most);
        keep.addAll(most(occurrences, BASELINE, kept()));
        keep.addAll(most(occurrences, SELECTION, kept()));
        occurrences
                .values
                .entrySet()
                .removeIf(
                        entry -> {
                            boolean rare = !keep.contains(entry.getKey());
                            if (rare) {
                                size--;
                                memory.release(entry.getValue().bytes());
                            }
                            return rare;
                        });
    }

    /** The values that are most frequent in a group; of equally frequent ones the smaller. */
    private List<AnyValue> most(Occurrences occurrences, int group, int limit) {
        record Counted(AnyValue value, double count) {}
        List<Counted> all = new ArrayList<>();
        occurrences.values.forEach(
                (value, counts) -> {
                    double count = counts.sum(group * intervals, (group + 1) * intervals);
                    if (count > 0) {
                        all.add(new Counted(value, count));
                    }
                });
        all.sort(
                (a, b) -> {
                    int c = Double.compare(b.count, a.count);
                    return c != 0 ? c : LabelOrder.compareValues(a.value, b.value);
                });
        List<AnyValue> values = new ArrayList<>();
        for (Counted counted : all.subList(0, Math.min(limit, all.size()))) {
            values.add(counted.value);
        }
        return values;
    }

    @Override
    int size() {
        return size;
    }

    @Override
    List<PointSeries> finish() {
        List<PointSeries> series = new ArrayList<>();
        Map<String, Occurrences> sorted = new TreeMap<>(attributes);
        sorted.forEach(
                (name, occurrences) -> {
                    for (int group = BASELINE; group <= SELECTION; group++) {
                        int from = group * intervals;
                        int to = from + intervals;
                        int topN = (int) function.topN();
                        for (AnyValue value : most(occurrences, group, topN)) {
                            double[] counts = occurrences.values.get(value).range(from, to);
                            add(series, GROUPS[group], name, value, counts);
                        }
                        AnyValue nil = AnyValue.newBuilder().setStringValue(NIL).build();
                        double[] total = Arrays.copyOfRange(occurrences.total, from, to);
                        add(series, GROUPS[group] + "_total", name, nil, total);
                    }
                });
        return series;
    }

    /** Adds a series, unless it counts nothing. */
    private void add(
            List<PointSeries> series,
            String type,
            String name,
            AnyValue value,
            double[] counts) {
        boolean any = false;
        for (double count : counts) {
            any |= count != 0;
        }
        if (any) {
            series.add(
                    new PointSeries(
                            "",
                            List.of(
                                    PointSeries.label(META_TYPE, type),
                                    PointSeries.label(name, value)),
                            counts,
                            List.of()));
        }
    }

    @Override
    void write(CodedOutputStream out) throws IOException {
        out.writeUInt32NoTag(attributes.size());
        for (Map.Entry<String, Occurrences> entry : attributes.entrySet()) {
            out.writeStringNoTag(entry.getKey());
            scratch.setNonZero(entry.getValue().total, 0);
            scratch.write(out);
            out.writeUInt32NoTag(entry.getValue().values.size());
            for (Map.Entry<AnyValue, CellCounts> value : entry.getValue().values.entrySet()) {
                out.writeByteArrayNoTag(value.getKey().toByteArray());
                value.getValue().copyTo(scratch);
                scratch.write(out);
            }
        }
    }

    @Override
    void read(CodedInputStream in) throws IOException {
        int names = Encoded.count(in);
        for (int n = 0; n < names; n++) {
            String name = in.readString();
            if (attributes.containsKey(name)) {
                throw new IOException("an attribute occurs twice");
            }
            Occurrences occurrences = occurrences(name);
            scratch.read(in);
            scratch.copyTo(occurrences.total, 0);
            int values = Encoded.count(in);
            for (int v = 0; v < values; v++) {
                AnyValue value = AnyValue.parseFrom(in.readByteArray());
                scratch.read(in);
                add(occurrences, value, scratch);
            }
        }
    }
}
