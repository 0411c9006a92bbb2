package io.tempo.core.load;

import static io.tempo.core.load.LoadTemplate.OBJECTS;
import static io.tempo.core.load.LoadTemplate.SERVICES;
import static io.tempo.core.load.LoadTemplate.SPAN_KIND_CLIENT;
import static io.tempo.core.load.LoadTemplate.SPAN_KIND_SERVER;

import io.tempo.core.otlp.ProtoWriter;

import java.util.HexFormat;

/**
 * 300 pods with 25 resource attributes each, that export their own spans. A trace passes through
 * eight pods, with three spans in each. A request has one pod's spans of 2 to 16 traces (a cohort).
 * Children come first: the eight requests of a cohort are spread over 1,800, which is ten seconds
 * at 5,000 spans a second. A span has 20 attributes; one in fifty has a stack trace of 4 kB.
 */
final class FleetRequests extends RequestWriter {

    private static final int PODS_PER_SERVICE = 15;
    private static final int HOPS = 8;
    private static final int COHORTS_BETWEEN_HOPS = 32;
    private static final long HOP_NANOS = 1_400 * MILLISECOND;
    private static final int MAX_TRACES = 16;

    FleetRequests(long seed) {
        super(seed);
    }

    /** 0 for the pod that is called last, {@code HOPS - 1} for the root. */
    private static int hop(long number) {
        return (int) (number % HOPS);
    }

    private static long cohort(long number) {
        return number / HOPS - (long) hop(number) * COHORTS_BETWEEN_HOPS;
    }

    @Override
    byte[] resource(long number) {
        int service = Math.floorMod(cohort(number) + hop(number) * 3L, SERVICES.length);
        int pod = Math.floorMod(hash(number, -4), PODS_PER_SERVICE) * SERVICES.length + service;
        String name = SERVICES[service];
        String id = HexFormat.of().toHexDigits(hash(pod, -5));
        String[] attributes = {
            "service.name",
            name,
            "service.namespace",
            "shop",
            "service.version",
            "1." + service + ".3",
            "service.instance.id",
            id + id,
            "deployment.environment.name",
            "production",
            "k8s.cluster.name",
            "production-1",
            "k8s.namespace.name",
            service < 10 ? "shop" : "platform",
            "k8s.deployment.name",
            name,
            "k8s.pod.name",
            name + "-7d9c5b6f4-" + id.substring(0, 5),
            "k8s.pod.uid",
            id + "-" + id,
            "k8s.node.name",
            "node-" + pod % 40,
            "k8s.container.name",
            name,
            "container.id",
            id.repeat(4),
            "container.image.name",
            "registry.example/shop/" + name,
            "cloud.provider",
            "aws",
            "cloud.region",
            "eu-west-1",
            "cloud.availability_zone",
            "eu-west-1" + (char) ('a' + pod % 3),
            "host.name",
            "node-" + pod % 40,
            "host.arch",
            "amd64",
            "os.type",
            "linux",
            "process.runtime.name",
            "OpenJDK Runtime Environment",
            "process.runtime.version",
            "21.0.5+11-LTS",
            "telemetry.sdk.name",
            "opentelemetry",
            "telemetry.sdk.language",
            "java",
            "telemetry.sdk.version",
            "1.45.0"
        };
        ProtoWriter out = new ProtoWriter(1200);
        for (int i = 0; i < attributes.length; i += 2) {
            LoadTemplate.string(out, 1, attributes[i], attributes[i + 1]);
        }
        return out.toByteArray();
    }

    @Override
    void writeSpans(long number, long nowNanos) {
        int hop = hop(number);
        long cohort = cohort(number);
        int traces = 2 + Math.floorMod(hash(cohort, -6), MAX_TRACES - 1);
        long server = hop * 3L + 1;
        long caller = hop == HOPS - 1 ? 0 : server + 4;
        for (int t = 0; t < traces; t++) {
            long trace = cohort * MAX_TRACES + t;
            long end = nowNanos - below(50) * MILLISECOND;
            long duration = hop * HOP_NANOS + 20 * MILLISECOND + below(200_000_000);
            span(trace, server + 2, server, SPAN_KIND_CLIENT, end - 9_000, below(9_000_000));
            span(trace, server + 1, server, SPAN_KIND_CLIENT, end - 5_000, duration - 10_000);
            span(trace, server, caller, SPAN_KIND_SERVER, end, duration);
        }
    }

    private void span(long trace, long id, long parent, int kind, long end, long duration) {
        String object = any(OBJECTS);
        beginSpan(trace, id, parent, "GET /api/v1/" + object + "/{id}", kind);
        httpAttributes(object);
        attribute("url.scheme", "https");
        attribute("server.address", any(SERVICES) + ".shop.svc.cluster.local");
        attribute("server.port", 8080);
        attribute("user_agent.original", "Mozilla/5.0 (X11; Linux) Chrome/" + (120 + below(20)));
        attribute("session.id", Long.toHexString(hash(trace, -7)));
        attribute("thread.name", "http-nio-8080-exec-" + below(200));
        attribute("thread.id", below(200));
        attribute("code.function.name", "com.example.shop." + object + ".Controller.handle");
        attribute("db.system.name", "postgresql");
        attribute("db.namespace", object);
        attribute(
                "db.query.text",
                "SELECT id, state, total, created_at FROM "
                        + object
                        + " WHERE customer_id = "
                        + below(50_000)
                        + " ORDER BY created_at DESC LIMIT 50");
        if (below(50) == 0) {
            exception(end, stackTrace(object));
        }
        endSpan(end, duration);
    }

    private String stackTrace(String object) {
        StringBuilder text = new StringBuilder("java.io.IOException: request " + hex() + " failed");
        for (int frame = 0; text.length() < 4_000; frame++) {
            text.append("\n\tat com.example.shop.").append(object).append(".Layer").append(frame);
            text.append(".invoke(Layer").append(frame).append(".java:").append(frame * 37 % 400);
            text.append(')');
        }
        return text.toString();
    }
}
