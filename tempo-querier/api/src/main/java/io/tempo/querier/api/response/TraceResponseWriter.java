package io.tempo.querier.api.response;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Message;
import com.linecorp.armeria.common.HttpData;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.otlp.TruncationMarks;
import io.tempo.core.search.Caveats;
import io.tempo.core.tempopb.PartialStatus;
import io.tempo.core.tempopb.Trace;
import io.tempo.core.tempopb.TraceByIDMetrics;
import io.tempo.core.tempopb.TraceByIDResponse;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Writes the response to a lookup by trace id, page by page, in pieces of about {@link
 * ChunkedResponseWriter#PIECE} bytes. In protobuf each page is a message of its own, and parsers
 * merge these into one. Not thread-safe.
 */
public final class TraceResponseWriter {

    /** The API version. */
    public enum Version {
        /** The trace alone, with its resources in {@code batches}. */
        V1,
        /** A {@link TraceByIDResponse}. */
        V2
    }

    /** In the v2 API's message, this precedes each piece of data that could not be read. */
    public static final String UNREADABLE = "The trace may be incomplete: ";

    private static final String FILTERED =
            "Trace filtered, only a subset of spans matching the filter is returned";

    private final ResponseFormat format;
    private final Version version;
    private final Consumer<HttpData> sink;
    private final StringBuilder json = new StringBuilder();
    private final TruncationMarks marks = new TruncationMarks();
    private boolean hasResources;

    public TraceResponseWriter(ResponseFormat format, Version version, Consumer<HttpData> sink) {
        this.format = format;
        this.version = version;
        this.sink = sink;
        json.append(version == Version.V1 ? "{" : "{\"trace\":{");
    }

    public static Trace trace(TracesData data) {
        return Trace.newBuilder().addAllResourceSpans(data.getResourceSpansList()).build();
    }

    /** Writes the next spans; to be called at least once. */
    public void add(TracesData page) {
        marks.find(page);
        if (format == ResponseFormat.PROTOBUF) {
            Trace trace = trace(page);
            write(
                    version == Version.V1
                            ? trace
                            : TraceByIDResponse.newBuilder().setTrace(trace).build());
            return;
        }
        String opening = version == Version.V1 ? "\"batches\":[" : "\"resourceSpans\":[";
        for (ResourceSpans resource : page.getResourceSpansList()) {
            json.append(hasResources ? "," : opening);
            hasResources = true;
            ProtoJson.append(json, resource, () -> sendJson(ChunkedResponseWriter.PIECE));
        }
    }

    /** Ends the body. The v1 API has no field for warnings. */
    public void finish(Caveats caveats, boolean isFiltered) {
        TraceByIDResponse rest = withoutTrace(caveats, isFiltered, marks).build();
        if (format == ResponseFormat.JSON) {
            json.append(hasResources ? "]}" : "}");
            if (version == Version.V2) {
                json.append(',').append(ProtoJson.print(rest).substring(1));
            }
            sendJson(0);
        } else if (version == Version.V2) {
            write(rest);
        }
    }

    /**
     * The fields of the second version's answer that follow the trace, with a note on ingest
     * truncation. Truncated attributes alone do not make a trace partial: it has all its spans.
     */
    public static TraceByIDResponse.Builder withoutTrace(
            Caveats caveats, boolean isFiltered, TruncationMarks marks) {
        List<String> messages = messages(caveats);
        if (isFiltered) {
            messages.add(FILTERED);
        }
        PartialStatus status = messages.isEmpty() ? PartialStatus.COMPLETE : PartialStatus.PARTIAL;
        marks.truncatedAttributes().ifPresent(messages::add);
        return TraceByIDResponse.newBuilder()
                .setMetrics(TraceByIDMetrics.getDefaultInstance())
                .setStatus(status)
                .setMessage(String.join("; ", messages));
    }

    /** Returns a trace's warnings as the v2 API words them. */
    public static List<String> messages(Caveats caveats) {
        List<String> messages = new ArrayList<>(caveats.limited());
        caveats.partial().forEach(unreadable -> messages.add(UNREADABLE + unreadable));
        return messages;
    }

    private void sendJson(int leastLength) {
        if (json.length() >= leastLength) {
            sink.accept(HttpData.ofUtf8(json.toString()));
            json.setLength(0);
        }
    }

    private void write(Message message) {
        OutputStream pieces =
                new OutputStream() {
                    @Override
                    public void write(int b) {
                        write(new byte[] {(byte) b}, 0, 1);
                    }

                    @Override
                    public void write(byte[] bytes, int offset, int length) {
                        sink.accept(HttpData.copyOf(bytes, offset, length));
                    }
                };
        CodedOutputStream out =
                CodedOutputStream.newInstance(
                        pieces, Math.min(ChunkedResponseWriter.PIECE, message.getSerializedSize()));
        try {
            message.writeTo(out);
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
