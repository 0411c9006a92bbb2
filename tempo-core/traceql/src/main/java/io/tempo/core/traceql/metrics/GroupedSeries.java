package io.tempo.core.traceql.metrics;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.tasks.CancellationPoint;
import io.tempo.core.traceql.MetricsFunction;
import io.tempo.core.traceql.MetricsFunctionName;
import io.tempo.core.traceql.engine.TableEvaluation;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.IntUnaryOperator;

/** Groups of spans, and what a function other than {@code compare} adds up for each. */
final class GroupedSeries extends UnitSeries {

    private final MetricsSubquery unit;
    private final MetricsFunction.OverTime function;
    private final SeriesMemory memory;
    private final Map<SeriesKey, Integer> groups = new HashMap<>();
    private final List<SeriesKey> keys = new ArrayList<>();
    private ExemplarSet exemplars;
    private Accumulator accumulator;

    GroupedSeries(MetricsSubquery unit, MetricsFunction.OverTime function, SeriesMemory memory) {
        this.unit = unit;
        this.function = function;
        this.memory = memory;
        this.exemplars = new ExemplarSet(unit.axis(), unit.exemplars());
        this.accumulator = newAccumulator();
    }

    private Accumulator newAccumulator() {
        return Accumulator.of(unit, function.function(), memory);
    }

    @Override
    void evaluate(TraceTable table, TableEvaluation evaluation, BooleanSupplier cancelled) {
        GroupedAggregationPass run = new GroupedAggregationPass(unit, function, table, evaluation, accumulator);
        run.evaluate(cancelled);
        List<SeriesKey> found = run.keys();
        boolean distinct = true;
        for (SeriesKey key : found) {
            memory.reserve(key.memoryBytes(), found.size());
            distinct &= groups.putIfAbsent(key, keys.size()) == null;
            keys.add(key);
        }
        if (!distinct) {
            Accumulator separate = accumulator;
            accumulator = newAccumulator();
            groups.clear();
            keys.clear();
            for (int g = 0; g < found.size(); g++) {
                accumulator.add(group(found.get(g)), separate, g);
            }
        }
        run.addExemplars(found, exemplars, cancelled);
    }

    /** The number of a group, which there is room for. */
    private int group(SeriesKey key) {
        Integer known = groups.get(key);
        if (known != null) {
            return known;
        }
        int group = keys.size();
        groups.put(key, group);
        keys.add(key);
        accumulator.grow(group + 1);
        return group;
    }

    @Override
    void add(UnitSeries other) {
        GroupedSeries theirs = (GroupedSeries) other;
        for (int g = 0; g < theirs.keys.size(); g++) {
            accumulator.add(groupOf(theirs.keys.get(g)), theirs.accumulator, g);
        }
        addExemplars(theirs);
    }

    /** As {@link PartialSeries#subtract}. */
    void subtract(GroupedSeries theirs) {
        for (int g = 0; g < theirs.keys.size(); g++) {
            accumulator.subtract(groupOf(theirs.keys.get(g)), theirs.accumulator, g);
        }
    }

    /** As {@link #group}; reserves the memory of a new key. */
    int groupOf(SeriesKey key) {
        if (!groups.containsKey(key)) {
            memory.reserve(key.memoryBytes(), accumulator.size());
        }
        return group(key);
    }

    void addExemplars(GroupedSeries other) {
        exemplars.add(other.exemplars);
    }

    Accumulator accumulator() {
        return accumulator;
    }

    @Override
    List<PointSeries> finish() {
        if (keys.isEmpty() && function.by().isEmpty() && countsSpans()) {
            return List.of(
                    new PointSeries(
                            function.function().word(),
                            List.of(),
                            new double[unit.axis().intervals()],
                            List.of()));
        }
        GroupedFinish finish = new GroupedFinish(function, unit.axis());
        Map<SeriesKey, List<ExemplarSet.Candidate>> chosen = exemplars.byGroup();
        for (int g = 0; g < keys.size(); g++) {
            CancellationPoint.pass(unit.axis().intervals());
            finish.add(keys.get(g), accumulator, g, chosen.getOrDefault(keys.get(g), List.of()));
        }
        return finish.series();
    }

    @Override
    List<String> warnings() {
        return accumulator instanceof QuantileSketches sketches
                ? sketches.warning().stream().toList()
                : List.of();
    }

