package io.tempo.laws;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.InstrumentationScope;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.resource.v1.Resource;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Traces with few distinct values, so that random queries match. In each scope, the attribute
 * {@code n} is mostly a number, {@code s} a text, {@code f} a boolean, {@code tags} an array, and
 * {@code x} anything. Floats are multiples of a quarter, so their sums are exact.
 */
final class RandomTraces {

    static final List<String> SERVICES = List.of("web", "cart", "mail");
    static final List<String> NAMES = List.of("GET /cart/1", "GET /cart/22", "order", "SELECT");
    static final List<String> EVENTS = List.of("exception", "retry", "log");
    static final List<String> TEXTS = List.of("a", "b", "ab", "10", "");

    private static final int TRACES = 60;
    private static final long MILLISECOND = 1_000_000;

    private final Choices choose;

    /** One span in each; those of a trace are neighbours, and parents come first. */
    final List<ResourceSpans> spans = new ArrayList<>();

    /** All spans begin and end between 50 and 5 minutes before {@code end}. */
    RandomTraces(Choices choose, Instant end) {
        this.choose = choose;
        List<Resource> resources = Stream.generate(this::resource).limit(8).toList();
        List<InstrumentationScope> scopes = Stream.generate(this::scope).limit(3).toList();
        for (int trace = 0; trace < TRACES; trace++) {
            ByteString id = id(choose.random().nextLong()).concat(id(choose.random().nextLong()));
            long start = (end.toEpochMilli() - 600_000 - choose.below(2_400_000)) * MILLISECOND;
            // Some traces lack their root.
            int first = choose.oneIn(8) ? 2 : 1;
            for (int span = first, last = first + choose.below(7); span <= last; span++) {
                spans.add(
                        ResourceSpans.newBuilder()
                                .setResource(choose.of(resources))
                                .addScopeSpans(
                                        ScopeSpans.newBuilder()
                                                .setScope(choose.of(scopes))
                                                .addSpans(span(id, span, start)))
                                .build());
            }
        }
    }

    private Resource resource() {
        Resource.Builder resource = Resource.newBuilder().addAllAttributes(attributes());
        resource.addAttributes(attribute("service.name", choose.of(SERVICES)));
        if (choose.oneIn(4)) {
            resource.addAttributes(attribute("service.namespace", "shop"));
        }
        if (!choose.oneIn(3)) {
            Object version = choose.oneIn(8) ? anything() : choose.of(TEXTS);
            resource.addAttributes(attribute("service.version", version));
        }
        return resource.build();
    }

    private InstrumentationScope scope() {
        return InstrumentationScope.newBuilder()
                .setName(choose.of(TEXTS))
                .setVersion(choose.of(TEXTS))
                .addAllAttributes(attributes())
                .build();
    }

    private Span span(ByteString trace, int number, long traceStart) {
        long start = traceStart + (number - 1) * 1000L * MILLISECOND + choose.below(2);
        long millis = choose.of(List.of(0, 1, 20, 500, 1000, 90_000));
        Span.Builder span =
                Span.newBuilder()
                        .setTraceId(trace)
                        .setSpanId(id(number))
                        .setName(choose.of(NAMES))
                        .setKindValue(choose.oneIn(2) ? 2 + choose.below(2) : choose.below(6))
                        .setStartTimeUnixNano(start)
                        .setEndTimeUnixNano(start + millis * MILLISECOND)
                        .addAllAttributes(attributes());
        if (number > 1) {
            span.setParentSpanId(id(1 + choose.below(number - 1)));
        }
        if (choose.oneIn(3)) {
            span.setStatus(
                    Status.newBuilder()
                            .setCodeValue(1 + choose.below(2))
                            .setMessage(choose.of("", "a", "context canceled")));
        }
        if (choose.oneIn(3)) {
            Object code = choose.of(List.<Object>of(200L, 404L, 503L, "503"));
            span.addAttributes(attribute("http.response.status_code", code));
        }
        if (choose.oneIn(4)) {
            span.addAttributes(attribute(choose.of("server.address", "db.system"), "a"));
        }
        for (int events = choose.below(4); events > 0; events--) {
            Span.Event.Builder event =
                    span.addEventsBuilder()
                            .setName(choose.of(EVENTS))
                            .setTimeUnixNano(start + choose.below(30) * MILLISECOND)
                            .addAllAttributes(attributes());
            if (choose.oneIn(3)) {
                event.addAttributes(attribute("exception.type", choose.of(TEXTS)));
            }
        }
        for (int links = choose.below(5) - 2; links > 0; links--) {
            span.addLinksBuilder()
                    .setTraceId(id(0).concat(id(1 + choose.below(3))))
                    .setSpanId(id(1 + choose.below(3)))
                    .addAllAttributes(attributes());
        }
        return span.build();
    }

    private List<KeyValue> attributes() {
        return Stream.of(
                        attribute("n", choose.oneIn(8) ? choose.of(TEXTS) : number()),
                        attribute("s", choose.of(TEXTS)),
                        attribute("f", choose.oneIn(2)),
                        attribute("tags", array()),
                        attribute("x", anything()))
                .filter(_ -> !choose.oneIn(3))
                .toList();
    }

    private Object number() {
        return choose.oneIn(2)
                ? (Object) (choose.below(8) - 2L)
                : (Object) (choose.below(24) / 4.0);
    }

    private List<?> array() {
        boolean ofTexts = choose.oneIn(2);
        return Stream.<Object>generate(
                        () -> ofTexts ? choose.of(TEXTS) : (Object) (long) choose.below(6))
                .limit(1 + choose.below(3))
                .toList();
    }

    private Object anything() {
        return switch (choose.below(7)) {
            case 0, 1 -> number();
            case 2 -> choose.of(TEXTS);
            case 3 -> choose.oneIn(2);
            case 4 -> array();
            case 5 -> choose.of(List.of(List.of(), List.of(0.5, 2.0), List.of(true, false)));
            default -> choose.of(List.of(attribute("s", "a"), List.of("a", 1L)));
        };
    }

    private static KeyValue attribute(String key, Object value) {
        return KeyValue.newBuilder().setKey(key).setValue(value(value)).build();
    }

    private static AnyValue value(Object value) {
        AnyValue.Builder any = AnyValue.newBuilder();
        switch (value) {
            case String text -> any.setStringValue(text);
            case Long whole -> any.setIntValue(whole);
            case Double number -> any.setDoubleValue(number);
            case Boolean flag -> any.setBoolValue(flag);
            case KeyValue entry -> any.getKvlistValueBuilder().addValues(entry);
            case List<?> list ->
                    any.getArrayValueBuilder()
                            .addAllValues(list.stream().map(RandomTraces::value).toList());
            default -> throw new IllegalArgumentException(value.toString());
        }
        return any.build();
    }

    private static ByteString id(long number) {
        return ByteString.copyFrom(Longs.toByteArray(number));
    }
}
