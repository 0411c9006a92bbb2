package io.tempo.querier.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.querier.api.mcp.Tool;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.diagnosis.incident.IncidentReport;
import io.tempo.querier.diagnosis.map.ServiceMap;
import io.tempo.querier.frontend.context.Caller;

import java.time.Clock;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** Offers the routes of the {@link DiagnosisApi} as MCP tools for language models. */
final class McpDiagnosisTools {

    private static final Tool.Argument QUERY =
            Tool.Argument.optional(
                    "query", "only the traces that this TraceQL query finds; all if left out");

    private static final String INCIDENT = "incident_id";

    private final DiagnosisApi api;
    private final McpStackTraces stackTraces;
    private final Clock clock;

    McpDiagnosisTools(DiagnosisApi api, McpStackTraces stackTraces, Clock clock) {
        this.stackTraces = stackTraces;
        this.api = api;
        this.clock = clock;
    }

    List<Tool<Caller>> tools() {

        return List.of(
                new Tool<>(
                        "get-incidents",
                        "Says what went wrong in a time range, with one incident for each fault:"
                                + " errors, a latency increase or a silent service, with its id,"
                                + " start and end, root cause, affected requests and routes, and"
                                + " the release that they ran in. Begin a diagnosis with it.",
                        McpTimeRange.arguments(
                                QUERY,
                                Tool.Argument.optional(
                                        INCIDENT,
                                        "only the incident with this id, whatever the times"),
                                McpResponseDetail.SHORT.argument()),
                        this::incidents),
                new Tool<>(
                        "get-errors",
                        "Says why requests fail: groups the errors of a time range by where they"
                            + " began, and tells those that made requests fail from handled ones."
                            + " New and growing errors come first, with the top of a stack trace."
                            + " With group_id it gives more of that, and says who is affected by"
                            + " one group: tenants, users, versions and pods.",
                        McpTimeRange.arguments(
                                QUERY,
                                Tool.Argument.optional(
                                        "group_id",
                                        "the id of a group, or several with commas; give the query"
                                                + " and times that listed it"),
                                McpResponseDetail.SHORT.argument()),
                        this::errors),
                new Tool<>(
                        "get-changes",
                        "Says what changed between two sets of traces: the operations that got"
                            + " slower, fail more, or are called more or less often, the most"
                            + " important first, each with the service that is most likely at"
                            + " fault; and the attributes that differ, such as a version. A"
                            + " finding's \"shared\" is what its slow or failed calls have in"
                            + " common; \"usual\" means that they were always so. Compares a time"
                            + " range with the time before, one version with another, or slow or"
                            + " failed traces with the rest. Without a baseline or an incident, it"
                            + " compares the last two runs of an application restarted in the"
                            + " range, and lists the errors that are new or gone.",
                        McpTimeRange.arguments(
                                QUERY,
                                Tool.Argument.optional(
                                        INCIDENT,
                                        "compares the incident with this id with the time before"
                                                + " it, in place of the other times; a longer range"
                                                + " would dilute it"),
                                Tool.Argument.optional(
                                        "baseline_query",
                                        "the traces to compare with, in the same time range unless"
                                                + " baseline_start is given; { } for all others"),
                                Tool.Argument.optional(
                                        "baseline_start",
                                        "beginning of the time range to compare with"),
                                Tool.Argument.optional(
                                        "baseline_end", "its end; start if left out"),
                                new Tool.Argument(
                                        "tree",
                                        "whether to add the call tree with the figures of both"
                                                + " sides",
                                        false,
                                        List.of("true", "false")),
                                McpResponseDetail.SHORT.argument()),
                        this::changes),
                new Tool<>(
                        "get-service-map",
                        "Says which services call which services, databases and external servers,"
                                + " with the number of calls, the failed ones and their duration."
                                + " Failing connections come first; unanswered calls mean that a"
                                + " service is down or unreachable.",
                        McpTimeRange.arguments(QUERY, McpResponseDetail.SHORT.argument()),
                        this::map));
    }

    private Tool.Content incidents(Map<String, String> arguments, Caller caller)
            throws ApiException, InterruptedException {
        Parameters parameters = filterOf(arguments);
        ObjectNode answer =
                DiagnosisApi.json(
                        arguments.containsKey(INCIDENT)
                                ? api.incident(
                                        parameters.with("id", arguments.get(INCIDENT)), caller)
                                : api.incidents(parameters, caller),
                        caller);
        for (JsonNode one : answer.path("incidents")) {
            if (one.path("withoutTraffic").asBoolean()) {
                ((ObjectNode) one)
                        .put("state", "not seen to recover: its end is when the requests stopped");
            }
        }
        McpResponseDetail form = McpResponseDetail.SHORT.unlessIn(arguments);
        if (form == McpResponseDetail.SHORT) {
            // The text says all of these.
            answer.path("incidents")
                    .forEach(one -> ((ObjectNode) one).remove(List.of("title", "harm", "figure")));
        }
        return form.content("incidents", answer, "Narrow the query or the time range.");
    }

