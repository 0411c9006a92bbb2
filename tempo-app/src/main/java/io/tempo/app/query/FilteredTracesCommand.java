package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.terminal.QueryFileOption;
import io.tempo.app.terminal.TimeOptions;
import io.tempo.app.terminal.TimeRange;

import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** A command about the traces of a time range, or those of them that a query finds. */
abstract class FilteredTracesCommand extends ApiCommand {

    @Parameters(
            paramLabel = "QUERY",
            arity = "0..1",
            description = "only the traces that this TraceQL query finds")
    private String query;

    @Mixin QueryFileOption queryFile;

    @Mixin TimeOptions times;

    /** The request to a route, with the query and a time range. */
    final ApiRequest selecting(TimeRange range, String... route) {
        return new ApiRequest(route).with("q", meant(query, range).query()).with(range);
    }

    /** A count in a table, after a tilde if its row says that it is estimated. */
    static String figure(JsonNode row, String field) {
        long count = row.path(field).asLong();
        return (count > 0 && row.path("estimated").asBoolean() ? "~" : "") + count;
    }
}
