package io.tempo.core.load;

import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.otlp.ProtoWriter;

import java.util.HexFormat;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Encodes the pods and spans of a fleet of 30 services as OTLP. A pod has 25 attributes, and a span
 * has 20, in about 1 kB. One span in 50 fails, with a stack trace of 4 kB. Not thread-safe.
 */
public final class FleetSpans {

    public static final int PODS = 300;
    private static final int PODS_PER_SERVICE = 10;

    /** The role of a span in a request. */
    public enum Role {
        HANDLER,
        CALL,
        QUERY,
        WORK
    }

    private static final String[] NOUNS =
            "orders carts payments shipments products prices users sessions invoices reviews coupons stocks addresses refunds accounts"
                    .split(" ", -1);
    private static final String[] COLUMNS =
            "id status total created_at updated_at owner_id region currency version quantity sku email note"
                    .split(" ", -1);

    private SplittableRandom random;
    private final byte[] traceId = new byte[16];
    private final ProtoWriter ofTrace = new ProtoWriter(256);
    private final ProtoWriter ofClient = new ProtoWriter(256);

    /** The message that is being written. */
    private ProtoWriter out;

    private SpanWriter fields;

    public FleetSpans(SplittableRandom random) {
        this.random = random;
    }

    /** Draws the further values from a sequence of their own. */
    void reseed(long seed) {
        random = new SplittableRandom(seed);
    }

    /** Draws the Resource of a pod, from 0 to {@link #PODS}, exclusive. */
    public byte[] resource(int podNumber) {
        int number = podNumber / PODS_PER_SERVICE;
        String service =
                NOUNS[number % NOUNS.length] + (number < NOUNS.length ? "-api" : "-worker");
        String replicaSet = service + "-" + Integer.toHexString(service.hashCode());
        String pod = replicaSet + "-" + hex().substring(0, 5);
        writeTo(new ProtoWriter(2048), 1);
        text("service.name", service);
        text("service.namespace", "shop");
        text("service.version", "2." + service.length() + ".0");
        text("service.instance.id", uuid());
        text("deployment.environment.name", "production");
        text("k8s.cluster.name", "prod-1");
        text("k8s.namespace.name", "team-" + service.charAt(0));
        text("k8s.deployment.name", service);
        text("k8s.replicaset.name", replicaSet);
        text("k8s.pod.name", pod);
        text("k8s.pod.uid", uuid());
        text("k8s.pod.ip", "10.8." + below(256) + "." + below(256));
        text("k8s.node.name", "node-" + below(40));
        text("k8s.container.name", "app");
        text("container.id", hex() + hex() + hex() + hex());
        text("container.image.name", "registry.example.com/shop/" + service);
        text("cloud.region", "eu-west-1");
        text("cloud.availability_zone", "eu-west-1" + any("a", "b", "c"));
        text("host.name", pod);
        text("os.description", "Linux 6.1.112");
        text("process.command_line", "java -javaagent:/otel/agent.jar -jar " + service + ".jar");
        text("process.runtime.version", "21.0.5+11");
        text("telemetry.sdk.name", "opentelemetry");
        text("telemetry.sdk.language", "java");
        text("telemetry.sdk.version", "1.44.1");
        return out.toByteArray();
    }

    /** Draws what the spans of the next trace share. */
    public void beginTrace() {
        random.nextBytes(traceId);
        ofTrace.clear();
        writeTo(ofTrace, Span.ATTRIBUTES_FIELD_NUMBER);
        text("user.id", "u-" + below(1_000_000));
        text("session.id", uuid());
        text("request.id", uuid());
        text("customer.tier", any("free", "pro", "enterprise"));
        ofClient.clear();
        writeTo(ofClient, Span.ATTRIBUTES_FIELD_NUMBER);
        text("client.address", "10." + below(256) + "." + below(256) + "." + below(256));
        text(
                "user_agent.original",
                "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 Chrome/%d.0.%d.0 Safari/537.36"
                        .formatted(120 + below(12), skewed(300)));
    }

