package io.tempo.querier.api.response;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import com.linecorp.armeria.common.HttpData;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.SpanParents;
import io.tempo.core.outline.Outline;
import io.tempo.querier.job.TraceOutline;
import io.tempo.querier.job.TraceOutline.Column;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/**
 * Writes the outline of a trace in the format of {@code outline.proto}. An outline has only the
 * span fields that are needed to draw the trace. Not thread-safe.
 */
public final class OutlineProtobuf {

    private static final Column[] COMMON = {
        Column.SERVICE, Column.NAME, Column.KIND, Column.STATUS, Column.EVENTS, Column.LINKS
    };

    private static final int LONGEST_NUMBER = 10;

    private final TraceOutline outline;
    private final ChunkedResponseWriter pieces;
    private final ByteArrayOutputStream piece =
            new ByteArrayOutputStream(ChunkedResponseWriter.PIECE * 2);
    private final CodedOutputStream fields = CodedOutputStream.newInstance(piece);

    /** A part of a list, which is prefixed with its length. */
    private final byte[] numbers = new byte[ChunkedResponseWriter.PIECE];

    private OutlineProtobuf(TraceOutline outline, ChunkedResponseWriter pieces) {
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
        try {
            new OutlineProtobuf(outline, pieces).write(missing);
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory failed", e);
        }
    }

    /** Writes one number of a list. */
    @FunctionalInterface
    private interface Entry {
        void write(CodedOutputStream out, int index) throws IOException;
    }

    private void write(List<String> missing) throws IOException {
        int spans = outline.count();
        long[] start = outline.column(Column.START);
        long[] duration = outline.column(Column.DURATION);
        int[] combination = outline.combinations();
        fields.writeFixed64(Outline.START_TIME_UNIX_NANO_FIELD_NUMBER, spans == 0 ? 0 : start[0]);
        fields.writeString(Outline.MESSAGE_FIELD_NUMBER, String.join("; ", missing));
        ByteStrings texts = outline.texts();
        for (int text = 0; text < texts.size(); text++) {
            fields.writeByteArray(Outline.TEXTS_FIELD_NUMBER, texts.get(text));
            sendIfLarge();
        }
        list(
                Outline.COMBINATIONS_FIELD_NUMBER,
                outline.combinationCount() * COMMON.length,
                (out, i) -> {
                    Column column = COMMON[i % COMMON.length];
                    out.writeUInt32NoTag(outline.combination(i / COMMON.length, column));
                });
        list(
                Outline.START_FIELD_NUMBER,
                spans,
                (out, span) -> out.writeUInt64NoTag(span == 0 ? 0 : start[span] - start[span - 1]));
        list(
                Outline.DURATION_FIELD_NUMBER,
                spans,
                (out, span) -> out.writeUInt64NoTag(duration[span]));
        list(
                Outline.COMBINATION_FIELD_NUMBER,
                spans,
                (out, span) -> out.writeUInt32NoTag(combination[span]));
        SpanParents tree = outline.parents();
        list(
                Outline.PARENT_FIELD_NUMBER,
                spans,
                (out, span) -> out.writeUInt32NoTag(tree.parent(span) + 1));
        list(
                Outline.ID_FIELD_NUMBER,
                tree.idCount(),
                (out, id) -> out.writeFixed64NoTag(tree.id(id)));
        send();
    }

    private void list(int field, int count, Entry entry) throws IOException {
        CodedOutputStream out = CodedOutputStream.newInstance(numbers);
        for (int i = 0; i < count; i++) {
            if (out.spaceLeft() < LONGEST_NUMBER) {
                add(field, out.getTotalBytesWritten());
                out = CodedOutputStream.newInstance(numbers);
            }
            entry.write(out, i);
        }
        add(field, out.getTotalBytesWritten());
    }

    /** Appends the content of {@link #numbers}. */
    private void add(int field, int length) throws IOException {
        fields.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        fields.writeUInt32NoTag(length);
        fields.write(numbers, 0, length);
        sendIfLarge();
    }

    private void sendIfLarge() throws IOException {
        fields.flush();
        if (piece.size() >= ChunkedResponseWriter.PIECE) {
            send();
        }
    }

    private void send() throws IOException {
        fields.flush();
        pieces.send(HttpData.wrap(piece.toByteArray()));
        piece.reset();
    }
}
