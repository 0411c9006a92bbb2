package io.tempo.app.demo;

import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_CLIENT;
import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_CONSUMER;
import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_INTERNAL;
import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_PRODUCER;
import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_SERVER;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.tempo.app.demo.DemoSpanRecorder.Operation;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;

/**
 * Simulates the traces of an online shop with eleven services. They contain these faults and
 * features:
 *
 * <ul>
 *   <li>orders with {@code qty=0}, all of one tenant, violate a database constraint;
 *   <li>the bank times out now and then, and for most payments during {@link #OUTAGE_AGO an
 *       outage};
 *   <li>the query for the stock of product 7 is slow;
 *   <li>a {@link #RELEASE_AGO new version} of the cart queries the price of each item by itself;
 *   <li>an assistant calls a language model and a tool.
 * </ul>
 *
 * <p>Two errors are harmless: most coupons are not found, and a read of the catalog's cache
 * sometimes times out and succeeds when it is retried.
 *
 * <p>The same seed and times give the same spans. Not thread-safe.
 */
public final class DemoShop {

    /** The bank's outage of eight minutes began this long before the shop was created. */
    static final Duration OUTAGE_AGO = Duration.ofMinutes(25);

    /** The rollout of the cart's new version began this long before the shop was created. */
    static final Duration RELEASE_AGO = Duration.ofMinutes(12);

    /** How long both versions of the cart serve requests. */
    private static final Duration ROLLOUT = Duration.ofMinutes(3);

    private static final List<String> TENANTS = List.of("acme", "globex", "initech", "umbrella");
    private static final String FAULTY_TENANT = "globex";
    private static final Duration OUTAGE = Duration.ofMinutes(8);
    private static final double REQUESTS_PER_SECOND = 2;
    private static final int SLOW_PRODUCT = 7;
    private static final List<String> SEARCHES =
            List.of("kettle", "desk+lamp", "rain+jacket", "headphones");

    private final Random random;
    private final DemoSpanRecorder recorder;
    private final Instant outage;
    private final Instant release;

    /** The tenant of the request that is being recorded. */
    private String tenant = "";

    /** Creates a shop whose outage and release happened shortly before {@code now}. */
    public DemoShop(long seed, Instant now) {
        random = new Random(seed);
        recorder = new DemoSpanRecorder(random);
        outage = now.minus(OUTAGE_AGO);
        release = now.minus(RELEASE_AGO);
    }

    /**
     * Returns the complete traces of the requests that begin in a period: two per second on
     * average.
     */
    public ExportTraceServiceRequest traffic(Instant from, Instant to) {
        for (Instant at = next(from); at.isBefore(to); at = next(at)) {
            int kind = random.nextInt(100);
            int product = 1 + random.nextInt(12);
            tenant = TENANTS.get(random.nextInt(TENANTS.size()));
            if (kind < 45) {
                product(at, product);
            } else if (kind < 62) {
                search(at);
            } else if (kind < 76) {
                cart(at);
            } else if (kind < 96) {
                checkout(at, product);
            } else {
                assistant(at);
            }
        }
        return recorder.export();
    }

    private Instant next(Instant last) {
        return last.plusNanos((long) (random.nextExponential() / REQUESTS_PER_SECOND * 1e9));
    }

    private void product(Instant at, int product) {
        String path = "/products/" + product;
        request(
                at,
                "GET",
                "/products/{id}",
                path,
                page ->
                        call(page, "catalog", "GET", "/products/{id}", path, this::readProduct)
                                && stock(page, product));
    }

    private boolean readProduct(Operation catalog) {
        if (random.nextInt(100) < 2) {
            catalog.child(
                    SPAN_KIND_CLIENT,
                    "GET",
                    read ->
                            redisCommand(read, "GET")
                                    .exactly(50)
                                    .exception(
                                            "io.lettuce.core.RedisCommandTimeoutException",
                                            "Command timed out after 50 millisecond(s)",
                                            DemoStackTraces.CACHE_TIMEOUT));
        }
        return redis(catalog, "GET")
                && query(
                        catalog,
                        "catalog",
                        "SELECT products",
                        "SELECT name, price, description FROM products WHERE id = ?",
                        4);
    }

