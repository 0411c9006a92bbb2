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
import com.linecorp.armeria.common.ResponseHeadersBuilder;

import io.tempo.querier.api.request.ApiException;

import java.util.List;

/** The forms that an answer can have. */
public enum ResponseFormat {
    JSON(MediaType.create("application", "json")),
    PROTOBUF(MediaType.create("application", "protobuf"));

    /** Says what an answer is without: blocks that could not be read, spans over a limit. */
    static final String PARTIAL_HEADER = "x-tempo-partial";

    private final MediaType type;

    ResponseFormat(MediaType type) {
        this.type = type;
    }

    public MediaType type() {
        return type;
    }

    /** What a request asks for: protobuf if its Accept names it anywhere, else JSON. */
    public static ResponseFormat of(RequestHeaders headers) {
        return headers.get(HttpHeaderNames.ACCEPT, "").contains("application/protobuf")
                ? PROTOBUF
                : JSON;
    }

    /** An answer, and what is wrong with the data that it is without. */
    public HttpResponse response(Reply<? extends Message> reply) {
        return response(reply.message(), reply.unreadable());
    }

    /** An answer, and what is wrong with the blocks that it is without. */
    public HttpResponse response(Message message, List<String> unreadable) {
        return response(
                this == PROTOBUF
                        ? HttpData.wrap(message.toByteArray())
                        : HttpData.ofUtf8(ProtoJson.print(message)),
                unreadable);
    }

    public static HttpResponse json(JsonNode body, List<String> unreadable) {
        return JSON.response(HttpData.ofUtf8(body.toString()), unreadable);
    }

    /** An answer in JSON with one more field, whose value is JSON, too. */
    public HttpResponse response(Reply<? extends Message> reply, String field, String value)
            throws ApiException {
        if (this != JSON) {
            throw ApiException.badRequest(
                    field + " is answered in JSON only: ask without Accept: application/protobuf");
        }
        String json = ProtoJson.print(reply.message());
        String fields = json.substring(0, json.length() - 1);
        String separator = fields.length() > 1 ? "," : "";
        return response(
                HttpData.ofUtf8(fields + separator + '"' + field + "\":" + value + '}'),
                reply.unreadable());
    }

    public HttpResponse response(HttpData body, List<String> unreadable) {
        return response(type, body, unreadable);
    }

    /** An answer of some type, and what it is without. */
    public static HttpResponse response(MediaType type, HttpData body, List<String> unreadable) {
        return HttpResponse.of(headers(type, unreadable), body);
    }

    /** The headers of an answer of some type, with what it is without. */
    public static ResponseHeaders headers(MediaType type, List<String> unreadable) {
        ResponseHeadersBuilder headers = ResponseHeaders.builder(HttpStatus.OK).contentType(type);
        if (!unreadable.isEmpty()) {
            headers.set(PARTIAL_HEADER, headerText(unreadable));
        }
        return headers.build();
    }

    private static String headerText(List<String> lines) {
        StringBuilder text = new StringBuilder();
        for (String line : lines) {
            String next = (text.isEmpty() ? "" : "; ") + line;
            if (text.length() + next.length() > 1000) {
                text.append("; …");
                break;
            }
            text.append(next);
        }
        return text.toString().replaceAll("[^\\x20-\\x7E]", "?");
    }
}