    /** Whether nothing found is a series of zeros, rather than none. */
    private boolean countsSpans() {
        return function.function() == MetricsFunctionName.RATE
                || function.function() == MetricsFunctionName.COUNT_OVER_TIME;
    }

    @Override
    void write(CodedOutputStream out) throws IOException {
        out.writeUInt32NoTag(keys.size());
        for (int g = 0; g < keys.size(); g++) {
            keys.get(g).write(out);
            accumulator.write(g, out);
        }
        writeExemplars(Log2Histogram::ofIntegers, out);
    }

    /** Whether {@link #write} puts the floats of a histogram into other buckets than their own. */
    boolean hasFloatBuckets() {
        return accumulator instanceof Log2Histogram buckets && buckets.hasFloatBuckets();
    }

    /** Writes what restores these buckets; nothing unless the function is a histogram. */
    void writeFloatBuckets(CodedOutputStream out) throws IOException {
        if (accumulator instanceof Log2Histogram buckets) {
            for (int g = 0; g < keys.size(); g++) {
                buckets.writeFloatBuckets(g, out);
            }
            writeExemplars(IntUnaryOperator.identity(), out);
        }
    }

    /** Reads what {@link #writeFloatBuckets} wrote, after {@link #read}. */
    void readFloatBuckets(CodedInputStream in, AxisShift shift) throws IOException {
        if (accumulator instanceof Log2Histogram buckets) {
            for (int g = 0; g < keys.size(); g++) {
                buckets.readFloatBuckets(g, in, shift);
            }
            exemplars = new ExemplarSet(unit.axis(), unit.exemplars());
            readExemplars(in);
        }
    }

    private void writeExemplars(IntUnaryOperator bucket, CodedOutputStream out) throws IOException {
        List<ExemplarSet.Candidate> candidates = exemplars.candidates();
        out.writeUInt32NoTag(candidates.size());
        for (ExemplarSet.Candidate candidate : candidates) {
            out.writeUInt32NoTag(groups.get(candidate.key()));
            out.writeFixed64NoTag(candidate.traceId().high());
            out.writeFixed64NoTag(candidate.traceId().low());
            out.writeUInt32NoTag(bucket.applyAsInt(candidate.exponent()));
            out.writeUInt64NoTag(candidate.exemplar().startNanos());
            out.writeDoubleNoTag(candidate.exemplar().value());
            out.writeUInt32NoTag(candidate.exemplar().labels().size());
            for (KeyValue label : candidate.exemplar().labels()) {
                out.writeByteArrayNoTag(label.toByteArray());
            }
        }
    }

    @Override
    void read(CodedInputStream in, AxisShift shift) throws IOException {
        int count = Encoded.count(in);
        for (int g = 0; g < count; g++) {
            SeriesKey key = SeriesKey.read(in, function.by().size());
            memory.reserve(key.memoryBytes(), count);
            if (groups.containsKey(key)) {
                throw new IOException("a group occurs twice");
            }
            accumulator.read(group(key), in, shift);
        }
        readExemplars(in);
    }

    private void readExemplars(CodedInputStream in) throws IOException {
        int candidates = Encoded.count(in);
        for (int i = 0; i < candidates; i++) {
            exemplars.add(candidate(in));
        }
    }

    private ExemplarSet.Candidate candidate(CodedInputStream in) throws IOException {
        int group = in.readUInt32();
        if (group < 0 || group >= keys.size()) {
            throw new IOException("an exemplar of group " + group + " of " + keys.size());
        }
        TraceId traceId = new TraceId(in.readFixed64(), in.readFixed64());
        int exponent = Log2Histogram.checked(in.readUInt32());
        long startNanos = in.readUInt64();
        if (unit.axis().interval(startNanos) < 0 || !exemplars.isOn()) {
            throw new IOException("an exemplar is outside the time range or was not requested");
        }
        double value = in.readDouble();
        int count = Encoded.count(in);
        List<KeyValue> labels = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            labels.add(KeyValue.parseFrom(in.readByteArray()));
        }
        return new ExemplarSet.Candidate(
                traceId, keys.get(group), exponent, new Exemplar(labels, value, startNanos));
    }

    @Override
    void scale(double[] factors) {
        accumulator().scale(factors);
    }
}
