package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.terminal.QueryFileOption;
import io.tempo.app.terminal.TimeOptions;
import io.tempo.app.terminal.TimeRange;

import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * The base class of commands that report on the traces of a time range, optionally filtered by a
 * query.
 */
abstract class FilteredTracesCommand extends ApiCommand {

    @Parameters(
            paramLabel = "QUERY",
            arity = "0..1",
            description = "only the traces that this TraceQL query finds")
    private String query;

    @Mixin QueryFileOption queryFile;

    @Mixin TimeOptions times;

    /** Builds the request to a route, with the query and a time range. */
    final ApiRequest selecting(TimeRange range, String... route) {
        return new ApiRequest(route).with("q", interpret(query, range).query()).with(range);
    }

    /** Formats a count for a table, with a leading tilde if it is an estimate. */
    static String figure(JsonNode row, String field) {
        long count = row.path(field).asLong();
        return (count > 0 && row.path("estimated").asBoolean() ? "~" : "") + count;
    }
}
