package io.tempo.benchmarks;

import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.tempo.benchmarks.MarketplaceGroundTruth.Sum;
import io.tempo.core.load.SpanWriter;
import io.tempo.core.otlp.ProtoWriter;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The traffic of 40 gRPC services in 1,200 pods, each of which exports every five seconds. One
 * request in ten is a checkout, which goes on through a queue up to 40 seconds later.
 *
 * <p>One request in 100 fails in "search", and one in 100,000 in "ledger". During an incident,
 * "fraud" fails for one city, and one version of "pricing" has slow queries. {@link
 * MarketplaceFaultOptions} add to that. Not thread-safe.
 */
final class MarketplaceTraffic {

    /** One of 20,000 merchants, whose spans the ground truth records individually. */
    static final String MERCHANT = "m-417";

    /** A service that is in two of five traces, and is slow during an incident. */
    static final String SERVICE = "pricing";

    /** The longest time between the exports of a pod that has fallen behind. */
    static final int BACKLOG_SECONDS = 30;

    /** How many calls of {@link #advance} make a second. */
    static final int TICKS_PER_SECOND = 10;

    /**
     * The zone whose pods of "auth" fall behind in a backlog; those of the other zones fail in an
     * outage.
     */
    private static final String LATE_ZONE = "zone-2";

    private static final int PODS = 30;

    private static final int EXPORT_TICKS = 50;
    private static final int SPANS_PER_EXPORT = 2_000;
    private static final long MILLISECOND = 1_000_000;
    private static final String SLOW_VERSION = "7.2.0";
    private static final List<String> SYLLABLES =
            List.of("ko", "li", "mu", "no", "pi", "ru", "so", "ti", "vu", "zo");
    private static final String[] SERVICES =
            "profile wishlist reviews ratings delivery couriers maps chat support refunds loyalty offers banners media stock returns invoices payouts reports exports alerts devices consent geo menus slots tips gifts"
                    .split(" ", -1);

    private final SplittableRandom random = new SplittableRandom(6);
    private final Map<String, List<Pod>> pods = new HashMap<>();
    private final List<Pod> allPods = new ArrayList<>();
    private final List<Operation> others = new ArrayList<>();
    private final Map<Long, List<LongConsumer>> queue = new HashMap<>();
    private final Operation checkout;
    private final Operation find;
    private final Operation render;
    private final Map<MarketplaceFilter, MarketplaceGroundTruth> truths =
            new EnumMap<>(MarketplaceFilter.class);
    private final MarketplaceGroundTruth truth;
    private final MarketplaceFaultOptions troubles;
    private final long firstSecond;
    private final int rate;
    private final LongPredicate isIncident;
    private final boolean isMiniature;
    private long tick;
    private long summedRates;
    private long requests;
    private long spans;

    private final class Pod {
        final String service;
        final String name;
        final String version;
        final String zone;
        final String address = "100.64." + allPods.size() / 250 + "." + allPods.size() % 250;
        final ProtoWriter resource = new ProtoWriter(256);
        final ProtoWriter unsent = new ProtoWriter(256);
        int unsentSpans;

        Pod(String service, int number) {
            this.service = service;
            this.name = service + "-" + Long.toHexString(random.nextLong() >>> 12);
            this.version =
                    service.equals("pricing") && number < 10
                            ? SLOW_VERSION
                            : "7.1." + service.length();
            this.zone = "zone-" + number % 3;
            new SpanWriter(resource, 1)
                    .text("service.name", service)
                    .text("service.version", version)
                    .text("deployment.environment", "prod")
                    .text("k8s.pod.name", name)
                    .text("k8s.node.name", "node-" + random.nextInt(150))
                    .text("cloud.availability_zone", zone)
                    .text("team", "team-" + service.charAt(0))
                    .text("telemetry.sdk.language", "go");
        }
    }

    private record Operation(
            String service, String method, List<String> statements, List<Operation> calls) {}

