package io.tempo.querier.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpStatus;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.tempopb.SearchResponse;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.TraceQlException;
import io.tempo.querier.api.mcp.ResponseTruncator;
import io.tempo.querier.api.mcp.Tool;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.PageToken;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.response.JsonTrees;
import io.tempo.querier.frontend.PartialResultListener;
import io.tempo.querier.frontend.context.Caller;

import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The MCP tool {@code traceql-search}. It accepts TraceQL, and also the free text that the web UI's
 * search field accepts.
 */
final class McpSearchTool {

    /** Room for the fields beside the traces. */
    private static final int NOTES_BYTES = 600;

    private final SearchApi search;
    private final FreeTextApi text;
    private final Clock clock;

    McpSearchTool(SearchApi search, FreeTextApi text, Clock clock) {
        this.search = search;
        this.text = text;
        this.clock = clock;
    }

    Tool<Caller> tool() {
        return new Tool<>(
                "traceql-search",
                "Finds traces with a TraceQL query. Gives the newest that match, each with"
                        + " some of the spans that matched, and if it failed with its cause."
                        + " A trace with errors has an outcome: failed, refused, cancelled,"
                        + " handled, undecided, or background if it is no request.",
                McpTimeRange.arguments(
                        Tool.Argument.required(
                                "query",
                                "TraceQL, such as { status = error }; or plain words, an"
                                        + " order's number or a log line with a trace id"),
                        Tool.Argument.optional(
                                "limit",
                                "how many traces; 20 if left out, and no more than fit into a"
                                        + " response"),
                        Tool.Argument.optional(
                                PageToken.PARAMETER,
                                "the nextPage of the previous response, with the same query"),
                        McpResponseDetail.FULL.argument()),
                this::run);
    }

    /** Returns the id of the {@link LastTraceSelector}; a bad request if there is none. */
    String lastRequest(Caller caller) throws ApiException, InterruptedException {
        Instant end = clock.instant().plus(LastTraceSelector.LOOKS_AHEAD);
        Parameters range =
                new McpTimeRange(end.minus(LastTraceSelector.LOOKS_BACK), end)
                        .inSeconds()
                        .with("limit", String.valueOf(LastTraceSelector.CANDIDATES));
        for (String query : LastTraceSelector.QUERIES) {
            var reply =
                    search.search(
                            range.with("q", query),
                            caller.auxiliary(),
                            PartialResultListener.unwanted());
            Optional<String> id = LastTraceSelector.in(JsonTrees.of(reply));
            if (id.isPresent()) {
                return id.get();
            }
        }
        throw new ApiException(HttpStatus.NOT_FOUND, LastTraceSelector.NOT_FOUND);
    }

    private Tool.Content run(Map<String, String> arguments, Caller caller)
            throws ApiException, InterruptedException {
        String typed = arguments.get("query");
        McpResponseDetail form = McpResponseDetail.FULL.unlessIn(arguments);
        Parameters range = McpTimeRange.of(arguments, clock.instant()).inSeconds();
        FreeTextApi.Interpretation meant = text.interpret(typed, range, caller);
        // A metrics query would find the spans that it computes from, which nobody means.
        if (parse(meant).isMetrics()) {
            throw ApiException.badRequest(
                    "this is a metrics query: use traceql-metrics-instant or"
                            + " traceql-metrics-range");
        }
        if (meant.traceStartSeconds().getCount() > 0) {
            Instant start = Instant.ofEpochSecond(meant.traceStartSeconds().getMin());
            Instant end = Instant.ofEpochSecond(meant.traceStartSeconds().getMax() + 1);
            range = new McpTimeRange(start, end).inSeconds();
        }
        Parameters parameters =
                range.with("q", DetailsHint.addedTo(meant.query()))
                        .with("spss", form == McpResponseDetail.SHORT ? "1" : "")
                        .with("limit", arguments.get("limit"))
                        .with(
                                PageToken.PARAMETER,
                                arguments.getOrDefault(PageToken.PARAMETER, PageToken.FIRST));
        SearchResponse reply = fittingPage(parameters, form, caller);
        List<String> notes = new ArrayList<>(meant.notes());
        if (!meant.query().equals(typed)) {
            notes.addFirst("The query was " + meant.query());
        }
        if (!reply.getNextPage().isEmpty()) {
            notes.add("More traces may match: repeat the query with nextPage as page.");
        } else if (reply.getTracesCount() == 0 && !arguments.containsKey(PageToken.PARAMETER)) {
            FreeTextApi.Suggestions advice = text.suggest(meant.query(), range, caller);
            notes.addAll(advice.notes());
            advice.alternatives().forEach(alternative -> notes.add(alternative.text()));
        }
        ObjectNode answer = tracesOf(reply, form);
        notes.forEach(note -> answer.withArrayProperty("notes").add(note));
        ResponseTruncator.apply(
                answer, form.maxBytes(), "Select fewer attributes, or use get-trace.");
        // Only now, since a shortened token is useless.
        if (!reply.getNextPage().isEmpty()) {
            answer.put("nextPage", reply.getNextPage());
        }
        return new Tool.Content("search-results", "json", answer.toString());
    }

    /** Lowers the limit until the traces fit: the next page would skip those that are cut off. */
    private SearchResponse fittingPage(Parameters parameters, McpResponseDetail form, Caller caller)
            throws ApiException, InterruptedException {
        SearchResponse page = search.search(parameters, caller, PartialResultListener.unwanted());
        int room = form.maxBytes() - NOTES_BYTES;
        int fitting = 0;
        for (JsonNode trace : tracesOf(page, form).path("traces")) {
            room -= ResponseTruncator.sizeOf(trace) + 1;
            fitting += room >= 0 || fitting == 0 ? 1 : 0;
        }
        return fitting == page.getTracesCount()
                ? page
                : fittingPage(parameters.with("limit", fitting), form, caller);
    }

    private static ObjectNode tracesOf(SearchResponse page, McpResponseDetail form) {
        return form.apply(JsonTrees.of(page.toBuilder().clearNextPage().clearMessage().build()));
    }

    /** Parses a query; the error has the correction, if there is one. */
    static Query parse(FreeTextApi.Interpretation meant) throws ApiException {
        try {
            return TraceQl.parseAndValidate(meant.query());
        } catch (TraceQlException e) {
            String correction = meant.correction().orElseThrow(() -> e);
            throw ApiException.badRequest(e.getMessage() + ". Did you mean " + correction + "?");
        }
    }
}
