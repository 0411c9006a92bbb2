package io.tempo.browser;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.ArrayValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.opentelemetry.proto.trace.v1.Status;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;

/**
 * Random requests to a few services, with what is true of each span. They have failed calls without
 * a callee, services that call each other, a queue, array attributes and, for odd seeds, weights
 * from sampling. Some traces are sent in two parts.
 */
final class RandomTraffic {

    static final int SECONDS = 300;
    static final String DATABASE = "postgresql db";
    static final String BROKER = "kafka";

    private static final List<List<String>> TAGS =
            List.of(List.of(), List.of(), List.of("a"), List.of("a", "b"), List.of("c", "b"));

    private final Random random;
    private final List<Known> spans = new ArrayList<>();

    /** A span. */
    static final class Known {
        final Span.Builder span = Span.newBuilder();
        final Map<String, String> attributes = new HashMap<>();
        String service;
        List<String> tags = List.of();
        boolean hasEmptyTags;
        int weight;
        int wave;

        /** The ends of the call that the span stands for on the map; empty if there is none. */
        List<String> call = List.of();

        boolean hasFailed() {
            return span.getStatus().getCode() == Status.StatusCode.STATUS_CODE_ERROR;
        }

        boolean isRequest() {
            return span.getKind() == SpanKind.SPAN_KIND_SERVER
                    || span.getKind() == SpanKind.SPAN_KIND_CONSUMER;
        }

        boolean isRoot() {
            return span.getParentSpanId().isEmpty();
        }

        long nanos() {
            return span.getEndTimeUnixNano() - span.getStartTimeUnixNano();
        }

        private Known with(String key, String value) {
            attributes.put(key, value);
            span.addAttributes(Shop.text(key, value));
            return this;
        }

        private void fail(String message) {
            span.getStatusBuilder()
                    .setCode(Status.StatusCode.STATUS_CODE_ERROR)
                    .setMessage(message);
        }
    }

    RandomTraffic(long seed, long firstSecond) {
        random = new Random(seed);
        // Some lists are complete, and others are cut and counted by the server.
        int requests = 30 + random.nextInt(90);
        for (int i = 0; i < requests; i++) {
            Known root = new Known();
            root.weight = seed % 2 != 0 && random.nextInt(3) == 0 ? 4 : 1;
            long start = (firstSecond + 2 + random.nextInt(SECONDS - 10)) * 1_000_000_000L;
            root.span.setTraceId(id(16)).setStartTimeUnixNano(start);
            root.span.setEndTimeUnixNano(start + 100_000_000L + random.nextInt(900_000_000));
            String route = random.nextBoolean() ? "/cart" : "/pay";
            add(root, "web", SpanKind.SPAN_KIND_SERVER, "GET " + route).with("http.route", route);
            root.with("note", random.nextInt(3) == 0 ? "gift" : "plain");
            // The first request shows which service is behind the address.
            serve(root, i > 0 && random.nextInt(5) == 0, i > 0 && random.nextInt(3) == 0);
        }
    }

    private void serve(Known root, boolean isStockDown, boolean skipsStock) {
        if (!skipsStock) {
            Known client = client(root, "GET").with("server.address", "stock");
            if (isStockDown) {
                client.call = List.of("web", "stock");
                client.fail("connection refused");
                root.fail("no stock");
                return;
            }
            Known stock = answer(client, "stock", SpanKind.SPAN_KIND_SERVER, "GET /items");
            if (random.nextInt(4) == 0) {
                Known back = client(stock, "GET").with("server.address", "web");
                answer(back, "web", SpanKind.SPAN_KIND_SERVER, "GET /prices");
            }
            if (!query(stock)) {
                List.of(stock, client, root).forEach(span -> span.fail("no items"));
                return;
            }
        }
        if (random.nextBoolean()) {
            Known producer = child(root, "web", SpanKind.SPAN_KIND_PRODUCER, "send mails");
            producer.with("messaging.system", BROKER);
            if (random.nextInt(8) == 0) {
                producer.call = List.of("web", BROKER);
                producer.fail("queue full");
            } else if (random.nextInt(4) > 0) {
                answer(producer, "mail", SpanKind.SPAN_KIND_CONSUMER, "process mails");
            }
        }
    }

    /** Makes up to three queries, and returns whether they succeeded. */
    private boolean query(Known server) {
        for (int i = random.nextInt(4); i > 0; i--) {
            Known query = client(server, "SELECT").with("db.system.name", "postgresql");
            query.with("server.address", "db").with("db.query.text", "SELECT a FROM t" + i % 2);
            query.call = List.of(server.service, DATABASE);
            if (random.nextInt(10) == 0) {
                // An error that is followed by other work is not taken for the root cause.
                query.span.setEndTimeUnixNano(server.span.getEndTimeUnixNano() - 1000);
                query.fail("deadlock");
                return false;
            }
        }
        return true;
    }

    private Known client(Known parent, String name) {
        return child(parent, parent.service, SpanKind.SPAN_KIND_CLIENT, name);
    }

    private Known answer(Known caller, String service, SpanKind kind, String name) {
        Known answer = child(caller, service, kind, name);
        answer.call = List.of(caller.service, service);
        answer.wave = random.nextInt(2);
        return answer;
    }

    private Known child(Known parent, String service, SpanKind kind, String name) {
        Known child = new Known();
        child.weight = parent.weight;
        child.wave = parent.wave;
        long start = parent.span.getStartTimeUnixNano() + parent.nanos() / 10;
        child.span
                .setTraceId(parent.span.getTraceId())
                .setParentSpanId(parent.span.getSpanId())
                .setStartTimeUnixNano(start)
                .setEndTimeUnixNano(start + parent.nanos() / (2 + random.nextInt(6)));
        return add(child, service, kind, name);
    }

    private Known add(Known known, String service, SpanKind kind, String name) {
        known.service = service;
        known.span.setSpanId(id(8)).setKind(kind).setName(name);
        known.span.setTraceState(known.weight == 4 ? "ot=th:c" : "");
        int tags = random.nextInt(TAGS.size());
        known.tags = TAGS.get(tags);
        known.hasEmptyTags = tags == 1;
        if (tags > 0) {
            ArrayValue.Builder array =
                    known.span
                            .addAttributesBuilder()
                            .setKey("tags")
                            .getValueBuilder()
                            .getArrayValueBuilder();
            known.tags.forEach(tag -> array.addValuesBuilder().setStringValue(tag));
        }
        spans.add(known);
        return known;
    }

    private ByteString id(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }

    /** The spans that are sent first, for 0, or later, for 1. */
    ExportTraceServiceRequest wave(int wave) {
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        for (Known known : where(one -> one.wave == wave)) {
            ResourceSpans.Builder resource = request.addResourceSpansBuilder();
            resource.getResourceBuilder().addAttributes(Shop.text("service.name", known.service));
            resource.addScopeSpansBuilder().addSpans(known.span);
        }
        return request.build();
    }

    List<Known> where(Predicate<Known> wanted) {
        return spans.stream().filter(wanted).toList();
    }

    /** A test for the spans whose traces have a span that passes another. */
    Predicate<Known> inTracesWith(Predicate<Known> wanted) {
        List<ByteString> ids = where(wanted).stream().map(one -> one.span.getTraceId()).toList();
        return one -> ids.contains(one.span.getTraceId());
    }
}
