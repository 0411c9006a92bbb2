package io.tempo.core.traceql.metrics;

import com.google.common.collect.Iterables;
import com.google.common.primitives.Bytes;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * The partial result of a metrics query on some tables: counts, extremes and sums by group and
 * interval. Not thread-safe.
 */
public final class PartialSeries {

    /** The version of {@link #toBytes}, and its first byte. */
    public static final int ENCODING = 4;

    private final MetricsPlan plan;
    private final SeriesMemory memory;
    private final List<UnitSeries> units = new ArrayList<>();
    private final long exemplarBytes;

    PartialSeries(MetricsPlan plan, LongConsumer growth) {
        this.plan = plan;
        this.memory = new SeriesMemory(plan.request(), plan.units().size(), growth);
        long exemplars = 0;
        for (MetricsSubquery unit : plan.units()) {
            units.add(unit.empty(memory));
            exemplars += unit.exemplars();
        }
        this.exemplarBytes = exemplars * ExemplarSet.CANDIDATE_BYTES;
    }

    UnitSeries unit(int i) {
        return units.get(i);
    }

    /**
     * Adds what other tables contribute. The same parts added in the same order give the same
     * answer to the last bit, in another order up to rounding.
     *
     * @param other of the same plan, or of an equal one in another process; not used afterwards
     * @throws SeriesLimitException if the series need more memory than is allowed
     */
    public void add(PartialSeries other) {
        if (other == this || other.units.size() != units.size()) {
            throw new IllegalArgumentException("only series of the same query can be merged");
        }
        for (int u = 0; u < units.size(); u++) {
            units.get(u).add(other.units.get(u));
        }
    }

    /**
     * Subtracts spans that were added before. Series without any spans are left out of the result.
     *
     * @throws UnsupportedOperationException unless the plan {@linkplain MetricsPlan#canSubtract can
     *     subtract}
     */
    public void subtract(PartialSeries other) {
        for (int u = 0; u < units.size(); u++) {
            ((GroupedSeries) units.get(u)).subtract((GroupedSeries) other.units.get(u));
        }
    }

    /**
     * Scales a sample up: multiplies the number of spans in each interval by a factor of at least 1.
     */
    public void scale(double[] factors) {
        units.forEach(unit -> unit.scale(factors));
    }

    /**
     * Begins to add spans that were counted earlier. Nothing else is added until that is finished.
     *
     * @param aggregation the function's index in {@link MetricsPlan#aggregations}
     * @param expectedCounts about how often {@link PreaggregatedInput#add} will be called
     */
    public PreaggregatedInput input(int aggregation, int expectedCounts) {
        return new PreaggregatedInput(
                plan.units().get(aggregation),
                (GroupedSeries) units.get(aggregation),
                expectedCounts);
    }

    /** Heap bytes held, about. */
    public long memoryBytes() {
        return memory.bytes() + exemplarBytes;
    }

    /**
     * Which sets of spans of {@code compare} were estimated from too few traces: the sum of 1 for
     * the baseline and 2 for the selection.
     */
    public int rareSides() {
        return units.getFirst() instanceof ComparedSeries compared ? compared.rareSides() : 0;
    }

    /** Whether {@code compare} has estimated some attributes from a sample of the traces. */
    public boolean hasSampledSides() {
        return units.getFirst() instanceof ComparedSeries compared && compared.isSampled();
    }

    /** Sentences for the user about what limits have left out; mostly none. */
    public List<String> limits() {
        return units.stream().flatMap(unit -> unit.limits().stream()).toList();
    }

    /** Sentences for the user about what is less exact than usual; mostly none. */
    public List<String> warnings() {
        return units.stream().flatMap(unit -> unit.warnings().stream()).distinct().toList();
    }

    /** Encoded, for {@link #fromBytes}: the {@link #baseBytes}, and then the {@link #floatBucketBytes}. */
    public byte[] toBytes() {
        return Bytes.concat(baseBytes(), floatBucketBytes());
    }

    /** The part of the encoding that counts every span. Its histograms have only the buckets from 1 to 2<sup>63</sup>. */
    public byte[] baseBytes() {
        return encoded(out -> {
            out.write((byte) ENCODING);
            out.writeFixed64NoTag(plan.fingerprint(plan.request().axis()));
            for (UnitSeries unit : units) {
                unit.write(out);
            }
        });
    }

    /** The part that gives smaller and larger floats their own buckets; empty if there are none. */
    public byte[] floatBucketBytes() {
        return !hasFloatBuckets() ? new byte[0] : encoded(out -> {
            for (GroupedSeries unit : grouped()) {
                unit.writeFloatBuckets(out);
            }
        });
    }

    private Iterable<GroupedSeries> grouped() {
        return Iterables.filter(units, GroupedSeries.class);
    }

    private boolean hasFloatBuckets() {
        return Iterables.any(grouped(), GroupedSeries::hasFloatBuckets);
    }

    private interface Encoder {
        void writeTo(CodedOutputStream out) throws IOException;
    }

    private static byte[] encoded(Encoder encoder) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            encoder.writeTo(out);
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory failed", e);
        }
        return bytes.toByteArray();
    }

    /**
     * Reads what {@link #toBytes} wrote.
     *
     * @param plan the plan of the same query and request
     * @throws IllegalArgumentException if these are not such bytes, or not of this query
     * @throws SeriesLimitException if the series need more memory than is allowed
     */
    public static PartialSeries fromBytes(MetricsPlan plan, byte[] bytes) {
        return fromBytes(plan, bytes, plan.request().axis());
    }

    /**
     * Decodes series that were computed for another time axis.
     *
     * @param axis one that the plan {@linkplain MetricsPlan#canReuse can reuse}
     */
    public static PartialSeries fromBytes(MetricsPlan plan, byte[] bytes, TimeAxis axis) {
        AxisShift shift = AxisShift.of(axis, plan.request().axis(), plan.request().instant());
        PartialSeries series = plan.empty();
        try {
            CodedInputStream in = CodedInputStream.newInstance(bytes);
            in.pushLimit(bytes.length);
            int number = in.readRawByte();
            if (number != ENCODING) {
                throw new IOException("encoding " + number + ", expected " + ENCODING);
            }
            if (in.readFixed64() != plan.fingerprint(axis)) {
                throw new IOException("they belong to another query");
            }
            for (UnitSeries unit : series.units) {
                unit.read(in, shift);
            }
            if (!in.isAtEnd()) {
                for (GroupedSeries unit : series.grouped()) {
                    unit.readFloatBuckets(in, shift);
                }
            }
            if (!in.isAtEnd()) {
                throw new IOException(in.getBytesUntilLimit() + " bytes too many");
            }
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    "series from another process cannot be read: " + e.getMessage(), e);
        }
        return series;
    }
}
