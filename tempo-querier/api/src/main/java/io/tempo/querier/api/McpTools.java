package io.tempo.querier.api;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.TraceQlException;
import io.tempo.querier.api.diff.TraceComparison;
import io.tempo.querier.api.diff.TraceOperations;
import io.tempo.querier.api.mcp.CompactResponses;
import io.tempo.querier.api.mcp.Documents;
import io.tempo.querier.api.mcp.Tool;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.response.JsonTrees;
import io.tempo.querier.api.response.LlmFormat;
import io.tempo.querier.frontend.PartialResultListener;
import io.tempo.querier.frontend.context.Caller;

import java.time.Clock;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Defines the MCP tools through which a language model uses the query API. */
final class McpTools {

    private static final int MAX_CHANGED_OPERATIONS = 10;

    private final TraceDiffApi differences;
    private final TagApi tags;
    private final Clock clock;

    McpTools(TraceDiffApi differences, TagApi tags, Clock clock) {
        this.differences = differences;
        this.tags = tags;
        this.clock = clock;
    }

    /** All tools. */
    List<Tool<Caller>> all(
            SearchApi search,
            MetricsApi metrics,
            FreeTextApi text,
            TraceApi traces,
            DiagnosisApi diagnosis) {
        List<Tool<Caller>> tools = new ArrayList<>();
        McpSearchTool searches = new McpSearchTool(search, text, clock);
        tools.add(searches.tool());
        tools.addAll(new McpMetricsTools(metrics, text, clock).tools());
        tools.add(new McpTraceTool(traces, searches, clock).tool());
        tools.addAll(new McpDiagnosisTools(diagnosis, new McpStackTraces(traces), clock).tools());
        tools.add(diffTool());
        tools.add(attributeNamesTool());
        tools.add(attributeValuesTool());
        tools.add(
                documents(
                        "docs-traceql",
                        "Explains TraceQL, with examples. Read it before you write a query.",
                        "traceql-",
                        List.of("aggregates", "basic", "metrics", "recipes", "structural")));
        tools.add(
                documents(
                        "docs-config",
                        "Explains how this server is configured.",
                        "",
                        List.of("config-overview", "config-reference")));
        return tools;
    }

    private Tool<Caller> diffTool() {
        return new Tool<>(
                "traces-diff",
                "Says how two traces differ: first the operations that ran more often, less often"
                        + " or for another time, then spans, fields and attributes.",
                List.of(
                        Tool.Argument.required("base_trace_id", "the trace to start from"),
                        Tool.Argument.required("compare_trace_id", "the trace to compare with it"),
                        sideTime("base_start"),
                        sideTime("base_end"),
                        sideTime("compare_start"),
                        sideTime("compare_end"),
                        new Tool.Argument(
                                "format",
                                "the kind of result; if left out, a summary that has the details"
                                        + " only if they are short",
                                false,
                                Arrays.stream(TraceComparison.Format.values())
                                        .map(TraceComparison.Format::word)
                                        .toList())),
                this::diff);
    }

    private Tool<Caller> attributeNamesTool() {
        return new Tool<>(
                "get-attribute-names",
                "Lists which attributes spans have, by scope. Use it before you write a"
                        + " query.",
                McpTimeRange.argumentsOfTags(
                        new Tool.Argument(
                                "scope",
                                "lists the attributes of this scope only",
                                false,
                                List.of(
                                        "resource",
                                        "span",
                                        "event",
                                        "link",
                                        "instrumentation",
                                        "intrinsic"))),
                this::attributeNames);
    }

    private Tool.Content attributeNames(Map<String, String> arguments, Caller caller)
            throws ApiException, InterruptedException {
        Parameters parameters =
                McpTimeRange.ofTags(arguments, clock.instant())
                        .with("scope", arguments.get("scope"));
        var names = tags.namesV2(parameters, caller, PartialResultListener.unwanted());
        return McpResponseDetail.FULL.content(
                "attribute-names", JsonTrees.of(names), "Ask for one scope.");
    }

