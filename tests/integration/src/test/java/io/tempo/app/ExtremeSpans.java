package io.tempo.app;

import static com.google.protobuf.ByteString.copyFrom;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/** Spans in which one thing never repeats, as when an application puts IDs into attribute keys. */
final class ExtremeSpans {

    /** What has a new random text each time, with the filter that finds one of them. */
    enum Item {
        SPAN_KEY("{ span.%s = 1 }"),
        RESOURCE_KEY("{ resource.%s = 1 }"),
        EVENT_KEY("{ event.%s = 1 }"),
        LINK_KEY("{ link.%s = 1 }"),
        ARRAY_VALUE("{ span.items = \"%s\" }"),
        EVENT_NAME("{ event:name = \"%s\" }"),
        EXCEPTION_TYPE("{ event.exception.type = \"%s\" }"),
        STATUS_MESSAGE("{ statusMessage = \"%s\" }"),
        SPAN_NAME("{ name = \"%s\" }"),
        SERVICE("{ resource.service.name = \"%s\" }");

        private final String filter;

        Item(String filter) {
            this.filter = filter;
        }

        private boolean isSingle() {
            return compareTo(STATUS_MESSAGE) >= 0;
        }
    }

    /**
     * One request.
     *
     * @param filter matches only its last span
     * @param lastTrace in hex
     */
    record Request(byte[] body, int spans, String filter, String lastTrace) {}

    private static final int REQUEST_BYTES = 1 << 20;

    private final Random random;
    private final Item item;
    private final int itemsPerSpan;
    private final int spansPerTrace;
    private final long startNanos =
            TimeUnit.SECONDS.toNanos(Instant.now().minusSeconds(60).getEpochSecond());

    private ByteString traceId = ByteString.EMPTY;
    private long spans;
    private String lastText = "";

    /** Draws the item, and how the items are divided among spans and traces. */
    ExtremeSpans(long seed) {
        random = new Random(seed);
        // Consecutive seeds cover all items.
        item = Item.values()[Math.floorMod(seed, Item.values().length)];
        random.nextLong();
        itemsPerSpan = item.isSingle() ? 1 : pick(3, 100, 5_000, 300_000);
        spansPerTrace = pick(1, 2, 100, 1_000_000);
    }

    /** Whether a single trace may be too large for a small heap. */
    boolean hasHugeTraces() {
        return (long) itemsPerSpan * spansPerTrace > 10_000;
    }

    private int pick(int... choices) {
        return choices[random.nextInt(choices.length)];
    }

    /** Returns requests that have at least these bytes together. */
    List<Request> next(int bytes) {
        List<Request> requests = new ArrayList<>();
        for (int left = bytes; left > 0; left -= requests.getLast().body.length) {
            ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
            for (int size = 0; size < REQUEST_BYTES; ) {
                ResourceSpans span = span();
                request.addResourceSpans(span);
                size += span.getSerializedSize();
            }
            requests.add(
                    new Request(
                            request.build().toByteArray(),
                            request.getResourceSpansCount(),
                            item.filter.formatted(lastText),
                            HexFormat.of().formatHex(traceId.toByteArray())));
        }
        return requests;
    }

    /** Client and server spans alternate, and each is the child of the one before. */
    private ResourceSpans span() {
        long inTrace = spans++ % spansPerTrace;
        if (inTrace == 0) {
            traceId = id(random.nextLong()).concat(id(random.nextLong()));
        }
        Span.Builder span =
                Span.newBuilder()
                        .setTraceId(traceId)
                        .setSpanId(id(inTrace + 1))
                        .setParentSpanId(inTrace == 0 ? ByteString.EMPTY : id(inTrace))
                        .setName(item == Item.SPAN_NAME ? newText() : "GET /cart")
                        .setKind(
                                inTrace % 2 == 0
                                        ? Span.SpanKind.SPAN_KIND_SERVER
                                        : Span.SpanKind.SPAN_KIND_CLIENT)
                        .setStartTimeUnixNano(startNanos + spans)
                        .setEndTimeUnixNano(startNanos + spans + 1_000_000);
        if (item == Item.STATUS_MESSAGE || item == Item.EXCEPTION_TYPE) {
            span.getStatusBuilder()
                    .setCode(Status.StatusCode.STATUS_CODE_ERROR)
                    .setMessage(item == Item.STATUS_MESSAGE ? newText() : "");
        }
        ResourceSpans.Builder resource = ResourceSpans.newBuilder();
        resource.getResourceBuilder()
                .addAttributes(text("service.name", item == Item.SERVICE ? newText() : "web"));
        addItems(resource, span);
        return resource.addScopeSpans(ScopeSpans.newBuilder().addSpans(span)).build();
    }

    private void addItems(ResourceSpans.Builder resource, Span.Builder span) {
        switch (item) {
            case SPAN_KEY -> span.addAllAttributes(newKeys());
            case RESOURCE_KEY -> resource.getResourceBuilder().addAllAttributes(newKeys());
            case EVENT_KEY -> span.addEventsBuilder().setName("seen").addAllAttributes(newKeys());
            case LINK_KEY ->
                    span.addLinksBuilder()
                            .setTraceId(traceId)
                            .setSpanId(id(1))
                            .addAllAttributes(newKeys());
            case ARRAY_VALUE -> {
                AnyValue.Builder array =
                        span.addAttributesBuilder().setKey("items").getValueBuilder();
                for (int i = 0; i < itemsPerSpan; i++) {
                    array.getArrayValueBuilder().addValuesBuilder().setStringValue(newText());
                }
            }
            case EVENT_NAME -> {
                for (int i = 0; i < itemsPerSpan; i++) {
                    span.addEventsBuilder().setName(newText());
                }
            }
            case EXCEPTION_TYPE -> {
                for (int i = 0; i < itemsPerSpan; i++) {
                    span.addEventsBuilder()
                            .setName("exception")
                            .addAttributes(text("exception.type", newText()));
                }
            }
            case SPAN_NAME, STATUS_MESSAGE, SERVICE -> {}
        }
    }

    private List<KeyValue> newKeys() {
        List<KeyValue> keys = new ArrayList<>();
        AnyValue one = AnyValue.newBuilder().setIntValue(1).build();
        for (int i = 0; i < itemsPerSpan; i++) {
            keys.add(KeyValue.newBuilder().setKey(newText()).setValue(one).build());
        }
        return keys;
    }

    /** Only letters, since the diagnosis treats texts that differ in digits as the same. */
    private String newText() {
        char[] text = new char[12];
        for (int i = 0; i < text.length; i++) {
            text[i] =
                    i % 2 == 0
                            ? "bcdfghjklmnprstvwz".charAt(random.nextInt(18))
                            : "aeiou".charAt(random.nextInt(5));
        }
        lastText = new String(text);
        return lastText;
    }

    private static KeyValue text(String key, String value) {
        return KeyValue.newBuilder()
                .setKey(key)
                .setValue(AnyValue.newBuilder().setStringValue(value))
                .build();
    }

    private static ByteString id(long value) {
        return copyFrom(Longs.toByteArray(value));
    }

    @Override
    public String toString() {
        return "%s, %,d in a span, %,d spans in a trace"
                .formatted(item, itemsPerSpan, spansPerTrace);
    }
}