    /**
     * Traffic that begins at a time.
     *
     * @param rate spans a second
     * @param isIncident whether there is one, by the seconds since the beginning
     */
    MarketplaceTraffic(
            long firstSecond,
            int rate,
            MarketplaceFaultOptions troubles,
            LongPredicate isIncident) {
        this(firstSecond, rate, troubles, isIncident, false);
    }

    /**
     * Traffic that may be a miniature, in which a thousand traces have all the rare cases: failures
     * in "ledger", requests of {@link #MERCHANT}, and long waits in the queue. Its rate doubles in
     * an incident.
     */
    MarketplaceTraffic(
            long firstSecond,
            int rate,
            MarketplaceFaultOptions troubles,
            LongPredicate isIncident,
            boolean isMiniature) {
        this.isMiniature = isMiniature;
        this.troubles = troubles;
        this.firstSecond = firstSecond;
        this.rate = rate;
        this.isIncident = isIncident;
        for (MarketplaceFilter filter : MarketplaceFilter.values()) {
            truths.put(filter, new MarketplaceGroundTruth(firstSecond));
        }
        this.truth = truths.get(MarketplaceFilter.NONE);
        Operation auth = operation("auth", "Verify");
        Operation price = operation("pricing", "Quote", operation("tax", "Rate"));
        checkout =
                operation(
                        "checkout",
                        "Place",
                        auth,
                        price,
                        operation("fraud", "Score"),
                        operation("payment", "Charge", operation("ledger", "Book")));
        find = operation("catalog", "Find", auth, operation("search", "Query"), price);
        render = operation("templates", "Render");
        for (String method : List.of("Get", "List", "Update", "Delete")) {
            for (int i = 0; i < SERVICES.length; i++) {
                others.add(
                        operation(
                                SERVICES[i],
                                method,
                                auth,
                                operation(SERVICES[(i + 5) % SERVICES.length], "Lookup")));
            }
        }
    }

    private static Operation operation(String service, String method, Operation... calls) {
        String table = service + "_" + method.toLowerCase(Locale.ROOT);
        List<String> statements =
                IntStream.range(0, 40)
                        .mapToObj(i ->
                                "SELECT id, state, amount_%d, updated_at FROM %s WHERE merchant_id = ? AND shard = ? ORDER BY updated_at DESC LIMIT ?"
                                        .formatted(i, table))
                        .toList();
        return new Operation(service, method, statements, List.of(calls));
    }

    private Pod podOf(String service) {
        List<Pod> running = pods.computeIfAbsent(service, _ -> new ArrayList<>());
        while (running.size() < PODS) {
            running.add(new Pod(service, running.size()));
            allPods.add(running.getLast());
        }
        return running.get(random.nextInt(PODS));
    }

    /**
     * With a filter it has only the roots and calls of the matching traces, and matching entries.
     */
    MarketplaceGroundTruth truth(MarketplaceFilter filter) {
        return truths.get(filter);
    }

    boolean hasIncidentAt(long unixSeconds) {
        return isIncident.test(unixSeconds - firstSecond);
    }

    boolean hasBacklog() {
        return troubles.backlog;
    }

    /** The number of traces so far. */
    long traces() {
        return requests;
    }

    /** Makes the next tenth of a second; returns what the pods whose turn it is export then. */
    List<FleetTraffic.Request> advance() {
        long now = nanos();
        queue.getOrDefault(tick, List.of()).forEach(consumer -> consumer.accept(now));
        queue.remove(tick);
        summedRates += isMiniature && isIncident.test(tick / TICKS_PER_SECOND) ? 2L * rate : rate;
        while (spans < summedRates / TICKS_PER_SECOND) {
            new Trace().write(now + 1 + random.nextLong(99 * MILLISECOND));
        }
        long second = tick / TICKS_PER_SECOND;
        boolean isBehind =
                troubles.backlog
                        && isIncident.test(second)
                        && tick % (BACKLOG_SECONDS * TICKS_PER_SECOND) >= EXPORT_TICKS;
        return export((int) (tick++ % EXPORT_TICKS), EXPORT_TICKS, isBehind);
    }

