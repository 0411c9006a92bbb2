package io.tempo.core.index.rollup;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.model.TraceId;
import io.tempo.core.traceql.metrics.ExemplarSlots;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * An exemplar candidate: the preferred span of one group in one of the {@link PeriodAggregator}.
 *
 * @param place the span's index within its trace, in stored order
 */
record ExemplarCandidate(
        int group,
        TraceId trace,
        long startNanos,
        int place,
        long durationNanos,
        long nestedSetParent) {

    /** Orders candidates as a scan does when it chooses exemplars. */
    static final Comparator<ExemplarCandidate> BEST_FIRST =
            Comparator.comparing(ExemplarCandidate::priority, Long::compareUnsigned)
                    .thenComparingLong(ExemplarCandidate::startNanos)
                    .thenComparingInt(ExemplarCandidate::place);

    long priority() {
        return ExemplarSlots.priority(trace);
    }

    ExemplarCandidate in(int otherGroup) {
        return new ExemplarCandidate(
                otherGroup, trace, startNanos, place, durationNanos, nestedSetParent);
    }

    static long quarter(long startNanos) {
        return (startNanos - 1) / ExemplarSlots.QUARTER_NANOS;
    }

    /**
     * Encodes candidates. One trace usually wins in all its groups, so they are sorted to write its
     * ID only once.
     */
    static void encode(List<ExemplarCandidate> candidates, PageOutput out) {
        List<ExemplarCandidate> sorted = new ArrayList<>(candidates);
        sorted.sort(
                Comparator.comparingLong((ExemplarCandidate c) -> quarter(c.startNanos))
                        .thenComparing(BEST_FIRST));
        TraceId trace = null;
        long start = 0;
        for (ExemplarCandidate candidate : sorted) {
            boolean another = !candidate.trace.equals(trace);
            trace = candidate.trace;
            out.writeVarint(2L * candidate.group + (another ? 1 : 0));
            if (another) {
                out.writeLong(trace.high());
                out.writeLong(trace.low());
            }
            out.writeZigzag(candidate.startNanos - start);
            start = candidate.startNanos;
            out.writeVarint(candidate.place);
            out.writeVarint(candidate.durationNanos);
            out.writeZigzag(candidate.nestedSetParent);
        }
    }

    /** Decodes the candidates of a tier that has the groups {@code [fromGroup, toGroup)}. */
    static List<ExemplarCandidate> decode(PageInput in, int fromGroup, int toGroup)
            throws IOException {
        List<ExemplarCandidate> candidates = new ArrayList<>();
        TraceId trace = new TraceId(0, 0);
        long start = 0;
        while (in.remaining() > 0) {
            int head = in.readVarint(2 * (toGroup - fromGroup) - 1);
            if (head % 2 == 1) {
                trace = new TraceId(in.readLong(), in.readLong());
            }
            start += in.readZigzag();
            candidates.add(
                    new ExemplarCandidate(
                            fromGroup + head / 2,
                            trace,
                            start,
                            in.readVarint(Integer.MAX_VALUE),
                            in.readVarint(),
                            in.readZigzag()));
        }
        return candidates;
    }
}
