package io.tempo.app;

import static java.util.Map.entry;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.integration.TestTempo;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * An example of each way to query a server, for {@link IncompleteResultsTest}. A route, stream,
 * tool or command that is neither here nor among {@link #EXEMPT} fails that test.
 *
 * @param start unix seconds
 * @param end unix seconds
 * @param trace the ID of a stored trace
 * @param incident the ID of an incident
 * @param group the ID of a group of errors
 * @param plan an {@code attributePlan} of the changes
 */
record QueryInterfaces(
        long start, long end, String trace, String incident, String group, String plan) {

    /** Routes, tools and commands whose results do not come from blocks or recent data. */
    static final Set<String> EXEMPT =
            Set.of(
                    "/api/echo",
                    "/api/convert",
                    "/api/pins",
                    "/api/pins/:traceID",
                    "pin",
                    "/api/status/buildinfo",
                    "/api/status/refusals",
                    "/generator/metrics",
                    "/ui/settings",
                    "/ui/session",
                    "/api/v2/traces/cause",
                    "docs-traceql",
                    "docs-config",
                    "status",
                    "import",
                    "loadgen",
                    "token create",
                    "config migrate");

    /** These read no more of a stored block than its meta. */
    static final Set<String> READ_ONLY_METAS = Set.of("/api/settled", "blocks list");

    /** Finds fewer traces than a search's default limit. */
    private static final String FEW = "{ name = \"GET /rare\" }";

    private static final String COUNT = "{ } | count_over_time()";
    private static final String FIELD = "resource.service.name";

    String times() {
        return "start=" + start + "&end=" + end;
    }

    /** By the route's pattern, paths with their parameters; a body follows a space. */
    Map<String, List<String>> routes() {
        String time = "?" + times();
        String few = time + "&q=" + TestTempo.encode(FEW);
        String count = time + "&q=" + TestTempo.encode(COUNT);
        String byId = "/api/v2/traces/" + trace;
        String sides =
                "{\"base\":{\"traceId\":\"%1$s\"},\"compare\":{\"traceId\":\"%1$s\"}}"
                        .formatted(trace);
        return Map.ofEntries(
                route("/api/traces/:traceID", "/api/traces/" + trace),
                route("/api/v2/traces/:traceID", byId, byId + few + "&keep_hierarchy=true"),
                route("/api/v2/traces/:traceID/cause", byId + "/cause"),
                route("/api/v2/traces/:traceID/outline", byId + "/outline"),
                plain("/api/v2/traces/diff", " " + sides),
                plain("/api/v2/traces/batch", " {\"traceIds\":[\"%s\",\"abc\"]}".formatted(trace)),
                plain(
                        "/api/search",
                        few,
                        few + "&page=first",
                        few + "&cursor=0",
                        few + "&explain=true"),
                plain("/api/search/tags", time),
                plain("/api/v2/search/tags", time),
                route(
                        "^/api/search/tag/(?<tagName>.+)/values$",
                        "/api/search/tag/service.name/values" + time),
                route(
                        "^/api/v2/search/tag/(?<tagName>.+)/values$",
                        "/api/v2/search/tag/" + FIELD + "/values" + time),
                plain("/api/metrics/query", count, count + "&explain=true"),
                plain("/api/metrics/query_range", count),
                plain("/api/query/explain", few, count),
                plain("/api/query/interpret", time + "&text=" + trace, time + "&text=region%3Deu"),
                plain("/api/query/suggest", time + "&q=" + TestTempo.encode("{ span.x = 1 }")),
                plain("/api/requests", time),
                plain("/api/sampling", time),
                plain("/api/settled", time),
                plain("/api/map", time),
                plain("/api/errors", time),
                route("/api/errors/:group", "/api/errors/" + group + time),
                plain("/api/incidents", time),
                route("/api/incidents/:id", "/api/incidents/" + incident),
                plain("/api/changes", "?" + halves()),
                plain("/api/changes/runs", time),
                plain(
                        "/api/changes/attributes",
                        "?" + halves() + "&plan=" + TestTempo.encode(plan)));
    }

    /** The second half of the time, which is compared with the first. */
    String halves() {
        return "start=" + (start + end) / 2 + "&end=" + end;
    }

    private static Map.Entry<String, List<String>> route(String pattern, String... requests) {
        return entry(pattern, List.of(requests));
    }

    private static Map.Entry<String, List<String>> plain(String path, String... parameters) {
        return entry(path, List.of(parameters).stream().map(text -> path + text).toList());
    }

    /** By the name of the gRPC method, a request in JSON. */
    Map<String, JsonNode> streams() {
        ObjectNode seconds = object().put("start", start).put("end", end);
        ObjectNode nanos =
                object().put("query", COUNT)
                        .put("start", start + "000000000")
                        .put("end", end + "000000000");
        return Map.of(
                "Search", seconds.deepCopy().put("Query", FEW),
                "SearchTags", seconds,
                "SearchTagsV2", seconds,
                "SearchTagValues", seconds.deepCopy().put("tagName", "service.name"),
                "SearchTagValuesV2", seconds.deepCopy().put("tagName", FIELD),
                "MetricsQueryRange", nanos,
                "MetricsQueryInstant", nanos);
    }

    /** By the name of the MCP tool, its arguments. Their default times cover the traces. */
    Map<String, List<ObjectNode>> tools() {
        return Map.ofEntries(
                tool(
                        "traceql-search",
                        object().put("query", FEW),
                        object().put("query", "{ span.x = 1 }")),
                tool("traceql-metrics-instant", object().put("query", COUNT)),
                tool("traceql-metrics-range", object().put("query", COUNT)),
                tool(
                        "get-trace",
                        object().put("trace_id", trace),
                        object().put("trace_id", "last")),
                tool(
                        "traces-diff",
                        object().put("base_trace_id", trace).put("compare_trace_id", trace)),
                tool("get-attribute-names", object()),
                tool("get-attribute-values", object().put("name", FIELD)),
                tool("get-incidents", object(), object().put("incident_id", incident)),
                tool("get-errors", object(), object().put("group_id", group)),
                tool("get-changes", object(), object().put("incident_id", incident)),
                tool("get-service-map", object()));
    }

    private static Map.Entry<String, List<ObjectNode>> tool(String name, ObjectNode... arguments) {
        return entry(name, List.of(arguments));
    }

    /** By the name of a command that queries a server, its arguments. */
    Map<String, List<List<String>>> commands() {
        return Map.ofEntries(
                entry("query search", List.of(List.of(FEW), List.of("{ span.x = 1 }"))),
                entry("query trace", List.of(List.of(trace), List.of("last"))),
                entry("query diff", List.of(List.of(trace, trace), List.of())),
                entry("query incidents", List.of(List.of(), List.of("--id", incident))),
                entry("query errors", List.of(List.of(), List.of("--group", group))),
                entry("query changes", List.of(List.of(), List.of("--start", "10m"))),
                entry("query map", List.of(List.of())),
                entry("query tags", List.of(List.of())),
                entry("query values", List.of(List.of(FIELD))),
                entry("query metrics", List.of(List.of(COUNT), List.of(COUNT, "--instant"))),
                entry("analyse", List.of(List.of())),
                entry("export", List.of(List.of(FEW), List.of(trace))));
    }

    /** The arguments of {@code redact}, which runs last because it changes the store. */
    List<List<String>> redactions() {
        return List.of(List.of(FEW, "--dry-run"), List.of(FEW, "--yes", "--wait"));
    }

    /** The arguments of the commands that read the storage, of which some take a block. */
    static Map<String, List<String>> storageCommands(String block, Path target) {
        return Map.of(
                "export", List.of(FEW),
                "analyse", List.of(),
                "blocks list", List.of(),
                "blocks verify", List.of(),
                "blocks inspect", List.of(block),
                "blocks convert", List.of(block, "--format=vParquet4", "--to=" + target));
    }

    private static ObjectNode object() {
        return JsonNodeFactory.instance.objectNode();
    }
}
