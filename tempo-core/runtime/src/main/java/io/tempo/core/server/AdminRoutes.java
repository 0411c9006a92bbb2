package io.tempo.core.server;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceConfig;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.tempo.core.metrics.MetricsPage;
import io.tempo.core.tasks.OutcomeCounter;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The pages that every process has: {@code /ready}, {@code /metrics}, {@code /status…}, the build's
 * description, and those that its components give.
 */
public final class AdminRoutes {

    /** The text format of Prometheus. */
    public static final MediaType PROMETHEUS_TEXT =
            MediaType.parse("text/plain; version=0.0.4; charset=utf-8");

    private static final List<String> PARTS =
            List.of("version", "services", "endpoints", "runtime_config", "config");

    private final Readiness readiness;
    private final PrometheusMeterRegistry metrics;
    private final ConfigPages config;
    private final List<StatusPage> pages;

    /** Texts of the configuration pages. */
    public interface ConfigPages {

        /**
         * The configuration as YAML.
         *
         * @param mode "" for what is in effect, "diff" for what differs from the defaults,
         *     "defaults"
         */
        String config(String mode);

        /** Limits as YAML: the defaults, and each tenant's; {@code mode} as for {@link #config}. */
        String runtimeConfig(String mode);
    }

    /**
     * Pages of a process.
     *
     * @param pages those that its components give
     */
    public AdminRoutes(
            Readiness readiness,
            PrometheusMeterRegistry metrics,
            ConfigPages config,
            List<StatusPage> pages) {
        this.readiness = readiness;
        this.metrics = metrics;
        this.config = config;
        this.pages = pages;
    }

    /**
     * Adds the pages to a server.
     *
     * @param apiPrefix what the paths of the API begin with; may be ""
     */
    public void register(ServerBuilder server, String apiPrefix) {
        server.service("/ready", RoutePermission.OPEN.apply((ctx, req) -> ready()));
        server.route().get("/metrics").build(RoutePermission.METRICS.apply(blocking(ctx -> metrics())));
        server.route()
                .get("/status/version")
                .build(RoutePermission.OPEN.apply((ctx, req) -> statusPart(ctx, "version")));
        server.route().get("/status").build(forOperators(this::status));
        server.route()
                .get("/status/{endpoint}")
                .build(forOperators(ctx -> statusPart(ctx, ctx.pathParam("endpoint"))));
        server.route()
                .get(apiPrefix + "/api/status/buildinfo")
                .build(RoutePermission.READ.apply((ctx, req) -> buildInfo()));
        for (StatusPage page : pages) {
            server.route().get(page.path()).build(forOperators(ctx -> serve(page, ctx)));
        }
    }

    private static HttpResponse serve(StatusPage page, ServiceRequestContext ctx) {
        return render(ctx, page.title(), page.content().get());
    }

    /** The content of a status page: as JSON if the request accepts that, otherwise as HTML. */
    public static HttpResponse render(ServiceRequestContext ctx, String title, JsonNode content) {
        boolean json =
                ctx.request().headers().accept().stream()
                        .anyMatch(type -> type.belongsTo(MediaType.parse("application/json")));
        return json
                ? HttpResponse.of(HttpStatus.OK, MediaType.JSON, content + "\n")
                : HttpResponse.of(
                        HttpStatus.OK,
                        MediaType.HTML_UTF_8,
                        StatusPageHtml.of(title, content));
    }

    private interface Page {
        HttpResponse serve(ServiceRequestContext ctx);
    }

    private static HttpService forOperators(Page page) {
        return RoutePermission.OPERATOR.apply(blocking(page));
    }

    private static HttpService blocking(Page page) {
        return (ctx, req) -> HttpResponse.of(() -> page.serve(ctx), ctx.blockingTaskExecutor());
    }

    private HttpResponse ready() {
        Optional<String> reason = readiness.notReady();
        return reason.isEmpty()
                ? PlainTextResponses.of(HttpStatus.OK, "ready\n" + readiness.note().map(note -> note + "\n").orElse(""))
                : PlainTextResponses.of(HttpStatus.SERVICE_UNAVAILABLE, reason.get());
    }

