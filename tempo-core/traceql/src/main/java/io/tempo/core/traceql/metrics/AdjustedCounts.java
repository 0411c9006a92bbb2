package io.tempo.core.traceql.metrics;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.TraceState;

import java.nio.charset.StandardCharsets;

/**
 * For how many spans each span of a table stands, where some were left out when they were recorded:
 * the inverse of the sampling probability in the {@code th} value of its W3C {@code tracestate}
 * (OpenTelemetry, Probability Sampling). Computed once for each distinct {@code tracestate}. For
 * one thread.
 */
final class AdjustedCounts {

    private final StringColumn states;

    /** By string; 0 where it is not computed yet. */
    private final double[] counts;

    AdjustedCounts(TraceTable table) {
        this.states = table.strings(StringField.SPAN_TRACE_STATE);
        this.counts = new double[states.strings().size()];
    }

    /** Multiplies the weights of a batch. */
    void load(SpanBatch batch) {
        for (int i = 0; i < batch.count; i++) {
            int id = states.ids()[batch.spans[i]];
            if (counts[id] == 0) {
                counts[id] = adjustedCount(states.strings().text(id));
            }
            batch.weights[i] *= counts[id];
        }
    }

    /**
     * The adjusted count of a {@code tracestate}: 1 where it has no (valid) threshold; a whole
     * number, rounded by the trace's own randomness, where it has a random value.
     */
    static double adjustedCount(String traceState) {
        byte[] utf8 = traceState.getBytes(StandardCharsets.UTF_8);
        long rejected = TraceState.threshold(utf8, 0, utf8.length);
        if (rejected < 0) {
            return 1;
        }
        double count = TraceState.adjustedCount(rejected);
        long drawn = TraceState.randomValue(utf8, 0, utf8.length);
        if (drawn < rejected) {
            return count;
        }
        // What was kept has a random value from the threshold to 2^56, evenly.
        double position = (drawn - rejected) / (TraceState.RANGE - rejected);
        double whole = Math.floor(count);
        return position < count - whole ? whole + 1 : whole;
    }
}