    private boolean stock(Operation caller, int product) {
        return call(
                caller,
                "inventory",
                "GET",
                "/stock/{id}",
                "/stock/" + product,
                inventory ->
                        query(
                                inventory,
                                "inventory",
                                "SELECT stock_movements",
                                "SELECT sum(amount) FROM stock_movements WHERE product_id = ?",
                                product == SLOW_PRODUCT ? 620 : 7));
    }

    private void search(Instant at) {
        String target = "/search?q=" + SEARCHES.get(random.nextInt(SEARCHES.size()));
        request(
                at,
                "GET",
                "/search",
                target,
                page -> call(page, "search", "GET", "/search", target, DemoShop::readShards));
    }

    private static boolean readShards(Operation search) {
        List<Operation> reads = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            int shard = i;
            reads.add(
                    search.fork(
                            "search",
                            SPAN_KIND_INTERNAL,
                            "read shard",
                            read -> read.with("shard", shard).work(45)));
        }
        reads.forEach(search::join);
        return search.child(SPAN_KIND_INTERNAL, "rank results", rank -> rank.work(9));
    }

    private void cart(Instant at) {
        boolean isNew =
                at.isAfter(release) && (at.isAfter(release.plus(ROLLOUT)) || random.nextBoolean());
        recorder.useVersion("cart", isNew ? "2.5.0" : "2.4.4");
        request(
                at,
                "GET",
                "/cart",
                "/cart",
                page ->
                        session(page)
                                && call(
                                        page,
                                        "cart",
                                        "GET",
                                        "/cart",
                                        "/cart",
                                        cart -> redis(cart, "HGETALL") && prices(cart, isNew)));
    }

    private boolean prices(Operation cart, boolean oneByOne) {
        String text =
                "SELECT cents FROM prices WHERE product_id " + (oneByOne ? "= ?" : "= ANY(?)");
        for (int left = oneByOne ? 20 + random.nextInt(11) : 1; left > 0; left--) {
            query(cart, "cart", "SELECT prices", text, 6);
        }
        return true;
    }

    private static boolean session(Operation page) {
        return call(page, "auth", "GET", "/session", "/session", auth -> redis(auth, "GET"));
    }

    private void checkout(Instant at, int product) {
        boolean isEmpty = tenant.equals(FAULTY_TENANT) && random.nextInt(100) < 24;
        int quantity = isEmpty ? 0 : 1 + random.nextInt(3);
        boolean inOutage = at.isAfter(outage) && at.isBefore(outage.plus(OUTAGE));
        boolean bankAnswers = random.nextInt(100) >= (inOutage ? 80 : 3);
        String parameters = "?qty=" + quantity;
        request(
                at,
                "POST",
                "/checkout",
                "/checkout" + parameters,
                page -> {
                    int user = random.nextInt(100) * TENANTS.size() + TENANTS.indexOf(tenant);
                    page.with("user.id", "customer-" + user).with("product.id", product);
                    return session(page)
                            && call(
                                    page,
                                    "orders",
                                    "POST",
                                    "/orders",
                                    "/orders" + parameters,
                                    orders ->
                                            stock(orders, product)
                                                    && coupon(orders)
                                                    && insertOrder(orders, quantity)
                                                    && call(
                                                            orders,
                                                            "payment",
                                                            "POST",
                                                            "/payments",
                                                            "/payments",
                                                            payment -> charge(payment, bankAnswers))
                                                    && publish(orders));
                });
    }

    /** Half of the orders name a coupon. An order goes on without one that does not exist. */
    private boolean coupon(Operation orders) {
        if (random.nextBoolean()) {
            boolean exists = random.nextInt(100) < 30;
            String url = "https://coupons.example/v1/coupons/" + (1000 + random.nextInt(9000));
            orders.child(
                    SPAN_KIND_CLIENT,
                    "GET",
                    get -> {
                        get.with("http.request.method", "GET")
                                .with("url.full", url)
                                .with("server.address", "coupons.example")
                                .with("http.response.status_code", exists ? 200 : 404)
                                .work(12);
                        if (!exists) {
                            get.with("error.type", "404").fail("");
                        }
                    });
        }
        return true;
    }

    private static boolean insertOrder(Operation orders, int quantity) {
        return orders.child(
                SPAN_KIND_CLIENT,
                "INSERT order_lines",
                insert -> {
                    sql(
                                    insert,
                                    "orders",
                                    "INSERT INTO order_lines (order_id, product_id, qty) VALUES (?,"
                                            + " ?, ?)")
                            .work(6);
                    if (quantity == 0) {
                        insert.exception(
                                "java.sql.SQLIntegrityConstraintViolationException",
                                "Check constraint violation: order_lines_qty_positive (qty > 0)",
                                DemoStackTraces.VIOLATED_CONSTRAINT);
                    }
                });
    }

    private static boolean charge(Operation payment, boolean bankAnswers) {
        return payment.child(
                SPAN_KIND_CLIENT,
                "POST",
                bank -> {
                    bank.with("http.request.method", "POST")
                            .with("url.full", "https://bank.example/v2/charges")
                            .with("server.address", "bank.example")
                            .with("peer.service", "bank");
                    if (bankAnswers) {
                        bank.work(130).with("http.response.status_code", 201);
                    } else {
                        bank.exactly(400)
                                .event("retry")
                                .exactly(400)
                                .exception(
                                        "java.net.http.HttpTimeoutException",
                                        "The bank did not answer within 400 ms",
                                        DemoStackTraces.BANK_TIMEOUT);
                    }
                });
    }

    private static boolean publish(Operation orders) {
        return orders.child(
                SPAN_KIND_PRODUCER,
                "send order-placed",
                send ->
                        topic(send)
                                .work(3)
                                .fork(
                                        "mail",
                                        SPAN_KIND_CONSUMER,
                                        "process order-placed",
                                        mail ->
                                                topic(mail)
                                                        .child(
                                                                SPAN_KIND_INTERNAL,
                                                                "render receipt",
                                                                render -> render.work(18))));
    }

    private static Operation topic(Operation span) {
        return span.with("messaging.system", "kafka")
                .with("messaging.destination.name", "order-placed");
    }

    private void assistant(Instant at) {
        int order = 4000 + random.nextInt(1000);
        String question =
                """
                {"role":"system","parts":[{"type":"text","content":"You help customers of a shop. Answer in two sentences."}]},\
                {"role":"user","parts":[{"type":"text","content":"Where is my order %d?"}]}\
                """
                        .formatted(order);
        String toolCall =
                """
                {"role":"assistant","parts":[{"type":"tool_call","id":"call_1","name":"find_order","arguments":{"order":%d}}]}\
                """
                        .formatted(order);
        String toolResult =
                """
                {"role":"tool","parts":[{"type":"tool_call_response","id":"call_1","response":{"status":"shipped","days_left":2}}]}\
                """;
        String answer =
                """
                {"role":"assistant","parts":[{"type":"text","content":"Order %d has been shipped. It should reach you in two days."}]}\
                """
                        .formatted(order);
        request(
                at,
                "POST",
                "/assistant",
                "/assistant",
                page ->
                        call(
                                page,
                                "assistant",
                                "POST",
                                "/chat",
                                "/chat",
                                agent ->
                                        chat(agent, question, toolCall, 180, 21)
                                                && findOrder(agent, order)
                                                && chat(
                                                        agent,
                                                        String.join(
                                                                ",",
                                                                question,
                                                                toolCall,
                                                                toolResult),
                                                        answer,
                                                        240,
                                                        34)));
    }

    private boolean chat(
            Operation agent, String input, String output, int inputTokens, int outputTokens) {
        return agent.child(
                SPAN_KIND_CLIENT,
                "chat small-chat-2",
                chat ->
                        chat.with("gen_ai.operation.name", "chat")
                                .with("gen_ai.provider.name", "example")
                                .with("gen_ai.request.model", "small-chat-2")
                                .with("gen_ai.input.messages", "[" + input + "]")
                                .with("gen_ai.output.messages", "[" + output + "]")
                                .with("gen_ai.usage.input_tokens", inputTokens + random.nextInt(9))
                                .with(
                                        "gen_ai.usage.output_tokens",
                                        outputTokens + random.nextInt(5))
                                .with("server.address", "models.example")
                                .with("peer.service", "language-model")
                                .work(12.0 * outputTokens));
    }

    private static boolean findOrder(Operation agent, int order) {
        return agent.child(
                SPAN_KIND_INTERNAL,
                "execute_tool find_order",
                tool -> {
                    tool.with("gen_ai.operation.name", "execute_tool")
                            .with("gen_ai.tool.name", "find_order")
                            .with("gen_ai.tool.call.id", "call_1");
                    call(
                            tool,
                            "orders",
                            "GET",
                            "/orders/{id}",
                            "/orders/" + order,
                            orders ->
                                    query(
                                            orders,
                                            "orders",
                                            "SELECT orders",
                                            "SELECT status, shipped_at FROM orders WHERE id = ?",
                                            3));
                });
    }

    /** Records a customer's request to the storefront. */
    private void request(
            Instant at, String method, String route, String target, Predicate<Operation> handler) {
        recorder.trace(
                "storefront",
                method + " " + route,
                at.getEpochSecond() * 1_000_000_000 + at.getNano(),
                server -> serve(server.with("tenant.id", tenant), method, route, target, handler));
    }

    /** Records an HTTP call: a client span, and the server span of the other service. */
    private static boolean call(
            Operation caller,
            String service,
            String method,
            String route,
            String target,
            Predicate<Operation> handler) {
        return caller.child(
                SPAN_KIND_CLIENT,
                method,
                client -> {
                    client.with("http.request.method", method)
                            .with("url.full", "http://" + service + ":8080" + target)
                            .with("server.address", service);
                    respond(
                            client,
                            client.child(
                                    service,
                                    SPAN_KIND_SERVER,
                                    method + " " + route,
                                    server -> serve(server, method, route, target, handler)));
                });
    }

    private static void serve(
            Operation server,
            String method,
            String route,
            String target,
            Predicate<Operation> handler) {
        String[] parts = target.split("\\?", 2);
        server.with("http.request.method", method)
                .with("http.route", route)
                .with("url.path", parts[0]);
        if (parts.length > 1) {
            server.with("url.query", parts[1]);
        }
        boolean succeeded = handler.test(server.work(1));
        respond(server.work(1.5), succeeded);
    }

    private static void respond(Operation span, boolean succeeded) {
        span.with("http.response.status_code", succeeded ? 200 : 500);
        if (!succeeded) {
            span.with("error.type", "500").fail("");
        }
    }

    private static boolean query(
            Operation caller, String database, String name, String text, double millis) {
        return caller.child(
                SPAN_KIND_CLIENT, name, query -> sql(query, database, text).work(millis));
    }

    private static Operation sql(Operation span, String database, String text) {
        return span.with("db.system.name", "postgresql")
                .with("db.namespace", database)
                .with("db.query.text", text)
                .with("server.address", database + "-db");
    }

    private static boolean redis(Operation caller, String command) {
        return caller.child(
                SPAN_KIND_CLIENT, command, redis -> redisCommand(redis, command).work(0.8));
    }

    private static Operation redisCommand(Operation span, String command) {
        return span.with("db.system.name", "redis")
                .with("db.namespace", "0")
                .with("db.query.text", command + " ?")
                .with("server.address", "redis");
    }
}