    /** Appends a span of the current trace to those of a scope. The parent of a root is 0. */
    public void write(
            ProtoWriter scope, Role role, long id, long parent, long startNanos, long endNanos) {
        writeTo(scope, Span.ATTRIBUTES_FIELD_NUMBER);
        int span = out.begin(ScopeSpans.SPANS_FIELD_NUMBER);
        fields.ids(traceId, id, parent).times(startNanos, endNanos);
        out.raw(ofTrace.array(), 0, ofTrace.size());
        String noun = any(NOUNS);
        boolean failed = below(50) == 0;
        String name =
                switch (role) {
                    case HANDLER, CALL -> http(noun, failed);
                    case QUERY -> "SELECT shop." + database(noun);
                    case WORK -> database(noun) + "Repository.load";
                };
        network(noun);
        fields.operation(
                name,
                switch (role) {
                    case HANDLER -> Span.SpanKind.SPAN_KIND_SERVER;
                    case CALL, QUERY -> Span.SpanKind.SPAN_KIND_CLIENT;
                    case WORK -> Span.SpanKind.SPAN_KIND_INTERNAL;
                });
        if (failed) {
            fail(noun, endNanos);
        }
        out.end(span);
    }

    /** Returns the span's name. */
    private String http(String noun, boolean failed) {
        String method = any("GET", "GET", "POST", "PUT");
        String route = "/api/v2/" + noun + "/{id}";
        String path = "/api/v2/" + noun + "/" + below(10_000_000);
        String query = "?page=" + skewed(50) + "&token=" + hex();
        text("http.request.method", method);
        text("url.full", "https://" + noun + ".example.com" + path + query);
        number("http.response.status_code", failed ? 500 : below(6) == 0 ? 404 : 200);
        text("http.route", route);
        text("url.path", path);
        text("url.scheme", "https");
        out.raw(ofClient.array(), 0, ofClient.size());
        text("network.protocol.version", any("1.1", "2"));
        number("http.response.body.size", skewed(100_000));
        return method + " " + route;
    }

    /** Returns the table. */
    private String database(String table) {
        SplittableRandom form = new SplittableRandom(skewed(400));
        Supplier<String> column = () -> COLUMNS[form.nextInt(COLUMNS.length)];
        String select = "SELECT t." + column.get() + ", t." + column.get() + ", o." + column.get();
        String join = " FROM " + table + " t JOIN " + NOUNS[form.nextInt(NOUNS.length)];
        String where =
                " o ON o.id = t.owner_id WHERE t." + column.get() + " = " + below(10_000_000);
        String order = " AND o.total > " + below(10_000) + " ORDER BY t." + column.get();
        text("db.system.name", "postgresql");
        text("db.query.text", select + join + where + order);
        text("db.namespace", "shop");
        text("db.collection.name", table);
        text("db.operation.name", "SELECT");
        text("db.client.connection.pool.name", "pool-" + below(3));
        text("code.function.name", "com.example." + table + ".find" + below(40));
        text("code.file.path", table + "Repository.java");
        number("code.line.number", 20 + 7 * below(40));
        number("db.response.returned_rows", skewed(500));
        return table;
    }

    private void network(String noun) {
        int thread = below(200);
        text("server.address", noun + ".shop.svc.cluster.local");
        number("server.port", random.nextBoolean() ? 8080 : 5432);
        text("network.peer.address", "10.8." + below(4) + "." + below(75));
        number("network.peer.port", 32_768 + below(28_000));
        text("thread.name", "http-nio-8080-exec-" + thread);
        number("thread.id", 30 + thread);
    }

    private void fail(String noun, long timeNanos) {
        String type = "java.sql.SQLTransientException";
        StringBuilder stack = new StringBuilder(type + ": request " + uuid() + " timed out");
        for (SplittableRandom site = new SplittableRandom(below(200)); stack.length() < 4096; ) {
            String owner = NOUNS[site.nextInt(NOUNS.length)] + "Handler" + site.nextInt(100);
            stack.append("\n\tat com.example.").append(noun).append('.').append(owner);
            stack.append(".step").append(site.nextInt(400)).append('(').append(owner);
            stack.append(".java:").append(site.nextInt(900)).append(')');
        }
        fields.exception(timeNanos, type, "stacktrace", stack.toString());
        fields.fail("timed out");
    }

    private void writeTo(ProtoWriter writer, int attributeField) {
        out = writer;
        fields = new SpanWriter(writer, attributeField);
    }

    private void text(String key, String value) {
        fields.text(key, value);
    }

    private void number(String key, int value) {
        fields.integer(key, value);
    }

    private int below(int bound) {
        return random.nextInt(bound);
    }

    /** Below the bound, and small far more often than large. */
    private int skewed(int bound) {
        return (int) Math.pow(bound + 1, random.nextDouble()) - 1;
    }

    private String any(String... texts) {
        return texts[below(texts.length)];
    }

    private String hex() {
        return HexFormat.of().toHexDigits(random.nextLong());
    }

    private String uuid() {
        return new UUID(random.nextLong(), random.nextLong()).toString();
    }
}