    /** Exports what is left in all pods. */
    List<FleetTraffic.Request> finish() {
        return export(0, 1, false);
    }

    private long nanos() {
        return (firstSecond * TICKS_PER_SECOND + tick) * (1000 * MILLISECOND / TICKS_PER_SECOND);
    }

    private List<FleetTraffic.Request> export(int firstPod, int stride, boolean isBehind) {
        List<FleetTraffic.Request> exports = new ArrayList<>();
        ProtoWriter body = new ProtoWriter(1 << 20);
        int count = 0;
        for (int i = firstPod; i < allPods.size(); i += stride) {
            Pod pod = allPods.get(i);
            boolean waits = isBehind && pod.service.equals("auth") && pod.zone.equals(LATE_ZONE);
            if (pod.unsentSpans > 0 && !waits) {
                int resourceSpans = body.begin(1);
                body.bytes(1, pod.resource.toByteArray());
                body.bytes(2, pod.unsent.toByteArray());
                body.end(resourceSpans);
                count += pod.unsentSpans;
                pod.unsentSpans = 0;
                pod.unsent.clear();
            }
            if (count > (i + stride < allPods.size() ? SPANS_PER_EXPORT : 0)) {
                // A second later, so that the spans have ended.
                exports.add(
                        new FleetTraffic.Request(
                                body.toByteArray(), count, nanos() + 1000 * MILLISECOND));
                body.clear();
                count = 0;
            }
        }
        return exports;
    }

    /** Below the bound, and small far more often than large. */
    private int skewed(int bound) {
        return (int) Math.pow(bound + 1, random.nextDouble()) - 1;
    }

    private long nanosAround(double millis) {
        return (long) (millis * MILLISECOND * Math.exp(random.nextGaussian() / 2));
    }

    /** One request. Its calls follow each other, so one clock serves all its spans. */
    private final class Trace {
        private final byte[] id = new byte[16];
        private final String merchant =
                isMiniature && requests % 15 == 0 ? MERCHANT : "m-" + skewed(20_000);
        private final String city = "city-" + skewed(800);
        private final String requestId = new UUID(random.nextLong(), random.nextLong()).toString();
        private final String order = "o-" + (10_000_000 + ++requests);
        private final boolean inIncident = isIncident.test(tick / TICKS_PER_SECOND);
        private final Set<MarketplaceFilter> filters = EnumSet.noneOf(MarketplaceFilter.class);

        /** Counts to add to the ground truth of each filter, once the trace's filters are known. */
        private final List<Consumer<MarketplaceGroundTruth>> counts = new ArrayList<>();

        private String failsIn = "";
        private boolean failed;
        private long now;

        void write(long start) {
            random.nextBytes(id);
            long spansBefore = spans;
            Operation operation = choose();
            Pod ingress = podOf("ingress");
            long root = random.nextLong() | 1;
            now = start;
            call(ingress, root, operation);
            String route =
                    "/" + operation.service + "/" + operation.method.toLowerCase(Locale.ROOT);
            boolean varies = troubles.names > 0 && operation.service.equals("catalog");
            span(
                    ingress,
                    SpanKind.SPAN_KIND_SERVER,
                    "POST " + route + (varies ? "/" + product() : ""),
                    start,
                    span ->
                            span.ids(id, root, 0)
                                    .text("http.method", "POST")
                                    .text(
                                            "http.url",
                                            "https://market.example.com"
                                                    + route
                                                    + "?m="
                                                    + merchant
                                                    + "&cursor="
                                                    + random.nextInt(1_000_000_000))
                                    .text("http.status_code", failed ? "500" : "200")
                                    .text("guid:x-request-id", requestId)
                                    .text(
                                            "upstream_cluster",
                                            "outbound|9090||" + operation.service + ".market.svc")
                                    .text("user_agent", "Market/5." + skewed(60) + " (Android)")
                                    .text("geo.city", city)
                                    .integer("response_size", skewed(200_000)));
            if (troubles.names == 0) {
                truth.add(Sum.ROOTS_BY_NAME, "POST " + route, start, 1);
            }
            count(Sum.ROOTS_BY_OUTCOME, failed ? "failed" : "ok", start);
            String hex = HexFormat.of().formatHex(id);
            if (failed) {
                count(Sum.FAILED_ROOTS_BY_CAUSE, failsIn, start);
                if (failsIn.equals("ledger")) {
                    truth.addFailedBooking(start, hex);
                }
            } else if (operation.service.equals("checkout")) {
                truth.addOrder(
                        start,
                        new MarketplaceGroundTruth.Order(
                                hex, order, requestId, (int) (spans - spansBefore)));
                int wait = isMiniature ? 300 + skewed(100) : 5 + skewed(400);
                queue.computeIfAbsent(tick + wait, _ -> new ArrayList<>())
                        .add(due -> consume(root, due));
            }
            addCounts();
        }

