package io.tempo.core.load;

import static io.tempo.core.load.LoadTemplate.OBJECTS;
import static io.tempo.core.load.LoadTemplate.SPAN_KIND_INTERNAL;
import static io.tempo.core.load.LoadTemplate.SPAN_KIND_SERVER;

/** The traffic of a small tenant: a request has one whole trace of 5 to 15 spans. */
final class SmallTenantRequests extends RequestWriter {

    SmallTenantRequests(long seed) {
        super(seed);
    }

    @Override
    byte[] resource(long number) {
        return LoadTemplate.resource(below(2));
    }

    @Override
    void writeSpans(long number, long nowNanos) {
        int spans = 5 + below(11);
        for (int s = 1; s <= spans; s++) {
            String object = OBJECTS[below(3)];
            int kind = s == 1 ? SPAN_KIND_SERVER : SPAN_KIND_INTERNAL;
            beginSpan(number, s, s / 2, "GET /api/v1/" + object + "/{id}", kind);
            httpAttributes(object);
            endSpan(nowNanos - s * MILLISECOND, 400 * MILLISECOND / s + below(1_000_000));
        }
    }
}
