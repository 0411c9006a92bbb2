package io.tempo.querier.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpStatus;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.tempopb.TraceByIDResponse;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.querier.api.diff.TraceOperations;
import io.tempo.querier.api.mcp.Tool;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.LogRecordFormat;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.request.TraceFilter;
import io.tempo.querier.api.response.JsonTrees;
import io.tempo.querier.api.response.LlmFormat;
import io.tempo.querier.api.response.TraceResponseWriter;
import io.tempo.querier.frontend.context.Caller;
import io.tempo.querier.job.TraceColumns;

import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The MCP tool that returns one trace to a language model. */
final class McpTraceTool {

    private static final String ADVICE =
            "Call get-trace again with a query that selects the spans you need, such as { name ="
                    + " \"SELECT\" && duration > 10ms }, { span:parentID = \"…\" }, or { span:id ="
                    + " \"…\" } for the long texts of one span.";

    private final TraceApi traces;
    private final McpSearchTool search;
    private final Clock clock;

    McpTraceTool(TraceApi traces, McpSearchTool search, Clock clock) {
        this.traces = traces;
        this.search = search;
        this.clock = clock;
    }

    Tool<Caller> tool() {
        return new Tool<>(
                "get-trace",
                "Gives a trace by its id: the cause if it failed, calls that it repeats, and its"
                    + " spans with their attributes. Of a large trace it gives the failed and the"
                    + " longest spans.",
                List.of(
                        Tool.Argument.required(
                                "trace_id",
                                "up to 32 hexadecimal digits, or last for the newest request"),
                        Tool.Argument.optional(
                                "query",
                                "only the spans that match this TraceQL filter, such as { duration"
                                        + " > 100ms }"),
                        Tool.Argument.optional("start", "with end, look only in this time range"),
                        Tool.Argument.optional("end", "such as now or 2026-01-31T10:00:00Z"),
                        McpResponseDetail.FULL.argument()),
                this::trace);
    }

    private Parameters parameters(Map<String, String> arguments) throws ApiException {
        if (arguments.containsKey("start") != arguments.containsKey("end")) {
            throw new ApiException(
                    HttpStatus.BAD_REQUEST, "expected both start and end, or neither");
        }
        if (!arguments.containsKey("start")) {
            return LogRecordFormat.AS_STORED;
        }
        McpTimeRange range = McpTimeRange.of(arguments, clock.instant());
        return LogRecordFormat.AS_STORED
                .with("start", range.start().getEpochSecond())
                .with("end", range.end().getEpochSecond());
    }

    private Tool.Content trace(Map<String, String> arguments, Caller caller)
            throws ApiException, InterruptedException, OtlpException {
        TraceFilter filter = traces.filter(Parameters.NONE.with("q", arguments.get("query")));
        String named = arguments.get("trace_id");
        String id = named.equals(LastTraceSelector.NAME) ? search.lastRequest(caller) : named;
        TraceByIDResponse response = traces.v2(id, parameters(arguments), caller);
        if (response.getTrace().getResourceSpansCount() == 0) {
            throw new ApiException(
                    HttpStatus.NOT_FOUND, "there is no trace " + Parameters.quoted(id));
        }
        // The details describe the whole trace, regardless of the span filter.
        TraceDetails details = TraceColumns.detailsOf(response.getTrace().toByteArray());
        ObjectNode spans = LlmFormat.trace(filtered(response, filter));
        if (spans.isEmpty()) {
            spans.put("message", "no span of the trace matches the query");
        }

        McpResponseDetail form = McpResponseDetail.FULL.unlessIn(arguments);
        ObjectNode summary = JsonTrees.of(details.toProto());
        List<String> first =
                new ArrayList<>(details.cause().map(TraceCause::getSpanID).stream().toList());
        for (TraceOperations.Repeat repeat :
                new TraceOperations(response.getTrace().getResourceSpansList()).slowRepeats()) {
            first.add(repeat.calls().getFirst().id());
            summary.withArrayProperty("repeatedCalls")
                    .addObject()
                    .put("service", repeat.service())
                    .put("operation", repeat.operation())
                    .put("count", repeat.calls().size())
                    .put("durationMs", repeat.nanos() / 1e6)
                    .put("firstSpanID", first.getLast());
        }
        ObjectNode answer = form.apply(summary.setAll(spans));
        TraceShortener.shorten(answer, first, form.maxBytes());
        return form.limited("trace", answer, ADVICE);
    }

    private static TraceByIDResponse filtered(TraceByIDResponse response, TraceFilter filter) {
        TracesData whole =
                TracesData.newBuilder()
                        .addAllResourceSpans(response.getTrace().getResourceSpansList())
                        .build();
        TracesData kept =
                filter.equals(TraceFilter.ALL) ? whole : filter.apply(whole).orElse(whole);
        return response.toBuilder()
                .setTrace(
                        TraceResponseWriter.trace(
                                LogRecordFormat.EVENTS.apply(kept, filter.filter(), false)))
                .build();
    }
}
