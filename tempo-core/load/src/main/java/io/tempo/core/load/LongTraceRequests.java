package io.tempo.core.load;

import static io.tempo.core.load.LoadTemplate.OBJECTS;
import static io.tempo.core.load.LoadTemplate.SPAN_KIND_INTERNAL;

/**
 * Generates the spans of twelve batch jobs, each of which is one trace that never ends. A request
 * has 100 spans of one of them.
 */
final class LongTraceRequests extends RequestWriter {

    private static final int TRACES = 12;
    private static final int SPANS = 100;

    LongTraceRequests(long seed) {
        super(seed);
    }

    @Override
    byte[] resource(long number) {
        return LoadTemplate.resource((int) (number % TRACES));
    }

    @Override
    void writeSpans(long number, long nowNanos) {
        long step = number / TRACES * SPANS + 1;
        for (long id = step; id < step + SPANS; id++) {
            String object = any(OBJECTS);
            long parent = id > step ? step : step == 1 ? 0 : 1;
            beginSpan(number % TRACES, id, parent, "process " + object, SPAN_KIND_INTERNAL);
            httpAttributes(object);
            endSpan(
                    nowNanos - (id - step) * MILLISECOND,
                    id == step ? 200 * MILLISECOND : below(9_000_000));
        }
    }
}
