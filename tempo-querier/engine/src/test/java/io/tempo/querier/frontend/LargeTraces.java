package io.tempo.querier.frontend;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.model.TraceId;
import io.tempo.core.testing.Traces;

import java.io.IOException;
import java.util.UUID;

/** Traces of many large spans, of which two sources have a half each. */
public final class LargeTraces {

    /** Roughly, and at least. */
    public static final int BYTES_PER_SPAN = 1_000;

    private static final long FIRST_NANOS =
            FrontendKit.CLOCK.instant().getEpochSecond() * 1_000_000_000 - 60_000_000_000L;

    private LargeTraces() {}

    public static TraceId id(int trace) {
        return TraceId.fromHex("%032x".formatted(0xb16_0000 + trace));
    }

    /**
     * Every second span of a trace, a millisecond apart.
     *
     * @param half 0 or 1
     */
    public static TracesData half(int trace, int spans, int half) {
        ScopeSpans.Builder scope = ScopeSpans.newBuilder();
        for (int s = half; s < spans; s += 2) {
            scope.addSpans(
                    Span.newBuilder()
                            .setTraceId(Traces.hex(id(trace).toHex()))
                            .setSpanId(Traces.spanId(s + 1))
                            .setName("large")
                            .setStartTimeUnixNano(FIRST_NANOS + s * 1_000_000L)
                            .setEndTimeUnixNano(FIRST_NANOS + (s + 1) * 1_000_000L)
                            .addAttributes(
                                    Traces.attribute("text", s + "x".repeat(BYTES_PER_SPAN))));
        }
        ResourceSpans.Builder resource = ResourceSpans.newBuilder().addScopeSpans(scope);
        resource.getResourceBuilder().addAttributes(Traces.attribute("service.name", "large"));
        return TracesData.newBuilder().addResourceSpans(resource).build();
    }

    /** A trace as {@link #sorted} gives it. */
    public static TracesData whole(int trace, int spans) {
        return sorted(half(trace, spans, 0).toBuilder().mergeFrom(half(trace, spans, 1)).build());
    }

    /** A trace in a form in which equal ones are equal, whatever they were put together of. */
    public static TracesData sorted(TracesData trace) {
        return Traces.sorted(Traces.normalized(trace.getResourceSpansList()));
    }

    /** Stores the halves of some traces in a block each. */
    public static void storeHalves(FrontendKit kit, int traces, int spans) throws IOException {
        for (int half = 0; half < 2; half++) {
            byte[][] parts = new byte[traces][];
            for (int trace = 0; trace < traces; trace++) {
                parts[trace] = half(trace, spans, half).toByteArray();
            }
            kit.store(new UUID(3, half), Traces.columns(parts));
        }
    }
}
