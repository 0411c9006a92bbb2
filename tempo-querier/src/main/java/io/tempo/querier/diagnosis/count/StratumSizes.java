package io.tempo.querier.diagnosis.count;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.tracerows.ErrorRow;
import io.tempo.core.index.tracerows.HashIndex;
import io.tempo.core.index.tracerows.SpanType;

import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The traces in each stratum of a sample. A trace is in one stratum: that of its first error, or
 * else that of its root operation. Strata are named by a hash; two that share it are drawn as one,
 * which does no harm. Not thread-safe.
 */
public final class StratumSizes {
    private final HashIndex strata = new HashIndex(16);
    private double[] traces = new double[16];
    private double spans;

    /** The stratum of a trace, by its top span and its errors. */
    public static long stratumOf(SpanType top, List<ErrorRow> errors) {
        return errors.isEmpty()
                ? (long) ListMatchingTraces.hashOf(top.service(), top.operation()) << 1
                : stratumOf(errors.getFirst().type().key());
    }

    /** The stratum of the traces whose first error has a key, with any message. */
    public static long stratumOf(ErrorKey key) {
        return (long) ListMatchingTraces.hashOf(key.withOtherMessages()) << 1 | 1;
    }

    /** Whether the traces of a stratum have errors. */
    public static boolean hasErrors(long stratum) {
        return (stratum & 1) == 1;
    }

    void add(long stratum, double weight, int spanCount) {
        add(stratum, weight);
        spans += weight * spanCount;
    }

    private void add(long stratum, double more) {
        int number = strata.add(stratum);
        traces = number < traces.length ? traces : Arrays.copyOf(traces, 2 * number);
        traces[number] += more;
    }

    /** Adds the counts of other traces. */
    public void add(StratumSizes other) {
        other.byStratum().forEach(this::add);
        spans += other.spans;
    }

    /** The stored traces of each stratum. */
    public Map<Long, Double> byStratum() {
        Map<Long, Double> counts = new LinkedHashMap<>();
        for (int number = 0; number < strata.size(); number++) {
            counts.put(strata.hash(number), traces[number]);
        }
        return counts;
    }

    /** The stored traces of all strata. */
    public double traces() {
        return Arrays.stream(traces).sum();
    }

    /** The spans of these traces. */
    public double spans() {
        return spans;
    }

    /** Heap bytes, about. */
    public long memoryBytes() {
        return strata.memoryBytes() + (long) Double.BYTES * traces.length;
    }

    void write(PageOutput out) {
        out.writeDouble(spans);
        out.writeVarint(strata.size());
        byStratum()
                .forEach(
                        (stratum, count) -> {
                            out.writeZigzag(stratum);
                            out.writeDouble(count);
                        });
    }

    static StratumSizes read(PageInput in) throws IOException {
        StratumSizes counts = new StratumSizes();
        counts.spans = in.readDouble();
        for (int left = in.readCount(); left > 0; left--) {
            counts.add(in.readZigzag(), in.readDouble());
        }
        return counts;
    }
}
