package io.tempo.core.traceql.metrics;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.FastDivisor;
import io.tempo.core.tasks.CancellationPoint;
import io.tempo.core.traceql.engine.Bits;
import io.tempo.core.traceql.engine.SpanSet;
import io.tempo.core.traceql.engine.TableEvaluation;

import java.util.Arrays;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Supplies, in batches, the spans of a table that match a pipeline and start in the window. If the
 * pipeline only filters, they come from a bitset and the column of start times alone. Otherwise
 * they come from the spansets of one trace at a time. Not thread-safe.
 */
final class MatchingSpanBatches {

    private final TraceTable table;
    private final TableEvaluation evaluation;
    private final Sampling sampling;
    private final TimeAxis axis;
    private final FastDivisor step;
    private final BooleanSupplier cancelled;
    private final Consumer<SpanBatch> sink;
    private final SpanBatch batch = new SpanBatch();
    private final Bits candidates;
    private final long[] starts;

    /** The sampler; null if all spans are used. */
    private final StratifiedRowSampler sampler;

    /** The number of spans that each currently supplied span represents. */
    private long weight = 1;

    /**
     * @param starts for each span a time in the interval in which it starts
     * @param sink takes each batch, and may change it
     */
    MatchingSpanBatches(
            TraceTable table,
            long[] starts,
            TableEvaluation evaluation,
            Sampling sampling,
            TimeAxis axis,
            BooleanSupplier cancelled,
            Consumer<SpanBatch> sink) {
        this.table = table;
        this.evaluation = evaluation;
        this.sampling = sampling;
        this.axis = axis;
        this.step = new FastDivisor(axis.stepNanos());
        this.cancelled = cancelled;
        this.sink = sink;
        this.candidates = evaluation.candidates();
        this.starts = starts;
        long rowLength =
                sampling.rowLength(candidates.count(0, candidates.size()), axis.intervals());
        // Seed from the data: equal data gives equal results, and other data another choice, so
        // that sampling errors do not add up.
        this.sampler =
                rowLength == 1
                        ? null
                        : new StratifiedRowSampler(rowLength, 31 * starts[0] + starts.length);
    }

    /** Supplies all spans, each with the number of spans that it represents. */
    void run() {
        if (sampler == null && evaluation.isExact()) {
            allSpans();
        } else if (sampler == null || !sampling.traces()) {
            if (evaluation.isExact()) {
                spans(0, candidates.size());
            } else {
                traces();
            }
            if (sampler != null) {
                endRowOfSpans();
            }
        } else {
            sampledTraces();
        }
        flush();
    }

    /** Candidates in a range, all of which are found. */
    private void spans(int from, int to) {
        for (int s = candidates.next(from, to); s < to; s = candidates.next(s + 1, to)) {
            add(s);
        }
    }

    /** Supplies all candidates in batches, when all of them match and none is sampled out. */
    private void allSpans() {
        int count = candidates.list(0, batch.spans);
        while (count > 0) {
            int next = batch.spans[count - 1] + 1;
            retainInWindow(count);
            flush();
            count = candidates.list(next, batch.spans);
        }
    }

    private void retainInWindow(int count) {
        int[] spans = batch.spans;
        int[] intervals = batch.intervals;
        long after = axis.startNanos();
        long origin = axis.originNanos();
        long until = axis.endNanos();
        int kept = 0;
        for (int i = 0; i < count; i++) {
            int span = spans[i];
            long time = starts[span];
            if (time > after && time <= until) {
                spans[kept] = span;
                intervals[kept++] = (int) step.divide(time - origin - 1);
            }
        }
        Arrays.fill(batch.weights, 0, kept, 1);
        batch.count = kept;
    }

    private void traces() {
        for (int t = 0; t < table.traceCount(); t++) {
            if (hasCandidate(t)) {
                trace(t);
            }
        }
    }

    private void sampledTraces() {
        for (int t = 0; t < table.traceCount(); t++) {
            if (hasCandidate(t) && sampler.add(t)) {
                endRowOfTraces();
            }
        }
        endRowOfTraces();
    }

    private void endRowOfTraces() {
        weight = sampler.endRow();
        if (weight > 0) {
            trace(sampler.kept());
        }
    }

    private boolean hasCandidate(int trace) {
        int[] start = table.traceSpanStart();
        return candidates.any(start[trace], start[trace + 1]);
    }

    private void trace(int trace) {
        if (evaluation.isExact()) {
            int[] start = table.traceSpanStart();
            spans(start[trace], start[trace + 1]);
            return;
        }
        for (SpanSet set : evaluation.spanSets(trace)) {
            for (int i = 0; i < set.size(); i++) {
                add(set.span(i));
            }
        }
    }

    private void add(int span) {
        long time = starts[span];
        if (time <= axis.startNanos() || time > axis.endNanos()) {
            return;
        }
        if (sampler == null || sampling.traces()) {
            give(span);
        } else if (sampler.add(span)) {
            endRowOfSpans();
        }
    }

    private void endRowOfSpans() {
        weight = sampler.endRow();
        if (weight > 0) {
            give(sampler.kept());
        }
    }

    private void give(int span) {
        if (batch.count == SpanBatch.CAPACITY) {
            flush();
        }
        batch.spans[batch.count] = span;
        batch.weights[batch.count] = weight;
        // Equals TimeAxis.interval, but avoids its division.
        batch.intervals[batch.count++] = (int) step.divide(starts[span] - axis.originNanos() - 1);
    }

    private void flush() {
        CancellationPoint.pass(CancellationPoint.STEPS);
        if (cancelled.getAsBoolean()) {
            throw new CancellationException("the query was cancelled");
        }
        if (batch.count > 0) {
            sink.accept(batch);
            batch.count = 0;
        }
    }
}
