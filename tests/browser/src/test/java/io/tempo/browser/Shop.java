package io.tempo.browser;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.opentelemetry.proto.trace.v1.Status;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Traces of a shop with ten services, in which a bank sometimes refuses and a query is slow. */
final class Shop {

    private static final double MILLISECOND = 1e6;

    private final Random random;
    private final Map<String, List<Span>> spans = new LinkedHashMap<>();
    private ByteString traceId;

    Shop(long seed) {
        random = new Random(seed);
    }

    /** Customer requests, spread evenly over the time up to now. */
    static ExportTraceServiceRequest busy(int traces, long secondsBack) {
        Shop shop = new Shop(7);
        long now = System.currentTimeMillis() * 1_000_000 - 2_000_000_000;
        for (int i = traces - 1; i >= 0; i--) {
            long jitter = (long) (shop.random.nextDouble() * secondsBack * 1e9 / traces);
            long start = now - secondsBack * 1_000_000_000 / traces * i - jitter;
            switch (i % 5) {
                case 0 -> shop.checkout(start, i % 15 == 0, i % 10 == 0);
                case 1, 2 -> shop.product(start);
                case 3 -> shop.cart(start);
                default -> shop.search(start);
            }
        }
        return shop.request();
    }

    /** The generated spans, as applications send them. */
    ExportTraceServiceRequest request() {
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        spans.forEach((service, ofService) -> {
            ResourceSpans.Builder resource = request.addResourceSpansBuilder();
            resource.getResourceBuilder()
                    .addAttributes(text("service.name", service))
                    .addAttributes(text("service.version", "2.4." + service.length()))
                    .addAttributes(text("deployment.environment.name", "production"))
                    .addAttributes(text("k8s.pod.name", service + "-5d8f7c9b4-x2kqp"));
            resource.addScopeSpans(ScopeSpans.newBuilder().addAllSpans(ofService));
        });
        return request.build();
    }

    void checkout(long start, boolean refused, boolean slow) {
        double query = slow ? 420 + random.nextInt(300) : 9 + random.nextInt(8);
        double pay = refused ? 310 : 90 + random.nextInt(60);
        double whole = query + pay + 75;
        Made root = root("web", "POST /checkout", start, whole);
        root.with(text("http.request.method", "POST"), text("url.path", "/checkout"));
        root.with(number("http.response.status_code", refused ? 502 : 200));
        Made auth = root.call("auth", "Verify session", 2, 14);
        auth.call("sessions-db", "GET session", 4, 6).with(text("db.system.name", "redis"));
        Made stock = root.call("stock", "Reserve items", 18, query + 16);
        stock.call("stock-db", "SELECT items", 22, query)
                .with(
                        text("db.system.name", "postgresql"),
                        text(
                                "db.query.text",
                                "SELECT id, amount FROM items WHERE order_id = $1 FOR UPDATE"));
        stock.call("stock-db", "UPDATE items", 24 + query, 7)
                .with(text("db.system.name", "postgresql"));
        Made charge = root.call("payment", "Charge card", query + 38, pay);
        charge.with(text("payment.provider", "first-bank"));
        Made bank = charge.call("bank-gateway", "POST /v2/charges", query + 44, pay - 12);
        bank.with(number("http.response.status_code", refused ? 503 : 200));
        bank.with(text("url.full", "https://bank.example/v2/charges"));
        if (refused) {
            bank.fail("503 Service Unavailable", "the bank did not answer within 300 ms");
            charge.fail("card could not be charged", "no answer from first-bank");
            root.fail("payment failed", null);
        } else {
            root.call("mail", "Send receipt", query + pay + 42, 28);
        }
        root.finish();
    }

    void product(long start) {
        double whole = 18 + random.nextInt(60);
        Made root = root("web", "GET /products/{id}", start, whole);
        root.with(number("http.response.status_code", 200));
        Made catalog = root.call("catalog", "Find product", 3, whole - 6);
        // As usual, the database itself sends no spans.
        Made query = catalog.call("catalog", "SELECT products", 5, whole - 12);
        query.with(text("db.system.name", "postgresql"), text("db.namespace", "products"));
        query.span.setKind(SpanKind.SPAN_KIND_CLIENT);
        root.finish();
    }

