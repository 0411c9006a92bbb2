package io.tempo.integration.api;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.opentelemetry.proto.trace.v1.Status.StatusCode;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.testing.Traces;

import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Random requests of a shop, and the figures that the diagnosis must show for them. The spans come
 * in several waves, and half of the traces have spans in more than one.
 */
final class KnownTraffic {

    static final int WAVES = 3;
    static final int SECONDS = 600;

    private static final long SECOND = 1_000_000_000;
    private static final long MILLISECOND = 1_000_000;
    private static final List<String> CALLEES = List.of("cart", "stock", "search", "audit");

    /** So many bytes that do not compress make a block large enough to get an index. */
    private static final int PADDING_BYTES = 700;

    private final Random random;
    private final List<Request> requests = new ArrayList<>();

    /** A span. Its error is null without one, and "" where it is only passed on. */
    static final class Step {
        final List<Step> children = new ArrayList<>();
        Step parent;
        String service;
        String name;
        SpanKind kind;
        Span.Builder span;
        String error;
        int wave;
    }

    /** A trace, all of whose spans start in one second. */
    record Request(long second, String customer, String plan, List<Step> steps) {

        boolean hasFailed() {
            return steps.stream().anyMatch(step -> step.error != null && reachesTheEnd(step));
        }

        private static boolean reachesTheEnd(Step step) {
            return step.parent == null || step.kind == SpanKind.SPAN_KIND_CONSUMER;
        }

        Stream<Step> origins() {
            return steps.stream().filter(step -> step.error != null && !step.error.isEmpty());
        }

        boolean has(String service) {
            return steps.stream().anyMatch(step -> step.service.equals(service));
        }
    }

    /** A query, and the requests that it selects. */
    record Filter(String query, Predicate<Request> test) {}

    KnownTraffic(Random random, long firstSecond, int count) {
        this.random = random;
        for (int i = 0; i < count; i++) {
            requests.add(request(firstSecond + random.nextInt(SECONDS)));
        }
    }

    private Request request(long second) {
        // A few customers have most requests.
        String customer = "c" + (int) Math.pow(200, random.nextDouble());
        Request request =
                new Request(
                        second,
                        customer,
                        random.nextBoolean() ? "free" : "gold",
                        new ArrayList<>());
        Step root =
                add(
                        request,
                        null,
                        "web",
                        random.nextBoolean() ? "GET /cart" : "POST /order",
                        SpanKind.SPAN_KIND_SERVER);
        byte[] padding = new byte[PADDING_BYTES];
        random.nextBytes(padding);
        root.span
                .addAttributes(Traces.attribute("customer", customer))
                .addAttributes(Traces.attribute("plan", request.plan))
                .addAttributes(
                        Traces.attribute("cookie", Base64.getEncoder().encodeToString(padding)));
        if (random.nextInt(50) == 0) {
            // The real root is never sent.
            root.span.setParentSpanId(Traces.spanId(random.nextLong() | 1));
        }
        for (String callee : CALLEES) {
            if (random.nextInt(5) < 2) {
                Step client = add(request, root, "web", "GET " + callee, SpanKind.SPAN_KIND_CLIENT);
                // Two services share an address, and one call names none.
                if (!callee.equals("audit")) {
                    client.span.addAttributes(Traces.attribute("server.address", callee));
                }
                String service =
                        callee.equals("search") && random.nextInt(10) == 0 ? "finder" : callee;
                Step server = add(request, client, service, "serve", SpanKind.SPAN_KIND_SERVER);
                Step query = add(request, server, service, "SELECT", SpanKind.SPAN_KIND_CLIENT);
                query.span
                        .addAttributes(Traces.attribute("db.system", "postgresql"))
                        .addAttributes(Traces.attribute("db.namespace", service));
            }
        }
        if (random.nextInt(5) == 0) {
            Step producer = add(request, root, "web", "publish", SpanKind.SPAN_KIND_PRODUCER);
            add(request, producer, "mail", "consume", SpanKind.SPAN_KIND_CONSUMER);
        }
        plantError(request);
        divide(request);
        return request;
    }

    private Step add(Request request, Step parent, String service, String name, SpanKind kind) {
        Step step = new Step();
        step.parent = parent;
        step.service = service;
        step.name = name;
        step.kind = kind;
        step.span =
                Span.newBuilder()
                        .setName(name)
                        .setKind(kind)
                        .setSpanId(Traces.spanId(random.nextLong() | 1));
        if (parent == null) {
            byte[] id = new byte[16];
            random.nextBytes(id);
            long start = request.second * SECOND + (1 + random.nextInt(200)) * MILLISECOND;
            step.span
                    .setTraceId(ByteString.copyFrom(id))
                    .setStartTimeUnixNano(start)
                    .setEndTimeUnixNano(start + 400 * MILLISECOND);
        } else {
            Span.Builder above = parent.span;
            long start =
                    above.getStartTimeUnixNano()
                            + MILLISECOND
                                    * (1
                                            + (parent.parent == null
                                                    ? 60L * parent.children.size()
                                                    : 0));
            long length =
                    parent.parent == null
                            ? 50 * MILLISECOND
                            : (above.getEndTimeUnixNano() - start) / 2;
            step.span
                    .setTraceId(above.getTraceId())
                    .setParentSpanId(above.getSpanId())
                    .setStartTimeUnixNano(start)
                    .setEndTimeUnixNano(start + length);
            parent.children.add(step);
        }
        request.steps.add(step);
        return step;
    }

