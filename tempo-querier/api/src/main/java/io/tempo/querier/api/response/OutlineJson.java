package io.tempo.querier.api.response;

import com.linecorp.armeria.common.HttpData;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.SpanParents;
import io.tempo.querier.job.TraceOutline;
import io.tempo.querier.job.TraceOutline.Column;

import java.util.HexFormat;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * Writes the outline of a trace as JSON. An outline has only the span fields that are needed to
 * draw the trace. Not thread-safe.
 */
public final class OutlineJson {

    private final TraceOutline outline;
    private final ChunkedResponseWriter pieces;
    private final StringBuilder json = new StringBuilder(ChunkedResponseWriter.PIECE + 1024);

    private OutlineJson(TraceOutline outline, ChunkedResponseWriter pieces) {
        this.outline = outline;
        this.pieces = pieces;
    }

    /**
     * Writes an outline.
     *
     * @param missing messages about omitted spans
     */
    public static void write(
            TraceOutline outline, List<String> missing, ChunkedResponseWriter pieces) {
        new OutlineJson(outline, pieces).write(missing);
    }

    private void write(List<String> missing) {
        SpanParents tree = outline.parents();
        long[] start = outline.column(Column.START);
        long first = outline.count() == 0 ? 0 : start[0];
        json.append("{\"startTimeUnixNano\":\"").append(Long.toUnsignedString(first));
        json.append("\",\"texts\":");
        ByteStrings texts = outline.texts();
        list(texts.size(), text -> JsonText.text(json, texts.text(text)));
        json.append(",\"spans\":{\"id\":");
        HexFormat hex = HexFormat.of();
        list(
                tree.idCount(),
                id -> json.append('"').append(hex.toHexDigits(tree.id(id))).append('"'));
        json.append(",\"parent\":");
        list(outline.count(), span -> json.append(tree.parent(span)));
        json.append(",\"start\":");
        list(outline.count(), span -> json.append(Long.toUnsignedString(start[span] - first)));
        column("duration", Column.DURATION);
        column("service", Column.SERVICE);
        column("name", Column.NAME);
        column("kind", Column.KIND);
        column("status", Column.STATUS);
        column("events", Column.EVENTS);
        column("links", Column.LINKS);
        json.append('}');
        if (!missing.isEmpty()) {
            json.append(",\"status\":\"PARTIAL\",\"message\":");
            JsonText.text(json, String.join("; ", missing));
        }
        json.append('}');
        send();
    }

    private void column(String name, Column column) {
        long[] values = outline.column(column);
        json.append(",\"").append(name).append("\":");
        list(outline.count(), span -> json.append(Long.toUnsignedString(values[span])));
    }

    private void list(int count, IntConsumer write) {
        json.append('[');
        for (int i = 0; i < count; i++) {
            if (i > 0) {
                json.append(',');
            }
            write.accept(i);
            if (json.length() >= ChunkedResponseWriter.PIECE) {
                send();
            }
        }
        json.append(']');
    }

    private void send() {
        pieces.send(HttpData.ofUtf8(json));
        json.setLength(0);
    }
}
