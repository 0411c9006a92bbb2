package io.tempo.core.block;

import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.TableColumn.CoarseStarts;

import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Finds the time step in which each span of a row group starts, without reading the start times,
 * which take ten times the bytes. It uses the footer if all spans start in one step, and otherwise
 * a column {@code StartTimeRounded}. That column's value is {@code (start - 1) / width}, so a
 * bucket includes its end, as a step does.
 *
 * @param starts the range of the true start times
 * @param leaf the leaf column of the buckets; -1 if all spans start in one step
 */
record SpanStartBuckets(Bounds starts, int leaf, long widthNanos) {

    /** The cheapest way to tell these steps; empty if only the start times can. */
    static Optional<SpanStartBuckets> of(RowRange rows, CoarseStarts steps) {
        Bounds starts = rows.bounds(rows.schema.spanStart).orElse(null);
        // A span without a start time shares bucket 0 with spans that have one.
        if (starts == null || starts.min() <= 0) {
            return Optional.empty();
        }
        if (step(starts.min(), steps) == step(starts.max(), steps)) {
            return Optional.of(new SpanStartBuckets(starts, -1, 0));
        }
        for (int i = BlockSchema.BUCKET_SECONDS.length - 1; i >= 0; i--) {
            long width = TimeUnit.SECONDS.toNanos(BlockSchema.BUCKET_SECONDS[i]);
            int leaf = rows.schema.spanStartRounded[i];
            Bounds expected = new Bounds((starts.min() - 1) / width, (starts.max() - 1) / width);
            if (steps.originNanos() % width == 0
                    && steps.stepNanos() % width == 0
                    && rows.bounds(leaf).equals(Optional.of(expected))) {
                return Optional.of(new SpanStartBuckets(starts, leaf, width));
            }
        }
        return Optional.empty();
    }

    private static long step(long nanos, CoarseStarts steps) {
        return Math.floorDiv(nanos - steps.originNanos() - 1, steps.stepNanos());
    }

    /** For each span, a time in the step in which it starts. */
    long[] read(RowRange rows) throws IOException {
        long[] times = new long[rows.structure().spanCount()];
        if (leaf < 0) {
            Arrays.fill(times, starts.min());
            return times;
        }
        long[] buckets = rows.readRequired(leaf, times.length).numbers();
        for (int span = 0; span < times.length; span++) {
            times[span] = buckets[span] * widthNanos + 1;
        }
        return times;
    }
}
