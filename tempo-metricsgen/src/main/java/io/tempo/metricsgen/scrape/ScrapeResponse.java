package io.tempo.metricsgen.scrape;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;

import io.tempo.core.server.FastGzip;
import io.tempo.metricsgen.series.LegacyPrometheusNames;
import io.tempo.metricsgen.series.SampleSink;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/**
 * The response to a scrape: Prometheus' text format, OpenMetrics, which has exemplars, or protobuf,
 * which also has native histograms. The text formats give these as histograms with a single bucket,
 * unless they have classic buckets as well.
 */
public final class ScrapeResponse {

    private enum Format {
        TEXT("text/plain; version=0.0.4; charset=utf-8"),
        OPEN_METRICS("application/openmetrics-text; version=1.0.0; charset=utf-8"),
        PROTOBUF(
                "application/vnd.google.protobuf; proto=io.prometheus.client.MetricFamily;"
                        + " encoding=delimited");

        private final String type;

        Format(String type) {
            this.type = type;
        }

        MediaType type() {
            return MediaType.parse(type);
        }

        /** Whether this format satisfies an accepted media type. */
        boolean isWanted(MediaType accepted) {
            return switch (this) {
                case TEXT -> type().belongsTo(accepted.withoutParameters());
                case OPEN_METRICS -> type().subtype().equals(accepted.subtype());
                case PROTOBUF ->
                        type().subtype().equals(accepted.subtype())
                                && type().parameters().keySet().stream()
                                        .allMatch(name -> isSame(name, accepted));
            };
        }

        private boolean isSame(String parameter, MediaType accepted) {
            return type().parameters().get(parameter).equals(accepted.parameters().get(parameter));
        }

        SampleSink page(OutputStream out, String traceIdLabel) {
            return switch (this) {
                case TEXT -> new TextExposition(out, false, traceIdLabel);
                case OPEN_METRICS -> new TextExposition(out, true, traceIdLabel);
                case PROTOBUF -> new ProtobufExposition(out, traceIdLabel);
            };
        }
    }

    /**
     * Limits concurrent scrapes, since each holds buffers of up to half a megabyte; further ones
     * wait.
     */
    private static final Semaphore PAGES = new Semaphore(32, true);

    private ScrapeResponse() {}

    /**
     * Answers a request. The page is written on a virtual thread, as fast as the client reads it.
     *
     * @param traceIdLabel the exemplars' label for the trace id
     * @param series writes all series with one timestamp; called once
     */
    public static HttpResponse answer(
            RequestHeaders request, String traceIdLabel, Consumer<SampleSink> series) {
        Format format = preferred(request);
        boolean gzip = request.get(HttpHeaderNames.ACCEPT_ENCODING, "").contains("gzip");

        ResponseHeadersBuilder headers =
                ResponseHeaders.builder(HttpStatus.OK)
                        .contentType(format.type())
                        .set(HttpHeaderNames.VARY, "Accept, Accept-Encoding");
        if (gzip) {
            headers.set(HttpHeaderNames.CONTENT_ENCODING, "gzip");
        }
        HttpResponseWriter response = HttpResponse.streaming();
        response.write(headers.build());
        Thread.ofVirtual()
                .name("scrape-page")
                .start(() ->
                        write(
                                response,
                                gzip,
                                out ->
                                        series.accept(
                                                format.page(
                                                        out,
                                                        LegacyPrometheusNames.label(
                                                                traceIdLabel)))));
        return response;
    }

    private static void write(
            HttpResponseWriter response, boolean gzip, Consumer<OutputStream> page) {
        PAGES.acquireUninterruptibly();
        try {
            OutputStream body = new ResponseStream(response);
            try (OutputStream out = gzip ? new BufferedOutputStream(FastGzip.wrap(body)) : body) {
                page.accept(out);
            }
            response.close();
        } catch (IOException | RuntimeException e) {
            // Aborted, so that the client does not take a part of the page for all of it.
            response.abort(e);
        } finally {
            PAGES.release();
        }
    }

    private static Format preferred(RequestHeaders request) {
        for (MediaType accepted : request.accept()) {
            for (Format format : Format.values()) {
                if (format.isWanted(accepted)) {
                    return format;
                }
            }
        }
        return Format.TEXT;
    }
}