        private String product() {
            String number = String.valueOf(random.nextInt(troubles.names));
            return troubles.words
                    ? number.chars()
                            .mapToObj(digit -> SYLLABLES.get(digit - '0'))
                            .collect(Collectors.joining())
                    : number;
        }

        private void count(Sum sum, String label, long start) {
            counts.add(of -> of.add(sum, label, start, 1));
        }

        private void addCounts() {
            filters.forEach(filter -> counts.forEach(count -> count.accept(truths.get(filter))));
            counts.clear();
        }

        private Operation choose() {
            int percent = random.nextInt(100);
            if (isMiniature ? requests % 50 == 25 : requests % 100_000 == 50_000) {
                failsIn = "ledger";
                return checkout;
            } else if (percent < 30) {
                failsIn = percent == 0 ? "search" : "";
                return find;
            } else if (percent < 40) {
                failsIn = inIncident && city.equals("city-7") ? "fraud" : "";
                return checkout;
            }
            return others.get(skewed(others.size()));
        }

        private void consume(long root, long start) {
            Pod mailer = podOf("mailer");
            long consumer = random.nextLong() | 1;
            now = start;
            countCall("ingress", mailer, start);
            call(mailer, consumer, render);
            now += nanosAround(20);
            span(
                    mailer,
                    SpanKind.SPAN_KIND_CONSUMER,
                    "process orders",
                    start,
                    span ->
                            span.ids(id, consumer, root)
                                    .text("messaging.system", "kafka")
                                    .text("messaging.destination.name", "orders")
                                    .text("order.id", order));
            addCounts();
        }

        /** Writes a client span, the server span below it, and all that the server does. */
        private void call(Pod caller, long parent, Operation operation) {
            Pod callee = podOf(operation.service);
            long client = random.nextLong() | 1;
            long server = random.nextLong() | 1;
            long sent = now + MILLISECOND / 10;
            long received = sent + MILLISECOND / 5;
            now = received + nanosAround(0.5);
            for (int left = random.nextInt(1, 3); left > 0; left--) {
                query(callee, server, operation);
            }
            for (Operation next : operation.calls) {
                if (!failed) {
                    call(callee, server, next);
                }
            }
            if (troubles.outage
                    && inIncident
                    && callee.service.equals("auth")
                    && !callee.zone.equals(LATE_ZONE)
                    && random.nextInt(4) > 0) {
                failsIn = "auth";
            }
            failed |= failsIn.equals(operation.service);
            now += nanosAround(1);
            String name = "market." + operation.service + ".v1.Service/" + operation.method;
            span(
                    callee,
                    SpanKind.SPAN_KIND_SERVER,
                    name,
                    received,
                    span ->
                            serve(
                                    rpc(span.ids(id, server, client), operation, callee),
                                    callee,
                                    received));
            now += MILLISECOND / 5;
            span(
                    caller,
                    SpanKind.SPAN_KIND_CLIENT,
                    name,
                    sent,
                    span ->
                            rpc(span.ids(id, client, parent), operation, callee)
                                    .text("net.peer.name", operation.service + ".market.svc"));
            countCall(caller.service, callee, received);
            if (caller.service.equals("checkout")) {
                truth.add(Sum.CALLED_BY_CHECKOUT, callee.service, received, 1);
            }
        }

