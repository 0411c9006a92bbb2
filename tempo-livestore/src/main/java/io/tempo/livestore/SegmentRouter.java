package io.tempo.livestore;

import io.tempo.core.ingest.LiveTraces;
import io.tempo.core.otlp.SpanBatch;

import java.util.Arrays;
import java.util.List;

/**
 * Divides a request's spans among the open segments. It costs one lookup per span and draining
 * segment.
 */
final class SegmentRouter {

    private SegmentRouter() {}

    /**
     * The ascending ordinals of the admitted spans for each draining segment, which gets those of
     * its own traces, and then those for the head.
     */
    static int[][] of(SpanBatch batch, LiveTraces.Admission admission, List<Segment> draining) {
        int[] targets = new int[batch.spanCount()];
        int[] counts = new int[draining.size() + 1];
        for (int i = 0; i < admission.refused; i++) {
            targets[admission.refusedSpans[i]] = -1;
        }
        for (int span = 0; span < targets.length; span++) {
            if (targets[span] == 0) {
                targets[span] = target(batch.traceIdHigh(span), batch.traceIdLow(span), draining);
                counts[targets[span]]++;
            }
        }
        int[][] routes = Arrays.stream(counts).mapToObj(int[]::new).toArray(int[][]::new);
        for (int span = targets.length - 1; span >= 0; span--) {
            if (targets[span] >= 0) {
                routes[targets[span]][--counts[targets[span]]] = span;
            }
        }
        return routes;
    }

    private static int target(long idHigh, long idLow, List<Segment> draining) {
        for (int i = draining.size() - 1; i >= 0; i--) {
            if (draining.get(i).hasTrace(idHigh, idLow)) {
                return i;
            }
        }
        return draining.size();
    }
}
