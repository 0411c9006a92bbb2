package io.tempo.querier.api.response;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.Message;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;

import io.tempo.querier.api.request.ApiException;

/** The encodings in which the query API can respond. */
public enum ResponseFormat {
    JSON(MediaType.create("application", "json")),
    PROTOBUF(MediaType.create("application", "protobuf"));

    private final MediaType type;

    ResponseFormat(MediaType type) {
        this.type = type;
    }

    /**
     * Returns the format that a request asks for: protobuf if its Accept header names it anywhere,
     * else JSON.
     */
    public static ResponseFormat of(RequestHeaders headers) {
        return headers.get(HttpHeaderNames.ACCEPT, "").contains("application/protobuf")
                ? PROTOBUF
                : JSON;
    }

    public HttpResponse response(Message message) {
        return response(
                this == PROTOBUF
                        ? HttpData.wrap(message.toByteArray())
                        : HttpData.ofUtf8(ProtoJson.print(message)));
    }

    public static HttpResponse json(JsonNode body) {
        return JSON.response(HttpData.ofUtf8(body.toString()));
    }

    /** Returns a JSON response with one extra field, whose value is already JSON. */
    public HttpResponse response(Message message, String field, String value)
            throws ApiException {
        if (this != JSON) {
            throw ApiException.badRequest(
                    field + " is answered in JSON only: ask without Accept: application/protobuf");
        }
        String json = ProtoJson.print(message);
        String fields = json.substring(0, json.length() - 1);
        String separator = fields.length() > 1 ? "," : "";
        return response(HttpData.ofUtf8(fields + separator + '"' + field + "\":" + value + '}'));
    }

    public HttpResponse response(HttpData body) {
        return HttpResponse.of(headers(), body);
    }

    /** The headers of a successful response. */
    public ResponseHeaders headers() {
        return ResponseHeaders.builder(HttpStatus.OK).contentType(type).build();
    }
}