    private Tool<Caller> attributeValuesTool() {
        return new Tool<>(
                "get-attribute-values",
                "Lists the values of an attribute, by type. Use it before you write a query.",
                McpTimeRange.argumentsOfTags(
                        Tool.Argument.required(
                                "name",
                                "the attribute with its scope, such as"
                                        + " resource.service.name, or an intrinsic such as"
                                        + " name"),
                        Tool.Argument.optional(
                                "filter-query",
                                "only values of spans that this TraceQL filter keeps")),
                this::attributeValues);
    }

    private Tool.Content attributeValues(Map<String, String> arguments, Caller caller)
            throws ApiException, InterruptedException {
        Parameters parameters =
                McpTimeRange.ofTags(arguments, clock.instant())
                        .with(TagApi.TAG, inAnyScope(arguments.get("name")))
                        .with("q", arguments.get("filter-query"));
        var reply = tags.valuesV2(parameters, caller, PartialResultListener.unwanted());
        ObjectNode values = LlmFormat.tagValues(reply);
        return McpResponseDetail.FULL.content(
                "attribute-values", values, "Narrow the time range, or use filter-query.");
    }

    /** Models write keys as OpenTelemetry does, without a scope. */
    private static String inAnyScope(String name) {
        try {
            TraceQl.parseAttribute(name);
            return name;
        } catch (TraceQlException e) {
            return name.matches("[\\w.-]+") ? "." + name : name;
        }
    }

    private static Tool.Argument sideTime(String name) {
        return Tool.Argument.optional(
                name, "where to look for the trace; anywhere if left out (RFC 3339)");
    }

    private Tool.Content diff(Map<String, String> arguments, Caller caller)
            throws ApiException, InterruptedException {
        Optional<String> format = Optional.ofNullable(arguments.get("format"));
        TraceComparison comparison =
                differences.compare(side(arguments, "base"), side(arguments, "compare"), caller);
        List<TraceOperations.OperationChange> changes = comparison.changedOperations();
        ObjectNode answer = JsonNodeFactory.instance.objectNode();
        answer.set(
                "changedOperations",
                TraceOperations.json(changes.stream().limit(MAX_CHANGED_OPERATIONS).toList()));
        if (changes.size() > MAX_CHANGED_OPERATIONS) {
            answer.put("omittedOperations", changes.size() - MAX_CHANGED_OPERATIONS);
        }
        answer.setAll(
                format.isPresent()
                        ? comparison.json(TraceDiffApi.format(format.get()))
                        : comparison.json(
                                TraceComparison.Format.SUMMARY_AND_PATCH,
                                CompactResponses.MAX_BYTES / 2));
        if (format.isEmpty() && answer.get("patchOmitted") instanceof ObjectNode omitted) {
            omitted.put("advice", "Set format to get the differences of all spans.");
        }
        return McpResponseDetail.FULL.content(
                "traces-diff", answer, "Read single spans with the query of get-trace.");
    }

    private TraceDiffApi.Side side(Map<String, String> arguments, String role) throws ApiException {
        return new TraceDiffApi.Side(
                role,
                arguments.get(role + "_trace_id"),
                seconds(arguments, role + "_start"),
                seconds(arguments, role + "_end"));
    }

    private String seconds(Map<String, String> arguments, String name) throws ApiException {
        return McpTimeRange.time(arguments, name, clock.instant())
                .map(time -> Long.toString(time.getEpochSecond()))
                .orElse("");
    }

    /** A tool for the documents whose names are a prefix and one of some choices. */
    private static Tool<Caller> documents(
            String name, String description, String prefix, List<String> choices) {
        return new Tool<>(
                name,
                description,
                List.of(new Tool.Argument("name", "which document", true, choices)),
                (arguments, caller) ->
                        new Tool.Content(
                                "documentation",
                                "markdown",
                                Documents.text(prefix + arguments.get("name"))));
    }
}