    /** One error is frequent, but seldom hits the plan gold; the others are rare. */
    private void plantError(Request request) {
        boolean isFrequent = random.nextInt(request.plan.equals("free") ? 5 : 300) == 0;
        if (!isFrequent && random.nextInt(100) != 0) {
            return;
        }
        List<Step> leaves = request.steps.stream().filter(step -> step.children.isEmpty()).toList();
        Step step = leaves.get(random.nextInt(leaves.size()));
        step.error =
                isFrequent
                        ? "deadlock"
                        : List.of("disk full", "no lock", "bad rule").get(random.nextInt(3));
        // The error fails the spans above it, up to one that reports success.
        boolean isHandled = step.service.equals("audit") || random.nextInt(4) == 0;
        while (step.parent != null && step.kind != SpanKind.SPAN_KIND_CONSUMER) {
            step = step.parent;
            if (isHandled && (step.parent == null || step.name.equals("GET audit"))) {
                step.span
                        .addAttributesBuilder()
                        .setKey("http.response.status_code")
                        .getValueBuilder()
                        .setIntValue(200);
                return;
            }
            step.error = "";
        }
    }

    /** Of a split trace, each service sends in a wave of its own; now and then, a span does. */
    private void divide(Request request) {
        int usual = random.nextInt(WAVES);
        boolean isSplit = random.nextInt(4) != 0;
        Map<String, Integer> waves = new HashMap<>();
        for (Step step : request.steps) {
            step.wave =
                    !isSplit
                            ? usual
                            : random.nextInt(10) == 0
                                    ? random.nextInt(WAVES)
                                    : waves.computeIfAbsent(
                                            step.service, _ -> random.nextInt(WAVES));
        }
    }

    /** The OTLP request with the spans of one wave. */
    byte[] wave(int number) {
        TracesData.Builder data = TracesData.newBuilder();
        Map<String, ScopeSpans.Builder> scopes = new HashMap<>();
        for (Step step : requests.stream().flatMap(one -> one.steps.stream()).toList()) {
            if (step.error != null) {
                step.span
                        .getStatusBuilder()
                        .setCode(StatusCode.STATUS_CODE_ERROR)
                        .setMessage(step.error);
            }
            if (step.wave == number) {
                scopes.computeIfAbsent(
                                step.service,
                                name -> {
                                    ResourceSpans.Builder resource = data.addResourceSpansBuilder();
                                    resource.getResourceBuilder()
                                            .addAttributes(Traces.attribute("service.name", name));
                                    return resource.addScopeSpansBuilder();
                                })
                        .addSpans(step.span);
            }
        }
        return data.build().toByteArray();
    }

    /** A filter of any kind: none, a rare or a frequent value, or one that relates spans. */
    Filter anyFilter() {
        Request example = requests.get(random.nextInt(requests.size()));
        String service = CALLEES.get(random.nextInt(CALLEES.size()));
        String ofService = "{ resource.service.name = `" + service + "` }";
        String ofPlan = "{ span.plan = `" + example.plan + "` }";
        Predicate<Request> both = one -> one.plan.equals(example.plan) && one.has(service);
        return switch (random.nextInt(7)) {
            case 0 -> new Filter("", _ -> true);
            case 1 -> new Filter(ofService, one -> one.has(service));
            case 2 -> new Filter(ofPlan, one -> one.plan.equals(example.plan));
            case 3 -> new Filter(ofPlan + " && " + ofService, both);
            case 4 -> new Filter(ofPlan + " >> " + ofService, both);
            case 5 -> new Filter("{ status = error }", one -> one.origins().findAny().isPresent());
            default ->
                    new Filter(
                            "{ resource.service.name = `web` && span.customer = `"
                                    + example.customer
                                    + "` }",
                            one -> one.customer.equals(example.customer));
        };
    }

    /** The requests of a filter from one second to another. */
    List<Request> select(Filter filter, long start, long end) {
        return requests.stream()
                .filter(one -> one.second >= start && one.second <= end)
                .filter(filter.test)
                .toList();
    }

    /** The totals of {@code /api/requests}. */
    static Map<String, Long> totals(List<Request> requests) {
        return Map.of(
                "requests", (long) requests.size(),
                "failedRequests", requests.stream().filter(Request::hasFailed).count(),
                "requestsWithErrors",
                        requests.stream()
                                .filter(one -> one.origins().findAny().isPresent())
                                .count());
    }

    /** For each group of errors, its requests and those that failed. */
    static Map<String, Long> errors(List<Request> requests) {
        Map<String, Long> figures = new TreeMap<>();
        for (Request request : requests) {
            request.origins()
                    .forEach(origin ->
                            count(
                                    figures,
                                    String.join(" ", origin.service, origin.name, origin.error),
                                    request.hasFailed()));
        }
        return figures;
    }

    /** For each arrow of the map, its calls and those that failed. */
    static Map<String, Long> calls(List<Request> requests) {
        Map<String, Long> figures = new TreeMap<>();
        for (Step step : requests.stream().flatMap(one -> one.steps.stream()).toList()) {
            if (step.parent != null && !step.parent.service.equals(step.service)) {
                count(figures, "service:web service:" + step.service, step.error != null);
            } else if (step.name.equals("SELECT")) {
                count(
                        figures,
                        "service:%s database:postgresql %1$s".formatted(step.service),
                        step.error != null);
            }
        }
        return figures;
    }

    private static void count(Map<String, Long> figures, String name, boolean hasFailed) {
        figures.merge(name, 1L, Long::sum);
        figures.merge(name + " failed", hasFailed ? 1L : 0, Long::sum);
    }
}
