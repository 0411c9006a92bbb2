package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.tempo.querier.diagnosis.SpanSource.Call;

/** The spans of probes, proxies, pools and GraphQL servers, as their products send them. */
public final class RealTraffic {

    private RealTraffic() {}

    public static Call probe(String service, Call... calls) {
        return server(service, 1, calls)
                .named("GET /healthz")
                .with("user_agent.original", "kube-probe/1.33");
    }

    public static Call ingress(Call... calls) {
        return server("nginx", 1, calls).named("/");
    }

    /** A call that passes Linkerd's sidecars of both services. */
    public static Call linkerd(String caller, Call callee) {
        return client(caller, 1, linkerdProxy("outbound", linkerdProxy("inbound", callee)))
                .with("server.address", callee.service());
    }

    public static Call linkerdProxy(String direction, Call... below) {
        Call sent = client("linkerd-proxy", 1, below).named("/x").with("direction", direction);
        return server("linkerd-proxy", 1, sent).named("/x").with("direction", direction);
    }

    /** A call that passes Istio's sidecars, which are named after their applications. */
    public static Call istio(String caller, String callee, Call... inCallee) {
        Call inbound =
                server(callee + ".shop", 1, inCallee)
                        .named(callee + ":80/*")
                        .with("upstream_cluster", "inbound|80||");
        return client(caller + ".shop", 1, inbound)
                .named(callee + ":80/*")
                .with("upstream_cluster", "outbound|80||" + callee);
    }

    public static Call checkout(String service) {
        return query(service).named("pg-pool.connect");
    }

    public static Call query(String service) {
        return client(service, 1).named("SELECT").with("db.system", "postgresql");
    }

    /** A request for one GraphQL operation, which fails unless the error is "". */
    public static Call graphQl(String type, String name, String error) {
        return graphQl(operation(type, name, 1).failing(error));
    }

    public static Call graphQl(Call... operations) {
        return server("api", 1, operations).named("POST /graphql").ok();
    }

    /** The span is named only by its type, as the semantic conventions recommend. */
    public static Call operation(String type, String name, double millis) {
        return server("api", millis)
                .named(type)
                .with(span -> span.setKind(SpanKind.SPAN_KIND_INTERNAL))
                .with("graphql.operation.type", type)
                .with("graphql.operation.name", name);
    }
}