        private void countCall(String caller, Pod callee, long received) {
            String edge = "service:" + caller + " service:" + callee.service;
            count(Sum.CALLS_BY_EDGE, edge, received);
            if (failed) {
                count(Sum.FAILED_CALLS_BY_EDGE, edge, received);
            }
        }

        private SpanWriter rpc(SpanWriter span, Operation operation, Pod callee) {
            return span.text("rpc.system", "grpc")
                    .text("rpc.service", "market." + operation.service + ".v1.Service")
                    .text("rpc.method", operation.method)
                    .text("net.sock.peer.addr", callee.address)
                    .text("request_id", requestId)
                    .integer("rpc.grpc.status_code", failed ? 13 : 0);
        }

        private void serve(SpanWriter span, Pod pod, long start) {
            span.text("geo.city", city);
            if (pod.service.equals("checkout")) {
                double total = Math.round(nanosAround(40) / 1e4) / 100.0;
                span.text("order.id", order).decimal("cart.total", total);
                truth.add(Sum.CART_TOTAL_BY_ZONE, pod.zone, start, total);
            }
            if (failsIn.equals(pod.service)) {
                String type = "*" + failsIn + ".Error";
                String state = failsIn.equals("ledger") ? "out of balance" : "not available";
                span.exception(
                        now, type, "message", "shard " + random.nextInt(900) + " is " + state);
                truth.add(Sum.EXCEPTIONS_BY_TYPE, type, start, 1);
            }
        }

        private void query(Pod pod, long parent, Operation operation) {
            long start = now;
            now += nanosAround(inIncident && pod.version.equals(SLOW_VERSION) ? 45 : 3);
            boolean isMysql = pod.service.length() % 3 != 1 || pod.service.equals("pricing");
            String statement = operation.statements.get(skewed(40));
            span(
                    pod,
                    SpanKind.SPAN_KIND_CLIENT,
                    "SELECT " + pod.service,
                    start,
                    span ->
                            span.ids(id, random.nextLong() | 1, parent)
                                    .text("db.system", isMysql ? "mysql" : "redis")
                                    .text("db.statement", statement)
                                    .text("net.peer.name", pod.service + "-db.internal")
                                    .integer("db.rows_affected", skewed(5_000))
                                    .flag("cache.hit", random.nextBoolean()));
            if (isMysql && now - start > 30 * MILLISECOND) {
                truth.add(Sum.SLOW_QUERIES_BY_STATEMENT, statement, start, 1);
            }
        }

        /** Writes a span that ends now. */
        private void span(
                Pod pod, SpanKind kind, String name, long start, Consumer<SpanWriter> fields) {
            int mark = pod.unsent.begin(2);
            SpanWriter span = new SpanWriter(pod.unsent, Span.ATTRIBUTES_FIELD_NUMBER);
            fields.accept(
                    span.operation(name, kind).times(start, now).text("merchant.id", merchant));
            if (failed) {
                span.fail("");
            }
            pod.unsent.end(mark);
            pod.unsentSpans++;
            spans++;
            truth.add(Sum.SPANS, "", start, 1);
            for (MarketplaceFilter filter : truths.keySet()) {
                if (filter.matches(pod.service, merchant)) {
                    filters.add(filter);
                    if (kind != SpanKind.SPAN_KIND_CLIENT) {
                        truths.get(filter).add(Sum.ENTRIES, "", start, 1);
                    }
                }
            }
            if (kind == SpanKind.SPAN_KIND_SERVER) {
                truth.add(Sum.SERVERS_BY_SERVICE, pod.service, start, 1);
                if (failed) {
                    truth.add(Sum.FAILED_SERVERS_BY_POD, pod.name, start, 1);
                }
            }
            if (pod.service.equals("pricing")) {
                truth.add(Sum.PRICING_SECONDS_BY_VERSION, pod.version, start, (now - start) / 1e9);
            }
            if (merchant.equals(MERCHANT)) {
                truth.addOfMerchant(pod.service, start, now);
            }
        }
    }
}
