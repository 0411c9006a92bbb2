package io.tempo.browser;

import static io.tempo.browser.Shop.text;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;

/**
 * Requests of three customers in two environments, with what is true of each. In production, a bank
 * fails for two minutes, and some retries succeed. Staging has the same error a few times.
 */
final class RandomOutage {

    /** They differ only at their ends. */
    static final List<String> CUSTOMERS =
            List.of(
                    "org_01HZX3K9V2M4N6P8Q0R2S4T6A1",
                    "org_01HZX3K9V2M4N6P8Q0R2S4T6B2",
                    "org_01HZX3K9V2M4N6P8Q0R2S4T6C3");

    private static final int SECONDS = 1500;

    /** A request, with the number of its failed calls. The second failure fails it. */
    record Request(String id, boolean isProduction, String customer, String route, int errors) {
        boolean hasFailed() {
            return errors == 2;
        }
    }

    private final Random random;
    private final List<Request> requests = new ArrayList<>();
    private final ExportTraceServiceRequest.Builder spans = ExportTraceServiceRequest.newBuilder();

    RandomOutage(long seed, long lastSecond) {
        random = new Random(seed);
        for (boolean isProduction : List.of(true, false)) {
            Shop shop = new Shop(random.nextLong());
            for (int age = SECONDS; age > 0; age -= isProduction ? 3 : 20) {
                boolean isHit = isProduction ? age > 480 && age <= 600 : age == 540;
                add(
                        shop,
                        isProduction,
                        lastSecond - age,
                        !isHit ? 0 : random.nextInt(4) == 0 ? 1 : 2);
            }
            for (ResourceSpans resource : shop.request().getResourceSpansList()) {
                spans.addResourceSpansBuilder()
                        .mergeFrom(resource)
                        .getResourceBuilder()
                        .setAttributes(
                                2,
                                text(
                                        "deployment.environment.name",
                                        isProduction ? "production" : "staging"));
            }
        }
    }

    private void add(Shop shop, boolean isProduction, long second, int errors) {
        String customer = CUSTOMERS.get(random.nextInt(CUSTOMERS.size()));
        String route = random.nextBoolean() ? "POST /orders" : "POST /refunds";
        Shop.Made root = shop.root("web", route, second * 1_000_000_000, 100);
        root.with(text("customer.id", customer));
        for (int attempt = 0; attempt <= Math.min(1, errors); attempt++) {
            Shop.Made call =
                    root.call("web", "POST", 1 + 50 * attempt, 48).of(SpanKind.SPAN_KIND_CLIENT);
            call.with(text("server.address", "bank.example"));
            if (attempt < errors) {
                call.fail("connection refused", null);
            }
        }
        if (errors == 2) {
            root.fail("", null);
        }
        root.finish();
        requests.add(new Request(shop.traceId(), isProduction, customer, route, errors));
    }

    ExportTraceServiceRequest spans() {
        return spans.build();
    }

    /** The trace ids of some requests in production. */
    List<String> inProduction(Predicate<Request> wanted) {
        return requests.stream()
                .filter(wanted.and(Request::isProduction))
                .map(Request::id)
                .toList();
    }
}
