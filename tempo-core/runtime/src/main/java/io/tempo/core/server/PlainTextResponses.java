package io.tempo.core.server;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;

/** Builds responses in {@code text/plain; charset=utf-8}. */
public final class PlainTextResponses {

    private PlainTextResponses() {}

    /** Returns a response with exactly this body. */
    public static HttpResponse of(HttpStatus status, String body) {
        return aggregated(status, body).toHttpResponse();
    }

    /** Returns a response with this text and a line break. */
    public static HttpResponse line(HttpStatus status, String text) {
        return of(status, text + "\n");
    }

    static AggregatedHttpResponse aggregated(HttpStatus status, String body) {
        return AggregatedHttpResponse.of(status, MediaType.PLAIN_TEXT_UTF_8, body);
    }
}
