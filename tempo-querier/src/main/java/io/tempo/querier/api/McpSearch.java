package io.tempo.querier.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.QueryParams;
import com.linecorp.armeria.common.QueryParamsBuilder;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.tempopb.SearchResponse;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.TraceQlException;
import io.tempo.querier.api.mcp.Tool;
import io.tempo.querier.frontend.Caller;
import io.tempo.querier.frontend.PartialAnswers;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** The tool {@code traceql-search}. It takes what the web UI's search field takes. */
final class McpSearch {

    private final SearchApi search;
    private final TextApi text;

    McpSearch(SearchApi search, TextApi text) {
        this.search = search;
        this.text = text;
    }

    Tool.Content run(String typed, McpRange times, McpForm form, Caller caller)
            throws ApiException, InterruptedException {
        QueryParams range = times.inSeconds();
        TextApi.Interpretation meant = text.interpret(typed, new Parameters(range), caller);
        // A metrics query would find the spans that it computes from, which nobody means.
        if (parse(meant).isMetrics()) {
            throw ApiException.badRequest(
                    "this is a metrics query: use traceql-metrics-instant or"
                            + " traceql-metrics-range");
        }
        if (meant.traceStartSeconds().isPresent()) {
            Instant start = Instant.ofEpochSecond(meant.traceStartSeconds().getAsLong());
            range = new McpRange(start, start.plusSeconds(1)).inSeconds();
        }
        QueryParamsBuilder parameters =
                range.toBuilder().add("q", DetailsHint.addedTo(meant.query()));
        if (form == McpForm.SHORT) {
            parameters.addInt("spss", 1);
        }
        Reply<SearchResponse> reply =
                search.search(
                        new Parameters(parameters.build()), caller, PartialAnswers.unwanted());
        List<String> notes = new ArrayList<>(meant.notes());
        if (!meant.query().equals(typed)) {
            notes.addFirst("The query was " + meant.query());
        }
        if (reply.message().getTracesCount() == 0) {
            TextApi.Suggestions advice = text.suggest(meant.query(), new Parameters(range), caller);
            notes.addAll(advice.notes());
            advice.alternatives().forEach(alternative -> notes.add(alternative.text()));
        }
        ObjectNode answer = JsonTrees.of(reply.message());
        if (!notes.isEmpty()) {
            notes.forEach(answer.putArray("notes")::add);
        }
        return form.content(
                "search-results",
                answer,
                "Narrow the query or the time range, or select fewer attributes.");
    }

    /** Parses a query; the error has the correction, if there is one. */
    static Query parse(TextApi.Interpretation meant) throws ApiException {
        try {
            return TraceQl.parseAndValidate(meant.query());
        } catch (TraceQlException e) {
            String correction = meant.correction().orElseThrow(() -> e);
            throw ApiException.badRequest(e.getMessage() + ". Did you mean " + correction + "?");
        }
    }
}
