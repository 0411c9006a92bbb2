package io.tempo.core.names;

import io.tempo.core.model.SemanticConventions;

import java.util.List;
import java.util.regex.Pattern;

/**
 * How health checks, proxies, sidecars and connection pools show in spans. The semantic conventions
 * mark none of them, so this is the one table of the products that are recognized. A name alone is
 * weak evidence, so most rules also need the span's attributes or its place in the trace.
 * Thread-safe.
 *
 * <p>Indexes store what follows from it. A change needs a new marker in {@code NamingRulesVersion}.
 */
public final class InfrastructureSignatures {

    /** The span attributes in which Envoy names the cluster that it passes a request to. */
    public static final List<String> UPSTREAM =
            List.of("upstream_cluster", "upstream_cluster.name");

    /** The span attribute in which Istio says whether a proxy is a sidecar or a gateway. */
    public static final List<String> NODE = List.of("node_id");

    /** The span attribute in which Linkerd has {@code inbound} or {@code outbound}. */
    public static final List<String> DIRECTION = List.of("direction");

    private static final Pattern PROBE_AGENT =
            Pattern.compile(
                    "(?i)^(kube-probe|GoogleHC|Envoy/HC|Prometheus(?=/)|vm_?(promscrape|agent)"
                            + "|GrafanaAgent|Alloy(?=/)|otelcol|Blackbox.Exporter|Datadog Agent"
                            + "|Edge Health Probe|Load Balancer Agent|AlwaysOn$|Uptime-Kuma"
                            + "|GoogleStackdriverMonitoring|grpc.health.probe|ELB-HealthChecker"
                            + "|Consul Health Check|Amazon-Route53-Health-Check)(?![a-z])"
                            + "|UptimeRobot|Pingdom");

    /** Programs that both health checks and users run. Proxies write a dash for no agent. */
    private static final Pattern TOOL_AGENT =
            Pattern.compile(
                    "(?i)(curl|wget|busybox|httpie|go-http-client|python-(urllib3?|requests|httpx))"
                            + "([/ ].*)?|[\\w .-]*health.?check[\\w.-]*(/[\\d.]+)?|-?");

    /** Words that applications use for other things, such as {@code live}, need a known prefix. */
    private static final Pattern PROBE_PATH =
            Pattern.compile(
                    "(?i)((/[\\w.-]+){0,8}/((_?healthz|readyz|livez|startupz|(actuator|q)/health)"
                            + "(/[^/]+){0,2}|actuator/prometheus"
                            + "|_{0,2}health([-_]?check)?_{0,2}"
                            + "(/(live(ness)?|alive|ready|readiness|start(up|ed)|check))?)"
                            + "|(/(api|v\\d+|internal|manage(ment)?|_|-)){0,3}"
                            + "/_{0,2}(healthy|readiness|liveness)_{0,2}"
                            + "|(/(internal|manage(ment)?|q|_|-))?/(ready|a?live|ping|up|metrics))"
                            + "/?");

    private static final Pattern PROBE_RPC = Pattern.compile("grpc\\.health\\.v1\\.Health[./]");

    private static final Pattern WRITING_METHOD =
            Pattern.compile("(?i)(HTTP )?(POST|PUT|PATCH|DELETE)\\b");

    private static final Pattern SIDECAR_SERVICE =
            Pattern.compile(
                    "(?i)(^|[-_.])((linkerd2?|istio|sidecar)-proxy|daprd|sidecar(?![-_]))($|[-_.])");

    private static final Pattern GATEWAY_SERVICE = Pattern.compile("(?i)gateway|ingress|egress");

    private static final Pattern PROXY_SERVICE =
            Pattern.compile(
                    "(?i)(^|[-_.:])(nginx|openresty|envoy|traefik|haproxy|kong|caddy|apisix|httpd"
                            + "|tyk|varnish|ingressgateway)"
                            + "($|[-_.:])");

    /** The names that proxies give to all requests of a listener or a location. */
    private static final Pattern PROXY_SPAN =
            Pattern.compile(
                    "ingress( .*)?|EntryPoint|/|/[^\\s{<:]*/"
                            + "|([A-Z]+ )?\\S*/(\\*+|\\{\\*[^/\\s]*})");

    private static final Pattern ROUTE_SPAN = Pattern.compile("[A-Z]+ /\\S*[^/\\s]");

    /** Matches the names of inbound clusters in Istio, Consul, App Mesh and Kuma. */
    private static final Pattern INBOUND =
            Pattern.compile("inbound([|:]|$)|local_app|cds_ingress_|InboundPassthrough");

    private static final Pattern OUTBOUND =
            Pattern.compile(
                    "outbound([|:]|$)|.*\\.consul$|cds_egress_|(Passthrough|BlackHole)Cluster");

    /** Matches the DNS lookup spans of Node.js, Go's httptrace, .NET and Kong. */
    private static final Pattern LOOK_UP =
            Pattern.compile("(?i)dns[. ](lookup|resolve)\\w*( .*)?|(http|kong)\\.dns");

