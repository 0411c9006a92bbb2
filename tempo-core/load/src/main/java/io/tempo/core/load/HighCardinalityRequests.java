package io.tempo.core.load;

import static io.tempo.core.load.LoadTemplate.OBJECTS;
import static io.tempo.core.load.LoadTemplate.SERVICES;
import static io.tempo.core.load.LoadTemplate.SPAN_KIND_SERVER;

/**
 * Generates high-cardinality traffic, as from instrumentation that puts IDs into names: each span
 * has its own name, and five of 100,000 attribute keys. A request has ten traces of ten spans.
 */
final class HighCardinalityRequests extends RequestWriter {

    private static final int KEYS = 100_000;
    private static final int KEYS_PER_SPAN = 5;
    private static final int TRACES = 10;
    private static final int SPANS = 10;

    HighCardinalityRequests(long seed) {
        super(seed);
    }

    @Override
    byte[] resource(long number) {
        return LoadTemplate.resource((int) (number % SERVICES.length));
    }

    @Override
    void writeSpans(long number, long nowNanos) {
        for (int t = 0; t < TRACES; t++) {
            for (int s = 1; s <= SPANS; s++) {
                String object = any(OBJECTS);
                String name = "GET /" + object + "/" + hex();
                beginSpan(number * TRACES + t, s, s / 2, name, SPAN_KIND_SERVER);
                httpAttributes(object);
                for (int k = 0; k < KEYS_PER_SPAN; k++) {
                    int key = below(KEYS / KEYS_PER_SPAN) * KEYS_PER_SPAN + k;
                    attribute("app.item." + key + ".state", any(OBJECTS));
                }
                endSpan(nowNanos - s * MILLISECOND, 400 * MILLISECOND / s + below(1_000_000));
            }
        }
    }
}