    void cart(long start) {
        double whole = 9 + random.nextInt(20);
        Made root = root("web", "GET /cart", start, whole);
        root.call("cart", "Load cart", 2, whole - 4).call("sessions-db", "GET cart", 3, 3);
        root.finish();
    }

    void search(long start) {
        double whole = 70 + random.nextInt(240);
        Made root = root("mobile", "GET /search", start, whole);
        Made search = root.call("search", "Search products", 4, whole - 9);
        for (int shard = 0; shard < 4; shard++) {
            double time = (whole - 20) * (0.5 + random.nextDouble() / 2);
            search.call("search", "Read shard " + shard, 8, time).with(number("shard", shard));
        }
        root.finish();
    }

    /** A root span with a duration in milliseconds; the calls that follow belong to its trace. */
    Made root(String service, String name, long start, double millis) {
        traceId = id(16);
        Made root = new Made(service, null, name, start, start, millis);
        root.span.setKind(SpanKind.SPAN_KIND_SERVER);
        return root;
    }

    /** The id of the last root's trace, in hex. */
    String traceId() {
        return HexFormat.of().formatHex(traceId.toByteArray());
    }

    /** A span and its children. */
    final class Made {

        private final String service;
        private final long traceStart;
        private final Span.Builder span = Span.newBuilder();
        private final List<Made> calls = new ArrayList<>();

        private Made(
                String service,
                ByteString parent,
                String name,
                long traceStart,
                long start,
                double millis) {
            this.service = service;
            this.traceStart = traceStart;
            span.setTraceId(traceId).setSpanId(id(8)).setName(name);
            span.setStartTimeUnixNano(start);
            span.setEndTimeUnixNano(start + (long) (millis * MILLISECOND));
            span.setKind(SpanKind.SPAN_KIND_INTERNAL);
            if (parent != null) {
                span.setParentSpanId(parent);
            }
        }

        /** A child span, starting some milliseconds after the start of the trace. */
        Made call(String called, String name, double after, double millis) {
            long start = traceStart + (long) (after * MILLISECOND);
            Made call = new Made(called, span.getSpanId(), name, traceStart, start, millis);
            calls.add(call);
            return call;
        }

        /** A child span for an outgoing request. */
        Made request(String host) {
            Made request = call(service, "GET", 1, 3).with(text("server.address", host));
            request.span.setKind(SpanKind.SPAN_KIND_CLIENT);
            return request;
        }

        Made of(SpanKind kind) {
            span.setKind(kind);
            return this;
        }

        Made with(KeyValue... attributes) {
            span.addAllAttributes(List.of(attributes));
            return this;
        }

        void fail(String message, String exception) {
            span.setStatus(
                    Status.newBuilder()
                            .setCode(Status.StatusCode.STATUS_CODE_ERROR)
                            .setMessage(message));
            if (exception != null) {
                span.addEventsBuilder()
                        .setName("exception")
                        .setTimeUnixNano(span.getEndTimeUnixNano() - 300_000)
                        .addAttributes(text("exception.type", "java.net.http.HttpTimeoutException"))
                        .addAttributes(text("exception.message", exception));
            }
        }

        Made throwing(String type, String message, String stackTrace) {
            fail(message, null);
            span.addEventsBuilder()
                    .setName("exception")
                    .setTimeUnixNano(span.getEndTimeUnixNano())
                    .addAttributes(text("exception.type", type))
                    .addAttributes(text("exception.message", message))
                    .addAttributes(text("exception.stacktrace", stackTrace));
            return this;
        }

        /** Adds this span and its descendants to the request. */
        void finish() {
            spans.computeIfAbsent(service, name -> new ArrayList<>()).add(span.build());
            calls.forEach(Made::finish);
        }
    }

    static KeyValue text(String key, String value) {
        return KeyValue.newBuilder()
                .setKey(key)
                .setValue(AnyValue.newBuilder().setStringValue(value))
                .build();
    }

    static KeyValue number(String key, long value) {
        return KeyValue.newBuilder()
                .setKey(key)
                .setValue(AnyValue.newBuilder().setIntValue(value))
                .build();
    }

    private ByteString id(int bytes) {
        ByteBuffer id = ByteBuffer.allocate(bytes);
        while (id.hasRemaining()) {
            id.putLong(random.nextLong());
        }
        return ByteString.copyFrom(id.flip());
    }
}