    private static final Pattern NETWORK_STEP =
            Pattern.compile(
                    "(?i)(tcp|tls|ipc|socket)[. ](client )?(connect|handshake)( .*)?"
                            + "|http\\.(getconn|connect|tls|headers|send|receive)"
                            + "|HTTP (wait_for_connection|connection_setup).*");

    /**
     * Matches the connection pool spans of pg, JDBC, datasource-micrometer, otelsql and pgx, which
     * may not name the database.
     */
    private static final Pattern POOL_STEP =
            Pattern.compile(
                    "pg-pool\\.connect|\\w*DataSource\\.getConnection|pool\\.acquire|result-set"
                        + "|sql\\.(rows|connector\\.connect|conn\\.(reset_session|prepare|ping))");

    private static final Pattern CONNECT =
            Pattern.compile("([\\w.:-]*[.:-])?((re)?connect(ion)?|getConnection|dial)|CONNECT");

    private InfrastructureSignatures() {}

    /** Whether a user agent is that of a health check, an uptime monitor or a metrics scraper. */
    public static boolean isProbeAgent(String userAgent) {
        return PROBE_AGENT.matcher(userAgent).find();
    }

    /** Whether a user agent is that of a general tool, such as curl, or stands for none. */
    public static boolean isToolAgent(String userAgent) {
        return TOOL_AGENT.matcher(userAgent).matches();
    }

    /**
     * Whether a path, a route or a URL is a usual one of health checks or of metrics. One that has
     * a parameter or an ID before that word, as {@code /patients/7/health} does, is not.
     */
    public static boolean isProbePath(String target) {
        String path = SemanticConventions.pathOf(target);
        return PROBE_PATH.matcher(path.startsWith("/") ? path : "/" + path).matches()
                && !MessageNormalizer.ofWords(path).contains(IdMasker.MASK);
    }

    /** Whether the name of a span or operation has such a path, or is gRPC's health check. */
    public static boolean isProbeName(String name) {
        String path = name.substring(name.lastIndexOf(' ') + 1);
        return isHealthRpc(name)
                || ((name.regionMatches(true, 0, "GET ", 0, 4) || name.contains("/"))
                        && isProbePath(path));
    }

    /** Whether a name or a path is that of gRPC's health check. */
    public static boolean isHealthRpc(String name) {
        return PROBE_RPC.matcher(name).find();
    }

    /** Whether a name begins with an HTTP method that probes do not use. */
    public static boolean isWrite(String name) {
        return WRITING_METHOD.matcher(name).lookingAt();
    }

    /** Whether a {@code service.name} is that of a sidecar. */
    public static boolean isSidecarService(String name) {
        return SIDECAR_SERVICE.matcher(name).find();
    }

    /** Whether a {@code service.name} is that of a gateway, which is part of no other service. */
    public static boolean isGatewayService(String name) {
        return GATEWAY_SERVICE.matcher(name).find();
    }

    /** Whether a {@code service.name} is that of a reverse proxy or a sidecar. */
    public static boolean isProxyService(String name) {
        return PROXY_SERVICE.matcher(name).find() || isSidecarService(name);
    }

    /** Whether the name of a server span stands for many routes, as {@code /} and {@code /*} do. */
    public static boolean isProxySpan(String name) {
        return PROXY_SPAN.matcher(name).matches();
    }

    /** Whether the name of a span is a method with a path other than a location's. */
    public static boolean isRouteSpan(String name) {
        return ROUTE_SPAN.matcher(name).matches() && !isProxySpan(name);
    }

    /** Whether a {@link #NODE} is a sidecar. */
    public static boolean isSidecarNode(String node) {
        return node.startsWith("sidecar~");
    }

    /** Whether a {@link #NODE} is a gateway. */
    public static boolean isGatewayNode(String node) {
        return node.startsWith("router~");
    }

    /** Whether an {@link #UPSTREAM} or a {@link #DIRECTION} leads to a sidecar's application. */
    public static boolean isInbound(String value) {
        return INBOUND.matcher(value).lookingAt();
    }

    /** Whether an {@link #UPSTREAM} or a {@link #DIRECTION} leads to another service of a mesh. */
    public static boolean isOutbound(String value) {
        return OUTBOUND.matcher(value).lookingAt();
    }

    /** Whether a client span of this name resolves a host. */
    public static boolean isLookUp(String name) {
        return LOOK_UP.matcher(name).matches();
    }

    /** Whether a client span of this name may be a phase of a call, such as its TLS handshake. */
    public static boolean isNetworkStep(String name) {
        return NETWORK_STEP.matcher(name).matches();
    }

    /** Whether a client span of this name gets a pooled connection, or only serves a query. */
    public static boolean isPoolStep(String name) {
        return POOL_STEP.matcher(name).matches();
    }

    /** Whether the name of a client span says that it opens a connection, to whatever it is. */
    public static boolean isConnect(String name) {
        return CONNECT.matcher(name).matches();
    }
}