    /** The times for which an incident is compared with its baseline. */
    private Parameters comparing(String id, Parameters filter, Caller caller)
            throws ApiException, InterruptedException {
        IncidentReport.Comparison times =
                api.incident(filter.with("id", id).with("attributes", false), caller.auxiliary())
                        .incidents()
                        .getFirst()
                        .compared();
        if (times == null) {
            throw ApiException.badRequest(
                    "the incident "
                            + id
                            + " has no time before it to compare with: use get-errors");
        }
        return filter.with("start", times.start())
                .with("end", times.end())
                .with("baselineStart", times.baselineStart())
                .with("baselineEnd", times.baselineEnd());
    }

    private Tool.Content errors(Map<String, String> arguments, Caller caller)
            throws ApiException, InterruptedException {
        Parameters filter = filterOf(arguments);
        long seconds = filter.params().getLong("end", 0) - filter.params().getLong("start", 0);
        Parameters parameters =
                filter.with("step", Math.max(1, Math.ceilDiv(seconds, McpResponseDetail.STEPS)));
        String group = arguments.get("group_id");
        ObjectNode answer =
                DiagnosisApi.json(
                        group == null
                                ? api.errors(parameters, caller)
                                : api.impact(parameters.with("group", group), caller),
                        caller);
        stackTraces.addTo(answer, caller);
        McpResponseDetail form = McpResponseDetail.SHORT.unlessIn(arguments);
        if (form == McpResponseDetail.SHORT) {
            // The generated queries are half of a list; a group's own answer has its query.
            answer.path("groups").forEach(one -> ((ObjectNode) one).remove("query"));
            answer.path("parts").forEach(one -> ((ObjectNode) one).remove("query"));
        }
        return form.content(
                "errors",
                answer,
                "Narrow the query or the time range, or ask for one group with group_id.");
    }

    private Tool.Content changes(Map<String, String> arguments, Caller caller)
            throws ApiException, InterruptedException {
        Parameters parameters =
                filterOf(arguments).with("baselineQ", arguments.get("baseline_query"));
        if (arguments.containsKey(INCIDENT)) {
            parameters = comparing(arguments.get(INCIDENT), parameters, caller);
        } else if (arguments.containsKey("baseline_start")) {
            Instant start = Instant.ofEpochSecond(parameters.params().getLong("start", 0));
            Instant from =
                    McpTimeRange.time(arguments, "baseline_start", clock.instant()).orElseThrow();
            Instant to =
                    McpTimeRange.time(arguments, "baseline_end", clock.instant()).orElse(start);
            parameters =
                    parameters
                            .with("baselineStart", from.getEpochSecond())
                            .with("baselineEnd", to.getEpochSecond());
        } else if (arguments.containsKey("baseline_end")) {
            throw ApiException.badRequest("baseline_end needs baseline_start");
        } else if (!arguments.containsKey("baseline_query")) {
            parameters = parameters.with("lastRuns", true);
        }
        ObjectNode answer = DiagnosisApi.json(api.changes(parameters, caller), caller);
        if (answer.path("runs") instanceof ObjectNode runs) {
            // The two sides have these times in a form that a model can read.
            runs.retain("service", "skippedRuns");
            answer.withObjectProperty("current").put("name", "the newest run");
            answer.withObjectProperty("baseline").put("name", "the previous run");
        } else {
            answer.remove("errors"); // An empty list would read as "no errors".
        }
        McpResponseDetail form = McpResponseDetail.SHORT.unlessIn(arguments);
        if (form == McpResponseDetail.SHORT) {
            answer.path("errors").forEach(error -> ((ObjectNode) error).remove("query"));
        }
        if (!"true".equals(arguments.get("tree"))) {
            answer.remove(List.of("tree", "omittedNodes"));
            answer.path("findings").forEach(finding -> ((ObjectNode) finding).remove("nodes"));
        }
        return form.content("changes", answer, "Narrow the query to one root operation.");
    }

    private Tool.Content map(Map<String, String> arguments, Caller caller)
            throws ApiException, InterruptedException {
        ServiceMap map = api.map(filterOf(arguments), caller);
        // A list that is too long keeps its first entries.
        List<ServiceMap.Node> failingFirst =
                map.nodes().stream()
                        .sorted(Comparator.comparingLong(node -> -node.failed()))
                        .toList();
        ObjectNode answer =
                DiagnosisApi.json(
                        new ServiceMap(failingFirst, map.edges(), map.warnings()), caller);
        return McpResponseDetail.SHORT
                .unlessIn(arguments)
                .content("map", answer, "Narrow the query to the traces of one service.");
    }

    /** The {@link #QUERY} and the time range of a tool as parameters of the HTTP API. */
    private Parameters filterOf(Map<String, String> arguments) throws ApiException {
        return McpTimeRange.of(arguments, clock.instant())
                .inSeconds()
                .with("q", arguments.get("query"));
    }
}