    /** One scrape at a time: with hundreds of tenants, each takes megabytes of heap. */
    private synchronized HttpResponse metrics() {
        return HttpResponse.of(
                HttpStatus.OK,
                PROMETHEUS_TEXT,
                MetricsPage.of(metrics));
    }

    private HttpResponse buildInfo() {
        BuildInfo build = BuildInfo.current();
        String json =
                JsonNodeFactory.instance
                                .objectNode()
                                .put("version", BuildInfo.API_VERSION)
                                .put("buildVersion", build.version())
                                .put("revision", build.revision())
                                .put("branch", build.branch())
                                .put("buildUser", "")
                                .put("buildDate", build.buildDate())
                                .put("goVersion", "")
                        + "\n";
        return HttpResponse.of(HttpStatus.OK, MediaType.JSON, json);
    }

    private HttpResponse status(ServiceRequestContext ctx) {
        StringBuilder all = new StringBuilder();
        for (String part : PARTS) {
            all.append(part(ctx, part, mode(ctx)).orElseThrow()).append('\n');
        }
        return PlainTextResponses.of(HttpStatus.OK, all.toString());
    }

    private HttpResponse statusPart(ServiceRequestContext ctx, String name) {
        String mode = mode(ctx);
        if (!mode.isEmpty() && !mode.equals("diff") && !mode.equals("defaults")) {
            return PlainTextResponses.of(
                    HttpStatus.INTERNAL_SERVER_ERROR,
                    "unknown value for mode query parameter: " + mode);
        }
        return part(ctx, name, mode)
                .map(page -> PlainTextResponses.of(HttpStatus.OK, page))
                .orElseGet(() -> PlainTextResponses.of(HttpStatus.NOT_FOUND, "404 page not found\n"));
    }

    private static String mode(ServiceRequestContext ctx) {
        return ctx.queryParams().get("mode", "");
    }

    private Optional<String> part(ServiceRequestContext ctx, String name, String mode) {
        String body =
                switch (name) {
                    case "version" -> BuildInfo.current().details();
                    case "services" -> services();
                    case "endpoints" -> endpoints(ctx);
                    case "runtime_config" -> "---\n" + config.runtimeConfig(mode);
                    case "config" -> "---\n" + config.config(mode);
                    default -> null;
                };
        return Optional.ofNullable(body).map(b -> "GET /status/" + name + "\n" + b);
    }

    private String services() {
        TextTable table = new TextTable("SERVICE NAME", "STATUS", "FAILURE CASE");
        Map<String, Readiness.State> states = new TreeMap<>();
        Map<String, String> failures = new HashMap<>();
        for (OutcomeCounter task : OutcomeCounter.failingTasks(metrics)) {
            states.put(task.name(), Readiness.State.RUNNING);
            failures.put(task.name(), task.counts().reason());
        }
        for (Readiness.Service service : readiness.services()) {
            states.put(service.name(), service.state());
            if (!service.failure().isEmpty()) {
                failures.put(service.name(), service.failure());
            }
        }
        states.forEach(
                (name, state) ->
                        table.row(name, state, failures.getOrDefault(name, "").replaceAll("\\s+", " ")));
        return table.toString();
    }

    private static String endpoints(ServiceRequestContext ctx) {
        TreeSet<String> paths = new TreeSet<>();
        for (ServiceConfig service : ctx.config().server().serviceConfigs()) {
            String methods =
                    service.route().methods().containsAll(List.of(HttpMethod.GET, HttpMethod.PUT))
                            ? "any"
                            : service.route().methods().stream()
                                    .map(HttpMethod::name)
                                    .sorted()
                                    .toList()
                                    .toString();
            paths.add(service.route().patternString() + "\t" + methods);
        }
        TextTable table = new TextTable("NAME", "METHODS");
        paths.forEach(p -> table.row((Object[]) p.split("\t")));
        return table.toString();
    }
}
