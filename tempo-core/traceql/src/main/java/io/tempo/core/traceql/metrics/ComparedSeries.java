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
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * Counts how often each value of each attribute occurs in the selection and in the baseline of
 * {@code compare}. If an attribute has too many values, the most frequent are kept, and its total
 * stays exact. If there are too many attributes for the limit or the memory, the most frequent are
 * kept, and long values are shortened; {@link #warnings} reports both.
 */
final class ComparedSeries extends UnitSeries {

    private static final int BASELINE = 0;
    private static final int SELECTION = 1;
    private static final String[] GROUPS = {"baseline", "selection"};
    private static final String META_TYPE = "__meta_type";
    private static final String NIL = "nil";

    /** The values that are kept for each one shown, since a value that is frequent overall may be rare in one part. */
    private static final int KEPT_PER_SHOWN = 20;

    private static final int MIN_KEPT = 100;

    /** The most attributes in a result. Up to twice as many are counted. */
    private static final int MAX_ATTRIBUTES = 1000;

    /** The length limit of a value, enough to distinguish URLs and most SQL statements. */
    private static final int MAX_VALUE_LENGTH = 512;

    private static final String ELLIPSIS = "…";

    /**
     * A baseline or selection with fewer traces in the sample is rare enough to be read whole.
     */
    private static final int LEAST_SAMPLED = 50;

    private final MetricsSubquery unit;
    private final MetricsFunction.Compare function;
    private final SeriesMemory memory;
    private final int intervals;

    /** The counts of each attribute, by its canonical name. */
    private final Map<String, Occurrences> attributes = new HashMap<>();

    /** The counts of one value on their way in or out. */
    private final SparseRow scratch;

    private int size;

    /** Memory of all attributes. */
    private long bytes;

    private boolean hasShortenedValues;
    private boolean hasDroppedAttributes;

    /** For each group, the traces that its estimates rest on; 0 if it has none. */
    private final int[] sampled = new int[GROUPS.length];

    /** For each group, what one span of the sample that is being added stands for; else 1. */
    private double[] sampleFactors = {1, 1};

    ComparedSeries(MetricsSubquery unit, MetricsFunction.Compare function, SeriesMemory memory) {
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
        final String name;
        final double[] total;

        /** The sum of {@link #total} for each group. */
        final double[] spans = new double[GROUPS.length];

        long bytes;

        Occurrences(String name, int cells) {
            this.name = name;
            total = new double[cells];
        }

        void add(int cell, double count) {
            total[cell] += count;
            spans[cell < total.length / 2 ? BASELINE : SELECTION] += count;
        }
    }

    SeriesMemory memory() {
        return memory;
    }

    void addSampled(int group, int traces) {
        sampled[group] += traces;
    }

    /** Adds a sample, in which one span stands for so many of each group. */
    void addSample(double[] factors, Runnable counting) {
        sampleFactors = factors;
        counting.run();
        sampleFactors = new double[] {1, 1};
    }

    boolean isSampled() {
        return sampled[BASELINE] > 0 || sampled[SELECTION] > 0;
    }

    /** Implements {@link PartialSeries#rareSides}. */
    int rareSides() {
        int sides = 0;
        for (int group = BASELINE; group <= SELECTION; group++) {
            sides |= sampled[group] > 0 && sampled[group] < LEAST_SAMPLED ? 1 << group : 0;
        }
        return sides;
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
            new ComparePass(unit, table, evaluation, spans, this, cancelled).evaluate(_ -> true);
        }
    }

    /**
     * Adds counts of an attribute as a whole.
     *
     * @param row has the cells of the window
     */
    void addTotal(String attribute, double[] row, IntervalWindow window) {
        Occurrences occurrences = occurrences(attribute);
        for (int cell = 0; cell < window.width(); cell++) {
            occurrences.add(window.widen(cell), row[cell]);
        }
    }

    /**
     * Adds counts of a value.
     *
     * @param row has the cells of the window from {@code from} on
     */
    void add(String attribute, AnyValue value, double[] row, int from, IntervalWindow window) {
        scratch.setNonZero(row, from, window);
        int seenOnce = 0;
        for (int group = BASELINE; group <= SELECTION; group++) {
            double factor = sampleFactors[group];
            int first = from + group * window.count();
            boolean isOneSpan =
                    factor > 1 && Arrays.stream(row, first, first + window.count()).sum() == factor;
            seenOnce |= isOneSpan ? 1 << group : 0;
        }
        add(occurrences(attribute), value, scratch, seenOnce);
    }

    private void add(Occurrences to, AnyValue value, CellCounts more) {
        more.copyTo(scratch);
        add(to, value, scratch, more.seenOnce);
    }

    private void add(Occurrences to, AnyValue value, SparseRow more, int seenOnce) {
        CellCounts counts = counts(to, shortened(value));
        long before = counts.bytes();
        counts.add(more, seenOnce);
        reserve(to, counts.bytes() - before);
    }

    private AnyValue shortened(AnyValue value) {
        String text = value.getStringValue();
        if (text.length() <= MAX_VALUE_LENGTH) {
            return value;
        }
        hasShortenedValues = true;
        int end = MAX_VALUE_LENGTH - ELLIPSIS.length();
        end -= Character.isLowSurrogate(text.charAt(end)) ? 1 : 0;
        return AnyValue.newBuilder().setStringValue(text.substring(0, end) + ELLIPSIS).build();
    }

    /** Reserves memory for an attribute, or releases it if the amount is negative. */
    private void reserve(Occurrences occurrences, long more) {
        memory.reserve(more, size);
        occurrences.bytes += more;
        bytes += more;
    }

    private static long memoryBytes(AnyValue value, CellCounts counts) {
        return SeriesKey.of(new AnyValue[] {value}).memoryBytes() + counts.bytes();
    }

    private CellCounts counts(Occurrences occurrences, AnyValue value) {
        CellCounts counts = occurrences.values.get(value);
        if (counts == null) {
            counts = new CellCounts(2 * intervals);
            size++;
            reserve(occurrences, memoryBytes(value, counts));
            occurrences.values.put(value, counts);
        }
        return counts;
    }

    /** The counts of an attribute. All calls for one attribute of a table follow each other. */
    private Occurrences occurrences(String attribute) {
        Occurrences known = attributes.get(attribute);
        if (known == null) {
            dropRareAttributes();
            known = new Occurrences(attribute, 2 * intervals);
            size++;
            reserve(known, 250 + attribute.length() + 2L * intervals * Double.BYTES);
            attributes.put(attribute, known);
        }
        return known;
    }

    /** Halves the attributes when they are too many or take too much memory. */
    private void dropRareAttributes() {
        if (attributes.size() < 2 * MAX_ATTRIBUTES && bytes <= memory.share()) {
            return;
        }
        List<Occurrences> ranked = byFrequency();
        while (ranked.size() > MAX_ATTRIBUTES
                || (ranked.size() > 1 && bytes > memory.share() / 2)) {
            Occurrences rarest = ranked.removeLast();
            attributes.remove(rarest.name);
            size -= 1 + rarest.values.size();
            reserve(rarest, -rarest.bytes);
            hasDroppedAttributes = true;
        }
    }

    /**
     * The attributes, the most frequent first. The group in which an attribute has its larger share
     * counts, so that one that marks a small selection is kept.
     */
    private List<Occurrences> byFrequency() {
        double[] all = {1, 1};
        for (Occurrences one : attributes.values()) {
            all[BASELINE] = Math.max(all[BASELINE], one.spans[BASELINE]);
            all[SELECTION] = Math.max(all[SELECTION], one.spans[SELECTION]);
        }
        List<Occurrences> ranked = new ArrayList<>(attributes.values());
        ranked.sort(
                Comparator.comparingDouble(
                                (Occurrences one) ->
                                        -Math.max(
                                                one.spans[BASELINE] / all[BASELINE],
                                                one.spans[SELECTION] / all[SELECTION]))
                        .thenComparing(one -> one.name));
        return ranked;
    }

    /** The most frequent attributes, as many as the answer has room for; at least one. */
    private List<Occurrences> shownAttributes() {
        List<Occurrences> ranked = byFrequency();
        long room = memory.room();
        int count = 0;
        while (count < Math.min(ranked.size(), MAX_ATTRIBUTES)) {
            long series = 2 + 2 * Math.min(shown(), ranked.get(count).values.size());
            room -= series * intervals * Series.SAMPLE_BYTES;
            if (room < 0 && count > 0) {
                break;
            }
            count++;
        }
        return ranked.subList(0, count);
    }

    @Override
    List<String> warnings() {
        return isSampled()
                ? List.of(
                        "compare() estimated attributes with many values, instrumentation and child"
                                + " counts from a sample of each side; with (sample=false) counts"
                                + " all spans")
                : List.of();
    }

    @Override
    List<String> limits() {
        List<String> limited = new ArrayList<>();
        int shown = shownAttributes().size();
        if (hasDroppedAttributes || shown < attributes.size()) {
            limited.add(
                    "the comparison shows only the "
                            + shown
                            + " most frequent attributes, and counts of the rarer ones among them"
                            + " may be too low. Filter the spans to see others");
        }
        if (hasShortenedValues) {
            limited.add(
                    "compare() shortened values to "
                            + MAX_VALUE_LENGTH
                            + " characters, ending in "
                            + ELLIPSIS);
        }
        return limited;
    }

    @Override
    void add(UnitSeries other) {
        ComparedSeries part = (ComparedSeries) other;
        addSampled(BASELINE, part.sampled[BASELINE]);
        addSampled(SELECTION, part.sampled[SELECTION]);
        hasShortenedValues |= part.hasShortenedValues;
        hasDroppedAttributes |= part.hasDroppedAttributes;
        // Sorted, because the order decides which attributes are dropped.
        for (Occurrences theirs : new TreeMap<>(part.attributes).values()) {
            Occurrences ours = occurrences(theirs.name);
            for (int cell = 0; cell < theirs.total.length; cell++) {
                ours.add(cell, theirs.total[cell]);
            }
            theirs.values.forEach((value, counts) -> add(ours, value, counts));
            shrink(ours);
            dropRareAttributes();
        }
    }

    @Override
    void scale(double[] factors) {
        for (Occurrences attribute : attributes.values()) {
            for (int cell = 0; cell < attribute.total.length; cell++) {
                attribute.add(cell, attribute.total[cell] * (factors[cell % intervals] - 1));
            }
            attribute.values.values().forEach(counts -> counts.scale(factors));
        }
    }

    /** Forgets rare values, when there are twice as many as are kept. */
    private void shrink(Occurrences occurrences) {
        int most = 2 * kept();
        if (occurrences.values.size() <= 2 * most) {
            return;
        }
        Set<AnyValue> keep = new HashSet<>(most);
        keep.addAll(most(occurrences, BASELINE, kept(), true));
        keep.addAll(most(occurrences, SELECTION, kept(), true));
        occurrences
                .values
                .entrySet()
                .removeIf(
                        entry -> {
                            boolean rare = !keep.contains(entry.getKey());
                            if (rare) {
                                size--;
                                reserve(
                                        occurrences,
                                        -memoryBytes(entry.getKey(), entry.getValue()));
                            }
                            return rare;
                        });
    }

    /** The values that are most frequent in a group; of equally frequent ones the smaller. */
    private List<AnyValue> most(
            Occurrences occurrences, int group, int limit, boolean withSeenOnce) {
        record Counted(AnyValue value, double count) {}
        List<Counted> all = new ArrayList<>();
        occurrences.values.forEach(
                (value, counts) -> {
                    double count = counts.sum(group * intervals, (group + 1) * intervals);
                    // One span of a sample says nothing about how frequent its value is.
                    if (count > 0 && (withSeenOnce || (counts.seenOnce >> group & 1) == 0)) {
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
    List<PointSeries> finish() {
        List<PointSeries> series = new ArrayList<>();
        Map<String, Occurrences> sorted = new TreeMap<>();
        shownAttributes().forEach(one -> sorted.put(one.name, one));
        sorted.forEach(
                (name, occurrences) -> {
                    for (int group = BASELINE; group <= SELECTION; group++) {
                        int from = group * intervals;
                        int to = from + intervals;
                        int topN = (int) function.topN();
                        for (AnyValue value : most(occurrences, group, topN, false)) {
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
            List<PointSeries> series, String type, String name, AnyValue value, double[] counts) {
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
        out.writeUInt64NoTag((long) sampled[SELECTION] << Integer.SIZE | sampled[BASELINE]);
        out.writeBoolNoTag(hasShortenedValues);
        out.writeBoolNoTag(hasDroppedAttributes);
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
                out.writeUInt32NoTag(value.getValue().seenOnce);
            }
        }
    }

    @Override
    void read(CodedInputStream in, AxisShift shift) throws IOException {
        long both = in.readUInt64();
        sampled[BASELINE] = (int) both;
        sampled[SELECTION] = (int) (both >>> Integer.SIZE);
        hasShortenedValues = in.readBool();
        hasDroppedAttributes = in.readBool();
        int names = Encoded.count(in);
        for (int n = 0; n < names; n++) {
            String name = in.readString();
            if (attributes.containsKey(name)) {
                throw new IOException("an attribute occurs twice");
            }
            Occurrences occurrences = occurrences(name);
            scratch.read(in);
            for (int i = 0; i < scratch.size; i++) {
                occurrences.add(scratch.cells[i], scratch.values[i]);
            }
            int values = Encoded.count(in);
            for (int v = 0; v < values; v++) {
                AnyValue value = AnyValue.parseFrom(in.readByteArray());
                scratch.read(in);
                add(occurrences, value, scratch, in.readUInt32());
            }
        }
    }
}
