package io.tempo.querier.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Message;
import com.linecorp.armeria.common.HttpResponse;

import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.response.ResponseFormat;

/**
 * A query's result, together with its {@code explain} report.
 *
 * @param report see {@link ExplainReport}
 */
record ExplainedResult(Message answer, ObjectNode report) {

    /** The parameter that asks for a report with the answer. */
    static final String PARAMETER = "explain";

    /** The answer's JSON with the report as one more field, {@code explain}. */
    HttpResponse response(ResponseFormat format) throws ApiException {
        return format.response(answer, PARAMETER, report.toString());
    }

    /** Returns a response with only the report. */
    HttpResponse report(ResponseFormat format) throws ApiException {
        if (format != ResponseFormat.JSON) {
            throw ApiException.badRequest("this endpoint answers in JSON only");
        }
        return ResponseFormat.json(report);
    }
}
